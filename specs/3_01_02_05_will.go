package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// will holds the checks of sections 3.1.2.5 to 3.1.2.7, the Will Message.
func will(b *probe.Broker, v version) {
	Describe("3.1.2.5 Will Message:", Needs(probe.Wills), Patient, func() {
		willPublished(b, v)
		willDropped(b, v)
		willRetain(b, v)
		willCauses(b, v)
		if v.is5() {
			undefinedCodes(b, v)
		}
		willOfItsOwn(b, v)
		willOnTakeOver(b, v)
		willAtOnce(b, v)
		willOfSession(b, v)
		willRefused(b, v)
	})

	Describe("3.1 CONNECT:", func() { willAfterRestart(b, v) })
	if v.is5() {
		Describe("3.1.2.5 Will Message:", Needs(probe.Wills), func() { willAtSessionErrors(b, v) })
	}
}

func willPublished(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"}
	for _, e := range scenario.ConnectionEnds {
		It("the will is published when "+e.What, v.ID("3.1.2", "will-published", e.ID), v.Statement(append(keys, e.Keys...)...), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			c := b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))

			e.End(c)
			scenario.RequireClosed(c)

			Expect(scenario.AwaitWill(b, sub, 0)).To(probe.BePacket(And(HaveField("Topic", topic), HaveField("Payload", "gone"))), "the server publishes the will")
		})
	}
}

func willDropped(b *probe.Broker, v version) {
	It("the will is published once and is not inherited by the client's next connection", v.ID("3.1.2", "will-published-once"), v.Statement("v311/MQTT-3.1.2-10", "v5/MQTT-3.1.2-10"), func() {
		topic, id := b.Topic("will"), b.ClientID()
		sub := b.Connect("sub").Subscribe(topic, 1)
		b.Connect("first", probe.ID(id), probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")})).Drop()
		scenario.AwaitNext(sub, "gone")

		b.Connect("second", probe.ID(id)).Drop()

		Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).To(BeEmpty(), "the server publishes a will only once")
	})

	if !v.is5() {
		It("no will is published for a client that set none", v.ID("3.1.2", "no-will-without-flag"), Needs(probe.Wildcards), v.Statement("v311/MQTT-3.1.2-12"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic+"/#", 1)
			b.Connect("twin", probe.WithWill(wire.Will{Topic: topic + "/will", QoS: 1, Payload: []byte("twin")})).Drop()
			scenario.AwaitNext(sub, "twin")
			c := b.Connect("client").Subscribe(topic+"/own", 1)
			c.Publish(wire.Publish{Topic: topic + "/own", QoS: 1, Payload: "own"})
			scenario.AwaitNext(sub, "own")

			c.Drop()

			Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic+"/will", 1))).To(BeEmpty(), "the server publishes no will for a client without Will Flag")
		})
	}
}

func willRetain(b *probe.Broker, v version) {
	It("a will with Will Retain 0 is not retained and does not replace the retained message", v.ID("3.1.2", "will-not-retained"), Needs(probe.Retain), v.Statement("v311/MQTT-3.1.2-16", "v5/MQTT-3.1.2-14"), func() {
		topic := b.Topic("will")
		scenario.Barrier(b, b.Connect("pub"), scenario.Retained(topic, 1, "before"))
		sub := b.Connect("sub").Subscribe(topic, 1)
		scenario.AwaitNext(sub, "before")
		b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")})).Drop()
		Expect(scenario.AwaitPayload(sub, "gone")).To(HaveField("Retain", false), "the server publishes a will with Will Retain 0 as a message with RETAIN 0")

		Expect(scenario.RetainedOn(b, 1, topic)).NotTo(ContainElement(HaveField("Payload", "gone")), "the server does not retain a will with Will Retain 0")
		Expect(scenario.FindRetained(b, topic)).To(probe.BePacket(HaveField("Payload", "before")), "the server keeps the message that was retained before the will")
	})

	It("a will with Will Retain 1 is retained", v.ID("3.1.2", "will-retained"), Needs(probe.Retain), v.Statement("v311/MQTT-3.1.2-17", "v5/MQTT-3.1.2-15"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Retain: true, Payload: []byte("gone")})).Drop()
		sub.Awaits(wire.PUBLISH) // it shows that the will is published, even if it cannot be acknowledged
		scenario.AwaitStored(b, scenario.Retained(topic, 1, "gone"))

		Expect(scenario.FindRetained(b, topic)).To(scenario.BeWill(), "the server sends a will with Will Retain 1 to a later subscriber")
	})
}

// willCauses goes through the ends of a connection that section 3.1.2.5 lists.
func willCauses(b *probe.Broker, v version) {
	server := []string{"v311/3.1.2.5-will-on-protocol-error", "v5/3.1.2.5-will-on-server-close"}
	for _, breach := range scenario.ClosingViolations {
		It("the will is published when the server closes the connection because of "+breach.What, v.ID("3.1.2", "will-on-protocol-error", breach.ID), labelIf(breach.ID == "five-byte-length", Disruptive), v.Statement(server...), func() {
			sub, c := scenario.WillClient(b, "will of the one that erred")
			breach.Commit(b, c)
			scenario.ExpectWillPublished(b, sub, c, "will of the one that erred")
		})
	}
}

func willOfItsOwn(b *probe.Broker, v version) {
	It("each Session has its own will", v.ID("3.1.2", "will-per-session"), v.Statement("v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-7"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		first := b.Connect("first", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("of the first")}))
		second := b.Connect("second", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("of the second")}))

		first.Drop()

		a := scenario.AwaitWill(b, sub, 0)
		probe.For(b.Key("MQTT-3.1.2-8")).Expect(a).To(probe.BeA(wire.PUBLISH), "the server publishes a will when its connection ends")
		Expect(a).To(probe.BePacket(HaveField("Payload", "of the first")), "the server publishes the will of the client whose connection has ended")
		sub.Acknowledge(a.Publish())
		early := scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))
		Expect(early).NotTo(ContainElement(HaveField("Payload", "of the second")), "the server does not publish the will of a client that is still connected")
		second.Drop()
		Expect(scenario.AwaitWill(b, sub, 0)).To(probe.BePacket(HaveField("Payload", "of the second")), "the server publishes the will of the second client when its connection ends")
	})
}

// willOnTakeOver asserts that a take-over brings the will of the older
// connection. In MQTT 5.0 a connection that is opened before the delay is over
// stops the will, also one of no delay as the sentence reads; what says that a
// take-over is no such case is a comment. It is a warning there.
func willOnTakeOver(b *probe.Broker, v version) {
	keys := []string{"v311/3.1.2.5-will-on-takeover", "v5/3.1.4-takeover-will", "v5/3.1.3.2.2-will-on-takeover-no-delay"}
	judge := probe.For
	if v.is5() {
		judge = probe.Warns
	}
	for _, how := range []struct {
		id     string
		what   string
		option probe.Option
	}{
		{"resume", "resumes the Session", probe.Persistent},
		{"clean", "starts clean", func(_ *probe.Broker, p *wire.Connect) { p.CleanStart = true }},
	} {
		It("the will is published when its connection is taken over by one that "+how.what, v.ID("3.1.2", "will-on-takeover", how.id), Needs(probe.Sessions), v.Statement(keys...), func() {
			topic, id := b.Topic("will"), b.ClientID()
			sub := b.Connect("sub").Subscribe(topic, 1)
			older := b.Connect("older", probe.ID(id), probe.Persistent, scenario.WithWill(topic))

			b.Connect("newer", probe.ID(id), how.option)

			scenario.RequireClosed(older)
			judge(v.key(keys[:2]...)).Expect(scenario.AwaitWill(b, sub, 0)).To(scenario.BeWill(), "the server publishes the will of a connection that it closes for a takeover")
		})
	}
}

func willAtOnce(b *probe.Broker, v version) {
	It("a will without a delay is published at once, even if the Session continues", v.ID("3.1.2", "will-without-delay"), Needs(probe.Sessions),
		v.Statement("v311/3.1.2.5-will-promptly", "v5/3.1.3.2.2-will-delay-default", "v5/3.1.2.5-will-promptly", "v311/MQTT-3.1.2-8"), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			c := b.Connect("client", probe.Persistent, scenario.WithWill(topic))

			c.Drop()

			// AwaitWill warns of a will that is late. One that never comes violates a MUST.
			a, key := scenario.AwaitWill(b, sub, 0), v.key("v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8")
			if !a.Came && v.is5() {
				watcher, twin := scenario.WillClient(b, "twin") // its Session ends with the connection
				twin.Drop()
				if watcher.Answer(wire.PUBLISH).Came {
					key = "v5/3.1.3.2.2-will-delay-default"
				}
			}
			probe.For(key).Expect(a).To(scenario.BeWill(), "the server publishes a will without a delay when the connection ends, even if the Session continues")
		})
}

func willOfSession(b *probe.Broker, v version) {
	It("the will of each successive connection of a Session is published", v.ID("3.1.2", "will-per-connection"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"), func() {
		topic, id := b.Topic("will"), b.ClientID()
		sub := b.Connect("sub").Subscribe(topic, 1)
		for _, which := range []string{"first", "second"} {
			b.Connect(which, probe.ID(id), probe.Persistent, scenario.WithWill(topic)).Drop()
			a := scenario.AwaitWill(b, sub, 0)
			Expect(a).To(scenario.BeWill(), "the server publishes the will of the %s connection", which)
			sub.Acknowledge(a.Publish())
		}
	})

	It("DISCONNECT removes the will from a persistent Session", v.ID("3.1.2", "discarded-will-not-in-session"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.1.2-10", "v5/MQTT-3.1.2-10"), func() {
		topic, id := b.Topic("will"), b.ClientID()
		sub := b.Connect("sub").Subscribe(topic, 1)
		b.Connect("first", probe.ID(id), probe.Persistent, scenario.WithWill(topic)).Disconnect()

		b.Connect("second", probe.ID(id), probe.Persistent).Drop()
		b.Connect("third", probe.ID(id), probe.Persistent)

		Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).To(BeEmpty(), "the server discards the will on DISCONNECT")
	})
}

// willRefused is about the will of a client that is not let in.
func willRefused(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.2-8", "v5/MQTT-3.1.2-8"}
	It("the will of a refused CONNECT is not published", v.ID("3.1.2", "no-will-after-rejection"), v.Statement(keys...), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		p := b.ConnectPacket(scenario.WithWill(topic))
		if v.is5() {
			p.Properties = append(p.Properties, wire.Property{ID: wire.AuthenticationMethod, Str: "no such method"})
		} else {
			p.ClientID, p.CleanStart = "", false
		}
		c := b.Open("client")
		c.Send(p)
		scenario.AwaitRefusal(c)
		c.Drop()
		Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).To(BeEmpty(), "the server does not publish the will of a CONNECT that it refused")
	})

	It("the will of a client with a wrong password is not published", v.ID("3.1.2", "no-will-after-wrong-password"), v.Statement(keys...), func() {
		guarded, topic := scenario.WithPassword(b), b.Topic("will")
		sub := guarded.Connect("sub").Subscribe(topic, 1)
		c := scenario.RefusedPassword(guarded, scenario.WithWill(topic))
		scenario.AwaitRefusal(c)
		c.Drop()
		Expect(scenario.Collect(sub, scenario.After(guarded.Connect("pub"), topic, 1))).To(BeEmpty(), "the server does not publish the will of a CONNECT that it refused")
	})
}

// willAfterRestart observes what a server does with wills when it goes down.
func willAfterRestart(b *probe.Broker, v version) {
	keys := []string{"v311/3.1.2.5-will-after-restart", "v5/3.1.2.5-will-after-restart"}
	It("the server may or may not publish wills when it is restarted", v.ID("3.1.2", "will-after-restart"), Needs(probe.Wills, probe.Sessions), Serial, v.Observation(keys...), func() {
		b.NeedRestart(false)
		topic, id := b.Topic("will"), b.ClientID()
		b.Connect("sub", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))
		scenario.Restarted(b.Restart(false))

		again := b.Connect("again", probe.ID(id), probe.Persistent).Subscribe(topic, 1)

		what := scenario.Either(len(scenario.Collect(again, scenario.After(b.Connect("end"), topic, 1))) > 0, scenario.Observed{Choice: "published", Text: "is published"}, scenario.Observed{Choice: "not-published", Text: "is not published"})
		probe.ObserveChoice(v.key(keys...), what.Choice, "the will of a client that was connected %s", what)
	})
}

// undefinedCodes is about DISCONNECT with codes that the text does not have: the
// will goes with the code 0x00 only.
func undefinedCodes(b *probe.Broker, v version) {
	It("the will is published after a DISCONNECT with an undefined Reason Code", v.ID("3.1.2", "will-on-undefined-disconnect-code"), Timing, v.Statement("v5/MQTT-3.1.2-8"), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		var want []string
		var clients []*probe.Client
		for _, code := range []byte{0x01, 0x05, 0x7f, 0xba, 0xff} {
			for _, raw := range [][]byte{{0xe0, 1, code}, {0xe0, 2, code, 0}} {
				will := fmt.Sprintf("after % x", raw)
				c := b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte(will)}))
				c.SendBytes(raw)
				c.CloseWrite()
				want, clients = append(want, will), append(clients, c)
			}
		}
		deadline := time.Now().Add(scenario.TakeoverWait(b)) // some put the close off after an error
		for _, c := range clients {
			c.Within(time.Until(deadline)) // for no packet, but the end
			c.Drop()
		}
		got := []wire.Publish{}
		for len(scenario.DistinctPayloads(got)) < len(want) && len(got) < 2*len(want) {
			will, ok := scenario.AwaitWill(b, sub, 0).Packet.(wire.Publish)
			if !ok {
				break
			}
			sub.Acknowledge(will)
			got = append(got, will)
		}
		Expect(scenario.DistinctPayloads(got)).To(ConsistOf(want), "the server discards the will only after a DISCONNECT with the code 0x00")
	})
}

func willAtSessionErrors(b *probe.Broker, v version) {
	const key = "v5/3.1.2.5-will-on-server-close"
	It("the will is published when the server closes the connection because of Topic Alias 0", v.ID("3.1.2", "will-on-protocol-error", "topic-alias-zero"), v.Statement(key), func() {
		sub, c := scenario.WillClient(b, "will of the one that erred")
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 1, ID: 9, Properties: wire.Properties{{ID: wire.TopicAlias, Int: 0}}}))
		scenario.ExpectWillPublished(b, sub, c, "will of the one that erred")
	})

	It("the will is published when the server closes the connection because its Receive Maximum is exceeded", v.ID("3.1.2", "will-on-protocol-error", "receive-maximum-exceeded"), Needs(probe.QoS2), v.Statement(key), func() {
		r := scenario.SmallServerQuota(b)
		sub, c := scenario.WillClient(r.Broker, "will of the one that erred")
		r.Use(c, 1)
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: r.Topic, QoS: 2, ID: r.Most + 1, Payload: "beyond"}))
		if ended, _ := probe.BeClosed().Match(c); !ended {
			probe.Unsupported("the server accepts more messages in flight than its Receive Maximum")
		}
		scenario.ExpectWillPublished(r.Broker, sub, c, "will of the one that erred")
	})
}
