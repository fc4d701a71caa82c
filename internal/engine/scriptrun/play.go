package scriptrun

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// longer is the factor of the timeout in a play that confirms an absence.
const longer = 3

// played is one play, with what the judge and the packet rules have found in it.
type played struct {
	*replay.Played
	read       *transcript.Transcript
	violations []record.Outcome
	// slowest is the longest wait for a packet that did arrive.
	slowest time.Duration
	// end is the place from which the player drops the connections that are left.
	end transcript.Place
	// obstacle is set if the broker has failed the control round trip after the play.
	obstacle record.Obstacle
}

func (t *test) options() replay.Options {
	return replay.Options{
		Prefix: true, PlainTopics: true, Settle: t.Target.Timeout, Restart: t.Broker.RestartIfAlive, Enhanced: t.Enhanced, Secrets: t.secrets,
	}
}

// play plays the script once. After its last step the connections stay open until nothing is owed to them.
func (t *test) play(ctx context.Context, patient bool) *played {
	target, s, p := t.Target, t.file.Script, &played{}
	if patient {
		target.Timeout *= longer
		s = t.withLongerWaits(target.Timeout - t.Target.Timeout)
	}
	least := t.Target.Timeout / 8 // a surplus packet has this long to arrive
	var owedUntil time.Duration
	o := t.options()
	o.Linger = func(so *replay.Played, since time.Duration) bool {
		read := so.Transcript()
		p.end = transcript.Place(len(read.Steps))
		most := target.Timeout + target.ResumeDelay + timeForWills(read, target.Timeout) + least
		owed := slices.ContainsFunc(so.Foreseen(target.Timeout, most-since), func(v judge.Violation) bool { return v.Absence })
		owed = owed || slices.ContainsFunc(pendingWills(read, p.end), t.dependsOn)
		if owed {
			owedUntil = since
		}
		return since < most && (owed || since < owedUntil+least)
	}
	p.Played = replay.Broker{Target: target}.Play(ctx, s, o)
	p.read, p.violations, p.slowest = p.Transcript(), p.Violations(target.Timeout), owedUntil
	for _, w := range p.Log.Waits {
		if w.Met && s[w.Step].Op != script.Never {
			p.slowest = max(p.slowest, w.Took)
		}
	}
	return p
}

// withLongerWaits returns the script with more time for the packets that must arrive. The time in
// which a packet must not arrive stays the same, and so does the deadline that within= gives to a must.
func (t *test) withLongerWaits(more time.Duration) script.Script {
	s := slices.Clone(t.file.Script)
	for i, st := range s {
		if st.Want == nil {
			continue
		}
		want := *st.Want
		switch {
		case st.Op == script.Never && want.Within == 0:
			want.Within = t.Target.Timeout + t.Target.ResumeDelay + t.Target.QoS0Delay
		case !isAssertion(st) && want.Within > 0:
			want.Within += more
		}
		s[i].Want = &want
	}
	return s
}

// connAt returns the connection that a step has used, or nil if it could not be made.
func (p *played) connAt(step int) *transcript.Conn {
	var latest *transcript.Conn
	made := 0
	for _, e := range p.Log.Events {
		if e.Step > step || e.Kind != play.Opened && e.Kind != play.Refused {
			continue
		}
		var c *transcript.Conn
		if e.Kind == play.Opened && made < len(p.read.Conns) {
			c, made = p.read.Conns[made], made+1
		}
		if p.Log.Conns[e.Conn].Client == p.Script[step].Client {
			latest = c
		}
	}
	return latest
}

// isSetUp tells whether a failed wait is a failure of the set-up. That is also true of an assertion
// whose client was not accepted, unless the assertion is about that.
func (p *played) isSetUp(w play.Wait) bool {
	st, c := p.Script[w.Step], p.connAt(w.Step)
	if st.Op == script.Expect || st.Op == script.Answer || c == nil {
		return true
	}
	aboutAcceptance := slices.Contains([]wire.Type{wire.CONNACK, wire.AUTH, wire.DISCONNECT, fields.Close}, st.Want.Type)
	return st.Op == script.Must && c.Accepted == transcript.Never && !aboutAcceptance
}

// lineAt returns the line of the script at a place of the transcript.
func (p *played) lineAt(at transcript.Place) int { return p.Line(p.read.Steps[at].Event) }

// shown returns a text about a play as a report has it: redacted, and with {run} as in the script.
func (t *test) shown(p *played, text string) string {
	return strings.ReplaceAll(p.Trace.Redact(text), p.Run, fields.Run)
}
