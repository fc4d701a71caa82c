package soak

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Progress is the state of a run.
type Progress struct {
	Elapsed      time.Duration
	Draining     bool // the load has ended
	Restarting   bool
	Acknowledged int64
	Rate         float64 // of those, per second, since the last call
	Faults       int64
	Violations   int
	// Overdue is the age of the oldest message that is unacknowledged or undelivered.
	Overdue time.Duration
}

// timeline is what happened in each interval of a run. The intervals grow with the run.
type timeline struct {
	intervals []reports.Interval
	ticks     int              // of the last interval
	width     int              // ticks of a whole one
	total     reports.Interval // up to the last tick
}

const (
	timelineTick  = 250 * time.Millisecond
	maxIntervals  = 240
	progressTicks = 4
)

// follow samples the run and shows its progress until ctx ends.
func (t *timeline) follow(ctx context.Context, r *run) {
	t.width = 1
	var shown Progress
	for n := 1; ; n++ {
		goesOn := pause(ctx, timelineTick)
		s, now := r.survey(), r.now()
		r.mu.Lock()
		faults, restarts, violations := r.faults.total(), r.faults[string(ledger.Restart)]+r.faults[string(ledger.Kill)], len(r.violations)
		r.mu.Unlock()
		t.add(reports.Interval{EndMs: float64((now - r.began).Milliseconds()), Acknowledged: s.Acknowledged, Delivered: s.Delivered, Faults: faults - restarts, Restarts: restarts})
		if !goesOn {
			return
		}
		if r.Progress == nil || n%progressTicks != 0 {
			continue
		}
		p := Progress{
			Elapsed: now - r.began, Draining: !r.loading.Load(), Restarting: r.down.Load(), Acknowledged: s.Acknowledged, Faults: faults,
			Rate: float64(s.Acknowledged-shown.Acknowledged) / (now - r.began - shown.Elapsed).Seconds(), Violations: violations + s.violations,
		}
		if s.pending {
			p.Overdue = now - s.oldest
		}
		r.Progress(p)
		shown = p
	}
}

// add enters the totals of one tick.
func (t *timeline) add(total reports.Interval) {
	tick := reports.Interval{
		EndMs: total.EndMs, Acknowledged: total.Acknowledged - t.total.Acknowledged, Delivered: total.Delivered - t.total.Delivered,
		Faults: total.Faults - t.total.Faults, Restarts: total.Restarts - t.total.Restarts,
	}
	t.total = total
	if t.ticks > 0 && t.ticks < t.width {
		last := &t.intervals[len(t.intervals)-1]
		*last, t.ticks = join(*last, tick), t.ticks+1
		return
	}
	if len(t.intervals) == maxIntervals {
		for i := range maxIntervals / 2 {
			t.intervals[i] = join(t.intervals[2*i], t.intervals[2*i+1])
		}
		t.intervals, t.width = t.intervals[:maxIntervals/2], 2*t.width
	}
	t.intervals, t.ticks = append(t.intervals, tick), 1
}

func join(a, b reports.Interval) reports.Interval {
	return reports.Interval{
		EndMs: b.EndMs, Acknowledged: a.Acknowledged + b.Acknowledged, Delivered: a.Delivered + b.Delivered,
		Faults: a.Faults + b.Faults, Restarts: a.Restarts + b.Restarts,
	}
}
