package catalog

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// notQuick returns a test for the checks that a quick run leaves out, unless they are selected by id.
// The test has to see the checks in the order of the suite.
func (s Selection) notQuick(want Set) func(scheduler.Check) bool {
	seen := sample{}
	isQuick := seen.takesForBroker
	if s.OfClient {
		isQuick = seen.takesForClient
	}
	return func(c scheduler.Check) bool {
		return s.Depth == probe.DepthQuick && !want.names(c) && !isQuick(c)
	}
}

// A sample counts the checks of each group that a quick run has considered.
type sample map[string]int

// quickVariants is how many variants of an ordinary check a quick run has. Each takes milliseconds,
// but further ones rarely catch a defect of the kill matrix that these miss.
const quickVariants = 4

// takesForBroker chooses the checks of a quick run on a broker by what they find for their cost.
func (s sample) takesForBroker(c scheduler.Check) bool {
	statement, _ := normative.Lookup(c.Keys[0])
	isOnlyAdvice := statement.Level() == "SHOULD" || statement.Level() == "MAY"
	switch {
	case c.Disruptive: // such checks run one after the other, and may end the run
		return false
	case c.Family:
		return !c.Timing && !c.Patient
	case c.Timing && c.Patient: // it waits for up to half a minute if the broker's timer is late
		return false
	case c.Timing: // it takes about three seconds, so the run has no more of them than can wait at the same time
		return statement.Numbered && s.take(statement.Key, 1)
	case isOnlyAdvice:
		return !c.Patient && s.take(tableOf(c), 1)
	case c.Patient: // its variants usually fail together, and each would then wait
		return s.take(tableOf(c), 1)
	}
	return s.take(tableOf(c), quickVariants)
}

// takesForClient chooses fewer checks, because each check starts the client's program.
func (s sample) takesForClient(c scheduler.Check) bool {
	return !c.Timing && !c.Patient && !c.Disruptive && s.take(tableOf(c), 1)
}

// tableOf names the variants of a check that are about the same statement.
func tableOf(c scheduler.Check) string {
	levels := strings.Split(c.ID, "/")
	return strings.Join(levels[:min(3, len(levels))], "/") + " " + c.Keys[0]
}

// take counts a check of a group, and tells whether it is among the first few.
func (s sample) take(group string, most int) bool {
	s[group]++
	return s[group] <= most
}
