package probe

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A misleadingFault is a violation after which a check takes a message for another one, or for
// one that is in flight. What it then asserts says nothing about its own statement.
type misleadingFault struct {
	cause      string   // of the judge
	statements []string // that the judge charges
	related    []string // that the same delivery may violate
}

var misleadingFaults = []misleadingFault{
	// Checks rely on it that a message with RETAIN 0, such as a sentinel, leaves nothing behind.
	{cause: "retain-flag", statements: []string{"v311/MQTT-3.3.1-12", "v311/MQTT-3.1.2-16", "v5/MQTT-3.3.1-8", "v5/MQTT-3.1.2-14"}},
	// Checks of acknowledgements, Packet Identifiers and flow control rely on the QoS.
	{
		cause: "qos-too-low", statements: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		related: []string{
			"v311/MQTT-3.1.2-9", "v311/MQTT-3.3.1-5", "v311/MQTT-3.3.5-1", "v311/4.3-independent-receivers",
			"v5/MQTT-3.1.2-9", "v5/MQTT-3.3.1-5", "v5/MQTT-3.3.4-2", "v5/MQTT-4.8.2-3",
		},
	},
}

// blockMisled blocks the assertions that failed at or after a misleading fault.
func blockMisled(outcomes []Outcome, violations []judge.Violation) {
	for _, v := range violations {
		at := slices.IndexFunc(misleadingFaults, func(f misleadingFault) bool { return f.cause == v.Cause && slices.Contains(f.statements, v.Statement) })
		if at < 0 || v.General {
			continue
		}
		own := slices.Concat(misleadingFaults[at].statements, misleadingFaults[at].related)
		later := func(m wire.Mark) bool { return m.Event >= v.Marks[len(v.Marks)-1].Event }
		for i, o := range outcomes {
			if (o.Verdict == "fail" || o.Verdict == "warn") && slices.ContainsFunc(o.Marked(), later) && !slices.Contains(own, cmp.Or(o.Statement, subject())) {
				outcomes[i] = blocked(v.Statement, outcomeOf(v).Reason)
			}
		}
	}
}
