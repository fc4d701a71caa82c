package ledger

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// rule is a cause, with the statement that it violates in each version.
type rule struct {
	cause, v311, v5 string
	warning         bool
}

var (
	lostMessage            = rule{cause: causes.LostMessage, v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1"}
	lateMessage            = rule{cause: "late-message", v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1", warning: true}
	unknownMessage         = rule{cause: causes.UnknownMessage, v311: "MQTT-4.5.0-1", v5: "MQTT-4.5.0-1"}
	strayDelivery          = rule{cause: causes.StrayDelivery, v311: "MQTT-3.3.2-3", v5: "MQTT-3.3.2-3"}
	wrongTopic             = rule{cause: causes.WrongTopic, v311: "MQTT-3.3.2-3", v5: "MQTT-3.3.2-3"}
	tooManyCopies          = rule{cause: causes.TooManyCopies, v311: "MQTT-4.3.3-2", v5: "MQTT-4.3.3-10"}
	qos2Again              = rule{cause: causes.QoS2Again, v311: "MQTT-4.3.3-1", v5: "MQTT-4.3.3-6"}
	identifierChanged      = rule{cause: causes.RetransmittedWithNewIdentifier, v311: "MQTT-4.4.0-1", v5: "MQTT-4.4.0-1"}
	outOfOrder             = rule{cause: causes.OutOfOrder, v311: "MQTT-4.6.0-6", v5: "MQTT-4.6.0-5"}
	retransmittedOutOfTurn = rule{cause: causes.RetransmittedOutOfOrder, v311: "MQTT-4.6.0-1", v5: "4.6-server-resend-order"}
	sharedLost             = rule{cause: causes.SharedLost, v5: "4.8.2-one-member-gets-it"}
	sharedTwice            = rule{cause: causes.SharedTwice, v5: "4.8.2-one-member-gets-it"}
	sharedQoS2Moved        = rule{cause: causes.SharedQoS2Moved, v5: "MQTT-4.8.2-4"}
)

// inRestart returns the rule for Session State that a restart has lost. It keeps its cause,
// which is the key in a baseline.
func (r rule) inRestart() rule {
	r.v311, r.v5 = "MQTT-4.1.0-1", "MQTT-3.1.2-23"
	return r
}

// Violation is one way in which the broker violates one statement, with one instance as the example.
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

// SessionStateLost reports whether the violation is that a subscription did not survive a restart.
func (v *Violation) SessionStateLost() bool {
	r := rule{}.inRestart()
	return v.Loss() && (v.Statement == r.statement(wire.V311) || v.Statement == r.statement(wire.V5))
}

// Clearer reports whether v is a better example than another. A failure is better than a warning.
// Then a trace counts that shows the trigger, then one that shows a fault, and then the shorter one.
func (v *Violation) Clearer(other *Violation) bool {
	if v.Warning != other.Warning {
		return other.Warning
	}
	isTrigger := func(e Event) bool { return e.Role == wire.RoleTrigger }
	isFault := func(e Event) bool { return e.Fault != "" }
	for _, wanted := range []func(Event) bool{isTrigger, isFault} {
		if has := slices.ContainsFunc(v.Trace, wanted); has != slices.ContainsFunc(other.Trace, wanted) {
			return has
		}
	}
	return len(v.Trace) < len(other.Trace)
}

func (r rule) statement(version wire.Version) string {
	if version == wire.V5 {
		return "v5/" + r.v5
	}
	return "v311/" + r.v311
}

type verdicts struct{ found []*Violation }

// Violations returns those that were found so far.
func (v *verdicts) Violations() []*Violation { return v.found }

// maxExamples is how many instances of a violation are compared for the clearest.
const maxExamples = 32

// report counts an instance of a violation, and keeps the clearest as the example.
func (v *verdicts) report(r rule, version wire.Version, describe func(*Violation)) *Violation {
	key := r.statement(version)
	i := slices.IndexFunc(v.found, func(v *Violation) bool { return v.Statement == key && v.Cause == r.cause })
	if i < 0 {
		i, v.found = len(v.found), append(v.found, &Violation{Statement: key, Cause: r.cause, Around: map[Fault]int{}})
	}
	found := v.found[i]
	if found.Times++; found.Times <= maxExamples || found.Warning && !r.warning {
		example := *found
		example.Warning = r.warning
		if describe(&example); found.Times == 1 || example.Clearer(found) {
			*found = example
		}
	}
	return found
}

func (v *Violation) note(f Fault) {
	if f != "" {
		v.Around[f]++
	}
}
