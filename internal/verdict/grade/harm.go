package grade

import (
	"cmp"
	"slices"
	"strings"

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
	"lost-message": lostMessage, "lost-on-resume": lostMessage | notRetransmitted,
	"shared-lost": lostMessage, "will-missing": lostMessage,
	"retained-missing": lostMessage, "not-sent-again": notRetransmitted, "pubrel-not-sent-again": notRetransmitted,
	"unanswered-pubrel": notRetransmitted | wrongAnswer,

	"stray-delivery": undueMessage, "undue-delivery": undueMessage, "wrong-topic": undueMessage, "no-local": undueMessage,
	"delivery-after-unsubscribe": undueMessage, "delivery-after-clean-start": undueMessage, "wildcard-matches-dollar": undueMessage,
	"delivery-of-earlier-message": undueMessage, "retained-stale": undueMessage, "shared-twice": undueMessage,
	"will-before-delay": undueMessage, "will-after-return": undueMessage, "will-after-disconnect": undueMessage,
	"delivery-after-session-end": undueMessage, "expired-message": undueMessage, "too-many-copies": undueMessage,

	"qos-too-high": wrongQoS, "qos-too-low": wrongQoS, "overlap-qos": wrongQoS | lostMessage,
	"dup-first": wrongDup, "retransmitted-without-dup": wrongDup,
	"retain-flag": wrongRetain | undueMessage, "retain-flag-cleared": wrongRetain, "retained-without-flag": wrongRetain,
	"out-of-order": wrongOrder, "retransmitted-out-of-order": wrongOrder, "retransmitted-after-newer": wrongOrder,

	"subscription-identifier-missing": wrongIdentifier, "subscription-identifier-foreign": wrongIdentifier,
	"subscription-identifier-stale": wrongIdentifier, "overlap-identifier": wrongIdentifier | lostMessage,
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
