package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// lengthy labels a check of more than fifty round trips, one after the other. Over a long
// link it takes as long as a Patient one, and has to begin as early.
var lengthy = Patient

// patience returns the labels of a check that waits for a message on the path.
func patience(p scenario.Path) Labels {
	if p.Will {
		return Patient
	}
	return Labels{}
}

// needsAtQoS returns the premise of a check whose messages travel at a QoS.
func needsAtQoS(qos byte) Labels {
	return [...]Labels{Needs(), Needs(probe.QoS1), Needs(probe.QoS2)}[qos]
}

// timingOf adds Timing to the labels of a check if it has to wait for the Session to end.
func timingOf(e scenario.SessionEnd, labels Labels) Labels {
	if e.Waits {
		return append(labels, Timing...)
	}
	return labels
}

// labelIf labels those cases of a table for which the condition holds.
func labelIf(condition bool, labels Labels) Labels {
	return scenario.Either(condition, labels, Labels{})
}

// The decorators of checks that cannot share the broker. Package label describes them.
var (
	killsBrokers    = []any{Serial, Disruptive, Label(label.KillsBrokers)}
	subscribesToAll = []any{Serial, Label(label.SubscribesToAll)}
)

// fatalIf has those cases of a table run last of all that are known to kill a broker.
func fatalIf(condition bool) []any {
	return scenario.Either(condition, killsBrokers, nil)
}
