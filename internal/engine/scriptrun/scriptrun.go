// Package scriptrun judges a script that a user has written, or a reproducer: by its assertions, and by the
// specification. Package grade decides the verdicts, as in a run of the suite.
package scriptrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// File is a script with its header.
type File struct {
	finding.File
	// Name begins the keys of its findings. It is one word, and no other file of the command has it.
	Name string
}

// IsScript tells whether a file is for this package: it is no finding of the fuzzer, or has waits or assertions.
func IsScript(f finding.File) bool {
	return f.Oracle == "" || slices.ContainsFunc(f.Script, func(st script.Step) bool { return st.Op >= script.Expect })
}

// Check returns the mistake in the header of a script, if there is one.
func Check(f finding.File) error {
	if _, known := normative.Lookup(f.Statement); f.Statement != "" && !known {
		const remedy = "write a key of mqttcheck list, such as v5/MQTT-3.3.1-1"
		return fmt.Errorf("the header names the unknown statement %.60q: %s", f.Statement, remedy)
	}
	if !slices.Contains([]string{"", "mqtt", "mqtts", "ws", "wss"}, f.Transport) {
		return fmt.Errorf("the header names the unknown transport %.20q: write mqtt, mqtts, ws or wss", f.Transport)
	}
	return nil
}

// Options say where and how a script is tested. Limits on connections come with the context, as a permit.Budget.
type Options struct {
	// Target has the address, login, prefixes, timeout and the measured profile.
	Target probe.Target
	// Enhanced has the data for Authentication Methods, or is nil.
	Enhanced play.Authenticator
	// Broker watches the broker, and restarts it for a script with that step. Test sets its Control.
	Broker *supervisor.Broker
	// Times is how often a script is played while it passes or only warns; 0 means once.
	Times int
	// Strict counts warnings as failures.
	Strict bool
}

// Result is what became of a script.
type Result struct {
	reports.Script
	Faults    []reports.Fault
	Excused   []reports.Excused
	Leftovers []record.Leftover
	// BrokerGone tells that the broker stopped serving during the script.
	BrokerGone bool
}

// ErrNoBroker is wrapped by the error about a broker that did not serve before the script.
var ErrNoBroker = errors.New("the broker does not serve")

// ErrConnections is the error about a script that the limit on connections has cut short.
var ErrConnections = errors.New("the script needs more connections at a time: raise --max-connections")

// test is the state of one call of Test.
type test struct {
	Options
	file     File
	packets  []sentPacket
	secrets  []string
	lacks    []lack
	root     string // the topics below it are known to be allowed
	idPrefix string // of the target, also if the script needs none
	// missed has the first play of each absence that did not recur at once. All later plays wait longer.
	missed map[miss]*played
	result Result
}

// Test plays a script and judges the broker. The error is one of this package, or that of the context.
func Test(ctx context.Context, f File, o Options) (Result, error) {
	began := time.Now()
	t := &test{Options: o, file: f, packets: sentPackets(f.Script), missed: map[miss]*played{}}
	t.root, t.idPrefix = o.Target.TopicRoot(), o.Target.IDPrefix
	t.result.Path, t.secrets, t.lacks = f.Path, t.findSecrets(), t.findLacks()
	err := t.run(ctx)
	t.result.DurationMs = float64(time.Since(began).Milliseconds())
	return t.result, err
}

func (t *test) run(ctx context.Context) error {
	t.calibrate(ctx)
	t.dropPresentPrefixes()
	if t.result.Verdict, t.result.Reason = t.obstacle(); t.result.Verdict != "" {
		return nil
	}
	if fault := t.Broker.RoundTrip(ctx, t.controlWait()); fault != nil {
		return cmp.Or(ctx.Err(), fmt.Errorf("%w: %s", ErrNoBroker, t.hide(fault.Seen)))
	}
	t.result.Verdict = reports.Pass
	for range max(1, t.Times) {
		err := t.round(ctx)
		goesOn := t.result.Verdict == reports.Pass || t.result.Verdict == reports.Warn
		if err != nil || !goesOn {
			return err
		}
	}
	return nil
}

// calibrate finds out which round trips the broker can make before the script.
func (t *test) calibrate(ctx context.Context) {
	target := t.Target
	target.Permits = permit.BudgetOf(ctx).Health
	t.Broker.Control = control.Calibrate(ctx, target).RoundTrip
}

func (t *test) controlWait() time.Duration {
	return longer*max(t.Target.Timeout, probe.DefaultTimeout) + t.Target.QoS0Delay
}

// mostPlays allows for a second play that gets further than the first, and for its confirmation.
const mostPlays = 3

// round plays the script until nothing is left to confirm, and adds that to the result.
func (t *test) round(ctx context.Context) error {
	var plays []*played
	for len(plays) == 0 || len(plays) < mostPlays && t.needsAnotherPlay(plays) {
		p := t.play(ctx, len(plays) > 0 || len(t.missed) > 0)
		plays, t.result.Leftovers = append(plays, p), append(t.result.Leftovers, p.Leftovers...)
		fault := t.Broker.RoundTrip(ctx, t.controlWait())
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case p.Log.Truncated:
			return ErrConnections
		case fault != nil:
			t.reportIncident(plays, fault)
			return nil
		case len(plays) == 1:
			t.lacks = append(t.lacks, t.deniedTopics(ctx, p)...)
		}
	}
	t.report(plays)
	return ctx.Err()
}
