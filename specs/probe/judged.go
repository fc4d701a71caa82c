package probe

import (
	"math"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// recordingRestarts returns a restart hook that also tells the history of the running check.
func recordingRestarts(restart func(kill bool) error) func(kill bool) error {
	if restart == nil {
		return nil
	}
	return func(kill bool) error {
		if s := current.Load(); s != nil {
			s.trace.Restarted()
			defer func(began time.Time) { s.down.Add(int64(time.Since(began))) }(time.Now())
		}
		return restart(kill)
	}
}

// NeedRestart ends the check as a skip unless the broker can be restarted, or killed.
func (b *Broker) NeedRestart(kill bool) {
	switch {
	case b.Rules.Safe:
		b.refuse(guard.Unsafe("restart the broker"))
	case b.Restart == nil:
		SkipFor("needs a way to restart the broker: %s", setup.Add("start", "COMMAND"))
	case kill && b.NoKill:
		SkipFor("needs a way to kill the broker: %s", setup.Add("kill", "COMMAND"))
	}
}

// Restarting records that the broker is about to be restarted, and returns the event. The judge
// then holds a Session that is present afterwards to all its state, also after a kill.
func (s *Stage) Restarting(kill bool) wire.EventID {
	if kill {
		return s.b.spec.trace.RestartedDurably("the broker is killed and started again")
	}
	return s.b.spec.trace.RestartedDurably("the broker is stopped and started again")
}

// judgeProfile is what the judge may rely on.
func (b *Broker) judgeProfile() judge.Profile {
	return judge.Profile{
		Listeners:     slices.Concat([]string{b.URL}, b.Also, b.Nodes),
		TopicPrefixes: []string{b.topics, "$" + b.topics},
		ClientPrefix:  b.clientIDs(),
		Patience:      b.Timeout,
		ResumeDelay:   b.ResumeDelay,
		Retains:       b.Features[Retain.Key(b.Version)].State == Works,
		QueueLimit:    b.permittedQueueLimit(),
		Second:        b.Second,
	}
}

// judged returns what the judge finds in the history of the check, beyond what its own
// assertions and the rules of package wire have found. It may block some of the outcomes.
func (b *Broker) judged(outcomes []Outcome, format []wire.Violation, clients []*Client) []Outcome {
	violations := b.judgeHistory(outcomes, format, clients)
	blockMisled(outcomes, violations)
	found := beyond(violations, outcomes, format)
	b.excuseBasics(found, clients)
	return slices.DeleteFunc(found, func(o Outcome) bool { return !o.accuses() })
}

// judgeHistory returns the judge's violations. If the check has waited for nothing in vain, only a
// later packet can show that one is missing. That one is then given a timeout to arrive: if it does,
// the fault is their order.
func (b *Broker) judgeHistory(outcomes []Outcome, format []wire.Violation, clients []*Client) []judge.Violation {
	for deadline := time.Now().Add(b.Timeout); ; {
		received := make([]int, len(clients))
		for i, c := range clients {
			received[i] = len(c.conn.All())
		}
		violations := judge.Judge(b.spec.trace.History(), b.judgeProfile())
		found := beyond(violations, outcomes, format)
		i := slices.IndexFunc(clients, func(c *Client) bool { return misses(c, found) })
		if i < 0 || len(b.spec.expired) > 0 || !time.Now().Before(deadline) || !clients[i].receivesMore(received[i], deadline) {
			return violations
		}
	}
}

// misses tells whether one of the outcomes is that a packet for the client is missing.
func misses(c *Client, outcomes []Outcome) bool {
	return slices.ContainsFunc(outcomes, func(o Outcome) bool {
		return slices.ContainsFunc(o.Marked(), func(m wire.Mark) bool { return m.Role == wire.RoleMissing && m.Client == c.name })
	})
}

// receivesMore tells whether the client has more than so many packets by a deadline.
func (c *Client) receivesMore(than int, deadline time.Time) bool {
	list, arrived := c.conn.From(than)
	if len(list) > 0 {
		return true
	}
	select {
	case <-arrived:
		return true
	case <-c.conn.Done():
	case <-time.After(time.Until(deadline)):
	}
	return false
}

// beyond leaves out the violations that another statement may explain. A check knows best
// what it has provoked, so nothing counts from the first event that a failed assertion marks.
func beyond(violations []judge.Violation, outcomes []Outcome, format []wire.Violation) []Outcome {
	explained := wire.EventID(math.MaxInt)
	for _, o := range outcomes {
		if !o.accuses() {
			continue
		}
		if len(o.Marked()) == 0 {
			return nil
		}
		for _, m := range o.Marked() {
			explained = min(explained, m.Event)
		}
	}
	var list []Outcome
	for _, v := range violations {
		if !v.General && !malformed(v, format) && v.Marks[len(v.Marks)-1].Event < explained {
			list = append(list, outcomeOf(v))
		}
	}
	return list
}

// malformed tells whether a packet that violates a rule of package wire may explain a violation.
func malformed(v judge.Violation, format []wire.Violation) bool {
	last := v.Marks[len(v.Marks)-1].Event
	return slices.ContainsFunc(format, func(f wire.Violation) bool { return f.Event == last || v.Absence && f.Event < last })
}

func outcomeOf(v judge.Violation) Outcome {
	o := Outcome{
		Verdict: "fail", Statement: v.Statement, Cause: v.Cause, Absence: v.Absence, General: v.General, Marks: &v.Marks,
		Expected: v.Expected, Observed: v.Client + ": " + v.Observed, Reason: v.Client + ": " + v.Expected + ", but " + v.Observed,
	}
	if v.Warning {
		o.Verdict = "warn"
	}
	return o
}
