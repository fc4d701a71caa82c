package reports

import (
	"cmp"
	"time"
)

// judgement is the content of a report entry "verdict", or one violation that the
// judge found.
type judgement struct {
	Verdict   Verdict `json:"verdict"`
	Statement string  `json:"statement"` // "": the first that the check cites
	Reason    string  `json:"reason"`
	Expected  string  `json:"expected"`
	Observed  string  `json:"observed"`
	Marks     []mark  `json:"marks"`
	Absence   bool    `json:"absence"` // it rests on something that did not come
	General   bool    `json:"general"` // the violation of a more exact statement could explain it
	Cause     string  `json:"cause"`
	BlockedBy string  `json:"blockedBy"`

	second confirmation // zero: there was no second run
}

func (f judgement) visible() judgement {
	f.Reason, f.Expected, f.Observed = visibleLines(f.Reason), visibleLines(f.Expected), visibleLines(f.Observed)
	return f
}

// confirmation is the content of a report entry "confirmation": how a second run
// came out for the judgements with this statement and cause.
type confirmation struct {
	Statement string        `json:"statement"`
	Cause     string        `json:"cause"`
	Result    string        `json:"result"`
	After     time.Duration `json:"after"`  // for late
	Reason    string        `json:"reason"` // for unconfirmed
}

// The results of a confirmation.
const (
	confirmed    = "confirmed"
	intermittent = "intermittent"
	late         = "late"
	unconfirmed  = "unconfirmed"
)

// standing is the content of a report entry "standing": what one spec shows of the
// rules that are judged in every spec.
type standing struct {
	Evidence   []string    `json:"evidence"` // format rules that applied to some packet
	Violations []violation `json:"violations"`
	Sent       []string    `json:"sent"` // statements on Reason Codes that came
	Judged     []judgement `json:"judged"`
}

// violation is a packet that violates a format rule.
type violation struct {
	Key      string `json:"key"`
	Text     string `json:"text"`
	Expected string `json:"expected"`
	Observed string `json:"observed"`
	Event    int    `json:"event"`
}

// outcome is one spec that ran, free of Ginkgo's types.
type outcome struct {
	id, name, source string
	cites            []string // keys; the first is the subject
	judgements       []judgement
	confirmations    []confirmation
	standing         standing
	observations     []Observation
	leftovers        []Leftover
	played           Scenarios
	traits           []string // of its history, if it has a trace
	trace            []numberedEvent
	exchange         []numberedEvent // the trace up to the clean-up, if the run records it
	ms               float64
}

// verdict returns the verdict of the check as a whole and the judgement that
// decides it.
func (o outcome) verdict() (Verdict, judgement) {
	v, by := Pass, judgement{Verdict: Pass}
	for _, f := range o.judgements {
		if w := first(ofCheck, v, f.Verdict); w != v {
			v, by = w, f
		}
	}
	return v, by
}

// subject returns the statement that a judgement belongs to.
func (o outcome) subject(f judgement) string {
	if len(o.cites) == 0 {
		return f.Statement
	}
	return cmp.Or(f.Statement, o.cites[0])
}

// check returns the check as it stands under one statement.
func (o outcome) check(f judgement, subject string) Check {
	c := Check{
		ID: o.id, Name: o.name, Verdict: f.Verdict, Reason: f.Reason, Expected: f.Expected, Observed: f.Observed,
		DurationMs: o.ms, Subject: subject, Trace: []Event{}, Source: o.source,
		Cause: f.Cause, BlockedBy: f.BlockedBy, Confirmation: f.second.Result, LateMs: millis(f.second.After),
	}
	if o.exchange != nil && (f.Verdict == Pass || f.Verdict == Info) {
		c.Trace = applyMarks(o.exchange, nil)
	} else if f.Verdict != Pass {
		c.Trace = applyMarks(o.trace, f.Marks)
	}
	return c
}
