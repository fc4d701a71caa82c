package shard

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/preflight"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Why a run ends before its checks do.
const (
	StopGone        = "the broker is gone"
	StopInterrupted = "interrupted"
)

// specLimit is how long one check may go without a sign of life before its
// child is ended: more than any check takes that only waits for the broker.
const specLimit = 90 * time.Second

// slowLimit is specLimit for checks that are labelled slow.
const slowLimit = 15 * time.Minute

// supervise takes batches back that take too long, and ends children that give
// no sign of life.
func (c *coordinator) supervise(now time.Time) {
	for w := range c.workers {
		limit := cmp.Or(c.limit, specLimit)
		if ch, ok := c.checks[w.current]; ok && ch.Slow {
			limit = slowLimit
		}
		switch {
		case !w.stopped.IsZero() && now.Sub(w.stopped) > 10*time.Second:
			w.kill()
		case w.busy && !w.asked && w.kind == plain && len(w.pending) > 1 && c.tooLong(w, now):
			w.asked = true
			w.send(order{GiveBack: w.shard})
		case w.stopped.IsZero() && w.busy && now.Sub(w.heard) > limit:
			w.cause = fmt.Sprintf("the check gave no sign of life for %s", limit)
			w.interrupt(now)
		}
	}
}

// tooLong tells whether others should have what a worker has not begun of its batch:
// it takes longer than planned, and the run may know more by now of what it has not
// seen, or it waits while others have nothing to do.
func (c *coordinator) tooLong(w *worker, now time.Time) bool {
	return now.Sub(w.began) > 3*batchAim || w.current != "" && c.scheduler.idle() && now.Sub(w.heard) > silentAfter
}

// end makes the run end early: nothing more is dispatched, and the children
// clean up.
func (c *coordinator) end(why string) {
	if c.stop != "" {
		return
	}
	c.stop, c.stopAt = why, time.Now()
	for w := range c.workers {
		w.interrupt(c.stopAt)
	}
}

// gone ends the run because the broker has died.
func (c *coordinator) gone(cause error) {
	if c.stop == "" {
		c.Progress.Say("%s: %v", StopGone, cause)
		c.end(StopGone)
	}
}

// confirmAlive asks the broker for a last sign of life: it may have died in a check that
// did not notice. To reject a client may be a limit, and is no proof of that.
func (c *coordinator) confirmAlive(ctx context.Context) {
	if c.stop != "" || c.Alive == nil {
		return
	}
	if err := signOfLife(ctx, c.Alive); err != nil && ctx.Err() == nil && !errors.Is(err, preflight.ErrRejected) {
		c.gone(err)
	}
}

func (c *coordinator) killAll() {
	for w := range c.workers {
		w.kill()
	}
}

// account gives each check that an early end kept from running its verdict. An
// interruption is nobody's fault and leaves them out.
func (c *coordinator) account() {
	if c.stop == "" || c.stop == StopInterrupted {
		return
	}
	for name, ch := range c.checks {
		if _, ok := c.results[name]; !ok {
			c.commit(placeholder(ch, reports.Inconclusive, c.stop))
		}
	}
}

// placeholder returns a report for a check that has made none.
func placeholder(ch Check, v reports.Verdict, reason string) types.SpecReport {
	return overrule(*ch.preview, v, reason)
}

// overrule returns a report with the verdict replaced; the trace stays.
func overrule(r types.SpecReport, v reports.Verdict, reason string) types.SpecReport {
	entries := types.ReportEntries{{
		Visibility: types.ReportEntryVisibilityFailureOrVerbose,
		Name:       "verdict",
		Value:      types.WrapEntryValue(probe.Outcome{Verdict: string(v), Reason: reason}),
	}}
	for _, e := range r.ReportEntries {
		if e.Name == "trace" {
			entries = append(entries, e)
		}
	}
	r.ReportEntries = entries
	r.State = types.SpecStateFailed
	r.Failure = types.Failure{Message: reason}
	return r
}
