package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// properties holds the checks of section 2.2.2, Properties.
func properties(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("2.2.2 Properties:", func() {
		for _, c := range scenario.PacketCases {
			noticesAll(b, v, c, "misplaced-property", "a property that is not allowed in that packet", c.Key, scenario.MisplacedProperties(c))
			if c.ID == "publish" || c.ID == "disconnect" { // the family sweep/invalid-properties has the others
				noticesAll(b, v, c, "unknown-property", "an undefined property", "v5/2.2.2-unknown-property", scenario.UndefinedProperties)
			}
			noticesAll(b, v, c, "truncated-value", "a truncated property value", "v5/2.2.2-property-value-wrong-size", scenario.TruncatedProperties(c))
			noticesAll(b, v, c, "length-beyond-packet", "a Property Length that exceeds the packet", "v5/2.2.2-property-length-beyond-packet", overlongProperties)
		}

		authMisplaced(b, v)
		freeOrder(b, v)

		for _, c := range scenario.PacketCases {
			for _, p := range singleProperties[c.What] {
				It("the server rejects "+c.What+" with "+p.id.String()+" twice, the first time zero or empty", v.ID("2.2.2", "duplicate-after-empty-value", c.ID, propertyLevel(p.id)), Needs(c.Needs()...), v.Statement(p.key), func() {
					watch := b.Bystander()
					none, some := wire.Property{ID: p.id}.Bytes(), scenario.ValidProperty(p.id).Bytes()
					faults := []scenario.Fault{
						{What: "an empty or zero value, then another value", Properties: slices.Concat(none, some)},
						{What: "an empty or zero value twice", Properties: slices.Concat(none, none)},
						{What: "an empty or zero value, another property, then another value", Properties: slices.Concat(none, scenario.UserProperty("n", "v").Bytes(), some)},
					}
					probe.Reaction(p.key).Expect(c.Unnoticed(b, faults)).To(BeEmpty(), "the server rejects a packet in which the property appears twice")
					watch.Unharmed()
					switch p.id { // a server without the feature may have closed for that
					case wire.TopicAlias:
						scenario.AliasClient(b, "asking", 1)
					case wire.SubscriptionIdentifier:
						b.Require(probe.SubscriptionIDs)
					}
				})
			}
		}
	})
}

// noticesAll asserts that the server notices each fault in the packet.
func noticesAll(b *probe.Broker, v version, c scenario.PacketCase, id, what, key string, faults []scenario.Fault) {
	It("the server rejects "+c.What+" with "+what, v.ID("2.2.2", id, c.ID), Needs(c.Needs()...), v.Statement(key), func() {
		watch := b.Bystander()
		probe.Reaction(key).Expect(c.Unnoticed(b, faults)).To(BeEmpty(), "the server closes the connection on a malformed packet")
		watch.Unharmed()
	})
}

// authMisplaced is about AUTH, in the middle of an exchange.
func authMisplaced(b *probe.Broker, v version) {
	const key = "v5/2.2.2-property-not-for-auth"
	It("the server rejects AUTH with a property that is not allowed in that packet", v.ID("2.2.2", "misplaced-property", "auth"), v.Statement(key), func() {
		var faults []scenario.AuthFault
		for _, id := range wire.Misplaced(wire.AUTH) {
			faults = append(faults, scenario.AuthFault{What: id.String(), In: func(p wire.Auth) []byte {
				p.Properties = append(p.Properties, scenario.ValidProperty(id))
				return wire.Bytes(wire.V5, p)
			}})
		}
		scenario.ExpectAuthsRejected(b, key, faults)
	})
}

// freeOrder is about the order of properties, which has no meaning.
func freeOrder(b *probe.Broker, v version) {
	const key = "v5/2.2.2-property-order-free"
	It("the properties of CONNECT are accepted in any order", v.ID("2.2.2", "connect-property-order"), v.Statement(key), func() {
		ps := wire.Properties{scenario.ValidProperty(wire.SessionExpiryInterval), {ID: wire.ReceiveMaximum, Int: 10}, scenario.ValidProperty(wire.UserProperty), {ID: wire.MaximumPacketSize, Int: 100_000}}
		b.Connect("twin", probe.Properties(ps...)).Disconnect()
		for _, order := range [][]int{{3, 2, 1, 0}, {2, 0, 3, 1}} {
			c := b.Open("client")
			c.Send(b.ConnectPacket(probe.Properties(scenario.Reordered(ps, order)...)))
			Expect(c.Answer(wire.CONNACK)).To(probe.BeSuccess(), "the server accepts CONNECT with its properties in any order")
		}
	})

	It("the properties of PUBLISH are accepted in any order", v.ID("2.2.2", "publish-property-order"), v.Statement(key), func() {
		ps := wire.Properties{scenario.ValidProperty(wire.PayloadFormatIndicator), {ID: wire.MessageExpiryInterval, Int: 600}, scenario.ValidProperty(wire.ContentType), scenario.ValidProperty(wire.CorrelationData)}
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		pub := b.Connect("pub")
		var first wire.Properties // which are passed on at all is the matter of other checks
		for i, order := range [][]int{{0, 1, 2, 3}, {3, 2, 1, 0}, {2, 0, 3, 1}} {
			pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: pub.NextID(), Payload: "payload", Properties: scenario.Reordered(ps, order)})
			a := pub.Answer(wire.PUBACK)
			if i == 0 && scenario.Refuses(a) {
				probe.Unsupported("the broker refuses a message with such properties: %s", a.GomegaString())
			}
			Expect(a).To(probe.BePacket(HaveField("Code", BeNumerically("<", 0x80))), "the server accepts PUBLISH with its properties in any order")
			got := sub.Delivery().Properties
			if i == 0 {
				first = got
			}
			for _, id := range []wire.PropertyID{wire.PayloadFormatIndicator, wire.ContentType, wire.CorrelationData} {
				Expect(got.Every(id)).To(Equal(first.Every(id)), "the server forwards %s whatever the order of the properties", id)
			}
		}
	})
}

// singleProperties are properties that stand once in a packet, each with the key of the statement
// that says so. The family sweep/invalid-properties has the others.
var singleProperties = map[string][]struct {
	id  wire.PropertyID
	key string
}{
	"PUBLISH":   {{wire.TopicAlias, "v5/3.3.2.3.4-publish-topic-alias-twice"}},
	"SUBSCRIBE": {{wire.SubscriptionIdentifier, "v5/3.8.2.1.2-subscribe-subscription-identifier-twice"}},
	"DISCONNECT": {
		{wire.SessionExpiryInterval, "v5/3.14.2.2.2-disconnect-session-expiry-interval-twice"},
		{wire.ReasonString, "v5/3.14.2.2.3-disconnect-reason-string-twice"},
	},
}

// overlongProperties are Property Lengths that go beyond the packet, by much and by
// little.
var overlongProperties = []scenario.Fault{
	{What: "a Property Length 127 bytes too large", Surplus: 127},
	{What: "a Property Length 16383 bytes too large", Surplus: 16383},
	{What: "a Property Length 100 bytes too large, with one property", Surplus: 100, Properties: []byte{0x26, 0, 1, 'a', 0, 1, 'b'}},
}
