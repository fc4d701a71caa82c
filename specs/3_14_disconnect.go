package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// disconnect holds the checks of section 3.14, DISCONNECT.
func disconnect(b *probe.Broker, v version) {
	Describe("3.1.2.5 Will Message:", Needs(probe.Wills), Patient, func() {
		It("the will is discarded on DISCONNECT", v.ID("3.14.4", "will-discarded"), v.Statement("v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3"), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			b.Connect("twin", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("twin")})).Drop()
			scenario.AwaitNext(sub, "twin")

			b.Connect("client", probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")})).Disconnect()

			Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).NotTo(ContainElement(HaveField("Payload", "gone")), "the server discards the will on DISCONNECT")
		})

		It("the will is discarded if the client closes the connection right after DISCONNECT", v.ID("3.14.4", "will-discarded-on-immediate-close"), v.Statement("v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3"), func() {
			topic := b.Topic("will")
			for range 3 {
				sub := scenario.DisconnectWithBytes(b, topic, wire.Bytes(b.Version, wire.Disconnect{}))
				Expect(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))).To(BeEmpty(), "the server discards the will on DISCONNECT")
				sub.Disconnect()
			}
		})
	})

	Describe("3.14 DISCONNECT:", func() {
		keys := []string{"v311/MQTT-3.14.1-1", "v5/MQTT-3.14.1-1"}
		It("a DISCONNECT with reserved flag bits is malformed, so the server publishes the will or reports the error", v.ID("3.14.1", "reserved-flags"), Needs(probe.Wills), v.Statement(keys...), func() {
			scenario.RequireWills(b)
			probe.Reaction(v.key(keys...)).Expect(scenario.ByWill(b, scenario.FlippedFlags)).To(BeEmpty(), "the server treats a malformed DISCONNECT as an error and publishes the will")
		})

		// Nothing says how long a server may leave the close to the client.
		wait := scenario.LateWait(b, 0)
		It("the server closes the connection after DISCONNECT if the client does not", v.ID("3.14.4", "close-after-client-disconnect"), Patient, v.Statement("v311/3.14.4-server-closes", "v5/3.14.4-receiver-closes"), func() {
			c := b.Connect("client")
			c.Send(wire.Disconnect{})
			probe.Warns(v.key("v311/3.14.4-server-closes", "v5/3.14.4-receiver-closes")).Expect(c).To(probe.BeEnded(wait), "the server closes the connection if the client has not")
		})

		if !v.is5() {
			It("a DISCONNECT with a body closes the connection", v.ID("3.14", "disconnect-with-body-closes"), Patient, v.Statement("v311/3.14-disconnect-length"), func() {
				_, c := scenario.WillClient(b, "will of the clumsy")
				twin := b.Connect("valid control")

				c.SendBytes([]byte{0xe0, 1, 0})
				twin.Send(wire.Disconnect{})

				if closed, _ := probe.BeEnded(wait).Match(c); !closed && !twin.Gone() {
					probe.Unsupported("the broker leaves it to the client to close the connection, even after a valid DISCONNECT")
				}
				probe.Reaction("v311/3.14-disconnect-length").Expect(c).To(probe.BeEnded(wait), "the server closes the connection after a DISCONNECT with Remaining Length 1")
			})
		}

		It("packets sent after DISCONNECT are not processed", v.ID("3.14.4", "nothing-processed-after-disconnect"), v.Statement("v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after"), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic, 1)
			c := b.Connect("client")
			c.Send(wire.Disconnect{}, wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: "after DISCONNECT"})
			c.Within(b.Timeout, wire.PUBACK)

			got := scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))
			probe.Reaction(v.key("v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after")).Expect(got).To(BeEmpty(), "the server processes no packet sent after DISCONNECT")
		})
	})

	if !v.is5() {
		Describe("3.14 DISCONNECT:", func() { longDisconnect(b, v) })
		return
	}
	Describe("3.14.2.1 Disconnect Reason Code:", Patient, func() {
		codesOfClients(b, v)
		codesOfServers(b, v)
		observedDisconnects(b, v)
	})

	Describe("3.14.4 DISCONNECT from the server:", func() { closeAfterDisconnect(b, v) })
	Describe("3.14.2.2.2 Session Expiry Interval in DISCONNECT:", func() {
		expiryOfDisconnect(b, v)
		expiryBroken(b, v)
	})

	Describe("4.13 DISCONNECT from the server:", func() {
		for _, x := range scenario.ServerDisconnects {
			It("DISCONNECT is the last packet that the server sends after "+x.What, v.ID("3.14.4", "server-disconnect-is-last", x.ID), v.Statement("v5/MQTT-3.14.4-1"), func() {
				for range 6 { // what waits to be sent may go with the connection, and DISCONNECT be among it
					c := scenario.EndDuringFlood(b, x.Do)
					a := c.Answer(wire.DISCONNECT)
					if a.Came {
						probe.StillOpen(c)
						Expect(c.History()).NotTo(ContainElement(HaveField("Seq", BeNumerically(">", a.Seq))), "the server sends nothing after DISCONNECT")
						return
					}
					if !a.Closed {
						break
					}
				}
				probe.Unsupported("the server ends a connection without DISCONNECT") // it need not say goodbye
			})
		}
	})
}

func longDisconnect(b *probe.Broker, v version) {
	key := "v311/3.14-disconnect-length"
	It("a DISCONNECT with a non-zero Remaining Length may publish or discard the will", v.ID("3.14", "disconnect-with-body-will"), Needs(probe.Wills), v.Observation(key), func() {
		topic := b.Topic("will")
		sub := b.Connect("sub").Subscribe(topic, 1)
		c := b.Connect("client", scenario.WithWill(topic))
		c.SendBytes([]byte{0xe0, 1, 0})
		if closed, _ := probe.BeClosed().Match(c); !closed {
			probe.ObserveChoice(key, "stays-open", "DISCONNECT with a body leaves the connection open")
			return
		}
		if len(scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))) > 0 {
			probe.ObserveChoice(key, "will-published", "DISCONNECT with a body is an error: the will is published")
		} else {
			probe.ObserveChoice(key, "will-discarded", "DISCONNECT with a body is accepted: the will is discarded")
		}
	})
}

func codesOfClients(b *probe.Broker, v version) {
	unless, unspecified := "v5/3.14-will-unless-normal", "v5/3.14.2.1-disconnect-code-80"
	for _, c := range []struct {
		code byte
		keys []string
	}{
		{0x04, []string{"v5/3.14.2.1-disconnect-with-will", "v5/3.14.2.1-disconnect-code-04", unless}},
		{0x80, []string{unless, unspecified}},
	} {
		// A broker may get only one encoding wrong, and a baseline has to tell them apart.
		for _, form := range []struct {
			id, what string
			raw      []byte
		}{
			{"", "", []byte{0xe0, 1, c.code}},
			{"-with-property-length", " with a Property Length of 0", []byte{0xe0, 2, c.code, 0}},
		} {
			It(scenario.Hex(c.code)+form.what+" from the client causes its will to be published", v.ID("3.14.2", "will-published", codeLevel(c.code)+form.id), Needs(probe.Wills), v.Statement(c.keys...), func() {
				sub := scenario.DisconnectWithBytes(b, b.Topic("will"), form.raw)
				Expect(scenario.AwaitWill(b, sub, 0)).To(scenario.BeWill(), "the server discards the will only after a DISCONNECT with the code 0x00")
			})
		}
	}

	It("0x80 from the client closes the connection but keeps the Session", v.ID("3.14.2", "error-code-keeps-session"), Needs(probe.Sessions), v.Statement(unspecified), func() {
		id, topic := b.ClientID(), b.Topic()
		c := b.Connect("client", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		c.SendBytes(wire.Bytes(b.Version, wire.Disconnect{Code: 0x80}))
		c.Drop()
		keepsOthers := scenario.LongControlSession(b)

		keepsOthers()
		again, _ := scenario.ConnectWithConnack(b, "again", probe.ID(id), probe.Persistent)
		b.Connect("pub").Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "later"})
		probe.Warns(unspecified).Expect(again.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "later")), "the server keeps the Session as it would without an error")
	})

	It("any error code from the client causes its will to be published", v.ID("3.14.2", "will-on-every-error-code"), Needs(probe.Wills), v.Statement(unless), func() {
		for _, code := range []byte{0x81, 0x82, 0x83, 0x90, 0x93, 0x94, 0x95, 0x96, 0x97, 0x98, 0x99} {
			topic := b.Topic("will")
			sub := scenario.DisconnectWithBytes(b, topic, wire.Bytes(b.Version, wire.Disconnect{Code: code}))
			Expect(scenario.AwaitWill(b, sub, 0)).To(scenario.BeWill(), "the server publishes the will after a DISCONNECT with the code %s", scenario.Hex(code))
		}
	})

	short := "v5/3.14.2.1-short-form"
	for _, form := range []struct {
		id   string
		what string
		raw  []byte
	}{
		{"code-only", "the code 0x00 and no properties", []byte{0xe0, 1, 0}},
		{"empty-properties", "the code 0x00 and a Property Length of 0", []byte{0xe0, 2, 0, 0}},
	} {
		It("0x00 may be encoded as "+form.what, v.ID("3.14.2", "normal-disconnect-form", form.id), Needs(probe.Wills), v.Statement(short, "v5/3.14.2.1-disconnect-code-00"), func() {
			if !scenario.DiscardsWill(b, []byte{0xe0, 0}) { // the form that all other checks use
				probe.Inconclusive("the will cannot show how a DISCONNECT was understood: it is published whatever its form")
			}
			Expect(scenario.DiscardsWill(b, form.raw)).To(BeTrue(), "the will is discarded")
		})
	}
}

func codesOfServers(b *probe.Broker, v version) {
	for _, r := range disconnectCauses {
		It(scenario.Hex(r.codes[0])+" is the code that the server sends after "+r.what, v.ID("3.14.2", "server-reason-code", r.id), v.Statement(r.key), func() {
			_, bye := scenario.ProvokeDisconnect(b, r.end)
			probe.Warns(r.key).Expect(bye.Code).To(BeElementOf(r.codes), "DISCONNECT has the code that fits the error")
		})
	}
}

// observedDisconnects are about codes that a server may choose to send.
func observedDisconnects(b *probe.Broker, v version) {
	for _, o := range []struct {
		id        string
		key, what string
		raw       func(topic string) []byte
	}{
		{"invalid-topic-filter", "v5/3.14.2.1-disconnect-code-8f", "a SUBSCRIBE to a#b", func(topic string) []byte { return scenario.SubscribeBytes(b, topic+"/a#b", 1) }},
		{"invalid-topic-name", "v5/3.14.2.1-disconnect-code-90", "a PUBLISH to a/#", func(topic string) []byte {
			return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/a/#"})
		}},
		{"packet-type-zero", "v5/3.14-disconnect-before-close", "a packet of type 0", func(string) []byte { return []byte{0, 0} }},
	} {
		It("the server may send DISCONNECT after "+o.what, v.ID("3.14.2", "reaction-to-error", o.id), v.Observation(o.key), func() {
			c := b.Connect("client")
			c.SendBytes(o.raw(b.Topic()))
			end := scenario.HowEnded(c)
			probe.ObserveChoice(o.key, end.Choice, "on %s: %s", o.what, end)
		})
	}

	timeout := "v5/3.14.2.1-disconnect-code-8d"
	It("the server may send DISCONNECT after a Keep Alive timeout", v.ID("3.14.2", "keep-alive-timeout-code"), Timing, Patient, v.Observation(timeout), func() {
		c := b.Connect("client", probe.KeepAlive(1))
		scenario.RequireOwnKeepAlive(b, c)
		c.Within(scenario.KeepAliveWait(b), wire.AUTH)
		end := scenario.HowEnded(c)
		probe.ObserveChoice(timeout, end.Choice, "when the Keep Alive has expired: %s", end)
	})
}

func closeAfterDisconnect(b *probe.Broker, v version) {
	for _, r := range disconnectCauses[:2] {
		It("the server closes the connection after it sends DISCONNECT for "+r.what, v.ID("3.14.4", "close-after-server-disconnect", r.id), v.Statement("v5/MQTT-3.14.4-2"), func() {
			c, _ := scenario.ProvokeDisconnect(b, r.end)
			Expect(c).To(probe.BeClosed(), "the server closes the connection after its DISCONNECT")
		})
	}
}

func expiryOfDisconnect(b *probe.Broker, v version) {
	changed := "v5/3.14.2.2.2-session-expiry-changed"
	It("an interval of 0 ends the Session at once", v.ID("3.14.2", "session-expiry-set-to-zero"), Needs(probe.Sessions), Patient, v.Statement(changed), func() {
		sessions := scenario.ShortSessions(b, func(s scenario.ShortSession) {
			c := scenario.LongSession(b, s.ID, s.Topic, scenario.ResumeOption)
			c.DisconnectWith(wire.Disconnect{Properties: wire.Properties{scenario.SessionExpiry(0)}})
		})
		scenario.Settle(b)

		scenario.ExpectSessionsExpire(b, changed, sessions)
	})

	It("a longer interval extends the Session", v.ID("3.14.2", "session-expiry-extended"), Needs(probe.Sessions), Timing, v.Statement(changed), func() {
		id, topic := b.ClientID(), b.Topic()
		c := scenario.StoredSession(b, 1, id, topic, scenario.ResumeOption)

		c.DisconnectWith(wire.Disconnect{Properties: wire.Properties{scenario.SessionExpiry(scenario.LongExpiry)}})
		scenario.Sleep(b, 3)

		scenario.ExpectSessionKept(b, probe.For(changed), id, topic, "the interval in DISCONNECT replaces the one in CONNECT")
	})

	key := "v5/3.14.2.2.2-session-expiry-kept"
	It("without the property, the interval from CONNECT applies", v.ID("3.14.2", "session-expiry-unchanged"), Needs(probe.Sessions), v.Statement(key), func() {
		id, topic := b.ClientID(), b.Topic()
		c := scenario.LongSession(b, id, topic, scenario.ResumeOption)

		c.DisconnectWith(wire.Disconnect{Properties: wire.Properties{scenario.UserProperty("a", "b")}})

		scenario.ExpectSessionKept(b, probe.For(key), id, topic, "the interval from CONNECT applies")
	})
}

// expiryBroken is about a DISCONNECT that is none: the will shows it.
func expiryBroken(b *probe.Broker, v version) {
	raised := "v5/3.14.2.2.2-session-expiry-raised-from-zero"
	It("a non-zero interval after 0 in CONNECT is a Protocol Error, so the will is published", v.ID("3.14.2", "expiry-raised-from-zero-will"), Needs(probe.Wills), v.Statement(raised), func() {
		c, sub, _, _ := scenario.RaiseExpiry(b)

		probe.Reaction(raised).Expect(c).To(probe.BeClosed(), "a Protocol Error ends the connection")
		a := scenario.AwaitWill(b, sub, 0)
		if !a.Came {
			scenario.RequireWills(b)
		}
		probe.Reaction(raised).Expect(a).To(probe.BePacket(HaveField("Payload", "gone")), "the will is published, since there was no valid DISCONNECT")
	})

	It("a non-zero interval after 0 in CONNECT does not keep the Session", v.ID("3.14.2", "expiry-raised-from-zero-session"), v.Statement(raised), func() {
		c, _, id, topic := scenario.RaiseExpiry(b)
		if !scenario.DropNoticed(b, c) {
			probe.Inconclusive("the server has not ended the connection")
		}
		twin := b.Connect("twin", scenario.ResumeOption).Subscribe(b.Topic(), 1)
		twin.Disconnect()
		scenario.RequireSessionOver(b, twin)

		scenario.Settle(b)
		again, _ := scenario.ConnectWithConnack(b, "again", probe.ID(id), scenario.ResumeOption)
		scenario.ExpectSessionEmpty(b, probe.Reaction(raised), again, topic, "the Session has ended with its connection")
	})

	for _, twice := range []wire.Property{scenario.SessionExpiry(scenario.LongExpiry), {ID: wire.ReasonString, Str: "bye"}} {
		key := "v5/3.14.2.2.2-disconnect-session-expiry-interval-twice"
		if twice.ID == wire.ReasonString {
			key = "v5/3.14.2.2.3-disconnect-reason-string-twice"
		}
		It("the server rejects a DISCONNECT with "+twice.ID.String()+" twice", v.ID("3.14.2", "duplicate-property", propertyLevel(twice.ID)), Needs(probe.Wills), Patient, v.Statement(key), func() {
			topic := b.Topic("will")
			sub := b.Connect("sub").Subscribe(topic, 1)
			c := b.Connect("client", scenario.WithSessionExpiry(scenario.LongExpiry), probe.WithWill(wire.Will{Topic: topic, QoS: 1, Payload: []byte("gone")}))

			c.Send(wire.Disconnect{Properties: wire.Properties{twice, twice}})

			probe.StillOpen(c) // some put the close off, and the will with it
			noticed := c.Within(0, wire.DISCONNECT).Came || scenario.AwaitWill(b, sub, 0).Came
			probe.Reaction(key).Expect(noticed).To(BeTrue(), "the server sends DISCONNECT or publishes the will, as for any Protocol Error")
		})
	}
}

// disconnectCauses are the ways to make the server say DISCONNECT.
var disconnectCauses = []struct {
	id    string
	what  string
	key   string
	codes []byte // those that fit, and that of a server that does not tell
	end   func(b *probe.Broker, c *probe.Client)
}{
	{"takeover", "a take-over", "v5/3.14.2.1-disconnect-code-8e", []byte{0x8e}, func(b *probe.Broker, c *probe.Client) {
		GinkgoHelper()
		b.Connect("newer", probe.ID(c.ID()))
	}},
	// QoS 3 is also above a Maximum QoS, for which there is 0x9B.
	{"malformed-packet", "a malformed packet", "v5/3.14.2.1-disconnect-code-81", []byte{0x81, 0x9b, 0x80}, func(b *probe.Broker, c *probe.Client) {
		c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), QoS: 3, ID: 1}))
	}},
	{"second-connect", "a second CONNECT", "v5/3.14.2.1-disconnect-code-82", []byte{0x82, 0x80}, func(b *probe.Broker, c *probe.Client) {
		c.SendBytes(wire.Bytes(b.Version, b.ConnectPacket(probe.ID(c.ID()))))
	}},
}
