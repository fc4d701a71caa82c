package scheduler

import (
	"context"
	"errors"
	"time"
)

// ErrTimeUp is the cause of a context that Options.Deadline has ended.
var ErrTimeUp = errors.New(StopTimeUp)

// StopOf says why a context has ended the run.
func StopOf(ctx context.Context) string {
	if errors.Is(context.Cause(ctx), ErrTimeUp) {
		return StopTimeUp
	}
	return StopInterrupted
}

// timetable divides the time of a run, so that one which does not fit has done the most informative work.
type timetable struct {
	// From spread on, the families that have not begun do so. Each plays its simplest scenarios first.
	spread time.Time
	// From windDown on, no ordinary check or scenario begins. The rest of the time is for confirming
	// what they have found, and for the last checks.
	windDown time.Time
	deadline time.Time
	// end is when the time of the run is up, and all is the time from the first check until then.
	end time.Time
	all time.Duration
	// omitted tells that some work was left out for that.
	omitted bool
}

func newTimetable(now, deadline time.Time) timetable {
	all := deadline.Sub(now)
	return timetable{spread: now.Add(all / 3), windDown: now.Add(all / 5 * 4), deadline: deadline, end: deadline, all: all}
}

// reserve has the checks end some time before the run does. They keep at least half of the time.
func (t *timetable) reserve(d time.Duration) {
	t.deadline = t.end.Add(-min(d, t.all/2))
	t.windDown = t.deadline.Add(-t.all / 5)
}

// apply takes the work out of the queues for which no time is left.
func (t *timetable) apply(now time.Time, d *queues, again *repeats) {
	d.allFamilies = now.After(t.spread)
	if now.Before(t.windDown) {
		return
	}
	d.move(early, second)
	queued := d.left(plain, timing, family, postponed, lone, second, last)
	for _, k := range []kind{plain, timing, family, postponed, lone} {
		delete(d.waiting, k)
	}
	again.dropOptional()
	t.omitted = t.omitted || d.left(second, last) < queued
}

// scenarioTime is for how long a family spec that begins now may begin scenarios.
func (t *timetable) scenarioTime(k kind, now time.Time) time.Duration {
	left := t.windDown.Sub(now)
	if !k.ordinary() {
		left = max(left, t.deadline.Sub(now)/2)
	}
	return max(left, time.Millisecond) // zero would be the default
}
