package runner

import (
	"cmp"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
)

// How often progress is shown on a terminal, and in a log.
const (
	redrawEvery = 50 * time.Millisecond
	logEvery    = 10 * time.Second
)

// progress shows how far a run is: on a terminal in a line that is written over, elsewhere with a line now and
// then. It is safe for concurrent use.
type progress struct {
	out             io.Writer
	terminal, quiet bool

	mu          sync.Mutex
	done, total int
	status      string // what the run is doing, if that is not the checks
	shown       time.Time
	drawn       bool // the line is on the terminal
}

func newProgress(out io.Writer, quiet bool) *progress {
	if out == nil {
		out = io.Discard
	}
	return &progress{out: out, terminal: layout.IsTerminal(out), quiet: quiet, shown: time.Now()}
}

// keepAlive repeats the progress in a log that has been silent for some time, until stop is called.
func (p *progress) keepAlive() (stop func()) {
	ticker, done := time.NewTicker(time.Second), make(chan struct{})
	var repeating sync.WaitGroup
	repeating.Go(func() {
		for {
			select {
			case <-ticker.C:
				p.update(func() {})
			case <-done:
				return
			}
		}
	})
	return func() {
		ticker.Stop()
		close(done)
		repeating.Wait()
		p.clear()
	}
}

// update makes a change, and shows the progress if that is due.
func (p *progress) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
	if since := time.Since(p.shown); since > logEvery || p.terminal && since > redrawEvery {
		p.show()
	}
}

// begin takes in the number of checks.
func (p *progress) begin(total int) {
	p.update(func() {
		p.done, p.total, p.status = 0, total, ""
		p.show()
	})
}

// Done counts a check that has ended.
func (p *progress) Done() {
	p.update(func() {
		p.done++
		p.status = ""
	})
}

// Found counts a further check.
func (p *progress) Found() { p.update(func() { p.total++ }) }

// Status takes the place of the count of checks, until the next check ends.
func (p *progress) Status(format string, args ...any) {
	p.update(func() { p.status = fmt.Sprintf(format, args...) })
}

// Say prints a line of text.
func (p *progress) Say(format string, args ...any) {
	p.mu.Lock()
	defer p.mu.Unlock()
	drawn := p.drawn
	p.clear()
	fmt.Fprintln(p.out, "mqttcheck:", message.OneLine(fmt.Sprintf(format, args...)))
	if drawn {
		p.show()
	}
}

// Tell is Say for a line of progress, which a quiet run leaves out.
func (p *progress) Tell(format string, args ...any) {
	if !p.quiet {
		p.Say(format, args...)
	}
}

// finish takes the bar off the terminal, or logs the last count.
func (p *progress) finish() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.clear()
	p.status = ""
	if !p.terminal {
		p.show()
	}
}

func (p *progress) show() {
	p.shown = time.Now()
	line := p.status
	switch {
	case p.quiet, line == "" && p.total == 0:
	case p.terminal:
		// A line that wraps could not be written over.
		fmt.Fprint(p.out, layout.ClearLine, layout.Clip(cmp.Or(line, p.bar()+" "+p.tally()), layout.WidthOf(p.out)-1))
		p.drawn = true
	default:
		fmt.Fprintln(p.out, cmp.Or(line, p.tally()))
	}
}

func (p *progress) clear() {
	if p.drawn {
		fmt.Fprint(p.out, layout.ClearLine)
		p.drawn = false
	}
}

func (p *progress) bar() string {
	const cells = 20
	full := min(cells, cells*p.done/max(p.total, 1))
	return strings.Repeat("█", full) + strings.Repeat("░", cells-full)
}

// tally counts the checks that have ended. It has no verdicts: grading needs the whole run, and
// counts statements.
func (p *progress) tally() string { return fmt.Sprintf("%d/%d checks", p.done, p.total) }
