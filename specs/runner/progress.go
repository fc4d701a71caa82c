package runner

import (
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

// progress shows how far a run is: on a terminal as a bar that is written over,
// elsewhere with a line now and then.
type progress struct {
	saying sync.Mutex // variants start and stop at the same time

	out             io.Writer
	terminal, quiet bool
	done, total     int
	shown           time.Time
	drawn           bool // the bar is on the terminal
}

func newProgress(out io.Writer, quiet bool) *progress {
	if out == nil {
		out = io.Discard
	}
	return &progress{out: out, terminal: layout.IsTerminal(out), quiet: quiet}
}

// begin takes in the number of checks.
func (p *progress) begin(total int) {
	p.done, p.total = 0, total
	p.show()
}

// Done counts a check that has ended.
func (p *progress) Done() {
	p.done++
	if since := time.Since(p.shown); since > logEvery || p.terminal && since > redrawEvery {
		p.show()
	}
}

// Found counts a further check.
func (p *progress) Found() { p.total++ }

// Say prints a line of text.
func (p *progress) Say(format string, args ...any) {
	p.saying.Lock()
	defer p.saying.Unlock()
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
	if p.clear(); !p.terminal {
		p.show()
	}
}

func (p *progress) show() {
	p.shown = time.Now()
	switch {
	case p.quiet:
	case p.terminal:
		// A line that wraps could not be written over.
		fmt.Fprint(p.out, layout.ClearLine, layout.Clip(p.bar()+" "+p.tally(), layout.WidthOf(p.out)-1))
		p.drawn = true
	default:
		fmt.Fprintln(p.out, p.tally())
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
