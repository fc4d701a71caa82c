package scheduler

import (
	"bufio"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// handle is the parent's hold on a child: a process, or a goroutine in virtual time.
type handle interface {
	kill()
	// wait returns when the child has ended, and says how. Its output has to be read first.
	wait() error
}

// worker is a child as the parent sees it. Only the coordinator's
// goroutine uses its fields; the goroutine that reads the child sends events.
type worker struct {
	child handle
	stdin io.WriteCloser
	log   *tail

	kind     kind            // of the batch it runs
	version  string          // of that batch
	pending  map[string]bool // what the batch has not reported yet
	unseen   map[string]bool // what the batch was told
	current  string          // the running spec
	scenario string          // the id, if that is all that the batch plays
	plays    time.Duration   // for how long its family spec begins scenarios
	quota    int             // how many it plays at a time
	began    time.Time       // when it got the batch
	shard    int             // the number of the batch
	asked    bool            // to give the batch back
	heard    time.Time       // when it last sent something
	permits  permit.Size     // that it has not given back
	busy     bool
	finished bool      // it gets no more work
	stopped  time.Time // when it was told to stop, zero when it was not
	cause    string    // why, where the running check is to blame
}

// event is what a worker's reader tells the coordinator.
type event struct {
	w      *worker
	line   line
	exited bool
	err    error // with exited: how the process ended
}

// startWorker starts a child and a goroutine that sends its lines to events
// until it has ended; the last event has exited set.
func (c *coordinator) startWorker() (w *worker, err error) {
	w = &worker{log: &tail{}, heard: time.Now()}
	var stdout io.Reader
	if c.startChild != nil {
		w.child, w.stdin, stdout, err = c.startChild(w.log)
	} else if c.virtual() {
		w.child, w.stdin, stdout = startGoroutine(network.Of(&c.Target), nil)
	} else {
		w.child, w.stdin, stdout, err = startProcess(runArg, w.log)
	}
	if err != nil {
		return nil, err
	}
	go w.read(stdout, c.events)
	return w, nil
}

func (w *worker) read(stdout io.Reader, events chan<- event) {
	lines := bufio.NewReader(stdout)
	for {
		if text, err := lines.ReadString('\n'); err != nil || "\n"+text == ready {
			break
		}
	}
	in := json.NewDecoder(lines)
	var broken error
	for {
		var l line
		if err := in.Decode(&l); err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, io.ErrClosedPipe) {
				broken = fmt.Errorf("what it sent is not a report: %w", err)
				w.kill()
			}
			break
		}
		events <- event{w: w, line: l}
	}
	err := w.child.wait()
	if broken != nil {
		err = broken
	}
	events <- event{w: w, exited: true, err: err}
}

// send gives the worker an order. An error needs no handling: the worker has
// ended then, and its reader says so.
func (w *worker) send(o order) {
	raw, err := json.Marshal(o)
	if err == nil {
		_, _ = w.stdin.Write(append(raw, '\n'))
	}
}

// checkOf returns the name of the check that a spec of the batch stands for.
func (w *worker) checkOf(spec string) string { return cmp.Or(w.scenario, spec) }

// finish lets the worker end after what it has.
func (w *worker) finish() {
	w.finished = true
	_ = w.stdin.Close()
}

// interrupt makes the running spec clean up, and the worker end. The end of its
// stdin does that; a signal besides would cut the cleaning short.
func (w *worker) interrupt(now time.Time) {
	if w.stopped.IsZero() {
		w.stopped = now
		w.finish()
	}
}

// kill ends the worker at once.
func (w *worker) kill() { w.child.kill() }

// tail keeps the end of what is written to it.
type tail struct {
	mu   sync.Mutex
	data []byte
}

// tailSize is enough for a panic with the first goroutine's stack.
const tailSize = 4096

func (t *tail) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.data = append(t.data, p...)
	if over := len(t.data) - tailSize; over > 0 {
		t.data = append(t.data[:0], t.data[over:]...)
	}
	return len(p), nil
}

func (t *tail) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return string(t.data)
}
