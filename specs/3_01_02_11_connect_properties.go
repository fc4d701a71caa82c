package specs

import (
	"cmp"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectProperties holds the checks of section 3.1.2.11, CONNECT Properties.
func connectProperties(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.2.11 CONNECT Properties:", func() {
		propertiesTwice(b, v)
		propertyValues(b, v)
	})

	Describe("3.1.2.11.7 Request Problem Information:", func() { unwantedReasons(b, v) })
	const one, optional = "v5/3.1.2.11.6-request-response-information-one", "v5/3.2.2.3.15-response-information-optional"
	It("3.1.2.11.6 Request Response Information: the server may return Response Information on request", v.ID("3.1.2", "response-information"), v.Observation(one, optional), func() {
		c := b.Connect("client", probe.Properties(wire.Property{ID: wire.RequestResponseInformation, Int: 1}))
		for _, r := range c.History() {
			if scenario.HasProperty(r, wire.ResponseInformation) {
				probe.ObserveChoice(one, "present", "CONNACK has Response Information on request")
				return
			}
		}
		probe.ObserveChoice(one, "absent", "CONNACK has no Response Information")
	})

	Describe("3.1.2.11 Authentication properties:", func() { authProperties(b, v) })
}

func propertiesTwice(b *probe.Broker, v version) {
	for _, once := range singleConnectProperties {
		what := once.property.ID.String() + " twice"
		It("a CONNECT with "+what+" is refused", v.ID("3.1.2", "duplicate-property", propertyLevel(once.property.ID)), v.Statement(once.key), func() {
			b.Connect("twin", probe.Properties(once.property)).Disconnect()
			twice := b.ConnectPacket(probe.Properties(once.property, once.property))
			scenario.ExpectConnectRejected(b, once.key, "CONNECT with "+what, wire.Bytes(b.Version, twice))
		})
	}

	It("a User Property may appear several times in CONNECT", v.ID("3.1.2", "repeated-user-property"), v.Statement("v5/3.1.2.11.8-user-property-repeats"), func() {
		same := scenario.UserProperty("name", "value")
		other := scenario.UserProperty("name", "another value")
		b.Connect("twin", probe.Properties(same)).Disconnect()
		c := b.Open("client")

		c.Send(b.ConnectPacket(probe.Properties(same, other, same)))

		Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(0))), "User Properties may repeat a name")
		c.Disconnect()
	})
}

func propertyValues(b *probe.Broker, v version) {
	for _, bad := range []struct {
		key       string
		property  wire.PropertyID
		good, bad uint32
	}{
		{"v5/3.1.2.11.3-receive-maximum-zero", wire.ReceiveMaximum, 1, 0},
		{"v5/3.1.2.11.4-maximum-packet-size-zero", wire.MaximumPacketSize, 1000, 0},
		{"v5/3.1.2.11.6-request-response-information-value", wire.RequestResponseInformation, 1, 2},
		{"v5/3.1.2.11.7-request-problem-information-value", wire.RequestProblemInformation, 0, 2},
	} {
		what := bad.property.String() + " " + scenario.Digit(byte(bad.bad))
		with := func(n uint32) probe.Option { return probe.Properties(wire.Property{ID: bad.property, Int: n}) }
		It("a CONNECT with "+what+" is refused", v.ID("3.1.2", "invalid-property-value", propertyLevel(bad.property)), v.Statement(bad.key), func() {
			b.Connect("twin", with(bad.good)).Disconnect()
			scenario.ExpectConnectRejected(b, bad.key, "CONNECT with "+what, wire.Bytes(b.Version, b.ConnectPacket(with(bad.bad))))
		})
	}
}

func unwantedReasons(b *probe.Broker, v version) {
	const key = "v5/MQTT-3.1.2-29"
	unwanted := probe.Properties(wire.Property{ID: wire.RequestProblemInformation, Int: 0})
	for _, a := range scenario.ProblemCases {
		if a.Kind == wire.CONNACK || a.Kind == wire.DISCONNECT {
			continue // they may say why in any case
		}
		It("a value of 0 keeps Reason String and User Property out of "+a.Kind.String(), v.ID("3.1.2", "problem-information-off", a.ID), v.Statement(key), func() {
			connack := scenario.ConnackSize(b)
			usual := a.Answers(a.Provoke(b, connack))
			if !slices.ContainsFunc(usual, func(r wire.Received) bool {
				return len(scenario.ProblemInformation(r.Packet)) > 0 || wire.Failure(r.Packet)
			}) {
				probe.Unsupported("the broker sends no Reason String or User Property in %s, nor any with a failure code", a.Kind)
			}

			for _, r := range a.Answers(a.Provoke(b, connack, unwanted)) {
				Expect(r).To(probe.Matcher("a packet without Reason String and User Property", func(r wire.Received) bool {
					return len(scenario.ProblemInformation(r.Packet)) == 0
				}), "the server sends no Reason String or User Property in %s after Request Problem Information 0", a.Kind)
			}
		})
	}

	It("a value of 0 does not remove User Properties from forwarded messages", v.ID("3.1.2", "problem-information-off-publish"), v.Statement("v5/MQTT-3.3.2-17"), func() {
		topic := b.Topic()
		sub := b.Connect("sub", unwanted).Subscribe(topic, 1)

		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "message", Properties: wire.Properties{scenario.UserProperty("name", "value")}})

		Expect(sub.Arrival()).To(probe.BePacket(HaveField("Properties", ContainElement(scenario.UserProperty("name", "value")))), "the server forwards User Properties also after Request Problem Information 0")
	})

	one := "v5/3.1.2.11.7-request-problem-information-one"
	It("a value of 1 lets the server send a Reason String or User Property", v.ID("3.1.2", "problem-information-on"), v.Observation(one), func() {
		connack := scenario.ConnackSize(b)
		found := map[wire.PropertyID][]string{}
		qos2 := b.Connect("asks").MaximumQoS() == 2
		for _, a := range scenario.ProblemCases {
			if !qos2 && slices.Contains([]wire.Type{wire.PUBREC, wire.PUBREL, wire.PUBCOMP}, a.Kind) {
				continue
			}
			for _, r := range a.Answers(a.Provoke(b, connack)) {
				for _, p := range scenario.ProblemInformation(r.Packet) {
					found[p.ID] = append(found[p.ID], a.Name())
				}
			}
		}
		where := func(id wire.PropertyID) string {
			return id.String() + " in " + cmp.Or(strings.Join(found[id], ", "), "no answer")
		}
		var kinds []string
		for _, id := range []wire.PropertyID{wire.ReasonString, wire.UserProperty} {
			if len(found[id]) > 0 {
				kinds = append(kinds, propertyLevel(id))
			}
		}
		choice := cmp.Or(strings.Join(kinds, "-and-"), "none")
		probe.ObserveChoice(one, choice, "on request there is a %s; a %s", where(wire.ReasonString), where(wire.UserProperty))
	})
}

// authProperties are the properties of CONNECT that begin an exchange.
func authProperties(b *probe.Broker, v version) {
	for _, c := range []struct {
		key string
		id  wire.PropertyID
	}{
		{"v5/3.1.2.11.9-connect-authentication-method-twice", wire.AuthenticationMethod},
		{"v5/3.1.2.11.10-connect-authentication-data-twice", wire.AuthenticationData},
	} {
		It("a CONNECT with "+c.id.String()+" twice is refused", v.ID("3.1.2", "duplicate-property", propertyLevel(c.id)), v.Statement(c.key), func() {
			b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
				b.Authenticate("twin", m).Disconnect()
				for _, twice := range []func(wire.Properties) wire.Properties{
					func(ps wire.Properties) wire.Properties { return scenario.Duplicated(ps, wire.Property{ID: c.id}) },
					func(ps wire.Properties) wire.Properties {
						return scenario.DuplicatedAfterEmpty(ps, scenario.ValidProperty(c.id))
					},
				} {
					x := m.Exchange()
					client := b.Open("client")
					client.Send(b.ConnectPacket(probe.Properties(twice(x.Begin())...)))
					probe.Reaction(c.key).Expect(client.Concluded(x)).NotTo(probe.BeSuccess(), m.Name+": the server sends no successful CONNACK")
					probe.Reaction(c.key).Expect(client).To(probe.BeClosed(), m.Name+": the server closes the connection")
				}
			})
		})
	}

	It("a CONNECT with Authentication Data but no Authentication Method is refused", v.ID("3.1.2", "authentication-data-without-method"), v.Statement("v5/3.1.2.11.10-data-without-method"), func() {
		b.Connect("twin").Disconnect()
		scenario.ExpectConnectRejected(b, "v5/3.1.2.11.10-data-without-method", "Authentication Data without Authentication Method",
			wire.Bytes(wire.V5, b.ConnectPacket(probe.Properties(scenario.AuthData("hello")))))
	})
}

// singleConnectProperties are the properties that a CONNECT may have once, each with a
// legal value.
var singleConnectProperties = []struct {
	key      string
	property wire.Property
}{
	{"v5/3.1.2.11.2-connect-session-expiry-interval-twice", wire.Property{ID: wire.SessionExpiryInterval, Int: 60}},
	{"v5/3.1.2.11.3-connect-receive-maximum-twice", wire.Property{ID: wire.ReceiveMaximum, Int: 100}},
	{"v5/3.1.2.11.4-connect-maximum-packet-size-twice", wire.Property{ID: wire.MaximumPacketSize, Int: 100_000}},
	{"v5/3.1.2.11.5-connect-topic-alias-maximum-twice", wire.Property{ID: wire.TopicAliasMaximum, Int: 5}},
	{"v5/3.1.2.11.6-connect-request-response-information-twice", wire.Property{ID: wire.RequestResponseInformation}},
	{"v5/3.1.2.11.7-connect-request-problem-information-twice", wire.Property{ID: wire.RequestProblemInformation, Int: 1}},
}
