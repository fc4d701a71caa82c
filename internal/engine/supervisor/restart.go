package supervisor

import (
	"context"
	"errors"
	"time"
)

// Setback is the error of Renew for a broker that serves again, but whose stored state must not be judged.
type Setback struct {
	Why string
	// Fault describes the failed start, if the broker is to blame for it.
	Fault *Fault
	// LostFiles tells that the broker has started only with an empty $MQTTCHECK_DIR.
	LostFiles bool
}

func (s *Setback) Error() string { return s.Why }

const (
	// A started broker that answers CONNECT has loadTime to serve clients in full.
	loadTime  = 10 * time.Second
	loadPause = 200 * time.Millisecond
	// retryPause lets the system release a port or a lock before the second start.
	retryPause = time.Second
)

// CanRestart tells whether Restart and Renew may be called.
func (b *Broker) CanRestart() bool { return b.Process != nil || b.Hook != nil }

// Generation changes when a restart begins and when it ends. A connection from another generation may have
// been closed by a restart.
func (b *Broker) Generation() int64 { return b.generation.Load() }

// Restart stops or kills the broker, and starts it once. If ended is not nil, it is called before the start
// and learns whether the broker may have been killed.
func (b *Broker) Restart(ctx context.Context, kill bool, ended func(forced bool)) error {
	if ended == nil {
		ended = func(bool) {}
	}
	b.generation.Add(1)
	defer b.generation.Add(1)
	for _, s := range b.sentries {
		s.reset()
	}
	if b.Process != nil {
		return b.Process.RestartWith(ctx, kill, ended)
	}
	ended(kill)
	return b.Hook(kill)
}

// RestartIfAlive is Restart for the step of a script. A broker that has died stays dead,
// because the restart would hide the death.
func (b *Broker) RestartIfAlive(ctx context.Context, kill bool) error {
	if death := b.Death(); death != nil {
		return errors.New(death.Seen)
	}
	return b.Restart(ctx, kill, nil)
}

// Renew restarts the broker, and returns when it passes a control round trip. A start that fails is tried a
// second time, and then with an empty $MQTTCHECK_DIR. The user is told of that through say.
func (b *Broker) Renew(ctx context.Context, kill bool, say func(format string, args ...any)) error {
	var ended, forced bool
	err := b.restartAndLoad(ctx, kill, func(killed bool) {
		ended = true
		forced = killed
	})
	if err == nil && forced && !kill {
		return &Setback{Why: "it took ten seconds or more to stop, and may have been killed"}
	}
	if err != nil && ended && ctx.Err() == nil {
		setback := b.startAgain(ctx, err, say)
		if setback != nil {
			return setback
		}
	}
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.New(b.describe(err))
}

func (b *Broker) restartAndLoad(ctx context.Context, kill bool, ended func(forced bool)) error {
	if err := b.Restart(ctx, kill, ended); err != nil {
		return err
	}
	return b.AwaitLoaded(ctx, func() error {
		fault := b.RoundTrip(ctx, loadTime)
		if fault != nil {
			return errors.New(fault.Seen)
		}
		return nil
	})
}

// AwaitLoaded asks a broker that has just begun to listen until it answers as it should.
func (b *Broker) AwaitLoaded(ctx context.Context, ask func() error) error {
	for start := time.Now(); ; time.Sleep(loadPause) {
		err := ask()
		if err == nil || ctx.Err() != nil || b.Exited() || time.Since(start) > loadTime {
			return err
		}
	}
}

// startAgain follows a failed start. It returns nil if the broker does not start at all.
func (b *Broker) startAgain(ctx context.Context, failure error, say func(string, ...any)) *Setback {
	fault := &Fault{State: Dead, Seen: "it did not serve clients after the start", Exit: &Exit{}}
	timedOut := errors.Is(failure, context.DeadlineExceeded)
	if death := b.Death(); death != nil && timedOut {
		fault.Exit.Output = death.Exit.Output
	} else if death != nil {
		fault = death
	}
	if !timedOut { // a second wait would use up the time of the run
		say("the broker did not start again, and gets a second try: %s", b.describe(failure))
		time.Sleep(retryPause)
		if err := b.restartAndLoad(ctx, true, nil); err == nil {
			setback := &Setback{Why: "it started only at the second try"}
			if fault.Exit.Crashed {
				setback.Fault = fault
			}
			return setback
		}
	}
	if b.Process == nil || ctx.Err() != nil || !b.Process.DiscardFiles() {
		return nil
	}
	if err := b.restartAndLoad(ctx, true, nil); err != nil {
		return nil
	}
	say("the broker cannot restart from its own files: the run goes on with an empty $MQTTCHECK_DIR")
	return &Setback{Why: "it could not start from its own files", Fault: fault, LostFiles: true}
}
