// Package oracle plays a script on a broker and says what was wrong: with the
// format of what the broker sent, with what it sent, or with the broker itself.
package oracle

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The oracles, from the strongest to the weakest.
const (
	Crash  = "crash"  // the broker is gone, or takes no connection any more
	Hang   = "hang"   // the broker does not answer
	Leak   = "leak"   // the broker keeps more and more
	Format = "format" // a packet breaks the rules of its version
	Model  = "model"  // the specification does not allow what was sent, or not sent
	Differ = "differ" // two brokers act otherwise
	// Sanitizer is a report of a sanitizer or a race detector in the broker's output.
	Sanitizer = "sanitizer"
)

// Finding is something wrong, and what it is known by: findings with the same
// oracle and key are one.
type Finding struct {
	Oracle string
	Key    string
	Text   string
	Step   int // the step of the script after which it showed
	// Violation has the statement and the marked events, where the log shows one.
	// The number of an event is its index in the log plus one.
	Violation *judge.Violation
	absent    bool // something did not come
}

// Name is the finding's name, for files and lists.
func (f Finding) Name() string { return f.Oracle + "-" + f.Key }

// Absence tells that something did not come: a broker that is slow looks the same.
func (f Finding) Absence() bool { return f.absent }

// Options of an examination.
type Options struct {
	Address  wire.Address
	Login    *play.Login
	Patience time.Duration // for the answer to a fence
	Profile  *model.Profile
	Trace    *wire.Trace
	Restart  func(context.Context) error // as in play.Options
	// Known tells whether a finding of that name is of no interest any more: it is
	// reported without making sure of it. Nil knows none.
	Known func(name string) bool
	// Warnings also reports what the specification does not strictly forbid.
	Warnings bool
	// Tidied, if set, is told of each Session and retained message that Tidy tries to remove, and whether the
	// broker has confirmed the removal. The kind is "session" or "retained".
	Tidied func(kind, name string, removed bool)
}

// Examine plays a script whose topics begin with the prefix. What did not come
// is only reported when it does not come either where the broker is given more
// time.
func Examine(ctx context.Context, s script.Script, prefix string, o Options) (*play.Log, []Finding) {
	log, found := examine(ctx, s, prefix, o)
	if slices.ContainsFunc(found, func(f Finding) bool { return f.absent && (o.Known == nil || !o.Known(f.Name())) }) {
		Tidy(ctx, log, prefix, o) // what is left over would be met again
		return confirm(ctx, log, prefix, o, found)
	}
	return log, found
}

// confirm plays the script of a log again, slowly. The findings that it returns are those
// of the log that it returns.
func confirm(ctx context.Context, quick *play.Log, prefix string, o Options, first []Finding) (*play.Log, []Finding) {
	s := quick.Script
	slow := Slowly(s, settle)
	for range 3 {
		for _, c := range s.Clients() {
			slow = append(slow, script.Step{Op: script.Pause, Pause: settle}, script.Step{Client: c, Op: script.Fence})
		}
	}
	log, second := examine(ctx, slow, prefix, o)
	var both []Finding
	for _, f := range first {
		if !f.absent || slices.ContainsFunc(second, f.Same) {
			both = append(both, f)
		}
	}
	if len(both) == 0 {
		return log, slices.DeleteFunc(second, Finding.Absence)
	}
	Tidy(ctx, log, prefix, o)
	return quick, both
}

// Slowly is a script with pauses before each connection is ended, and behind SUBSCRIBE and
// UNSUBSCRIBE: a broker may answer what it gets in another order, and one of several
// machines tells the others of a subscription.
func Slowly(s script.Script, pause time.Duration) (slow script.Script) {
	rest := script.Step{Op: script.Pause, Pause: pause}
	for _, st := range s {
		sends := func(kinds ...wire.Type) bool {
			return st.Op == script.Send && len(st.Bytes) > 0 && slices.Contains(kinds, wire.Type(st.Bytes[0]>>4))
		}
		if sends(wire.DISCONNECT) || st.Op == script.Finish || st.Op == script.Reset || st.Op == script.Open && len(slow) > 0 ||
			st.Op == script.Restart || st.Misframed() || endsWithin(st.Bytes) {
			slow = append(slow, rest)
		}
		slow = append(slow, st)
		if sends(wire.SUBSCRIBE, wire.UNSUBSCRIBE) {
			slow = append(slow, rest)
		}
	}
	return slow
}

// endsWithin tells whether bytes end within a packet: the next fence then ends the connection.
func endsWithin(b []byte) bool {
	var tail peer.Tail
	tail.Follow(b)
	return len(tail) > 0
}

// settle is how long a broker is given to bring what is due.
const settle = 100 * time.Millisecond

// Same tells whether two findings are one.
func (f Finding) Same(other Finding) bool { return f.Oracle == other.Oracle && f.Key == other.Key }

func examine(ctx context.Context, s script.Script, prefix string, o Options) (*play.Log, []Finding) {
	log := play.Play(ctx, s, play.Options{Address: o.Address, Login: o.Login, Patience: o.Patience, Trace: o.Trace, Restart: o.Restart})
	if ctx.Err() != nil {
		return log, nil // what was broken off proves nothing
	}
	var found []Finding
	for i, e := range log.Events {
		switch e.Kind {
		case play.Refused:
			return log, []Finding{{Oracle: Crash, Key: "no-connection", Step: e.Step, Text: "the broker accepts no connection"}}
		case play.Stuck:
			f := Finding{Oracle: Hang, Key: "connection", absent: true, Step: e.Step, Text: fmt.Sprintf("client %s: PINGREQ is not answered", script.Name(log.Conns[e.Conn].Client))}
			f.Violation = unanswered(log, i)
			if !broken(log, i) {
				found = append(found, f)
			}
		}
	}
	for i, c := range log.Conns {
		for _, v := range c.Violations {
			if slices.Contains(limits, v.Key) && model.BrokenConnect(log, i) {
				continue
			}
			found = append(found, Finding{Oracle: Format, Key: v.Key, Step: len(s), Text: "client " + script.Name(log.Conns[i].Client) + ": " + v.Text, Violation: model.OfFormat(log, i, v)})
			break // what follows on the connection may come of it
		}
	}
	for _, f := range model.JudgeWithWarnings(log, prefix, o.Profile) {
		if f.Violation.Warning && !o.Warnings {
			continue
		}
		found = append(found, Finding{Oracle: Model, Key: f.Key, Step: f.Step, Text: f.Text, absent: f.Absence, Violation: f.Violation})
	}
	return log, found
}

// unanswered is the violation of a fence that was stuck.
func unanswered(log *play.Log, stuck int) *judge.Violation {
	c := log.Conns[log.Events[stuck].Conn]
	v := &judge.Violation{
		Statement: "v311/MQTT-3.12.4-1", Client: script.Name(c.Client), Absence: true,
		Expected: "PINGREQ is answered with PINGRESP", Observed: "no PINGRESP arrived",
		Marks: []wire.Mark{{Event: wire.EventID(stuck + 1), Role: wire.RoleMissing, Client: script.Name(c.Client), Text: "PINGRESP", Awaited: wire.PINGRESP}},
	}
	if c.Version == wire.V5 {
		v.Statement = "v5/MQTT-3.12.4-1"
	}
	return v
}

// limits are the rules about what a client says in CONNECT that it takes.
var limits = []string{"v5/MQTT-3.2.2-19", "v5/MQTT-3.2.2-20", "v5/MQTT-3.1.2-24", "v5/MQTT-3.1.2-27", "v5/MQTT-3.1.2-29", "v5/MQTT-3.3.4-9"}

// broken tells whether the client had broken the rules before the fence, or the broker had
// sent DISCONNECT: then no answer is due to it.
func broken(log *play.Log, fence int) bool {
	for _, e := range log.Events[:fence] {
		if e.Conn == log.Events[fence].Conn && e.Kind == play.Received && e.Packet.Type == wire.DISCONNECT {
			return true
		}
	}
	part := &play.Log{Script: log.Script, Conns: log.Conns, Events: log.Events[:fence]}
	return model.Tainted(part, log.Events[fence].Conn)
}
