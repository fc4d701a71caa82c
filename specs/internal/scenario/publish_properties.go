package scenario

import (
	"fmt"
	"slices"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ExpectPropertyAtQoS asserts that a property comes with a message at a QoS.
func ExpectPropertyAtQoS(b *probe.Broker, qos byte, sent wire.Property) {
	m := Message(b, sent)
	m.QoS = qos
	want := propertyValues(wire.Properties{sent}, sent.ID)[0]
	Expect(PathLive.Delivery(b, m)).To(withValues(sent.ID, func(got []string) bool { return slices.Contains(got, want) }),
		"the server forwards %s %q of a message at QoS %d", sent.ID, want, qos)
}

// ExpectProperty asserts that a delivery has a property once, and as it was sent.
func ExpectProperty(got wire.Publish, sent wire.Property) {
	want := propertyValues(wire.Properties{sent}, sent.ID)
	Expect(got).To(withValues(sent.ID, func(got []string) bool { return slices.Equal(got, want) }),
		"the server forwards %s %q unaltered", sent.ID, want[0])
}

// HaveUserProperties matches a PUBLISH with each of the User Properties as often as it
// was sent and, if ordered, in that order. A server may add others.
func HaveUserProperties(sent wire.Properties, ordered bool) types.GomegaMatcher {
	return probe.Matcher("the User Properties that were sent", func(p wire.Publish) bool {
		want := propertyValues(sent, wire.UserProperty)
		got := slices.DeleteFunc(propertyValues(p.Properties, wire.UserProperty), func(s string) bool { return !slices.Contains(want, s) })
		if !ordered {
			slices.Sort(got)
			slices.Sort(want)
		}
		return slices.Equal(got, want)
	})
}

func withValues(id wire.PropertyID, hold func(values []string) bool) types.GomegaMatcher {
	return probe.Matcher(id.String(), func(p wire.Publish) bool { return hold(propertyValues(p.Properties, id)) })
}

// propertyNumbers returns the values of every property of a numeric kind.
func propertyNumbers(p wire.Publish, id wire.PropertyID) []uint32 {
	list := []uint32{}
	for _, prop := range p.Properties.Every(id) {
		list = append(list, prop.Int)
	}
	return list
}

// propertyValues returns the values of every property with the identifier, for
// comparison.
func propertyValues(ps wire.Properties, id wire.PropertyID) []string {
	list := []string{}
	for _, p := range ps.Every(id) {
		switch id {
		case wire.CorrelationData:
			list = append(list, string(p.Bin))
		case wire.ContentType, wire.ResponseTopic:
			list = append(list, p.Str)
		case wire.UserProperty:
			list = append(list, fmt.Sprintf("%q=%q", p.Pair[0], p.Pair[1]))
		default:
			list = append(list, fmt.Sprint(p.Int))
		}
	}
	return list
}

// ForwardedProperties are properties that have to reach every subscriber as they are.
var ForwardedProperties = []struct {
	What, Key string
	Sent      wire.Property
}{
	{"Payload Format Indicator", "v5/MQTT-3.3.2-4", wire.Property{ID: wire.PayloadFormatIndicator, Int: 1}},
	{"Response Topic", "v5/MQTT-3.3.2-15", wire.Property{ID: wire.ResponseTopic, Str: "mqttcheck/réponse//1 "}},
	{"Correlation Data", "v5/MQTT-3.3.2-16", wire.Property{ID: wire.CorrelationData, Bin: []byte("\x00\xff\x80 \xc0\x80\xed\xa0\x80")}},
	{"Content Type", "v5/MQTT-3.3.2-20", wire.Property{ID: wire.ContentType, Str: "Text/X-Test; charset=\"utf-8\" ✓"}},
}

// UnsortedUserProperties are User Properties in an order that is neither that of their names
// nor that of their values, and does not keep equal names together.
var UnsortedUserProperties = wire.Properties{
	UserProperty("b", "2"), UserProperty("a", "1"), UserProperty("c", "9"), UserProperty("b", "1"), UserProperty("A", "5"), UserProperty("c", "0"), UserProperty("aa", "3"), UserProperty("a", "0"),
}

// PropertiesLostOn sends a message with every property along a path and returns the
// delivery with the names of the properties that it lacks or has altered.
func PropertiesLostOn(b *probe.Broker, p Path) (delivery wire.Publish, lost []string) {
	sent := slices.Concat(UnsortedUserProperties, wire.Properties{{ID: wire.MessageExpiryInterval, Int: 3600}})
	for _, u := range ForwardedProperties {
		sent = append(sent, u.Sent)
	}
	delivery = p.Delivery(b, Message(b, sent...))
	got := delivery.Properties
	for _, u := range ForwardedProperties {
		if !slices.Equal(propertyValues(got, u.Sent.ID), propertyValues(sent, u.Sent.ID)) {
			lost = append(lost, u.What)
		}
	}
	if len(propertyValues(got, wire.MessageExpiryInterval)) != 1 {
		lost = append(lost, "Message Expiry Interval")
	}
	if whole, _ := HaveUserProperties(sent, false).Match(delivery); !whole {
		lost = append(lost, "User Properties")
	}
	return delivery, lost
}

// PublishBytes is a PUBLISH to a topic below the given one, as bytes.
func PublishBytes(b *probe.Broker, topic string, properties ...wire.Property) []byte {
	return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/broken", QoS: OrdinaryQoS(b), ID: 9, Payload: "broken", Properties: properties})
}

// SingleMessageProperties are the properties that a message has at most once, with two values.
var SingleMessageProperties = []struct {
	wire.Property
	Other              wire.Property
	InPublish, InAWill string
}{
	{wire.Property{ID: wire.PayloadFormatIndicator, Int: 1}, wire.Property{ID: wire.PayloadFormatIndicator, Int: 0},
		"v5/3.3.2.3.2-publish-payload-format-indicator-twice", "v5/3.1.3.2.3-will-payload-format-indicator-twice"},
	{MessageExpiry(60), MessageExpiry(70),
		"v5/3.3.2.3.3-publish-message-expiry-interval-twice", "v5/3.1.3.2.4-will-message-expiry-interval-twice"},
	{wire.Property{ID: wire.ResponseTopic, Str: "mqttcheck/one"}, wire.Property{ID: wire.ResponseTopic, Str: "mqttcheck/two"},
		"v5/3.3.2.3.5-publish-response-topic-twice", "v5/3.1.3.2.6-will-response-topic-twice"},
	{wire.Property{ID: wire.CorrelationData, Bin: []byte("one")}, wire.Property{ID: wire.CorrelationData, Bin: []byte("two")},
		"v5/3.3.2.3.6-publish-correlation-data-twice", "v5/3.1.3.2.7-will-correlation-data-twice"},
	{wire.Property{ID: wire.ContentType, Str: "one"}, wire.Property{ID: wire.ContentType, Str: "two"},
		"v5/3.3.2.3.9-publish-content-type-twice", "v5/3.1.3.2.5-will-content-type-twice"},
	{wire.Property{ID: wire.WillDelayInterval, Int: 60}, wire.Property{ID: wire.WillDelayInterval, Int: 70},
		"", "v5/3.1.3.2.2-will-will-delay-interval-twice"},
}
