package probe

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/assess"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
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
func (b *Broker) judgeProfile() judge.Profile { return profile.ForJudge(b.measured(), b.use()) }

func (b *Broker) measured() profile.Measured {
	retains := b.Features[Retain.Key(b.Version)].State == Works
	return profile.Measured{Retains: retains, QueueLimit: b.QueueLimit, ResumeDelay: b.ResumeDelay}
}

func (b *Broker) use() profile.Use {
	return profile.Use{
		Listeners:     slices.Concat([]string{b.URL}, b.Also, b.Nodes),
		TopicPrefixes: []string{b.topics, "$" + b.topics},
		RunPrefix:     b.TopicRoot() + b.RunID + "/",
		ClientPrefix:  b.clientIDs(),
		Patience:      b.Timeout,
		Second:        b.Second,
		Durable:       b.Durable,
	}
}

// judgeHistory adds the judge's violations to a history. If the check has waited for nothing in vain, only a
// later packet can show that one is missing. That one is then given a timeout to arrive: if it does,
// the fault is their order.
func (b *Broker) judgeHistory(h assess.History, clients []*Client) assess.History {
	for deadline := time.Now().Add(b.Timeout); ; {
		received := make([]int, len(clients))
		for i, c := range clients {
			received[i] = len(c.conn.All())
		}
		h.Judged = judge.Judge(b.spec.trace.History(), b.judgeProfile())
		_, found := assess.Check(h)
		i := slices.IndexFunc(clients, func(c *Client) bool { return misses(c, found) })
		if i >= 0 && len(b.spec.expired) == 0 && time.Now().Before(deadline) && clients[i].receivesMore(received[i], deadline) {
			continue
		}
		seen, waited := b.spec.evidence(), !time.Now().Before(deadline)
		h.MayStillArrive = func(v judge.Violation) bool { return seen.mayStillArrive(v, waited) }
		return h
	}
}

// mayStillArrive tells whether a check has ended too soon to show a general loss: the broker is known to
// deliver late, or a later message has overtaken this one and nobody has waited for it.
func (e evidence) mayStillArrive(v judge.Violation, waitedAtEnd bool) bool {
	last := v.Marks[len(v.Marks)-1]
	waited := slices.ContainsFunc(e.steps, func(s wire.Step) bool { return s.Kind == wire.StepWaited && s.Event == last.Event })
	return v.General && last.Role == wire.RoleMissing && (e.holdsBack() || !waited && !waitedAtEnd)
}

// misses tells whether one of the outcomes is that a packet for the client is missing.
func misses(c *Client, outcomes []record.Outcome) bool {
	return slices.ContainsFunc(outcomes, func(o record.Outcome) bool {
		missing := func(m wire.Mark) bool { return m.Role == wire.RoleMissing && m.Client == c.name }
		return o.Accuses() && slices.ContainsFunc(o.Marks, missing)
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
