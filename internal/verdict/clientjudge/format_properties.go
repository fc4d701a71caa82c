package clientjudge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const invalidProperty = "invalid-property"

// The rules on properties that have a number.
var (
	StringPair             = Must(invalidString, "", "MQTT-1.5.7-1")
	ResponseTopicString    = Must(invalidString, "", "MQTT-3.3.2-13")
	ContentTypeString      = Must(invalidString, "", "MQTT-3.3.2-19")
	NoWildcardInResponse   = Must("wildcard-in-topic-name", "", "MQTT-3.3.2-14")
	NonZeroAlias           = Must(invalidProperty, "", "MQTT-3.3.2-8")
	NoSubscriptionIDInSent = Must(invalidProperty, "", "MQTT-3.3.4-6")
)

// willProperties stands for the Will Properties among the types of packets.
const willProperties wire.Type = 0

func propertyRule(id string) Rule { return Must(invalidProperty, "", id) }

var (
	unknownProperty = propertyRule("2.2.2-unknown-property")
	notForAcks      = propertyRule("2.2.2-property-not-for-acks")
	misplaced       = map[wire.Type]Rule{
		willProperties:   propertyRule("2.2.2-property-not-for-will"),
		wire.CONNECT:     propertyRule("2.2.2-property-not-for-connect"),
		wire.PUBLISH:     propertyRule("2.2.2-property-not-for-publish"),
		wire.SUBSCRIBE:   propertyRule("2.2.2-property-not-for-subscribe"),
		wire.UNSUBSCRIBE: propertyRule("2.2.2-property-not-for-unsubscribe"),
		wire.DISCONNECT:  propertyRule("2.2.2-property-not-for-disconnect"),
		wire.AUTH:        propertyRule("2.2.2-property-not-for-auth"),
		wire.PUBACK:      notForAcks, wire.PUBREC: notForAcks, wire.PUBREL: notForAcks, wire.PUBCOMP: notForAcks,
	}
)

// valueRange is the values that a property may have, as far as its data type has others.
type valueRange struct {
	rule     Rule
	boolean  bool // 0 or 1; otherwise above 0
	property placed
}

var valueRanges = []valueRange{
	{NonZeroAlias, false, placed{wire.PUBLISH, wire.TopicAlias}},
	{propertyRule("3.1.2.11.3-receive-maximum-zero"), false, placed{wire.CONNECT, wire.ReceiveMaximum}},
	{propertyRule("3.1.2.11.4-maximum-packet-size-zero"), false, placed{wire.CONNECT, wire.MaximumPacketSize}},
	{propertyRule("3.8.2.1.2-subscription-id-zero"), false, placed{wire.SUBSCRIBE, wire.SubscriptionIdentifier}},
	{propertyRule("3.1.2.11.6-request-response-information-value"), true,
		placed{wire.CONNECT, wire.RequestResponseInformation}},
	{propertyRule("3.1.2.11.7-request-problem-information-value"), true,
		placed{wire.CONNECT, wire.RequestProblemInformation}},
	{propertyRule("3.1.3.2.3-will-payload-format-value"), true, placed{willProperties, wire.PayloadFormatIndicator}},
	{propertyRule("3.3.2.3.2-payload-format-value"), true, placed{wire.PUBLISH, wire.PayloadFormatIndicator}},
}

// properties judges those of a packet of a type, or those of a will.
func (j *judge) properties(t wire.Type, list wire.Properties) {
	if j.Version != wire.V5 {
		return
	}
	place := t.String()
	if t == willProperties {
		place = "will"
	}
	if t == wire.PUBLISH {
		_, has := list.First(wire.SubscriptionIdentifier)
		j.require(NoSubscriptionIDInSent, !has, "a client's PUBLISH has no Subscription Identifier", "it has one")
	}
	forbidden, seen := wire.Misplaced(t), map[wire.PropertyID]int{}
	for _, p := range list {
		switch {
		case slices.Contains(forbidden, p.ID):
			j.require(misplaced[t], false, fmt.Sprintf("a %s has no %s", place, p.ID), "it has one")
		case !slices.Contains(definedProperties, p.ID):
			j.require(unknownProperty, false, "each property is one that the specification defines",
				fmt.Sprintf("the %s has %s", place, p.ID))
		case seen[p.ID] == 1 && p.ID != wire.UserProperty:
			j.require(onlyOnce(place, p.ID), false, fmt.Sprintf("a %s has %s at most once", place, p.ID), "it has it twice")
		}
		seen[p.ID]++
		j.propertyValue(t, p)
	}
}

// definedProperties are all properties: PINGREQ may have none.
var definedProperties = wire.Misplaced(wire.PINGREQ)

// onlyOnce returns the rule that a property is not repeated. The catalogue names these rules by their place and
// property.
func onlyOnce(place string, id wire.PropertyID) Rule {
	suffix := strings.ToLower("-" + place + "-" + strings.ReplaceAll(id.String(), " ", "-") + "-twice")
	for _, s := range normative.All(normative.V5) {
		if strings.HasSuffix(s.ID, suffix) {
			return Rule{Cause: invalidProperty, v5: s.ID}
		}
	}
	return Rule{}
}

func (j *judge) propertyValue(t wire.Type, p wire.Property) {
	for _, r := range valueRanges {
		switch {
		case r.property != placed{t, p.ID}:
		case r.boolean:
			j.require(r.rule, p.Int <= 1, fmt.Sprintf("%s is 0 or 1", p.ID), fmt.Sprintf("it is %d", p.Int))
		default:
			j.require(r.rule, p.Int > 0, fmt.Sprintf("%s is above 0", p.ID), "it is 0")
		}
	}
	switch p.ID {
	case wire.UserProperty:
		j.text("the name of a User Property", p.Pair[0], StringPair)
		j.text("the value of a User Property", p.Pair[1], StringPair)
	case wire.ResponseTopic:
		j.topicName("the Response Topic", p.Str, ResponseTopicString, NoWildcardInResponse)
	case wire.ContentType:
		j.text("the Content Type", p.Str, ContentTypeString)
	case wire.ReasonString, wire.AuthenticationMethod, wire.ServerReference:
		j.text("the "+p.ID.String(), p.Str, Rule{})
	}
}
