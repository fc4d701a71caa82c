package assess

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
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
func (f misleadingFault) misleads(o record.Outcome, subject string) bool {
	key := cmp.Or(o.Statement, subject)
	if !o.Accuses() || slices.Contains(f.statements, key) || slices.Contains(f.related, key) {
		return false
	}
	s, _ := normative.Lookup(key)
	return o.Absence || slices.ContainsFunc(f.sections, func(section string) bool { return strings.HasPrefix(s.Section, section) })
}

var misleadingFaults = []misleadingFault{
	// Checks rely on it that a message with RETAIN 0, such as a sentinel, leaves nothing behind.
	{
		cause: causes.RetainFlag, statements: []string{"v311/MQTT-3.3.1-12", "v311/MQTT-3.1.2-16", "v5/MQTT-3.3.1-8", "v5/MQTT-3.1.2-14"},
		sections: []string{""},
	},
	// Checks of acknowledgements, Packet Identifiers and flow control rely on the QoS.
	{
		cause: causes.QoSTooLow, statements: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		related: []string{
			"v311/MQTT-3.1.2-9", "v311/MQTT-3.3.1-5", "v311/MQTT-3.3.5-1", "v311/4.3-independent-receivers",
			"v5/MQTT-3.1.2-9", "v5/MQTT-3.3.1-5", "v5/MQTT-3.3.4-2", "v5/MQTT-4.8.2-3",
		},
		sections: []string{"2.2.1", "2.3.1", "3.3.4", "4.3", "4.4", "4.9"},
	},
}

// blockMisled tags the assertions that failed at or after a misleading fault.
func (h History) blockMisled() {
	for _, v := range h.Judged {
		at := slices.IndexFunc(misleadingFaults, func(f misleadingFault) bool {
			return f.cause == v.Cause && slices.Contains(f.statements, v.Statement)
		})
		if at < 0 || v.General {
			continue
		}
		later := func(m wire.Mark) bool { return m.Event >= shownAt(v.Marks) }
		for i, o := range h.Asserted {
			if slices.ContainsFunc(o.Marks, later) && misleadingFaults[at].misleads(o, h.Subject) {
				h.Asserted[i].Excuse = record.Excuse{
					Rule: record.Misled, Why: Outcome(v).Reason, Verdict: record.Inconclusive, BlockedBy: v.Statement,
				}
			}
		}
	}
}
