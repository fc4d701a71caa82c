package scheduler

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/child"
	"github.com/mqttcheck/mqttcheck/internal/permit"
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
	c.listed.ID = id
	c.listed.Name = id
	return c
}

// Only returns a family spec that plays just the scenarios with these ids.
func (c Check) Only(ids []string) Check {
	c.only = ids
	return c
}

// scenarioRoom is how many scenarios the broker is given at a time.
func (c *capacity) scenarioRoom() int {
	slots := c.queues.slots()
	switch {
	case c.crowded:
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
func (c *capacity) quota(w *worker) int {
	d := c.queues
	room := c.scenarioRoom()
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
func (c *capacity) shareScenarios() {
	for w := range c.workers {
		if !w.busy || w.finished || w.plays == 0 {
			continue
		}
		if n := c.quota(w); n != w.quota {
			w.quota = n
			w.Send(child.Order{Quota: n})
		}
	}
}

// loads tells whether a worker has a family spec that keeps the broker busy. One that waits
// for timers has played its scenarios after three timeouts, and is left with those that fail.
func (c *capacity) loads(w *worker, now time.Time) bool {
	stretched := c.Target.Depth == probe.DepthDeep || c.slow || c.crowded || c.Procs > 0 || c.Target.Permits != nil
	return w.plays > 0 && (w.kind != timing || stretched || now.Sub(w.began) < 3*c.Target.Timeout)
}
