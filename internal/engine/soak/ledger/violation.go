package ledger

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// rule is a cause, with the statement that it violates in each version.
type rule struct {
	cause, v311, v5 string
	warning         bool
}

var (
	lostMessage            = rule{cause: "lost-message", v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1"}
	lateMessage            = rule{cause: "late-message", v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1", warning: true}
	unknownMessage         = rule{cause: "unknown-message", v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1"}
	strayDelivery          = rule{cause: "stray-delivery", v311: "MQTT-3.3.2-3", v5: "MQTT-3.3.2-3"}
	wrongTopic             = rule{cause: "wrong-topic", v311: "MQTT-3.3.2-3", v5: "MQTT-3.3.2-3"}
	tooManyCopies          = rule{cause: "too-many-copies", v311: "MQTT-4.3.3-2", v5: "MQTT-4.3.3-10"}
	qos2Again              = rule{cause: "qos2-again", v311: "MQTT-4.3.3-1", v5: "MQTT-4.3.3-6"}
	identifierChanged      = rule{cause: "retransmitted-with-new-identifier", v311: "MQTT-4.4.0-1", v5: "MQTT-4.4.0-1"}
	outOfOrder             = rule{cause: "out-of-order", v311: "MQTT-4.6.0-6", v5: "MQTT-4.6.0-5"}
	retransmittedOutOfTurn = rule{cause: "retransmitted-out-of-order", v311: "MQTT-4.6.0-1", v5: "4.6-server-resend-order"}
	sharedLost             = rule{cause: "shared-lost", v5: "4.8.2-one-member-gets-it"}
	sharedTwice            = rule{cause: "shared-twice", v5: "4.8.2-one-member-gets-it"}
	sharedQoS2Moved        = rule{cause: "shared-qos2-moved", v5: "MQTT-4.8.2-4"}
)

// inRestart returns the rule for Session State that a restart has lost. It keeps its cause,
// which is the key in a baseline.
func (r rule) inRestart() rule {
	r.v311, r.v5 = "MQTT-4.1.0-1", "MQTT-3.1.2-23"
	return r
}

// Violation is one way in which the broker violates one statement, with its first instance.
type Violation struct {
	Statement          string
	Cause              string
	Expected, Observed string
	Warning            bool // the specification does not strictly forbid it
	Trace              []Event
	// Times counts its instances, and Around those of them that met a kind of fault.
	Times  int
	Around map[Fault]int
}

// Loss reports whether the violation is that a message has not arrived.
func (v *Violation) Loss() bool { return v.Cause == lostMessage.cause || v.Cause == sharedLost.cause }

type verdicts struct{ found []*Violation }

// Violations returns those that were found so far.
func (v *verdicts) Violations() []*Violation { return v.found }

// report counts an instance of a violation. Only the first is described, unless that is a
// warning and this one is not.
func (v *verdicts) report(r rule, version wire.Version, describe func(*Violation)) *Violation {
	key := "v311/" + r.v311
	if version == wire.V5 {
		key = "v5/" + r.v5
	}
	i := slices.IndexFunc(v.found, func(v *Violation) bool { return v.Statement == key && v.Cause == r.cause })
	if i < 0 {
		i, v.found = len(v.found), append(v.found, &Violation{Statement: key, Cause: r.cause, Around: map[Fault]int{}})
	}
	found := v.found[i]
	if found.Times++; found.Times == 1 || found.Warning && !r.warning {
		found.Warning = r.warning
		describe(found)
	}
	return found
}

func (v *Violation) note(f Fault) {
	if f != "" {
		v.Around[f]++
	}
}
