package specs

import (
	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
)

// patience returns the labels of a check that waits for a message on the path.
func patience(p scenario.Path) Labels {
	if p.Will {
		return Patient
	}
	return Labels{}
}

// timingOf adds Timing to the labels of a check if it has to wait for the Session to end.
func timingOf(e scenario.SessionEnd, labels Labels) Labels {
	if e.Waits {
		return append(labels, Timing...)
	}
	return labels
}

// disruptiveIf labels those cases of a table Disruptive for which the condition holds.
func disruptiveIf(condition bool) Labels {
	return scenario.Either(condition, Disruptive, Labels{})
}
