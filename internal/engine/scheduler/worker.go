package scheduler

import (
	"cmp"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// worker is a child as the parent sees it. Only the coordinator's
// goroutine uses its fields; the goroutine that reads the child sends events.
type worker struct {
	*child.Child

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
	line   child.Line
	exited bool
	err    error // with exited: how the process ended
}

// newWorker starts a goroutine that sends the lines of a child to events. The last event has exited set.
func newWorker(c *child.Child, events chan<- event) *worker {
	w := &worker{Child: c, heard: time.Now()}
	go func() {
		err := c.Read(func(l child.Line) { events <- event{w: w, line: l} })
		events <- event{w: w, exited: true, err: err}
	}()
	return w
}

// checkOf returns the name of the check that a spec of the batch stands for.
func (w *worker) checkOf(spec string) string { return cmp.Or(w.scenario, spec) }

// finish lets the worker end after what it has.
func (w *worker) finish() {
	w.finished = true
	w.Finish()
}

// interrupt makes the running spec clean up, and the worker end. The end of its
// stdin does that; a signal besides would cut the cleaning short.
func (w *worker) interrupt(now time.Time) {
	if w.stopped.IsZero() {
		w.stopped = now
		w.finish()
	}
}

// startChild starts a process, or a goroutine if the network is in memory.
func startChild(subject child.Subject, n network.Network, program testserver.Starter) (*child.Child, error) {
	if n != network.System {
		return child.StartGoroutine(n, program), nil
	}
	return child.StartProcess(subject)
}
