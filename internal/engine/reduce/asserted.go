package reduce

import (
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// reduceAsserted reduces the exchange of a violation that only the check can see. Its oracle is an assertion
// that the broker fails and the reference broker passes. Such a comparison also accepts behaviour that the
// specification permits, so the marked packets stay and the edits are careful.
func (j *job) reduceAsserted() (record.Reduction, error) {
	if len(j.references()) == 0 {
		return record.Reduction{}, errNotJudged
	}
	source, found := j.withAssertion(j.source)
	if !found {
		return record.Reduction{}, errNoAssertion
	}
	assertion := source[len(source)-1]
	quick := func(s script.Script) (script.Script, bool) {
		healthy := j.meanwhile(func() bool { return j.referencesPass(j.forQuickReference(s), true) })
		p := j.play(within(s, script.Must, j.briefWait()), replay.Options{})
		return withoutBarriers(s), healthy() && j.showsAsserted(p)
	}
	first, shows := firstShowing(j, j.variants(source), quick)
	if !shows {
		return record.Reduction{}, errNoRecurrence
	}
	stages, _ := j.shrink(first, shrink.Oracle{
		Shows: func(s script.Script) (script.Script, bool) { return quick(j.ordered(s)) },
		Keeps: func(st script.Step) bool { return st.Op == assertion.Op || j.isTrigger(st) },
		// A close that the reference broker makes is due whatever else is left out.
		Careful: assertion.Op != script.Must || assertion.Want.Type != fields.Close,
	})
	for _, s := range slices.CompactFunc([]script.Script{stages[len(stages)-1], stages[0]}, sameScript) {
		s = j.ordered(s)
		healthy := j.meanwhile(func() bool { return j.referencesPass(s, false) })
		plays := inEachPhase(j, s, func(s script.Script) *replay.Played { return j.play(s, replay.Options{}) })
		showing := slices.DeleteFunc(slices.Clone(plays), func(p *replay.Played) bool { return !j.showsAsserted(p) })
		if healthy() && len(showing) > 0 {
			red := j.reduction(showing[0], j.marksOf(showing[0]), true)
			if strings.Contains(j.outcome.Expected, j.o.Target.RunID) {
				red.Expected = j.shown(showing[0], j.inNamesOf(s, j.outcome.Expected))
			}
			red.Race = raceOf(len(showing), len(plays))
			return red, nil
		}
	}
	return record.Reduction{}, errNoRecurrence
}

func (j *job) showsAsserted(p *replay.Played) bool { return j.fair(p) && failsLastStep(p) }

// withAssertion returns the script of the check's history, with an assertion for the marks of that history.
func (j *job) withAssertion(source script.Script) (script.Script, bool) {
	forms := j.portableForms(source, j.quietOfCheck())
	best, references := j.mostPortable(forms, j.quietOfCheck(), func(int) bool { return true })
	if references == nil {
		return nil, false
	}
	var taken []wire.EventID
	for _, st := range forms[best] {
		if st.Op == script.Expect && st.Want.Type != fields.Close {
			taken = append(taken, wire.EventID(st.Line))
		} else if st.Op == script.Answer {
			taken = append(taken, acknowledgedBy(j.history, wire.EventID(st.Line)))
		}
	}
	f := fault{
		script: forms[best], marks: j.outcome.Marks, triggers: triggersOf(j.history, j.outcome.Marks), references: references,
		broker:  observe(j.history, strings.NewReplacer(j.broker.Target.RunID, runStandIn), taken),
		aspects: j.claim.Aspects,
	}
	assertion, found := f.assertion()
	return j.withDeadline(append(withGrants(forms[best], f), assertion)), found
}

// acknowledgedBy returns the packet of the broker that an acknowledgement in a history answers.
func acknowledgedBy(h wire.History, event wire.EventID) wire.EventID {
	at := slices.IndexFunc(h.Steps, func(s wire.Step) bool { return s.Kind == wire.StepSent && s.Event == event })
	sent := h.Steps[at]
	packet, _ := wire.Parse(sent.Bytes[0], wire.Body(sent.Bytes), h.Conns[sent.Conn].Version)
	ack, _ := packet.(wire.Ack)
	for _, s := range slices.Backward(h.Steps[:at]) {
		if due, is := peer.Due(s.Packet.Packet); is && s.Conn == sent.Conn && due.Type == ack.Type && due.ID == ack.ID {
			return s.Event
		}
	}
	return 0
}

// briefWait is how long a quick play waits at its assertion.
func (j *job) briefWait() time.Duration { return 2*j.settle() + 4*j.o.Idle }

// forQuickReference returns a script for a quick play on the reference brokers. An assertion has a time of its own if
// they take more than a second to meet it.
func (j *job) forQuickReference(s script.Script) script.Script {
	return within(within(s, script.Never, j.briefWait()), script.Must, time.Second+j.briefWait())
}

// within returns a script whose assertion waits for some time, if it is of a kind and has no time of its own.
func within(s script.Script, kind script.Op, d time.Duration) script.Script {
	s = slices.Clone(s)
	if last := &s[len(s)-1]; last.Op == kind && last.Want.Within == 0 {
		want := *last.Want
		want.Within, last.Want = d, &want
	}
	return s
}

// isTrigger tells whether a step sends a packet that the check has marked.
func (j *job) isTrigger(st script.Step) bool {
	marked := wire.Mark{Event: wire.EventID(st.Line), Role: wire.RoleTrigger}
	return (st.Op == script.Send || st.Op == script.Answer) && slices.Contains(j.outcome.Marks, marked)
}

// marksOf marks the triggers in a play, and what has failed its assertion.
func (j *job) marksOf(p *replay.Played) (marks []wire.Mark) {
	history := p.Trace.History()
	for at, event := range sentEvents(p) {
		if j.isTrigger(p.Script[at]) {
			marks = append(marks, wire.Mark{Event: event, Role: wire.RoleTrigger})
		}
	}
	slices.SortFunc(marks, func(a, b wire.Mark) int { return int(a.Event - b.Event) })
	failed, _ := p.Log.Failed()
	assertion, conn := p.Script[failed.Step], latestConn(p, p.Script[failed.Step].Client)
	if closed := observePlay(p)[conn].closed; closed != nil && (assertion.Op == script.Must || assertion.Want.Type == fields.Close) {
		marks = append(marks, wire.Mark{Event: closed.event, Role: wire.RoleViolation})
	} else if assertion.Op == script.Never {
		marks = append(marks, wire.Mark{Event: failed.Event, Role: wire.RoleViolation})
	}
	if assertion.Op == script.Must {
		gap := wire.Mark{Event: failed.Event, Role: wire.RoleMissing, Client: history.Conns[conn].Name, Text: assertion.Want.Type.String()}
		if assertion.Want.Type == fields.Close {
			gap.Text = "the broker closes the connection"
			gap.AwaitsClose = true
		} else if i := slices.IndexFunc(j.outcome.Marks, func(m wire.Mark) bool { return m.Role == wire.RoleMissing }); i >= 0 {
			gap.Text = j.inNamesOf(p.Script, j.outcome.Marks[i].Text)
			gap.Awaited = j.outcome.Marks[i].Awaited
			gap.AwaitsClose = j.outcome.Marks[i].AwaitsClose
		} else {
			gap.Awaited = assertion.Want.Type
		}
		marks = append(marks, gap)
	}
	return marks
}

// sentEvents returns the event in the trace for each step of a play that has sent something.
func sentEvents(p *replay.Played) map[int]wire.EventID {
	events := map[int]wire.EventID{}
	sent := slices.DeleteFunc(slices.Clone(p.Trace.History().Steps), func(s wire.Step) bool { return s.Kind != wire.StepSent })
	for _, e := range p.Log.Events {
		if e.Kind == play.Sent && len(sent) > 0 {
			if !e.Auto {
				events[e.Step] = sent[0].Event
			}
			sent = sent[1:]
		}
	}
	return events
}

// latestConn returns the index of a client's last connection in a play, or -1.
func latestConn(p *replay.Played, client int) int {
	for i, c := range slices.Backward(p.Log.Conns) {
		if c.Client == client {
			return i
		}
	}
	return -1
}
