package runner

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/message"
	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// progress shows how far a run is: on a terminal in one line that is written
// over, elsewhere with a line for each chapter that has ended.
type progress struct {
	out      io.Writer
	terminal bool
	total    int
	done     map[reports.Verdict]int
	sections []*section
	of       map[string]*section // by the name of the check
	drawn    time.Time
	width    int // of the line on the terminal
}

// section is the checks of one chapter of one version.
type section struct {
	place, name string
	total, done int
	verdicts    map[reports.Verdict]int
	told        bool
}

func newProgress(out io.Writer) *progress {
	if out == nil {
		out = io.Discard
	}
	return &progress{out: out, terminal: reports.IsTerminal(out), done: map[reports.Verdict]int{}, of: map[string]*section{}}
}

// begin takes in the checks of the run. Chapters are shown in the order of the
// specification.
func (p *progress) begin(checks []shard.Check) {
	p.total = len(checks)
	byName := map[string]*section{}
	for _, c := range checks {
		st, _ := normative.Lookup(c.Keys[0])
		place := c.Version + "/" + st.Section
		name := reports.VersionName(c.Version) + "  " + reports.Chapter(c.Version, st.Section)
		s := byName[name]
		if s == nil {
			s = &section{place: place, name: name, verdicts: map[reports.Verdict]int{}}
			byName[name] = s
			p.sections = append(p.sections, s)
		}
		s.total++
		p.of[c.Name] = s
	}
	slices.SortStableFunc(p.sections, func(a, b *section) int { return reports.CompareSections(a.place, b.place) })
}

// Done counts a check that has ended.
func (p *progress) Done(c shard.Check, v reports.Verdict) {
	p.count(c, v, 1)
	p.draw(false)
}

// Undone takes back a check that runs again.
func (p *progress) Undone(c shard.Check, v reports.Verdict) { p.count(c, v, -1) }

func (p *progress) count(c shard.Check, v reports.Verdict, n int) {
	p.done[v] += n
	s := p.of[c.Name]
	s.done += n
	s.verdicts[v] += n
}

// Say prints a line of text.
func (p *progress) Say(format string, args ...any) {
	p.clear()
	fmt.Fprintln(p.out, "mqttcheck:", message.OneLine(fmt.Sprintf(format, args...)))
}

// finish prints what is left and takes the line off the terminal.
func (p *progress) finish() {
	p.draw(true)
	p.clear()
}

func (p *progress) draw(end bool) {
	if !p.terminal {
		for _, s := range p.sections {
			if s.told {
				continue
			}
			if s.done < s.total && !(end && s.done > 0) {
				if end {
					continue
				}
				return // in order
			}
			s.told = true
			fmt.Fprintf(p.out, "  %-44s %s\n", s.name, tally(s.verdicts))
		}
		return
	}
	if now := time.Now(); now.Sub(p.drawn) > 50*time.Millisecond && !end {
		p.drawn = now
		n := 0
		for _, count := range p.done {
			n += count
		}
		text := fmt.Sprintf("  %d/%d  %s", n, p.total, tally(p.done))
		fmt.Fprintf(p.out, "\r%s%s", text, strings.Repeat(" ", max(0, p.width-len(text))))
		p.width = len(text)
	}
}

func (p *progress) clear() {
	if p.terminal && p.width > 0 {
		fmt.Fprintf(p.out, "\r%s\r", strings.Repeat(" ", p.width))
		p.width = 0
	}
}

// tally returns the verdicts that occur with their numbers.
func tally(n map[reports.Verdict]int) string {
	order := []reports.Verdict{
		reports.Pass, reports.Fail, reports.Error, reports.Inconclusive, reports.Warn,
		reports.Info, reports.Unsupported, reports.Skip,
	}
	var parts []string
	for _, v := range order {
		if n[v] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n[v], v))
		}
	}
	return strings.Join(parts, ", ")
}
