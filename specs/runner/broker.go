package runner

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/shard"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// broker is the broker under test, with the means to restart it if there are any.
type broker struct {
	preflight.Profile
	target  probe.Target
	process *proc.Process                              // of Config.Start, or nil
	hook    func(ctx context.Context, kill bool) error // restarts it; nil if nothing can
	control *control.Control
}

// A started broker that answers CONNECT has loadTime to serve clients in full.
const (
	loadTime  = 10 * time.Second
	loadPause = 200 * time.Millisecond
)

// connect starts the broker if the plan says so, and runs the preflight.
func (p plan) connect(ctx context.Context, show *progress) (_ *broker, err error) {
	b := &broker{target: p.target}
	if p.Origin.Embedded {
		b.target.Also = nil // its listeners are known to be right
	}
	ask := func() (err error) {
		b.Profile, err = preflight.Run(ctx, b.target, p.selection.Versions)
		return err
	}
	if p.Start == "" {
		if p.Restart != nil {
			b.hook = func(_ context.Context, kill bool) error { return p.Restart(kill) }
		}
		return b, ask()
	}
	if b.process, err = p.start(ctx, p.hooks(), b.target, show); err != nil {
		return nil, fmt.Errorf("cannot start the broker: %s", preflight.Redact(b.target, message.Of(err)))
	}
	b.hook = b.process.Restart
	if err := b.awaitLoaded(ctx, ask); err != nil {
		b.stop()
		return nil, err
	}
	return b, nil
}

// start starts the broker of a target by its hooks.
func (p plan) start(ctx context.Context, hooks proc.Hooks, t probe.Target, show *progress) (*proc.Process, error) {
	say := func(line string) { show.Say("%s", message.OneLine(line)) }
	return proc.Start(ctx, *preflight.Supervised(hooks, t, p.Abort, say))
}

// awaitLoaded asks a broker that has just begun to listen until it answers as it should.
func (b *broker) awaitLoaded(ctx context.Context, ask func() error) error {
	for start := time.Now(); ; time.Sleep(loadPause) {
		err := ask()
		if err == nil || ctx.Err() != nil || b.exited() != nil || time.Since(start) > loadTime {
			return err
		}
	}
}

// stop ends the broker if the run has started it.
func (b *broker) stop() { b.process.Close() }

// restart returns when the broker serves clients again.
func (b *broker) restart(ctx context.Context, kill bool) error {
	err := b.hook(ctx, kill)
	if err == nil {
		err = b.awaitLoaded(ctx, func() error {
			if fault := b.roundTrip(ctx, loadTime); fault != nil {
				return errors.New(fault.Seen)
			}
			return nil
		})
	}
	if err == nil && !kill && b.process != nil && b.process.Forced() {
		return shard.ErrKilled
	}
	if err == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	return errors.New(preflight.Redact(b.target, message.Of(err)))
}

// roundTrip makes a control round trip. If that fails because the broker's process has
// ended, the fault says how.
func (b *broker) roundTrip(ctx context.Context, wait time.Duration) *control.Fault {
	fault := b.control.RoundTrip(ctx, wait)
	if fault == nil {
		return nil
	}
	if exit := b.exited(); exit != nil {
		return &control.Fault{State: control.Dead, Seen: message.Of(exit) + lastWords(b.target, b.process.Output())}
	}
	return fault
}

// exited says how the process of a started broker has ended, if it has.
func (b *broker) exited() error {
	if b.process == nil {
		return nil
	}
	return b.process.Alive()
}

// lastWords are the last lines of a broker's output. They go into the reports, so one with
// a credential is masked as a whole.
func lastWords(t probe.Target, output string) string {
	const most = 3
	lines := strings.Split(strings.TrimSpace(output), "\n")
	lines = lines[max(0, len(lines)-most):]
	secrets := t.Privacy().Secrets
	for i, line := range lines {
		if slices.ContainsFunc(secrets, func(s string) bool { return s != "" && strings.Contains(line, s) }) {
			lines[i] = "***"
		}
	}
	if last := strings.TrimSpace(strings.Join(lines, " / ")); last != "" {
		return "; it said: " + preflight.Redact(t, last)
	}
	return ""
}
