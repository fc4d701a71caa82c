package specs

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connectActions holds the checks of section 3.1.4, CONNECT Actions.
func connectActions(b *probe.Broker, v version) {
	Describe("3.1 CONNECT:", func() { brokenConnect(b, v) })
	Describe("3.1.4 CONNECT actions:", func() {
		validConnect(b, v)
		refusedConnect(b, v)
		credentials(b, v)
		otherVersions(b, v)
	})

	packetsBeforeConnack(b, v)
	Describe("4.13 Malformed packets:", func() { truncatedConnect(b, v) })
}

// brokenConnect are CONNECTs that break the format as a whole.
func brokenConnect(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-3.1.4-1", "v5/MQTT-3.1.4-1"}
	name := "mqttcheck"
	full := func() []byte {
		p := b.ConnectPacket(probe.WithWill(wire.Will{Topic: b.Topic("will"), Payload: []byte("gone")}))
		p.Username, p.Password = &name, []byte("secret")
		return wire.Bytes(b.Version, p)
	}
	for _, c := range []struct {
		id     string
		what   string
		broken func(raw []byte) []byte
	}{
		{"truncated-password", "a payload truncated in the Password", func(raw []byte) []byte { return wire.Shorten(raw, len(wire.Body(raw))-3) }},
		{"truncated-client-id", "a payload truncated in the Client Identifier", func(raw []byte) []byte { return wire.Shorten(raw, 16) }},
		{"trailing-bytes", "extra bytes at the end", func(raw []byte) []byte { return wire.Extend(raw, 0, 0) }},
		{"string-beyond-packet", "a string longer than the packet", func(raw []byte) []byte {
			body := wire.Body(raw)
			body[len(body)-8] = 0xff
			return wire.WithBody(raw, body)
		}},
	} {
		It("a CONNECT with "+c.what+" is refused", v.ID("3.1.4", "malformed-connect", c.id), v.Statement(keys...), func() {
			b.Connect("twin").Disconnect()
			scenario.ExpectMalformedConnectRejected(b, v.key(keys...), "CONNECT with "+c.what, c.broken(full()))
		})
	}
}

func validConnect(b *probe.Broker, v version) {
	takeOver(b, v)

	It("a valid CONNECT is answered with CONNACK code 0", v.ID("3.1.4", "valid-connect-accepted"), v.Statement("v311/MQTT-3.1.4-4", "v5/MQTT-3.1.4-5"), func() {
		empty := wire.Will{Topic: b.Topic("will")}
		for _, options := range [][]probe.Option{{}, {probe.WithWill(empty)}, {probe.KeepAlive(65535)}} {
			c, p := b.Open("client"), b.ConnectPacket(options...)
			if p.Will != nil { // not everybody may leave one
				b.Connect("twin", probe.WithWill(wire.Will{Topic: empty.Topic, Payload: []byte("text")})).Disconnect()
			}
			c.Send(p)

			a := c.Answer(wire.CONNACK)
			turnedDown := (a.Came || a.Closed) && !scenario.IsSuccess(a)
			if p.Will != nil && turnedDown {
				continue // a server may have further restrictions; how it says so is judged in 3.1.3
			}
			// Only in MQTT 5.0 can a server that limits the Keep Alive set another.
			if !v.is5() && p.KeepAlive == 65535 && turnedDown {
				probe.Unsupported("the broker does not accept a Keep Alive of %d: %s", p.KeepAlive, a.GomegaString())
			}
			Expect(a).To(probe.BeSuccess(), "the server acknowledges a valid CONNECT with code 0")
			c.Disconnect()
		}
	})
}

// refusedConnect is about what a CONNECT must not bring about, at whatever stage it is refused.
func refusedConnect(b *probe.Broker, v version) {
	It("packets sent after a refused CONNECT are not processed", v.ID("3.1.4", "nothing-processed-after-rejection"), v.Statement("v311/MQTT-3.1.4-5", "v5/MQTT-3.1.4-6"), func() {
		topic := b.Topic()
		sub := b.Connect("sub").Subscribe(topic, 1)
		var clients []*probe.Client
		for _, r := range scenario.Refusals(b) {
			c := b.Open("client with " + r.What)
			c.Send(r.Change(b.ConnectPacket()), wire.Publish{Topic: topic, QoS: 1, ID: 1, Retain: true, Payload: c.Name()},
				wire.Subscribe{ID: 2, Subscriptions: []wire.Subscription{{Filter: topic}}})
			clients = append(clients, c)
		}

		refused := scenario.Refused(b, clients)

		for _, i := range refused {
			Expect(clients[i].Answer(wire.SUBACK, wire.PUBACK)).NotTo(probe.BePacket(Not(BeNil())), "the server answers no packet sent after a refused CONNECT")
		}
		got := scenario.Collect(sub, scenario.After(b.Connect("pub"), topic, 1))
		for _, i := range refused {
			Expect(got).NotTo(ContainElement(HaveField("Payload", clients[i].Name())), "the server processes no packet sent after a refused CONNECT")
		}
	})

	// Only the order of the steps in 3.1.4 says so, hence a warning.
	takeOver := []string{"v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"}
	It("a refused CONNECT does not take over the connection of its Client Identifier", v.ID("3.1.4", "no-takeover-by-rejected"), v.Statement(takeOver...), func() {
		var owners, clients []*probe.Client
		for _, r := range scenario.Refusals(b) {
			id := b.ClientID()
			owner, c := b.Connect(fmt.Sprint("owner ", len(owners)+1), probe.ID(id)), b.Open("client with "+r.What)
			owner.Subscribe(b.Topic(), 0)
			c.Send(r.Change(b.ConnectPacket(probe.ID(id))))
			owners, clients = append(owners, owner), append(clients, c)
		}

		for _, i := range scenario.Refused(b, clients) {
			probe.Warns(v.key(takeOver...)).Expect(owners[i]).To(probe.BeAlive(), "the server closes the existing connection only after it has validated the CONNECT")
		}
	})
}

// takeOver is about a CONNECT whose Client Identifier is connected already.
func takeOver(b *probe.Broker, v version) {
	It("the server closes an existing connection with the same Client Identifier", v.ID("3.1.4", "takeover-closes-connection"), Patient, v.Statement("v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"), func() {
		id := b.ClientID()
		older := b.Connect("older", probe.ID(id))
		older.Ping()

		newer := b.Connect("newer", probe.ID(id))

		Expect(older).To(probe.BeEnded(scenario.TakeoverWait(b)), "the server closes the existing connection of the Client Identifier")
		Expect(newer).To(probe.BeAlive(), "the newer connection works")
		if v.is5() { // only the close is a MUST
			probe.Warns("v5/MQTT-3.1.4-3").Expect(older.Answer(wire.DISCONNECT)).To(probe.BeA(wire.DISCONNECT), "the server sends DISCONNECT 0x8E before it closes the connection")
		}
	})

	It("each take-over in a series closes the connection before it", v.ID("3.1.4", "takeovers-close-each-connection"), Needs(probe.Sessions), Patient, v.Statement("v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"), func() {
		id := b.ClientID()
		older := b.Connect("client", probe.ID(id), probe.Persistent)
		for _, session := range [][]probe.Option{{probe.Persistent}, nil, nil, {probe.Persistent}, {probe.Persistent}} {
			older.Ping()

			newer := b.Connect("client", append(session, probe.ID(id))...)

			Expect(older).To(probe.BeEnded(scenario.TakeoverWait(b)), "the server closes the existing connection of the Client Identifier")
			older = newer
		}
	})

	It("the Session survives repeated take-overs", v.ID("3.1.4", "repeated-takeover"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		pub := b.Connect("pub")
		for _, name := range []string{"second", "third", "fourth"} {
			c := scenario.Resume(b, name, id)
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "to the " + name})
			scenario.ExpectNext(c, "to the "+name, "the subscription still exists on the "+name+" connection")
		}
	})

	It("a take-over resumes or discards the Session as the new CONNECT requests", v.ID("3.1.4", "takeover-resumes-or-discards"), Needs(probe.Sessions), v.Statement("v311/MQTT-3.1.4-3", "v5/MQTT-3.1.4-4"), func() {
		id, topic := b.ClientID(), b.Topic()
		b.Connect("first", probe.ID(id), probe.Persistent).Subscribe(topic, 1)
		resumed := b.Connect("resumed", probe.ID(id), probe.Persistent)
		pub := b.Connect("pub")
		pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "resumed"})
		Expect(resumed.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "resumed")), "the subscription is kept")

		clean := b.Connect("clean", probe.ID(id))
		scenario.ExpectSessionEmpty(b, Default, clean, topic, "the server discards the subscription on a clean start")
	})

	// In MQTT 5.0 it is the order of the steps in 3.1.4 that says so.
	ends := v.key("v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2")
	It("a take-over starts a new Session if the old Session ends with its connection", v.ID("3.1.4", "takeover-ends-transient-session"), Patient, v.Statement("v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2"), func() {
		id, topic := b.ClientID(), b.Topic()
		older, ack := scenario.ConnectWithConnack(b, "older", probe.ID(id))
		scenario.RequireSessionEnded(ack)
		older.Subscribe(topic, 1)

		newer, ack := scenario.ConnectWithConnack(b, "newer", probe.ID(id), probe.Persistent)

		if ended, _ := probe.BeEnded(scenario.TakeoverWait(b)).Match(older); !ended {
			probe.Inconclusive("the older connection has not ended")
		}
		judge := probe.For
		if v.is5() {
			judge = probe.Warns
		}
		scenario.ExpectSessionEmpty(b, judge(ends), newer, topic, "nothing of the older Session is left")
		judge(b.Key("MQTT-3.2.2-3")).Expect(ack).To(haveSessionPresent(false), "the server sets Session Present to 0 when the older Session has ended with its connection")
	})
}

func credentials(b *probe.Broker, v version) {
	keys := []string{"v311/3.1.4-checks-fail-close", "v5/MQTT-3.1.4-2", "v5/3.1.4-authenticate", "v5/4.12-basic-authentication"}
	It("a client with a wrong password is refused", v.ID("3.1.4", "wrong-password-rejected"), v.Statement(keys...), func() {
		guarded := scenario.WithPassword(b)
		c, accepted := scenario.WrongLogin(guarded, "client", scenario.WrongSecret, probe.Persistent)
		if accepted && !scenario.MustCheckPasswords(guarded) {
			probe.Warns(v.key(keys...)).Expect(c.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), "a server that refuses other logins also refuses a wrong password; if it must, %s", setup.Add("checks-passwords", ""))
			return
		}
		Expect(c.Answer(wire.CONNACK)).NotTo(probe.BeSuccess(), "the server sends no successful CONNACK for a wrong password")
		Expect(c).To(probe.BeClosed(), "the server closes the connection")
	})

	It("a client without a User Name is refused if the server requires one", v.ID("3.1.4", "anonymous-rejected"), v.Statement(keys...), func() {
		c, _ := scenario.WrongLogin(scenario.WithPassword(b), "client", scenario.Anonymous)
		if scenario.IsSuccess(c.Answer(wire.CONNACK)) {
			probe.Unsupported("the broker admits anonymous clients")
		}
		Expect(c).To(probe.BeClosed(), "the server closes the connection")
	})

	if !v.is5() {
		should := "v311/3.1.4-checks-fail-connack"
		It("a client with a wrong password should get a CONNACK before the close", v.ID("3.1.4", "wrong-password-connack"), v.Statement(should, "v311/3.2.2.3-send-connack"), func() {
			a := scenario.WrongPassword.Refused(b).Answer(wire.CONNACK)
			probe.Warns(should).Expect(a).To(probe.BeA(wire.CONNACK), "the server sends CONNACK before it closes the connection")
		})
	}
}

func otherVersions(b *probe.Broker, v version) {
	other := v.key("v311/3.1.4-other-versions", "v5/3.1.4-other-versions")
	It("the server may accept other protocol versions", v.ID("3.1.4", "other-protocol-versions"), v.Observation(other), func() {
		in311, in5 := b.In(wire.V311), b.In(wire.V5)
		old := in311.ConnectPacket()
		old.ProtocolName, old.Level = "MQIsdp", 3
		at3 := scenario.ConnectOutcome(in311, wire.Bytes(wire.V311, old))
		probe.ObserveChoice(other, "v31-"+at3.Choice, "CONNECT with the protocol MQIsdp of level 3: %s", at3)
		at4 := scenario.ConnectOutcome(in311, wire.Bytes(wire.V311, in311.ConnectPacket()))
		probe.ObserveChoice(other, "v311-"+at4.Choice, "CONNECT with the protocol MQTT of level 4: %s", at4)
		at5 := scenario.ConnectOutcome(in5, wire.Bytes(wire.V5, in5.ConnectPacket()))
		probe.ObserveChoice(other, "v5-"+at5.Choice, "CONNECT with the protocol MQTT of level 5: %s", at5)
	})

	silent := v.key("v311/3.1.4-no-connect-timeout", "v5/3.1.4-no-connect-timeout")
	It("the server may close a connection that sends no CONNECT in reasonable time", v.ID("3.1.4", "connect-timeout"), Disruptive, Timing, Slow, v.Observation(silent), func() {
		mute, begun, start := b.Open("silent"), b.Open("begun"), time.Now()
		connect := wire.Bytes(b.Version, b.ConnectPacket())
		begun.SendBytes(connect[:len(connect)/2])
		observe := func(c *probe.Client, id, what string) {
			c.Within(time.Until(start.Add(b.Seconds(40)))) // for no packet, but the end
			if at, gone := c.GoneAt(); gone {
				probe.ObserveChoice(silent, id+"-closes", "a connection %s is closed after %.0f seconds", what, float64(at.Sub(start))/float64(b.Seconds(1)))
			} else {
				probe.ObserveChoice(silent, id+"-stays-open", "a connection %s is open after 40 seconds", what)
			}
		}
		observe(mute, "no-connect", "without CONNECT")
		observe(begun, "partial-connect", "with half a CONNECT")
	})
}

func packetsBeforeConnack(b *probe.Broker, v version) {
	It("3.1.4 CONNECT actions: the server processes packets that the client sends before CONNACK arrives", v.ID("3.1.4", "packets-before-connack"), Needs(probe.QoS1),
		v.Statement("v311/3.1.4-pipelining", "v5/3.1.4-pipelining"), func() {
			topic := b.Topic()
			sub, c := b.Connect("sub").Subscribe(topic, 1), b.Open("client")
			c.Send(b.ConnectPacket(), wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: b.Topic(), QoS: 1}}},
				wire.Publish{Topic: topic, QoS: 1, ID: 2, Payload: "pipelined"}, wire.Pingreq{})
			for _, kind := range []wire.Type{wire.CONNACK, wire.SUBACK, wire.PUBACK, wire.PINGRESP} {
				Expect(c.Answer(kind)).To(probe.BeA(kind), "each packet is answered")
			}
			Expect(sub.Answer(wire.PUBLISH)).To(probe.BeA(wire.PUBLISH), "the server forwards the message")
		})
}

func truncatedConnect(b *probe.Broker, v version) {
	connect := []string{"v311/MQTT-3.1.4-1", "v5/MQTT-3.1.4-1"}
	It("a CONNECT truncated at any byte, with a matching Remaining Length, is refused", v.ID("3.1.4", "truncated-connect"), Patient, v.Statement(connect...), func() {
		watch := b.Bystander()
		valid, whole := scenario.FullConnect(b, "user")
		if !scenario.ConnectAccepted(b, valid) { // some let anybody in, but for users that they do not know
			valid, whole = scenario.FullConnect(b, "")
			if !scenario.ConnectAccepted(b, valid) {
				probe.Inconclusive("the complete CONNECT is not accepted either")
			}
		}
		var clients []*probe.Client
		for n := range len(wire.Body(whole)) {
			cut := wire.Shorten(whole, n)
			if _, err := wire.Parse(cut[0], wire.Body(cut), b.Version); err == nil {
				continue
			}
			c := b.Open(fmt.Sprintf("CONNECT truncated to % x", cut))
			c.SendBytes(cut)
			clients = append(clients, c)
		}
		probe.Reaction(v.key(connect...)).Expect(scenario.SortedNames(probe.StillOpen(clients...))).To(BeEmpty(), "the server closes the connection on a truncated CONNECT")
		watch.Unharmed()
	})
}
