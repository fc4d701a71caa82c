package family

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// A fault that shows in the plain scenario would end every scenario of the family. If it is only a wrong
// flag, the judge can follow the rest of a history. The plain scenario then reports it, and the others go on.

// wrongFlags are the causes of the judge, and the statements of packet rules, that are about such a flag.
var wrongFlags = []string{
	causes.SessionPresentUnknown, causes.SessionPresentDenied, "v311/MQTT-3.2.2-1", "v5/MQTT-3.2.2-2",
	causes.DupFirst, causes.RetransmittedWithoutDup, causes.QoSTooHigh,
}

func isWrongFlag(o probe.Outcome) bool {
	return o.Verdict == "fail" && (slices.Contains(wrongFlags, o.Cause) || !ofState(o) && slices.Contains(wrongFlags, o.Statement))
}

// playPlain plays the plain scenario, and again past each wrong flag that ends it. No other scenario may be running.
func (e *explorer) playPlain() {
	e.playAll([]scenario{{}})
	for r := e.resultOf(scenario{}); r.ending == violated; {
		flags := slices.DeleteFunc(slices.Clone(r.violations), func(o probe.Outcome) bool { return !isWrongFlag(o) })
		if !slices.ContainsFunc(flags, func(o probe.Outcome) bool { return !e.overlooks(o) }) {
			return
		}
		before, again := e.overlooked, &result{}
		e.overlooked = flags
		e.playOnce(e.admit(nil), again, paceOf(e.b.Target))
		e.leave()
		if slices.ContainsFunc(r.violations, func(o probe.Outcome) bool { return !again.shows(o) }) {
			e.overlooked = before // only the earlier trace shows the violation
			return
		}
		r.outcome = again.outcome
	}
}

func (e *explorer) overlooks(o probe.Outcome) bool {
	return slices.ContainsFunc(e.overlooked, func(known probe.Outcome) bool { return causeOf(known) == causeOf(o) })
}

// overlookedIn returns the violations that a finished play has gone past.
func (e *explorer) overlookedIn(stage *probe.Stage) []probe.Outcome {
	if len(e.overlooked) == 0 {
		return nil
	}
	stage.Overlook(nil)
	return slices.DeleteFunc(stage.Violations(), func(o probe.Outcome) bool { return !e.overlooks(o) })
}

// replayPastBroadFaults gives scenarios that were played alone the result that they have in their family.
func (e *explorer) replayPastBroadFaults(list []scenario) {
	ended := slices.DeleteFunc(slices.Clone(list), func(s scenario) bool { return !slices.ContainsFunc(e.resultOf(s).violations, isWrongFlag) })
	if len(ended) == 0 || !e.valid(scenario{}) {
		return
	}
	if e.playPlain(); len(e.overlooked) == 0 {
		return
	}
	for _, s := range ended {
		again := &result{scenario: s, done: make(chan struct{})}
		if e.play(e.admit(s), again); again.ending == violated {
			e.resultOf(s).setAside(anyViolation, record.Excuse{})
			e.resultOf(s).outcome = again.outcome
		}
	}
}
