package shard

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// families is what the run knows of the specs that play generated scenarios.
type families struct {
	since time.Time // when the first began
	// starved is for how long they have waited for a processor, for each of their slots.
	starved time.Duration
}

const (
	// familyWidth is how many family specs run at a time. Each ends with a few scenarios
	// that wait, so there are more than processors. With still more, the longest would end last.
	familyWidth = 8
	// mostScenarios is how many they play at a time together. With their connections, those
	// of scenarios that wait and those of other checks, a broker needs under 1,024 descriptors.
	mostScenarios = 96
	// scenariosAlone is how many a spec plays at a time that has the broker to itself.
	scenariosAlone = 16
	// leastScenarioTime is what a family spec gets when the time for all is used up.
	leastScenarioTime = 250 * time.Millisecond
	// mostStretch is how many times their time the families get in addition on a busy machine.
	mostStretch = 3
)

// Scenario returns the check that plays one scenario of a family spec.
func (c Check) Scenario(id string) Check {
	c.ID, c.Name, c.spec, c.Family, c.Deep = id, id, c.Name, false, false
	c.listed.ID, c.listed.Name = id, id
	return c
}

// familyTime is for how long all family specs together begin new scenarios.
func (c *coordinator) familyTime() time.Duration {
	switch {
	case c.Target.Depth == probe.DepthDeep:
		return 100 * time.Second
	case c.scheduler.far:
		return 2 * time.Second
	case c.Target.Depth == probe.DepthQuick:
		return 10 * time.Second
	}
	return 45 * time.Second
}

// scenarioRoom is how many scenarios the broker is given at a time.
func (c *coordinator) scenarioRoom() int {
	slots := c.scheduler.slots()
	switch {
	case c.capacity.crowded || c.capacity.slow:
		return max(1, min(slots, mostScenarios)/2)
	case c.Procs > 0:
		return slots
	}
	return mostScenarios
}

// familySlots is how many family specs may run at a time.
// Over a long link even one scenario takes a second, so most specs have to begin at once.
func (d *scheduler) familySlots() int {
	if d.far {
		return min(3*familyWidth, max(1, d.slots()/4))
	}
	return min(familyWidth, max(1, d.slots()/4))
}

// bounds returns how many scenarios a family spec that begins now plays at a time, and for
// how long: its share of the time that is left. Among the last checks it runs alone.
func (c *coordinator) bounds(k kind, now time.Time) (atOnce int, within time.Duration) {
	d := c.scheduler
	limited := c.Target.Permits != nil
	if c.virtual() {
		return scenariosAlone, virtualScenarioTime
	}
	if k == last || k == timing && limited { // scenarios that wait keep their permits
		return min(c.scenarioRoom(), scenariosAlone), max(c.familyTime()/8, leastScenarioTime)
	}
	if k == timing { // it begins with the run
		return max(1, c.scenarioRoom()/min(d.familySlots(), mostScenarios/scenariosAlone)), c.familyTime() / 2
	}
	if c.families.since.IsZero() {
		c.families.since = now
	}
	left := c.familyTime() - now.Sub(c.families.since) + min(c.families.starved, mostStretch*c.familyTime())
	rounds := 1 + d.left(family)/d.familySlots()
	if !c.capacity.slow && !limited && c.Target.Depth != probe.DepthDeep { // all are expected to fit, also on busy processors
		rounds = min(rounds, 2)
	}
	return max(1, c.scenarioRoom()/d.familySlots()), max(left/time.Duration(rounds), leastScenarioTime)
}

// refund gives the families back the time for which a worker's spec has waited for a processor:
// a busy machine is to find what an idle one finds.
func (c *coordinator) refund(w *worker) {
	if w.kind == family {
		c.families.starved += max(0, w.child.starved()-w.starved) / time.Duration(c.scheduler.familySlots())
	}
}

// loads tells whether a worker has a family spec that keeps the broker busy. One that waits
// for timers has played its scenarios after three timeouts, and is left with those that fail.
func (c *coordinator) loads(w *worker, now time.Time) bool {
	stretched := c.Target.Depth == probe.DepthDeep || c.capacity.slow || c.capacity.crowded || c.Procs > 0 || c.Target.Permits != nil
	return w.plays > 0 && (w.kind != timing || stretched || now.Sub(w.began) < 3*c.Target.Timeout)
}

// adopt makes each scenario that a family spec has reported a check with a result of its
// own, and returns the attempt without them.
func (c *coordinator) adopt(a attempt) attempt {
	var own []record.Attempt
	a.facts, own = a.facts.Split(a.Wanted)
	for _, r := range own {
		id := r.ID
		if _, known := c.checks[id]; known {
			continue
		}
		s := attemptOf(a.Scenario(id), r)
		s.kind, s.began, s.shared, s.strained = a.kind, a.began, true, a.strained
		c.checks[id] = s.Check
		c.Progress.Found()
		c.enter(s)
	}
	return a
}

// scenarioReport returns the attempt of a scenario, given that of the spec that has played it alone.
func (c *coordinator) scenarioReport(ch Check, r record.Attempt) record.Attempt {
	if c.results[ch.Name] != nil { // it was counted in its first run
		r.Played = record.Played{}
	}
	rest, own := r.Split(ch.Wanted)
	if len(own) == 0 || r.Interrupted || len(r.Faults) > 0 {
		rest.Check = ch.listed
		return rest
	}
	own[0].Played = r.Played
	return own[0]
}
