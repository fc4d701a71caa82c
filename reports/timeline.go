package reports

import (
	"fmt"
	"html/template"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// Interval is a part of the time of a soak test. It begins where the one before it ends.
type Interval struct {
	EndMs        float64 `json:"endMs"`        // since the load began
	Acknowledged int64   `json:"acknowledged"` // messages that the broker acknowledged
	Delivered    int64   `json:"delivered"`    // first deliveries to a subscription or a group
	Faults       int64   `json:"faults"`       // connections that were cut, taken over, stalled or moved
	Restarts     int64   `json:"restarts"`     // of the broker, also by a kill
}

// chart is a timeline in columns of equal length, with rates per second.
type chart struct {
	messages, faults []float64
	restarts         []bool
	endMs            float64
}

// chart returns the timeline in at most so many columns, or false if the result has none.
func (r Result) chart(columns int) (chart, bool) {
	if r.Campaign == nil || len(r.Campaign.Timeline) == 0 {
		return chart{}, false
	}
	line := r.Campaign.Timeline
	columns = min(columns, len(line))
	c := chart{make([]float64, columns), make([]float64, columns), make([]bool, columns), line[len(line)-1].EndMs}
	if c.endMs < 1 || c.endMs > 1e12 {
		return chart{}, false
	}
	width, begin := c.endMs/float64(columns), 0.0
	for _, in := range line {
		end := min(in.EndMs, c.endMs)
		if end <= begin {
			continue
		}
		first := min(int(begin/width), columns-1)
		c.restarts[first] = c.restarts[first] || in.Restarts > 0
		for i := first; i < columns && float64(i)*width < end; i++ {
			share := (min(end, float64(i+1)*width) - max(begin, float64(i)*width)) / (end - begin) * 1000 / width
			c.messages[i] += share * float64(max(0, in.Acknowledged))
			c.faults[i] += share * float64(max(0, in.Faults))
		}
		begin = end
	}
	return c, true
}

func peak(values []float64) (most float64) {
	for _, v := range values {
		most = max(most, v)
	}
	return most
}

// sparkline draws values as bars, and zero as a space.
func sparkline(values []float64) string {
	bars, most := []rune("▁▂▃▄▅▆▇█"), peak(values)
	line := make([]rune, len(values))
	for i, v := range values {
		if line[i] = ' '; v > 0 {
			line[i] = bars[min(int(v/most*float64(len(bars))), len(bars)-1)]
		}
	}
	return string(line)
}

// timeline prints the rate and the faults of a soak test.
func (t *textReport) timeline() {
	const legend = 22 // columns after the bars
	c, ok := t.r.chart(min(t.width-layout.Columns(label(""))-legend, 64))
	if !ok {
		return
	}
	t.verbatim("Rate", fmt.Sprintf("%s  up to %.0f/s", t.paint(layout.Blue, sparkline(c.messages)), peak(c.messages)))
	if most := peak(c.faults); most > 0 {
		t.verbatim("Fault rate", fmt.Sprintf("%s  up to %.0f/s", t.paint(layout.Yellow, sparkline(c.faults)), max(1, most)))
	}
	axis := []rune(strings.Repeat("─", len(c.restarts)))
	end := "  " + duration(c.endMs)
	for i, restarted := range c.restarts {
		if restarted {
			axis[i], end = 'R', "  "+duration(c.endMs)+", R: restart"
		}
	}
	t.verbatim("Time", t.paint(layout.Dim, string(axis))+end)
	t.printf("\n")
}

// Timeline draws the same for the page.
func (p *reportPage) Timeline() template.HTML {
	c, ok := p.chart(240)
	if !ok {
		return ""
	}
	var b strings.Builder
	draw := func(what, class string, values []float64) {
		most := peak(values)
		caption := fmt.Sprintf("%s per second, up to %.0f", what, most)
		fmt.Fprintf(&b, `<h4>%s</h4><svg class="timeline %s" viewBox="0 0 %d 100" preserveAspectRatio="none" role="img" aria-label="%[1]s"><path d="M0 100`, caption, class, len(values))
		for i, v := range values {
			fmt.Fprintf(&b, "V%.0fH%d", 100-100*v/max(most, 1), i+1)
		}
		b.WriteString(`V100Z"/>`)
		for i, restarted := range c.restarts {
			if restarted {
				fmt.Fprintf(&b, `<line class="fail" x1="%d.5" x2="%[1]d.5" y2="100"/>`, i)
			}
		}
		b.WriteString("</svg>")
	}
	draw("Acknowledged messages", "info", c.messages)
	draw("Faults", "warn", c.faults)
	fmt.Fprintf(&b, `<p class="muted">From the first message to the end of the drain, %s. A red line is a restart of the broker.</p>`, duration(c.endMs))
	return template.HTML(b.String())
}
