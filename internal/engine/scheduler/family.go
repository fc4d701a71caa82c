package scheduler

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

const (
	// familyWidth is how many family specs run at a time. Each ends with a few scenarios
	// that wait, so there are more than processors. With still more, the longest would end last.
	familyWidth = 8
	// mostScenarios is how many they play at a time together. With their connections, those
	// of scenarios that wait and those of other checks, a broker needs under 1,024 descriptors.
	mostScenarios = 96
	// scenariosAlone is how many a spec plays at a time that has the broker to itself.
	scenariosAlone = 16
	// farScenarios is how many times as many they play over a long link, where each mostly waits.
	farScenarios = 2
)

// Scenario returns the check that plays one scenario of a family spec.
func (c Check) Scenario(id string) Check {
	c.ID, c.Name, c.spec, c.Family, c.Deep = id, id, c.Name, false, false
	c.listed.ID, c.listed.Name = id, id
	return c
}

// scenarioRoom is how many scenarios the broker is given at a time.
func (c *coordinator) scenarioRoom() int {
	slots := c.queues.slots()
	switch {
	case c.capacity.crowded:
		return max(1, slots/2)
	case c.Procs > 0:
		return slots
	case c.queues.far:
		slots *= farScenarios
	}
	return max(1, slots*mostScenarios/MaxProcs)
}

// familySlots is how many family specs may run at a time.
func (d *queues) familySlots() int {
	if d.allFamilies {
		return max(1, d.slots()/2)
	}
	return min(familyWidth, max(1, d.slots()/4))
}

// quota is how many scenarios the family spec of a worker may play at a time now.
func (c *coordinator) quota(w *worker) int {
	d, room := c.queues, c.scenarioRoom()
	switch {
	case c.virtual():
		room = scenariosAlone
	case w.kind == family:
		room /= max(d.running[family], min(d.running[family]+d.left(family), d.familySlots()))
	case w.kind == timing && c.Target.Permits == nil: // it begins with the run
		room = min(room/min(d.familySlots(), mostScenarios/scenariosAlone), scenariosAlone)
	default:
		room = min(room, scenariosAlone)
	}
	return rations(w.permits, permit.Size{Connections: 4, Rate: 4}.Within(w.permits), room)
}

// shareScenarios tells the running families their quotas, which grow as others end and shrink while
// the broker is slow or full.
func (c *coordinator) shareScenarios() {
	for w := range c.workers {
		if !w.busy || w.finished || w.plays == 0 {
			continue
		}
		if n := c.quota(w); n != w.quota {
			w.quota = n
			w.send(order{Quota: n})
		}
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
		s := attemptOf(a.Scenario(id), r)
		if _, known := c.checks[id]; known {
			c.setAside(s, record.Experiment, "the scenario was played again with its family")
			continue
		}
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
	own[0].Cases = rest.Cases
	return own[0]
}
