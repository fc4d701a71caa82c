package grade

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// harm is a set of things that a violation does to a client.
type harm uint

const (
	lostMessage harm = 1 << iota
	notRetransmitted
	undueMessage // also a surplus copy
	wrongQoS
	wrongDup
	wrongRetain
	wrongProperty
	wrongIdentifier // the Subscription Identifier
	wrongOrder
	wrongSession // Session Present
	wrongGrant   // a code in SUBACK or UNSUBACK
	wrongAnswer  // any other packet, a missing one, or a close
	notClosed

	wrongMessage = undueMessage | wrongQoS | wrongDup | wrongRetain | wrongProperty | wrongIdentifier | wrongOrder
	anyHarm      = lostMessage | notRetransmitted | wrongMessage | wrongSession | wrongGrant | wrongAnswer
)

// harmOfCause has the causes of the judge whose harm the marked packet does not tell.
var harmOfCause = map[string]harm{
	causes.LostMessage:        lostMessage,
	causes.LostOnResume:       lostMessage | notRetransmitted,
	causes.SharedLost:         lostMessage,
	causes.WillMissing:        lostMessage,
	causes.RetainedMissing:    lostMessage,
	causes.NotSentAgain:       notRetransmitted,
	causes.PubrelNotSentAgain: notRetransmitted,
	causes.UnansweredPubrel:   notRetransmitted | wrongAnswer,

	causes.StrayDelivery:            undueMessage,
	causes.UndueDelivery:            undueMessage,
	causes.WrongTopic:               undueMessage,
	causes.NoLocal:                  undueMessage,
	causes.DeliveryAfterUnsubscribe: undueMessage,
	causes.DeliveryAfterCleanStart:  undueMessage,
	causes.WildcardMatchesDollar:    undueMessage,
	causes.DeliveryOfEarlierMessage: undueMessage,
	causes.RetainedStale:            undueMessage,
	causes.SharedTwice:              undueMessage,
	causes.WillBeforeDelay:          undueMessage,
	causes.WillAfterReturn:          undueMessage,
	causes.WillAfterDisconnect:      undueMessage,
	causes.DeliveryAfterSessionEnd:  undueMessage,
	causes.ExpiredMessage:           undueMessage,
	causes.TooManyCopies:            undueMessage,

	causes.QoSTooHigh:              wrongQoS,
	causes.QoSTooLow:               wrongQoS,
	causes.OverlapQoS:              wrongQoS | lostMessage,
	causes.DupFirst:                wrongDup,
	causes.RetransmittedWithoutDup: wrongDup,
	causes.RetainFlag:              wrongRetain | undueMessage,
	causes.RetainFlagCleared:       wrongRetain,
	causes.RetainedWithoutFlag:     wrongRetain,
	causes.OutOfOrder:              wrongOrder,
	causes.RetransmittedOutOfOrder: wrongOrder,
	causes.RetransmittedAfterNewer: wrongOrder,

	causes.SubscriptionIdentifierMissing: wrongIdentifier,
	causes.SubscriptionIdentifierForeign: wrongIdentifier,
	causes.SubscriptionIdentifierStale:   wrongIdentifier,
	causes.OverlapIdentifier:             wrongIdentifier | lostMessage,
}

func harmOf(a *record.Attempt, o record.Outcome) harm {
	return (&Decision{Outcome: o, Evidence: a}).harm()
}

// harm returns what the violation may do, as exactly as its cause and its marks tell.
func (d *Decision) harm() harm {
	cause := cmp.Or(d.Symptom, d.Cause)
	if h, known := harmOfCause[cause]; known {
		return h
	}
	if strings.HasPrefix(cause, "property-") {
		return wrongProperty
	}
	if strings.HasPrefix(cause, "unanswered-") {
		return wrongAnswer
	}
	if len(d.Marks) == 0 {
		return anyHarm
	}
	var h harm
	if i := slices.IndexFunc(d.Marks, func(m wire.Mark) bool { return m.Role == wire.RoleMissing }); i >= 0 {
		if standsAlone(d.Cause) {
			return notClosed
		}
		switch d.Marks[i].Awaited {
		case wire.PUBLISH:
			h = lostMessage
		case wire.PUBREL:
			h = notRetransmitted | wrongAnswer
		case 0:
			return notClosed
		default:
			return wrongAnswer
		}
	}
	switch e := violatingEvent(d.Evidence.Trace, d.Marks); {
	case e.N == 0 && h != 0:
		return h
	case e.Type == wire.PUBLISH.String(), e.Type == wire.PUBREL.String():
		return h | wrongMessage
	case e.Type == wire.CONNACK.String():
		return wrongSession
	case e.Type == wire.SUBACK.String(), e.Type == wire.UNSUBACK.String():
		return wrongGrant
	}
	return h | wrongAnswer
}

// standsAlone tells whether a missing packet with this cause is not compared with other missing packets.
func standsAlone(cause string) bool {
	ofTrial := strings.HasPrefix(cause, record.BrokenFeature(""))
	return ofTrial || cause == causes.RestartLosesState || cause == causes.RestartChangesRetained || cause == causes.WillPropertiesRefused
}
