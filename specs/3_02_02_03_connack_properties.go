package specs

import (
	"cmp"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connackProperties holds the checks of section 3.2.2.3, CONNACK Properties.
func connackProperties(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.1.2.11.2 Session Expiry Interval:", func() {
		for _, asked := range []uint32{1, 65537} {
			It(fmt.Sprintf("the interval in CONNACK applies, or else the %d s that the client requested", asked), v.ID("3.2.2", "session-expiry-in-force", fmt.Sprintf("%d-seconds", asked)), Timing, v.Statement("v5/3.2.2.3.2-session-expiry-override"), func() {
				const key = "v5/3.2.2.3.2-session-expiry-override"
				granted := uint32(0)
				sessions := scenario.ShortSessions(b, func(s scenario.ShortSession) {
					c, ack := scenario.ConnectWithConnack(b, "first", probe.ID(s.ID), scenario.ResumeOption, scenario.WithSessionExpiry(asked))
					granted = scenario.ExpiryInForce(ack, asked)
					scenario.DropNoticed(b, c.Subscribe(s.Topic, 1))
				})
				scenario.Sleep(b, 3)

				switch {
				case granted <= 1:
					scenario.ExpectSessionsExpire(b, key, sessions)
				case granted >= scenario.LongExpiryMinimum:
					scenario.ExpectDroppedSessionKept(b, key, sessions[0].ID, sessions[0].Topic, "the Session lasts as long as the interval in force")
				default:
					probe.Unsupported("the server sets the Session Expiry Interval to %d", granted)
				}
			})
		}
	})

	Describe("3.2.2.3.4 Maximum QoS:", func() {
		maximumQoS(b)
		for _, most := range []byte{0, 1} {
			aboveMaximumQoS(b, most)
		}
	})

	Describe("3.2.2.3.5 Retain Available:", func() { withoutRetain(b) })
	Describe("3.2.2.3 Announced limits:", func() { limitsWithFlags(b) })
	Describe("3.2.2.3.11 Subscription features:", func() { subscriptionFeatures(b) })
	It("3.2.2.3 CONNACK Properties: the server may announce its limits", v.ID("3.2.2", "announced-limits"), v.Observation("v5/3.2.2.3.2-session-expiry-override"), func() {
		c, _ := scenario.ConnectWithConnack(b, "client", probe.Persistent)
		for _, a := range announcements {
			value := scenario.Observed{Choice: "absent", Text: fmt.Sprintf("is not in CONNACK: %s", a.absent)}
			if n, given := c.Announced(a.id); given {
				value = scenario.Observed{Choice: fmt.Sprintf("announced-%d", n), Text: fmt.Sprintf("in CONNACK is %d", n)}
			}
			probe.ObserveChoice(a.key, value.Choice, "%s %s", a.name, value)
		}
	})

	Describe("3.2.2.3.6 Server's Maximum Packet Size:", func() {
		const key, row, answered, arrives = "v5/MQTT-3.2.2-15", "v5/3.2.2.3.6-packet-too-large", "v5/MQTT-3.3.4-1", "v5/MQTT-4.5.0-1"
		It("the server accepts a PUBLISH of exactly this size", v.ID("3.2.2", "largest-publish-accepted"), v.Statement(answered, arrives), func() {
			small, limit := scenario.WithPacketLimit(b)
			topic := b.Topic()
			sub, pub := small.Connect("sub").Subscribe(topic, 1), small.Connect("pub")

			p := scenario.PublishOfSize(limit, b.Version, topic)
			pub.Send(p)

			wait := scenario.TransferWait(b, limit)
			a := scenario.AwaitLarge(pub, wait, wire.PUBACK)
			scenario.RequireAcknowledgedInTime(a, limit)
			scenario.RequireWithinLimit(pub, a, limit)
			Expect(a).To(probe.BeA(wire.PUBACK), "a packet of exactly that size is accepted")
			if scenario.Refuses(a) {
				probe.Unsupported("the broker accepts the packet but refuses the message: %s", a.GomegaString())
			}
			a = scenario.AwaitLarge(sub, wait, wire.PUBLISH)
			scenario.RequireNoPartialPacket(sub, a, limit, wait)
			probe.For(arrives).Expect(a).To(probe.BePacket(HaveField("Payload", p.Payload)), "the server forwards the message")
		})

		It("the server closes the connection on a larger PUBLISH", v.ID("3.2.2", "oversized-publish-closes"), v.Statement(key), func() {
			scenario.ExpectOversizedRejected(b, key, nil, func(topic string, limit int) wire.Packet { return scenario.PublishOfSize(limit+1, b.Version, topic) })
		})

		It("the server closes the connection on a larger SUBSCRIBE", v.ID("3.2.2", "oversized-subscribe-closes"), v.Statement(key), func() {
			scenario.ExpectOversizedRejected(b, key, nil, func(topic string, limit int) wire.Packet {
				p := wire.Subscribe{ID: 99}
				for _, f := range scenario.FiltersBelow(topic, limit/len(topic)+1) {
					p.Subscriptions = append(p.Subscriptions, wire.Subscription{Filter: f})
				}
				return p
			})
		})

		It("the server reports a larger PUBLISH with Reason Code 0x95", v.ID("3.2.2", "oversized-publish-code"), v.Statement(row, "v5/3.14.2.1-disconnect-code-95"), func() {
			scenario.ExpectOversizedRejected(b, row, []byte{0x95}, func(topic string, limit int) wire.Packet { return scenario.PublishOfSize(limit+1, b.Version, topic) })
		})
	})

	Describe("3.1.3.1 Client Identifier:", func() { assignedClientIDUnique(b, v) })
	Describe("3.9.3 SUBACK:", func() { unavailable(b, v) })

}

func assignedClientIDUnique(b *probe.Broker, v version) {
	unique := "v5/MQTT-3.2.2-16"
	It("an empty identifier gets an Assigned Client Identifier that no other Session uses", v.ID("3.2.2", "assigned-client-id-unique"), v.Statement(unique), func() {
		c, first := scenario.ConnectAssigned(b, "stored", scenario.WithSessionExpiry(scenario.AssignedSessionExpiry))
		c.Lasts() // the identifier of a Session that has ended may be used again
		c.Drop()
		seen := []string{first}
		for range 3 {
			_, id := scenario.ConnectAssigned(b, "client", scenario.WithSessionExpiry(scenario.AssignedSessionExpiry))
			Expect(id).NotTo(BeEmpty(), "CONNACK contains the Assigned Client Identifier")
			Expect(seen).NotTo(ContainElement(id), "the Assigned Client Identifier is unique")
			seen = append(seen, id)
		}
	})

	only := "v5/3.2.2.3.7-assigned-id-only-for-empty"
	It("a client that sends an identifier is not assigned another", v.ID("3.2.2", "no-needless-assigned-client-id"), v.Statement(only), func() {
		_, ack := scenario.ConnectWithConnack(b, "client", probe.ID(b.ClientID()))
		_, given := ack.Properties.First(wire.AssignedClientIdentifier)
		probe.Warns(only).Expect(given).To(BeFalse(), "a client that has a Client Identifier is assigned none")
	})
}

// maximumQoS is about what a server takes without a word, or up to its word.
func maximumQoS(b *probe.Broker) {
	key := "v5/MQTT-3.2.2-9"
	for _, variant := range []string{"", "max-qos-0", "max-qos-1"} {
		name := "the server accepts every QoS up to its Maximum QoS, which is 2 by default"
		if variant != "" {
			name += ", on the variant " + variant
		}
		It(name, v5.ID("3.2.2", "maximum-qos-accepted", cmp.Or(variant, "default")), v5.Statement(key), func() {
			b := scenario.Configured(b, variant)
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 0)
			pub := b.Connect("pub")
			for qos := range pub.MaximumQoS() + 1 {
				pub.Send(wire.Publish{Topic: topic, QoS: qos, ID: 9, Payload: "at " + scenario.Digit(qos)})
				if qos > 0 {
					a := pub.Answer(wire.PUBACK, wire.PUBREC)
					if a.Came && scenario.Refuses(a) { // not for the QoS: no code says that
						probe.Unsupported("the client may not publish there at QoS %d: %s", qos, a.GomegaString())
					}
					Expect(scenario.Refuses(a)).To(BeFalse(), "the server accepts a PUBLISH at QoS %d", qos)
				}
				if qos == 2 {
					pub.Send(wire.Ack{Type: wire.PUBREL, ID: 9})
				}
				sub.Delivery()
			}
		})
	}
}

// aboveMaximumQoS is about a server that takes publications up to QoS most.
func aboveMaximumQoS(b *probe.Broker, most byte) {
	limited := func() *probe.Broker {
		GinkgoHelper()
		return scenario.Announcing(b, "max-qos-"+scenario.Digit(most), wire.MaximumQoS, uint32(most))
	}
	It("a Maximum QoS of "+scenario.Digit(most)+" does not prevent a SUBSCRIBE from requesting any QoS", v5.ID("3.2.2", "subscribe-above-maximum-qos", "max-"+qosLevel(most)), v5.Statement("v5/MQTT-3.2.2-10"), func() {
		b := limited()
		c, pub := b.Connect("client"), b.Connect("pub")
		for _, qos := range []byte{0, 1, 2} {
			topic := b.Topic()
			c.Send(scenario.SubscribePacket(c, topic, qos))
			Expect(c.Answer(wire.SUBACK)).To(probe.BePacket(HaveField("Codes", HaveExactElements(BeNumerically("<", 0x80)))), "the server grants a subscription that requests QoS %d, possibly at a lower QoS", qos)
			pub.Publish(wire.Publish{Topic: topic, QoS: most, Payload: "at " + scenario.Digit(most)})
			c.Delivery()
		}
	})

	for qos := most + 1; qos <= 2; qos++ {
		keys := []string{"v5/MQTT-3.2.2-11", "v5/3.2.2.3.4-publish-above-maximum-qos", "v5/3.14.2.1-disconnect-code-9b"}
		It(fmt.Sprintf("with Maximum QoS %d the server closes the connection on a PUBLISH at QoS %d", most, qos), v5.ID("3.2.2", "publish-above-maximum-qos", "max-"+qosLevel(most), qosLevel(qos)), v5.Statement(keys...), func() {
			pub := scenario.ExpectRejectedAboveLimit(limited(), keys[0], wire.Publish{QoS: most}, wire.Publish{QoS: qos, ID: 99})
			scenario.AdviseDisconnect(pub, keys[1], 0x9b)
		})

		wills := []string{"v5/MQTT-3.2.2-12", "v5/3.2.2.2-connack-code-9b"}
		It(fmt.Sprintf("with Maximum QoS %d the server refuses a CONNECT with Will QoS %d", most, qos), v5.ID("3.2.2", "will-above-maximum-qos", "max-"+qosLevel(most), qosLevel(qos)), v5.Statement(wills...), func() {
			scenario.ExpectWillRejected(limited(), wills, 0x9b, wire.Will{QoS: most}, wire.Will{QoS: qos})
		})
	}
}

// withoutRetain is about a server without retained messages.
func withoutRetain(b *probe.Broker) {
	limited := func() *probe.Broker {
		GinkgoHelper()
		return scenario.Announcing(b, "no-retain", wire.RetainAvailable, 0)
	}
	wills := []string{"v5/MQTT-3.2.2-13", "v5/3.2.2.2-connack-code-9a"}
	It("with Retain Available 0 the server refuses a CONNECT with Will Retain 1", v5.ID("3.2.2", "retain-unavailable-will"), v5.Statement(wills...), func() {
		scenario.ExpectWillRejected(limited(), wills, 0x9a, wire.Will{}, wire.Will{Retain: true})
	})

	for _, qos := range []byte{0, 1, 2} {
		keys := []string{"v5/MQTT-3.2.2-14", "v5/3.2.2.3.5-publish-retain-not-available", "v5/3.14.2.1-disconnect-code-9a"}
		It("with Retain Available 0 the server closes the connection on a PUBLISH with RETAIN 1 at QoS "+scenario.Digit(qos), v5.ID("3.2.2", "retain-unavailable-publish", qosLevel(qos)), v5.Statement(keys...), func() {
			pub := scenario.ExpectRejectedAboveLimit(limited(), keys[0], wire.Publish{QoS: qos}, wire.Publish{QoS: qos, ID: 99, Retain: true})
			scenario.AdviseDisconnect(pub, keys[1], 0x9a)
		})
	}
}

// subscriptionFeatures are what a server offers that says nothing else.
func subscriptionFeatures(b *probe.Broker) {
	for _, f := range []struct {
		level, what, key, variant string
		id                        wire.PropertyID
		refusal                   byte
		ask                       func(topic string) (wire.Subscribe, string)
	}{
		{"wildcard", "a wildcard", "v5/3.2.2.3.11-wildcard-available-value", "no-wildcards", wire.WildcardSubscriptionAvailable, 0xa2,
			func(topic string) (wire.Subscribe, string) {
				return scenario.SubscribeRetainHandling(topic+"/+", 0), topic + "/a"
			}},
		{"subscription-id", "a Subscription Identifier", "v5/3.2.2.3.12-subscription-id-available-value", "no-subscription-ids", wire.SubscriptionIdentifierAvailable, 0xa1,
			func(topic string) (wire.Subscribe, string) { return scenario.SubscribeWithID(7, topic), topic }},
		{"shared", "a Shared Subscription", "v5/3.2.2.3.13-shared-available-value", "no-shared", wire.SharedSubscriptionAvailable, 0x9e,
			func(topic string) (wire.Subscribe, string) {
				return scenario.SubscribeRetainHandling(scenario.SharedFilter("g", topic), 0), topic
			}},
	} {
		for _, variant := range []string{"", f.variant} {
			name := "unless CONNACK says it is unavailable, the server accepts " + f.what
			if variant != "" {
				name += ", on the variant " + variant
			}
			It(name, v5.ID("3.2.2", "available-feature-granted", f.level, cmp.Or(variant, "default")), v5.Statement(f.key), func() {
				b := scenario.Configured(b, variant)
				c := b.Connect("client")
				if value, given := c.Announced(f.id); given && value == 0 {
					if variant == "" {
						probe.Unsupported("CONNACK says %s = 0", f.id)
					}
					return
				}
				scenario.ExpectOffered(b, c, f.key, f.ask, f.refusal)
			})
		}
	}
}

// unavailableFeatures are what a SUBSCRIBE can ask for although CONNACK rules it out.
var unavailableFeatures = []struct {
	id                                    string
	what, feature, variant, key, observed string
	code                                  byte
	ask                                   func(topic string) wire.Subscribe
}{
	{"shared", "a shared subscription", "shared", "no-shared", "v5/3.2.2.3.13-shared-not-supported", "v5/3.9.3-suback-code-9e", 0x9e,
		func(topic string) wire.Subscribe {
			return scenario.SubscribeRetainHandling(scenario.SharedFilter("g", topic), 0)
		}},
	{"subscription-id", "a Subscription Identifier", "subscription-ids", "no-subscription-ids", "v5/3.2.2.3.12-subscription-id-not-supported", "v5/3.9.3-suback-code-a1", 0xa1,
		func(topic string) wire.Subscribe { return scenario.SubscribeWithID(7, topic) }},
	{"wildcard", "a wildcard", "wildcard", "no-wildcards", "v5/3.2.2.3.11-wildcard-not-supported", "v5/3.9.3-suback-code-a2", 0xa2,
		func(topic string) wire.Subscribe { return scenario.SubscribeRetainHandling(topic+"/+", 0) }},
}

func unavailable(b *probe.Broker, v version) {
	for _, u := range unavailableFeatures {
		It("the server does not grant "+u.what+" if CONNACK says it is unavailable", v.ID("3.2.2", "unavailable-feature-closes", u.id), v.Statement(u.key, fmt.Sprintf("v5/3.14.2.1-disconnect-code-%02x", u.code)), func() {
			c, p := scenario.WithoutFeature(b, u.feature, u.variant).Connect("client"), u.ask(b.Topic())
			c.Subscribe(b.Topic(), 1)
			p.ID = c.NextID()
			c.Force(p)
			if a := c.Answer(wire.SUBACK); a.Came {
				probe.Reaction(u.key).Expect(a).To(probe.BePacket(HaveField("Codes", HaveEach(BeNumerically(">=", 0x80)))), "the server does not grant a subscription with a feature that it announced as unavailable")
			}
			probe.Reaction(u.key).Expect(c).To(probe.BeClosed(), "the server closes the connection for this Protocol Error")
			scenario.AdviseDisconnect(c, u.key, u.code)
		})
	}
}

// announcements are what CONNACK may say of the server, and what it means where
// it says nothing.
var announcements = []struct {
	key, name string
	id        wire.PropertyID
	absent    string
}{
	{"v5/3.2.2.3.2-session-expiry", "Session Expiry Interval", wire.SessionExpiryInterval, "the client's value"},
	{"v5/3.2.2.3.3-receive-maximum", "Receive Maximum", wire.ReceiveMaximum, "65535"},
	{"v5/3.2.2.3.4-maximum-qos", "Maximum QoS", wire.MaximumQoS, "2"},
	{"v5/3.2.2.3.5-retain-available", "Retain Available", wire.RetainAvailable, "1"},
	{"v5/3.2.2.3.6-maximum-packet-size", "Maximum Packet Size", wire.MaximumPacketSize, "no limit"},
	{"v5/3.2.2.3.8-topic-alias-maximum", "Topic Alias Maximum", wire.TopicAliasMaximum, "0"},
	{"v5/3.2.2.3.11-wildcards-available", "Wildcard Subscription Available", wire.WildcardSubscriptionAvailable, "1"},
	{"v5/3.2.2.3.12-subscription-ids-available", "Subscription Identifiers Available", wire.SubscriptionIdentifierAvailable, "1"},
	{"v5/3.2.2.3.13-shared-available", "Shared Subscription Available", wire.SharedSubscriptionAvailable, "1"},
	{"v5/3.2.2.3.14-server-keep-alive", "Server Keep Alive", wire.ServerKeepAlive, "the client's value"},
}
