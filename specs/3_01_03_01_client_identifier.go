package specs

import (
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// clientIdentifier holds the checks of section 3.1.3.1, Client Identifier.
func clientIdentifier(b *probe.Broker, v version) {
	Describe("3.1.2.4 Session:", func() {
		It("different Client Identifiers have separate Sessions", v.ID("3.1.3", "sessions-separate-by-client-id"), Needs(probe.QoS1, probe.Sessions), v.Statement("v311/MQTT-3.1.3-2", "v5/MQTT-3.1.3-2"), func() {
			one, two, topic := b.ClientID(), b.ClientID(), b.Topic()
			b.Connect("one", probe.ID(one), probe.Persistent).Subscribe(topic+"/one", 1).Disconnect()
			b.Connect("two", probe.ID(two), probe.Persistent).Subscribe(topic+"/two", 1).Disconnect()
			pub := b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic + "/one", QoS: 1, Payload: "for one"})
			pub.Publish(wire.Publish{Topic: topic + "/two", QoS: 1, Payload: "for two"})

			whole := true
			for _, session := range []struct{ id, want string }{{one, "for one"}, {two, "for two"}} {
				again := scenario.Resume(b, session.want, session.id)
				got := scenario.Collect(again, scenario.Aside(pub), scenario.AtLeast(1))
				Expect(got).NotTo(ContainElement(HaveField("Payload", Not(Equal(session.want)))), "the client receives no message of another Session")
				whole = whole && len(got) > 0
			}
			if !whole {
				probe.Inconclusive("without a message the Session cannot be distinguished from another")
			}
		})
	})

	Describe("3.1.3.1 Client Identifier:", func() {
		clientIDs(b, v)
		if v.is5() {
			assignedIDs(b, v)
			refusedIDs(b, v)
		}

		unusualIDs(b, v)
	})
}

// clientIDs holds the checks of section 3.1.3.1: which Client Identifiers the server takes.
func clientIDs(b *probe.Broker, v version) {
	It("an identifier of 1 to 23 letters and digits is accepted", v.ID("3.1.3", "client-id-23-characters"), v.Statement("v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"), func() {
		b.Connect("twin").Disconnect()
		// Each has 23 characters, begins with the user's prefix and ends in a name of the
		// run's own. Together they have every letter and digit.
		const characters = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
		own := b.ClientID()[len(b.IDPrefix):]
		own = own[max(0, len(own)-18):]
		room := 23 - len(b.IDPrefix) - len(own)
		if room < 1 || strings.Trim(b.IDPrefix, characters) != "" {
			probe.SkipFor("needs Client Identifiers of 23 letters and digits: %s, or with a short one of letters and digits", setup.Without("id-prefix"))
		}
		for some := range slices.Chunk([]byte(characters), room) {
			scenario.ExpectClientIDAccepted(b, b.IDPrefix+(string(some) + characters)[:room]+own)
		}
	})

	It("an identifier of one character is accepted", v.ID("3.1.3", "client-id-one-character"), v.Statement("v311/MQTT-3.1.3-5", "v5/MQTT-3.1.3-5"), Serial, func() {
		scenario.RequireExclusive(b, `would end the Session of any other client called "m"`)
		b.Connect("twin").Disconnect()
		scenario.ExpectClientIDAccepted(b, "m")
	})

	It("an empty identifier is replaced by a unique one, or refused", v.ID("3.1.3", "empty-client-id-unique"), v.Statement("v311/MQTT-3.1.3-6", "v5/MQTT-3.1.3-6"), func() {
		twin := b.Connect("twin")
		twin.Ping()
		twin.Disconnect()
		one := b.Open("one")
		one.Send(b.ConnectPacket(probe.ID("")))
		a := one.Answer(wire.CONNACK)
		if !a.Came && !a.Closed {
			probe.For(v.key("v311/MQTT-3.1.4-4", "v5/MQTT-3.1.4-5")).Expect(a).To(probe.BeA(wire.CONNACK), "the server answers a valid CONNECT")
		}
		if !scenario.IsSuccess(a) {
			refusal := probe.For(v.key("v311/MQTT-3.1.3-9", "v5/MQTT-3.1.3-8"))
			if !v.is5() { // in MQTT 5.0 the close is enough
				refusal.Expect(a).To(probe.BeA(wire.CONNACK), "the server sends a CONNACK when it refuses the client")
			}
			refusal.Expect(one).To(probe.BeClosed(), "the server closes the connection after a refusal")
			return
		}
		two := b.Connect("two", probe.ID(""))

		for _, c := range []*probe.Client{two, one} {
			c.Send(wire.Pingreq{})
			Expect(c.Answer(wire.PINGRESP)).To(probe.BeA(wire.PINGRESP), "neither client takes over the connection of the other")
		}
	})

	if !v.is5() {
		emptyKeys := "v311/MQTT-3.1.3-8"
		It("an empty identifier with Clean Session 0 is refused", v.ID("3.1.3", "empty-client-id-needs-clean-session"), v.Statement(emptyKeys, "v311/MQTT-3.1.3-7"), func() {
			b.Connect("twin").Disconnect()
			c := b.Open("client")
			p := b.ConnectPacket(probe.ID(""))
			p.CleanStart = false
			c.Send(p)

			Expect(c.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(2))), "the server refuses an empty Client Identifier with Clean Session 0 by CONNACK code 2")
			Expect(c).To(probe.BeClosed(), "the server then closes the connection")
		})

		It("a rejected identifier gets CONNACK return code 2", v.ID("3.1.3", "rejected-client-id-code"), v.Statement("v311/MQTT-3.1.3-9", "v311/3.2.2.3-code-2"), func() {
			b.Connect("twin").Disconnect()
			refused := 0
			for _, id := range []string{"", b.ClientID() + " with spaces", b.ClientID() + "/slash", b.ClientID() + scenario.LongText(300), ""} {
				c := b.Open("client")
				p := b.ConnectPacket(probe.ID(id))
				p.CleanStart = id != "" || refused > 0
				c.Send(p)
				a := c.Answer(wire.CONNACK)
				if scenario.IsSuccess(a) {
					c.Disconnect()
					continue
				}
				if a.Closed && id != "" {
					continue // for its length, or since it is not known: that need not be said
				}
				refused++
				Expect(a).To(probe.BePacket(HaveField("Code", BeElementOf(byte(2), byte(4), byte(5)))), "a Client Identifier is refused with code 2")
				Expect(c).To(probe.BeClosed(), "the server then closes the connection")
			}
			if refused == 0 { // the empty one with Clean Session 0 is a matter of [v311/MQTT-3.1.3-8]
				probe.Unsupported("the broker rejects no Client Identifier")
			}
		})
	}
}

func assignedIDs(b *probe.Broker, v version) {
	used := "v5/MQTT-3.1.3-7"
	It("an identifier assigned by the server can be used to resume the Session", v.ID("3.1.3", "assigned-client-id-resumes"), Needs(probe.Sessions), v.Statement(used), func() {
		topic := b.Topic()
		c, id := scenario.ConnectAssigned(b, "first", scenario.WithSessionExpiry(scenario.AssignedSessionExpiry), scenario.ResumeOption)
		Expect(id).NotTo(BeEmpty(), "CONNACK contains the Assigned Client Identifier")
		c.Lasts()

		keepsOthers := scenario.LongControlSession(b)
		c.Subscribe(topic, 1).Drop()

		keepsOthers()
		scenario.ExpectDroppedSessionKept(b, used, id, topic, "a client that connects with the assigned Client Identifier resumes the Session")
	})

	It("an identifier assigned by the server can be used to take over the connection", v.ID("3.1.3", "assigned-client-id-takeover"), v.Statement(used, "v5/MQTT-3.1.4-3"), func() {
		older, id := scenario.ConnectAssigned(b, "older")
		Expect(id).NotTo(BeEmpty(), "CONNACK contains the Assigned Client Identifier")
		control := b.Connect("control")

		b.Connect("newer control", probe.ID(control.ID()))
		newer := b.Open("newer")
		newer.Send(b.ConnectPacket(probe.ID(id)))
		ack := newer.Connack()
		Expect(ack).NotTo(HaveField("Code", byte(0x85)), "the server accepts the Client Identifier that it has assigned")
		if ack.Code != 0 {
			probe.Inconclusive("newer: the set-up needs an accepted CONNECT, but CONNACK has code 0x%02x", ack.Code)
		}

		if ended, _ := probe.BeEnded(scenario.TakeoverWait(b)).Match(control); !ended {
			probe.Blocked("v5/MQTT-3.1.4-3", "a takeover does not close a connection whose client chose its Client Identifier either")
		}
		Expect(older).To(probe.BeEnded(scenario.TakeoverWait(b)), "a client that connects with the assigned Client Identifier takes the connection over")
	})
}

func refusedIDs(b *probe.Broker, v version) {
	It("the server closes the connection after it rejects an identifier", v.ID("3.1.3", "rejected-client-id-closes"), v.Statement("v5/MQTT-3.1.3-8"), func() {
		choosy := b.Either("no-assigned-ids")
		refused := 0
		for _, id := range append(scenario.UnusualClientIDs(b), "") {
			c := choosy.Open("client")
			c.Send(b.ConnectPacket(probe.ID(id)))
			if scenario.IsSuccess(c.Answer(wire.CONNACK)) {
				c.Disconnect()
				continue
			}
			refused++
			Expect(c).To(probe.BeClosed(), "the server closes the connection after the refusal")
		}
		if refused == 0 {
			probe.Unsupported("the broker accepts every Client Identifier")
		}
	})
}

func unusualIDs(b *probe.Broker, v version) {
	longer := v.key("v311/3.1.3.1-longer-client-id", "v5/3.1.3.1-longer-client-id")
	It("the server may accept longer identifiers and other characters", v.ID("3.1.3", "unusual-client-ids"), v.Observation(longer), func() {
		ids := scenario.UnusualClientIDs(b)
		for i, c := range []textCase{
			{"spaces", "spaces"},
			{"slash", "a slash"},
			{"non-ascii", "an é"},
			{"control-character", "a control character"},
			{"long", "over 300 bytes"},
			{"very-long", "over 65000 bytes"},
		} {
			p := b.ConnectPacket(probe.ID(ids[i]))
			answer := scenario.ConnectOutcome(b, wire.Bytes(b.Version, p))
			probe.ObserveChoice(longer, c.id+"-"+answer.Choice, "a Client Identifier with %s: %s", c.text, answer)
		}
	})

	if v.is5() {
		empty := "v5/3.1.3.1-empty-client-id"
		It("the server may accept an empty identifier", v.ID("3.1.3", "empty-client-id-accepted"), v.Observation(empty), func() {
			for _, clean := range []int{1, 0} {
				p := b.ConnectPacket(probe.ID(""))
				p.CleanStart = clean == 1
				answer := scenario.ConnectOutcome(b, wire.Bytes(b.Version, p))
				probe.ObserveChoice(empty, fmt.Sprintf("clean-start-%d-%s", clean, answer.Choice), "an empty Client Identifier with Clean Start %d: %s", clean, answer)
			}
		})
	}
}
