package supervisor

import (
	"context"
	"errors"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Setback is the error of Restart for a broker that serves again, but whose stored state must not be judged.
type Setback struct {
	Why string
	// Incident is set if the broker is to blame.
	Incident *reports.Incident
}

func (s *Setback) Error() string { return s.Why }

// retryPause lets the system release a port or a lock before the second start.
const retryPause = time.Second

// CanRestart tells whether Restart may be called.
func (b *Broker) CanRestart() bool {
	return (b.Process != nil || b.Hook != nil) && !b.Target.Rules.Safe
}

// Restart returns when the broker serves clients again. A start that fails is tried a second time,
// and then with an empty $MQTTCHECK_DIR.
func (b *Broker) Restart(ctx context.Context, kill bool) error {
	ended, err := b.restartOnce(ctx, kill)
	var setback *Setback
	switch {
	case err == nil && !kill && b.Process != nil && b.Process.Forced():
		setback = &Setback{Why: "it took ten seconds or more to stop, and may have been killed"}
	case err != nil && ended && ctx.Err() == nil:
		setback = b.startAgain(ctx, err)
	}
	switch {
	case setback != nil:
		return setback
	case err == nil || ctx.Err() != nil:
		return ctx.Err()
	}
	return b.redacted(err)
}

// restartOnce also tells whether the broker was ended, so that an error is one of its start.
func (b *Broker) restartOnce(ctx context.Context, kill bool) (ended bool, err error) {
	if b.Process != nil {
		err = b.Process.RestartWith(ctx, kill, func(bool) { ended = true })
	} else {
		ended, err = true, b.Hook(kill)
	}
	if err != nil {
		return ended, err
	}
	return true, b.AwaitLoaded(ctx, func() error {
		if fault := b.RoundTrip(ctx, loadTime); fault != nil {
			return errors.New(fault.Seen)
		}
		return nil
	})
}

// startAgain follows a failed start. It returns nil if the broker does not start at all.
func (b *Broker) startAgain(ctx context.Context, failure error) *Setback {
	in := reports.Incident{Kind: reports.Died, Observed: "it did not serve clients after the start"}
	timedOut, crashed := errors.Is(failure, context.DeadlineExceeded), false
	if death := b.death(); death != nil && timedOut {
		in.Output = death.Output
	} else if death != nil {
		in, crashed = Incident(death), errors.Is(b.Process.Alive(), proc.ErrCrashed)
	}
	in.Restarted = true
	if !timedOut { // a second wait would use up the time of the run
		b.Say("the broker did not start again, and gets a second try: %v", b.redacted(failure))
		time.Sleep(retryPause)
		if _, err := b.restartOnce(ctx, true); err == nil {
			setback := &Setback{Why: "it started only at the second try"}
			if crashed {
				in.Phase, setback.Incident = reports.Starting, &in
			}
			return setback
		}
	}
	if b.Process == nil || ctx.Err() != nil || !b.Process.DiscardFiles() {
		return nil
	}
	if _, err := b.restartOnce(ctx, true); err != nil {
		return nil
	}
	b.Say("the broker cannot restart from its own files: the run goes on with an empty $MQTTCHECK_DIR")
	in.Phase, in.Site = reports.Restoring, "files"
	return &Setback{Why: "it could not start from its own files", Incident: &in}
}
