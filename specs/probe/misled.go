package probe

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A misleadingFault is a violation after which a check takes a message for another one, or for
// one that is in flight. What it then asserts says nothing about its own statement.
type misleadingFault struct {
	cause      string   // of the judge
	statements []string // that the judge charges
	related    []string // that the same delivery may violate
	// sections has those in which even a packet proves nothing then; "" stands for all. Elsewhere
	// the fault only explains that something is missing.
	sections []string
}

// misleads tells whether the fault may explain a failed assertion.
func (f misleadingFault) misleads(o Outcome) bool {
	key := cmp.Or(o.Statement, subject())
	if !o.accuses() || slices.Contains(f.statements, key) || slices.Contains(f.related, key) {
		return false
	}
	s, _ := normative.Lookup(key)
	return o.Absence || slices.ContainsFunc(f.sections, func(section string) bool { return strings.HasPrefix(s.Section, section) })
}

var misleadingFaults = []misleadingFault{
	// Checks rely on it that a message with RETAIN 0, such as a sentinel, leaves nothing behind.
	{
		cause: "retain-flag", statements: []string{"v311/MQTT-3.3.1-12", "v311/MQTT-3.1.2-16", "v5/MQTT-3.3.1-8", "v5/MQTT-3.1.2-14"},
		sections: []string{""},
	},
	// Checks of acknowledgements, Packet Identifiers and flow control rely on the QoS.
	{
		cause: "qos-too-low", statements: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		related: []string{
			"v311/MQTT-3.1.2-9", "v311/MQTT-3.3.1-5", "v311/MQTT-3.3.5-1", "v311/4.3-independent-receivers",
			"v5/MQTT-3.1.2-9", "v5/MQTT-3.3.1-5", "v5/MQTT-3.3.4-2", "v5/MQTT-4.8.2-3",
		},
		sections: []string{"2.2.1", "2.3.1", "3.3.4", "4.3", "4.4", "4.9"},
	},
}

// blockMisled blocks the assertions that failed at or after a misleading fault.
func blockMisled(outcomes []Outcome, violations []judge.Violation) {
	for _, v := range violations {
		at := slices.IndexFunc(misleadingFaults, func(f misleadingFault) bool { return f.cause == v.Cause && slices.Contains(f.statements, v.Statement) })
		if at < 0 || v.General {
			continue
		}
		later := func(m wire.Mark) bool { return m.Event >= v.Marks[len(v.Marks)-1].Event }
		for i, o := range outcomes {
			if slices.ContainsFunc(o.Marked(), later) && misleadingFaults[at].misleads(o) {
				outcomes[i] = blocked(v.Statement, outcomeOf(v).Reason)
			}
		}
	}
}
