package scheduler

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// result is the attempt that counts for a check.
type result struct {
	attempt
	verdict   record.Verdict // of the attempt by itself
	shortened bool           // it waited only briefly for a kind of packet that came later
	pending   bool           // a second run is queued or under way
	repeated  bool           // it has had a second run, or is one
}

// accept takes in an attempt after which the broker has passed a control round trip.
func (c *coordinator) accept(a attempt) {
	if a.Name == c.turns.whose {
		c.turns.ends = time.Time{}
	}
	switch first := c.results[a.Name]; {
	case c.purpose == experiment:
		c.setAside(a, record.Experiment, "the check ran again to find the cause of a crash")
	case a.dealt.Before(c.watch.interrupted) && !c.isolation.interrupted[a.Name]:
		// Only once: a check may itself make the broker close other connections, and then has to report that.
		c.isolation.interrupted[a.Name] = true
		c.setAside(a, record.BrokerRestarted, "the broker may have been restarted while this check ran")
		c.requeue(a)
	case a.facts.Waits.TurnedAway:
		c.turnedAway(a)
	case c.outgrew(a):
	case first != nil:
		c.secondRun(first, a)
	default:
		c.enter(a)
		for _, name := range c.seenTypes.add(a.Name, a.facts.Waits, a.unseen) {
			c.results[name].shortened = true
		}
	}
}

// enter appends an attempt to the record. The grader's log tells whether it is the one that counts.
func (c *coordinator) enter(a attempt) {
	if a.Family && a.facts.Obstacle == "" {
		a = c.adopt(a)
	} else if a.Family {
		a.facts = c.setScenariosAside(a)
	}
	old := c.results[a.Name]
	a.facts.Repeat = old != nil
	c.recorded.Attempts = append(c.recorded.Attempts, a.facts)
	if old == nil {
		c.Progress.Done()
	}
	r := old
	if c.log.Add(a.facts) {
		r = &result{attempt: a, verdict: c.log.Verdict(a.ID)}
	}
	r.pending, r.repeated = false, old != nil || a.facts.Obstacle != ""
	c.results[a.Name], c.doubts.changed = r, true
	if c.Interim != nil {
		c.interim.note(r)
	}
}

// giveUp ends the tries to run a check fairly, and records why.
func (c *coordinator) giveUp(a attempt, obstacle record.Obstacle, why string) {
	if c.purpose == experiment {
		c.setAside(a, obstacle, why)
		return
	}
	first := c.results[a.Name]
	a.facts.Conditions = record.Conditions{Obstacle: obstacle, Why: why, AfterLimit: first != nil && c.limited(first)}
	c.enter(a)
}

// setAside records an attempt that does not give its check a verdict.
func (c *coordinator) setAside(a attempt, obstacle record.Obstacle, why string) {
	a.facts.Conditions = record.Conditions{Void: true, Obstacle: obstacle, Why: why}
	a.facts = c.setScenariosAside(a)
	c.recorded.Attempts = append(c.recorded.Attempts, a.facts)
}

// setScenariosAside records the scenarios of an attempt that has an obstacle, and returns the rest of the attempt.
func (c *coordinator) setScenariosAside(a attempt) record.Attempt {
	rest, scenarios := a.facts.Split(a.Wanted)
	rest.Cites = a.facts.Cites
	for _, s := range scenarios {
		s.Conditions = record.Conditions{Void: true, Obstacle: rest.Obstacle, Why: rest.Why}
		c.recorded.Attempts = append(c.recorded.Attempts, s)
	}
	return rest
}
