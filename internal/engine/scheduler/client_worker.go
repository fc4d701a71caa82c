package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// clientWorker runs the checks of a client one at a time. It starts its child when it first needs one, and again
// if the child has died.
type clientWorker struct {
	*ClientOptions
	child   *worker // or nil
	events  chan event
	program int // the process group of the running client, or 0
}

func (w *clientWorker) start() error {
	started, err := startChild(child.Client, w.Network, w.Start)
	if err != nil {
		return fmt.Errorf("%w: %s", err, child.MoreProcesses)
	}
	w.events = make(chan event)
	w.child = newWorker(started, nil, w.events)
	return nil
}

// play runs a check. The profile is that of the child's latest first check.
func (w *clientWorker) play(
	ctx context.Context, c Check, t testserver.Target, awaiting func(string),
) (record.Attempt, testserver.Profile) {
	a, profile := record.Attempt{Check: c.listed}, testserver.Profile{}
	failed := func(why string) (record.Attempt, testserver.Profile) {
		a.Obstacle, a.Why = record.ChildFailed, why
		if ctx.Err() != nil {
			a.Obstacle, a.Why = record.RunEnded, StopOf(ctx)
		}
		return a, profile
	}
	if ctx.Err() != nil {
		return failed("")
	}
	if w.child == nil {
		if err := w.start(); err != nil {
			return failed(err.Error())
		}
	}
	w.child.Send(child.Order{Batch: &child.Batch{Client: &t, Version: c.Version, Names: []string{c.Name}}})
	defer context.AfterFunc(ctx, w.child.Finish)() // which interrupts the check
	for reported := false; ; {
		e := w.next(ctx)
		switch l := e.line; {
		case l.Awaiting != "":
			awaiting(l.Awaiting)
		case l.Attempt != nil:
			a, profile, reported = *l.Attempt, *l.Profile, true
			a.Check = c.listed
		case (e.exited || l.Done) && reported:
			return a, profile
		case e.exited || l.Done:
			return failed("the process of the check ended without a report: " + cmp.Or(l.Fault, fmt.Sprint(e.err)))
		}
	}
}

// next returns the next event of the child. After the end of the run it kills a child that takes too long.
func (w *clientWorker) next(ctx context.Context) event {
	ended, abort := ctx.Done(), w.Abort
	var overdue <-chan time.Time
	for {
		select {
		case e := <-w.events:
			if e.line.Program != nil {
				w.program = *e.line.Program
			}
			if e.exited && w.program != 0 {
				proc.EndGroup(w.program)
			}
			if e.exited {
				w.child, w.program = nil, 0
			}
			return e
		case <-ended:
			ended, overdue = nil, time.After(child.ClientGrace)
		case <-overdue:
			w.child.Kill()
		case <-abort:
			abort = nil
			w.child.Kill()
		}
	}
}

// stop ends the child, and waits for it.
func (w *clientWorker) stop(ctx context.Context) {
	if w.child != nil {
		w.child.Finish()
	}
	for w.child != nil {
		w.next(ctx)
	}
}
