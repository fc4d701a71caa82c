// Package supervisor keeps the broker under test running. It tells how the broker has died, restarts it,
// and measures the profile of a broker that does not survive every trial.
package supervisor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/stack"
	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Broker is the broker under test, with the means to restart it if there are any.
type Broker struct {
	Target  probe.Target
	Process *proc.Process         // nil unless mqttcheck has started the broker
	Hook    func(kill bool) error // restarts a broker without a Process; may be nil
	Control *control.Control
	// Say passes on a remark for the user.
	Say func(format string, args ...any)

	// Incidents and Hazards are what Measure has found.
	Incidents []reports.Incident
	Hazards   hazard.Learner
}

const (
	// A started broker that answers CONNECT has loadTime to serve clients in full.
	loadTime  = 10 * time.Second
	loadPause = 200 * time.Millisecond
	// exitTime is how long a process may take to end after it has stopped listening.
	exitTime = time.Second
)

// AwaitLoaded asks a broker that has just begun to listen until it answers as it should.
func (b *Broker) AwaitLoaded(ctx context.Context, ask func() error) error {
	for start := time.Now(); ; time.Sleep(loadPause) {
		err := ask()
		if err == nil || ctx.Err() != nil || b.death() != nil || time.Since(start) > loadTime {
			return err
		}
	}
}

// RoundTrip makes a control round trip. If that fails because the broker's process has
// ended, the fault says how.
func (b *Broker) RoundTrip(ctx context.Context, wait time.Duration) *control.Fault {
	fault := b.Control.RoundTrip(ctx, wait)
	if fault == nil {
		return nil
	}
	if fault.State == control.Dead && b.Process != nil && b.Process.Alive() == nil {
		select {
		case <-b.Process.Done():
		case <-ctx.Done():
		case <-time.After(exitTime):
		}
	}
	return cmp.Or(b.death(), fault)
}

// death says how the process of a started broker has ended, or returns nil.
func (b *Broker) death() *control.Fault {
	if b.Process == nil {
		return nil
	}
	if exit := b.Process.Alive(); exit != nil {
		return deathOf(b.Target, exit, b.Process.LastOutput())
	}
	return nil
}

func deathOf(t probe.Target, exit error, output string) *control.Fault {
	crash, seen := stack.Read(masked(t, output)), message.Of(exit)
	if _, how, ok := strings.Cut(seen, " has ended: "); ok { // the name of the shell tells nothing
		seen = "its process ended with " + how
	}
	fault := &control.Fault{
		State: control.Dead, Seen: seen, Site: cmp.Or(crash.Site, seen),
		Place: preflight.Redact(t, crash.Place), Output: preflight.Redact(t, strings.Join(crash.Lines, "\n")),
	}
	if crash.Message != "" {
		fault.Seen += "; it said: " + preflight.Redact(t, crash.Message)
	}
	return fault
}

// masked prepares the broker's output for the reports. A line with a credential is masked as a whole.
func masked(t probe.Target, output string) string {
	const longestLine = 500
	lines, secrets := strings.Split(stack.Plain(output), "\n"), t.Privacy().Secrets
	for i, line := range lines {
		if slices.ContainsFunc(secrets, func(s string) bool { return s != "" && strings.Contains(line, s) }) {
			lines[i] = "***"
		} else if len(line) > longestLine {
			line = preflight.Redact(t, line) // a part of a secret would not be recognised
			lines[i] = strings.ToValidUTF8(line[:min(len(line), longestLine)], "")
		}
	}
	return strings.Join(lines, "\n")
}

// redacted returns an error that has only the text of another, without credentials.
func (b *Broker) redacted(err error) error {
	return errors.New(preflight.Redact(b.Target, message.Of(err)))
}

// Incident returns the incident that a lasting fault amounts to.
func Incident(fault *control.Fault) reports.Incident {
	in := reports.Incident{Kind: reports.Died, Observed: fault.Seen, Site: fault.Site, Place: fault.Place, Output: fault.Output}
	switch fault.State {
	case control.Stalled:
		in.Kind = reports.Stalled
	case control.NotRouting:
		in.Kind = reports.StoppedRouting
	default:
		in.Site = cmp.Or(in.Site, "unknown") // nothing tells such deaths apart
	}
	return in
}

// Learn takes in the exchange that has caused an incident. Stalls have no site in the broker's
// code, so they are grouped by their input.
func Learn(l *hazard.Learner, in *reports.Incident, fatal hazard.Exchange) {
	cause := l.Fatal(fatal, string(in.Kind)+in.Site)
	in.Site, in.Avoided = cmp.Or(in.Site, cause.First), cause.Rule.String()
}

// Deed says what the broker did.
func Deed(kind reports.IncidentKind) string {
	switch kind {
	case reports.Stalled:
		return "the broker stopped answering its clients"
	case reports.StoppedRouting:
		return "the broker stopped routing messages"
	}
	return "the broker died"
}
