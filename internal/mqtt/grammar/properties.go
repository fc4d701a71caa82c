package grammar

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The places of properties. Those in an acknowledgement have the packet's name in lower case.
const (
	InConnect   = "connect"
	InWill      = "will"
	InPublish   = "publish"
	InSubscribe = "subscribe"
)

// A Form is a list of properties of one class.
type Form struct {
	ID, Words  string
	Properties wire.Properties
}

func userProperty(name, value string) wire.Property {
	return wire.Property{ID: wire.UserProperty, Pair: [2]string{name, value}}
}

var pair = userProperty("name", "value")

// UserProperties are valid in every packet of a client that has properties.
var UserProperties = []Form{
	{"empty-name", "a User Property with an empty name", wire.Properties{userProperty("", "value")}},
	{"empty-value", "a User Property with an empty value", wire.Properties{userProperty("name", "")}},
	{"empty-pair", "an empty User Property before another", wire.Properties{userProperty("", ""), pair}},
	{"repeated", "the same User Property three times", wire.Properties{pair, pair, pair}},
	{"unusual", "a User Property with unusual characters", wire.Properties{userProperty("\ufeff#+", "\ufffd\U0001f600")}},
	{"length-127", "a Property Length of 127", wire.Properties{userProperty("n", strings.Repeat("v", 121))}},
	{"length-128", "a Property Length of 128", wire.Properties{userProperty("n", strings.Repeat("v", 122))}},
	{"none", "an explicit Property Length of 0", wire.Properties{}},
}

// ValidProperty returns a property with a legal value. Those with different n differ, where they can.
func ValidProperty(id wire.PropertyID, n uint32) wire.Property {
	s := "mqttcheck/" + strconv.Itoa(int(n))
	switch id {
	case wire.PayloadFormatIndicator, wire.RequestProblemInformation, wire.RequestResponseInformation:
		n %= 2
	case wire.MaximumPacketSize:
		n += 100_000
	}
	return wire.Property{ID: id, Int: n, Str: s, Bin: []byte(s)}
}

// SingleProperties has for each place the properties that may stand once, with the section that says so.
var SingleProperties = map[string][]struct {
	ID      wire.PropertyID
	Section string
}{
	InConnect: {
		{wire.SessionExpiryInterval, "3.1.2.11.2"}, {wire.ReceiveMaximum, "3.1.2.11.3"}, {wire.MaximumPacketSize, "3.1.2.11.4"},
		{wire.TopicAliasMaximum, "3.1.2.11.5"}, {wire.RequestResponseInformation, "3.1.2.11.6"}, {wire.RequestProblemInformation, "3.1.2.11.7"},
	},
	InWill: {
		{wire.WillDelayInterval, "3.1.3.2.2"}, {wire.PayloadFormatIndicator, "3.1.3.2.3"}, {wire.MessageExpiryInterval, "3.1.3.2.4"},
		{wire.ContentType, "3.1.3.2.5"}, {wire.ResponseTopic, "3.1.3.2.6"}, {wire.CorrelationData, "3.1.3.2.7"},
	},
	InPublish: {
		{wire.PayloadFormatIndicator, "3.3.2.3.2"}, {wire.MessageExpiryInterval, "3.3.2.3.3"}, {wire.TopicAlias, "3.3.2.3.4"},
		{wire.ResponseTopic, "3.3.2.3.5"}, {wire.CorrelationData, "3.3.2.3.6"}, {wire.ContentType, "3.3.2.3.9"},
	},
	"puback":    {{wire.ReasonString, "3.4.2.2.2"}},
	"pubrec":    {{wire.ReasonString, "3.5.2.2.2"}},
	"pubrel":    {{wire.ReasonString, "3.6.2.2.2"}},
	"pubcomp":   {{wire.ReasonString, "3.7.2.2.2"}},
	InSubscribe: {{wire.SubscriptionIdentifier, "3.8.2.1.2"}},
}

// Repetitions are the ways in which a property can stand twice.
func Repetitions(id wire.PropertyID) []Form {
	none, one, two := wire.Property{ID: id}, ValidProperty(id, 1), ValidProperty(id, 2)
	return []Form{
		{"same", "with the same value", wire.Properties{one, one}},
		{"different", "with different values", wire.Properties{one, two}},
		{"apart", "with a User Property between", wire.Properties{one, pair, two}},
		{"empty-first", "the first time zero or empty", wire.Properties{none, one}},
		{"empty-second", "the second time zero or empty", wire.Properties{one, none}},
		{"empty-both", "both times zero or empty", wire.Properties{none, none}},
		{"empty-apart", "the first time zero or empty, with a User Property between", wire.Properties{none, pair, one}},
	}
}

var notBoolean, zero = []uint32{2, 3, 0x10, 0x80, 0x81, 0xff}, []uint32{0}

// InvalidValues are the values that a property must not have, with the statement of MQTT 5.0 that says so.
var InvalidValues = []struct {
	In       string
	ID       wire.PropertyID
	Violates string
	Values   []uint32
}{
	{InConnect, wire.ReceiveMaximum, "3.1.2.11.3-receive-maximum-zero", zero},
	{InConnect, wire.MaximumPacketSize, "3.1.2.11.4-maximum-packet-size-zero", zero},
	{InConnect, wire.RequestResponseInformation, "3.1.2.11.6-request-response-information-value", notBoolean},
	{InConnect, wire.RequestProblemInformation, "3.1.2.11.7-request-problem-information-value", notBoolean},
	{InWill, wire.PayloadFormatIndicator, "3.1.3.2.3-will-payload-format-value", notBoolean},
	{InPublish, wire.PayloadFormatIndicator, "3.3.2.3.2-payload-format-value", notBoolean},
	{InPublish, wire.TopicAlias, "MQTT-3.3.2-8", zero},
	{InPublish, wire.SubscriptionIdentifier, "MQTT-3.3.4-6", []uint32{1, 0, 128, 268_435_455}},
	{InSubscribe, wire.SubscriptionIdentifier, "3.8.2.1.2-subscription-id-zero", zero},
}

// UndefinedProperties returns the identifiers of one byte that no property has.
func UndefinedProperties() (list []wire.PropertyID) {
	for n := range 128 {
		if id := wire.PropertyID(n); id.String() == fmt.Sprintf("property 0x%02x", n) {
			list = append(list, id)
		}
	}
	return list
}
