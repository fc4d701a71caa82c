package specs

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// handlingErrors holds the checks of section 4.13, Handling errors.
func handlingErrors(b *probe.Broker, v version) {
	malformedPacketCloses(b, v)

	if v.is5() {
		Describe("4.13 DISCONNECT from the server:", func() {
			disconnectCodes(b, v)
			closeAfterError(b, v)
			errorAcks(b, v)
			observedEnds(b, v)
		})
	}

	errorIsolation(b, v)
	Describe("4.13 Malformed packets:", func() {
		unfinished(b, v)
		garbageIsolation(b, v)
	})
}

func malformedPacketCloses(b *probe.Broker, v version) {
	keys := []string{"v311/MQTT-4.8.0-1", "v5/MQTT-4.13.1-1"}
	judge := probe.For(keys[0])
	if v.is5() {
		judge = probe.Reaction(keys[1]) // it binds a server that detects the error
	}
	for _, c := range []struct {
		id     string
		what   string
		broken func(topic string) []byte
	}{
		{"five-byte-length", "a Remaining Length of five bytes", func(string) []byte { return []byte{0xc0, 0x80, 0x80, 0x80, 0x80, 0x00} }},
		{"truncated-publish", "a PUBLISH that is too short for its Packet Identifier", func(t string) []byte {
			return wire.Bytes(b.Version, wire.Frame{Type: wire.PUBLISH, Flags: 2, Body: slices.Concat(scenario.EncodedString(t), []byte{1})})
		}},
		{"subscribe-truncated-filter", "a SUBSCRIBE truncated in its filter", func(t string) []byte {
			whole := scenario.SubscribeBytes(b, t, 1)
			return wire.Shorten(whole, len(wire.Body(whole))-4)
		}},
		{"subscribe-without-qos", "a SUBSCRIBE truncated before its QoS", func(t string) []byte {
			whole := scenario.SubscribeBytes(b, t, 1)
			return wire.Shorten(whole, len(wire.Body(whole))-1)
		}},
		{"truncated-pubrel", "a PUBREL that is too short for its Packet Identifier", func(string) []byte { return []byte{0x62, 1, 0} }},
	} {
		It("4.13 Handling errors: the server closes the connection on "+c.what, v.ID(v.section("4.8", "4.13"), "malformed-packet-closes", c.id), fatalIf(c.id == "subscribe-without-qos"), v.Statement(keys...), func() {
			watch := b.Bystander()
			client := b.Connect("client")
			client.Ping()

			client.SendBytes(c.broken(b.Topic()))

			judge.Expect(client).To(probe.BeClosed(), "a malformed packet closes the connection")
			watch.Unharmed()
		})
	}
}

// disconnectCodes is about the code of DISCONNECT. How deeply a server checks is its own
// choice: one that does not notice an error has nothing to say.
func disconnectCodes(b *probe.Broker, v version) {
	for i, x := range scenario.ProtocolErrors {
		key := "v5/3.14.2.1-disconnect-code-81"
		if x.Codes[0] == 0x82 {
			key = "v5/3.14.2.1-disconnect-code-82"
		}
		It("the server sends Reason Code "+scenario.Hex(x.Codes[0])+" for "+x.What, v.ID("4.13.1", "disconnect-code", x.ID), v.Statement("v5/4.13.1-disconnect-with-code", key), func() {
			c := b.Connect("client")
			c.Ping()
			if most := c.MaximumQoS(); i == 0 && most < 2 {
				probe.Unsupported("QoS 3 is also above the Maximum QoS of %d, and a server may name either error", most) // 4.13.2
			}
			c.SendBytes(x.Raw(b))
			if len(probe.StillOpen(c)) > 0 {
				probe.Unsupported("the server does not detect %s", x.What) // 4.13.1: how deeply it checks is free
			}
			scenario.AdviseDisconnect(c, key, x.Codes...)
		})
	}

	It("the server sends the specific Reason Code 0x94 for Topic Alias 0", v.ID("4.13.1", "most-specific-code"), v.Statement("v5/4.13.1-code-choice"), func() {
		c := b.Connect("client")
		c.Send(wire.Publish{Topic: b.Topic(), Properties: wire.Properties{{ID: wire.TopicAlias}}})
		if len(probe.StillOpen(c)) > 0 {
			probe.Unsupported("the server does not detect a Topic Alias of 0")
		}
		scenario.AdviseDisconnect(c, "v5/4.13.1-code-choice", 0x94)
	})
}

func closeAfterError(b *probe.Broker, v version) {
	It("the server closes the connection after an error, even with messages in flight", v.ID("4.13.2", "error-disconnect-closes"), v.Statement("v5/MQTT-4.13.2-1"), func() {
		seen := false
		for _, x := range scenario.ServerDisconnects {
			c, watch := b.Connect("client").Subscribe(b.Topic(), 0), b.Bystander()
			if c.MaximumQoS() == 2 {
				c.Send(wire.Publish{Topic: b.Topic(), QoS: 2, ID: 9, Payload: "open"})
				c.Awaits(wire.PUBREC)
			}
			x.Do(b, c)
			if p, ok := c.Answer(wire.DISCONNECT).Packet.(wire.Disconnect); ok && p.Code >= 0x80 {
				seen = true
				Expect(c).To(probe.BeEnded(b.Timeout), "the server closes the connection after %s", p)
			}
			watch.Unharmed()
		}
		if !seen {
			probe.Unsupported("the server ends connections without DISCONNECT")
		}
	})

	It("an error in CONNECT closes the connection without DISCONNECT", v.ID("4.13.2", "connect-error-closes"), v.Statement("v5/MQTT-4.13.2-1", "v5/MQTT-3.14.0-1"), func() {
		noticed := false
		for _, flags := range []byte{0x03, 0x1e} {
			p := b.ConnectPacket()
			p.FlagsOverride = &flags
			c := b.Open("client")
			c.Send(p)
			if a := c.Answer(wire.CONNACK, wire.DISCONNECT); scenario.IsSuccess(a) || !a.Came && !a.Closed && len(probe.StillOpen(c)) > 0 {
				continue
			}
			noticed = true
			Expect(c).To(probe.BeClosed(), "an error in CONNECT closes the connection")
			probe.For("v5/MQTT-3.14.0-1").Expect(c.History()).NotTo(ContainElement(HaveField("Type", wire.DISCONNECT)), "the server sends no DISCONNECT before CONNACK")
		}
		if !noticed {
			probe.Inconclusive("the server does not detect a malformed CONNECT")
		}
	})
}

// errorAcks are acknowledgements with the code of an error: they say that one
// packet was in error, and nothing more.
func errorAcks(b *probe.Broker, v version) {
	const key = "v5/4.13.2-error-acks-harmless"
	for _, c := range []struct {
		kind  wire.Type
		qos   byte
		quota string
	}{{wire.PUBACK, 1, "v5/4.9-quota-puback-error"}, {wire.PUBREC, 2, "v5/4.9-quota-pubrec-error"}} {
		It("an error code in the client's "+c.kind.String()+" does not close the connection", v.ID("4.13.2", "client-error-ack-keeps-connection", scenario.PacketName(c.kind)), needsAtQoS(c.qos), v.Statement(key), func() {
			topic := b.Topic()
			sub, pub := b.Connect("sub").Subscribe(topic, c.qos), b.Connect("pub")
			pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "first"})
			open := sub.Unacknowledged()
			for _, code := range []byte{0x80, 0x83, 0x87, 0x90, 0x91, 0x97, 0x99} {
				sub.Send(wire.Ack{Type: c.kind, ID: open.ID, Code: code})
				pub.Publish(wire.Publish{Topic: topic, QoS: c.qos, Payload: "behind " + scenario.Hex(code)})
				a := sub.Answer(wire.PUBLISH)
				if !a.Came && !a.Closed {
					pub.Publish(wire.Publish{Topic: topic, Payload: "needs no quota"})
					if sub.AnswerWhere(scenario.HasPayload("needs no quota"), wire.PUBLISH).Came {
						probe.Blocked(c.quota, "after %s with an error code, only messages that need no send quota are delivered", c.kind)
					}
				}
				Expect(a).To(probe.BePacket(HaveField("Payload", "behind "+scenario.Hex(code))), "the next message is delivered on the same connection")
				open = a.Publish()
			}
			Expect(sub).To(probe.BeAlive(), "the connection continues")
			sub.Acknowledge(open)
		})
	}

	It("an error code in the server's PUBACK does not close the connection", v.ID("4.13.2", "server-error-ack-keeps-connection"), v.Statement(key), func() {
		guarded, denied := scenario.DeniedTopic(b)
		topic := guarded.Topic()
		c := guarded.Connect("client").Subscribe(topic, 0)
		c.Send(wire.Publish{Topic: denied, QoS: 1, ID: 9, Payload: "denied"})
		a := c.Answer(wire.PUBACK)
		if ack, ok := a.Packet.(wire.Ack); !ok || ack.Code < 0x80 {
			probe.Unsupported("the server sends no PUBACK with an error code: %s", a.GomegaString())
		}

		next := wire.Publish{Topic: topic, Payload: "next"}
		c.Send(next, next, next) // at QoS 0 one may be lost
		Expect(c.Answer(wire.PUBLISH)).To(probe.BePacket(HaveField("Payload", "next")), "the server accepts the client's next message")
		Expect(c).To(probe.BeAlive(), "the connection continues")
	})
}

// observedEnds are freedoms in how a connection ends.
func observedEnds(b *probe.Broker, v version) {
	It("the server may report an error in CONNECT with CONNACK", v.ID("4.13.1", "connect-error-connack"), v.Observation("v5/4.13.1-connect-error-connack"), func() {
		var list, choices []string
		for _, x := range []struct {
			what  string
			flags byte
			will  *wire.Will
		}{{"the reserved flag", 0x03, nil}, {"Will QoS 3", 0x1e, &wire.Will{Topic: b.Topic("will"), Payload: []byte("will")}}, {"a will that is missing", 0x06, nil}} {
			p := b.ConnectPacket()
			p.FlagsOverride, p.Will = &x.flags, x.will
			answer := scenario.ConnectOutcome(b, wire.Bytes(b.Version, p))
			list, choices = append(list, x.what+": "+answer.Text), append(choices, answer.Choice)
		}
		if slices.Min(choices) == slices.Max(choices) {
			choices = choices[:1]
		}
		probe.ObserveChoice("v5/4.13.1-connect-error-connack", strings.Join(choices, "-"), "on a CONNECT with %s", strings.Join(list, "; with "))
	})

	It("the server may report any one of several errors in a packet", v.ID("4.13.2", "multiple-errors-code"), v.Observation("v5/4.13.2-several-errors"), func() {
		c := b.Connect("client")
		c.SendBytes(scenario.UndefinedProperties[1].In(wire.Bytes(b.Version, wire.Publish{Topic: b.Topic("#"), QoS: 3, ID: 0})))
		end := scenario.HowEnded(c)
		probe.ObserveChoice("v5/4.13.2-several-errors", end.Choice, "on a PUBLISH with QoS 3, Packet Identifier 0, a wildcard and an unknown property: %s", end)
	})

	It("the server may report an unauthorized PUBLISH at QoS 0", v.ID("4.13.2", "unauthorized-qos0-publish"), Patient, v.Observation("v5/3.14.2.1-disconnect-code-87"), func() {
		guarded, denied := scenario.DeniedTopic(b)
		c := guarded.Connect("client")
		c.Send(wire.Publish{Topic: denied, Payload: "denied"})
		end := scenario.HowEnded(c)
		probe.ObserveChoice("v5/3.14.2.1-disconnect-code-87", end.Choice, "on a PUBLISH at QoS 0 that is not allowed: %s", end)
	})
}

func errorIsolation(b *probe.Broker, v version) {
	churn(b, v)
	errors := scenario.ClosingViolations
	if v.is5() {
		errors = nil
		for _, x := range scenario.ProtocolErrors {
			errors = append(errors, scenario.Violation{ID: x.ID, What: x.What, Commit: func(b *probe.Broker, c *probe.Client) { c.SendBytes(x.Raw(b)) }})
		}
	}
	for _, x := range errors {
		It("4.13 Handling errors: other clients are unaffected when one client sends "+x.What, v.ID(v.section("4.8", "4.13"), "error-isolation", x.ID), v.Statement(scenario.IsolationKeys...), func() {
			others := scenario.ConnectBystanders(b)
			culprit := b.Connect("culprit").Subscribe(others.Topic, 0)

			x.Commit(b, culprit)
			probe.StillOpen(culprit)

			others.ExpectServed(b.OthersUnharmed())
		})
	}
}

// churn lets clients come and go, in every way, while messages are on their way
// to them. What becomes of those is not judged.
func churn(b *probe.Broker, v version) {
	It("4.13 Handling errors: other clients are unaffected when clients connect and disconnect under load", v.ID(v.section("4.8", "4.13"), "client-churn-isolation"), Needs(probe.Wildcards), Disruptive, lengthy, v.Statement(scenario.IsolationKeys...), func() {
		watch := b.Bystander()
		topic, id := b.Topic(), b.ClientID()
		pub := b.Connect("pub")
		room, inFlight := int(pub.Limit(wire.ReceiveMaximum, 65535)), 0
		half := max(1, min(20, room/2))
		awaitAcks := func() {
			for ; inFlight > 0 && pub.Answer(wire.PUBACK).Came; inFlight-- {
			}
			inFlight = 0
		}
		burst := func(first int) {
			if inFlight+half > room {
				awaitAcks()
			}
			inFlight += half
			packets := []wire.Packet{}
			for i := range half {
				packets = append(packets, wire.Publish{Topic: topic + "/" + scenario.Digit(byte(i%3)), Payload: scenario.LongText(200)},
					wire.Publish{Topic: topic + "/1", QoS: 1, ID: uint16(first + i), Payload: "flood"})
			}
			pub.Send(packets...)
		}
		for round := range 5 {
			stays := b.Connect("stays", probe.ID(id), probe.Persistent).Subscribe(topic+"/#", 1)
			others := scenario.ConnectNamed(b, "resets", "leaves", "ends")
			resets, leaves, ends := others[0].Subscribe(topic+"/+", 1), others[1].Subscribe(topic+"/1", 1), others[2].Subscribe(topic+"/#", 0)
			burst(1)
			if round == 0 {
				resets.Unacknowledged()
				resets.Ping() // so many are open for certain, once
			}
			resets.Reset()
			leaves.Send(wire.Unsubscribe{ID: 99, Filters: []string{topic + "/1"}})
			burst(1 + half)
			ends.CloseWrite()
			leaves.SendBytes(wire.Bytes(b.Version, wire.Disconnect{}))
			b.Connect("over", probe.ID(id), probe.Persistent).Reset()
			stays.Reset()
			awaitAcks()
			watch.Unharmed()
		}
	})
}

// unfinished sends each packet up to each byte and ends the connection in order; now and
// then with a reset too, which may overtake what was sent. Nothing says how soon a server
// has to end its half.
func unfinished(b *probe.Broker, v version) {
	It("an incomplete packet does not affect other clients, wherever the connection breaks", v.ID(v.section("4.8", "4.13"), "partial-packet-isolation"), Disruptive, lengthy, v.Statement(scenario.IsolationKeys...), func() {
		watch, halted := b.Bystander(), b.Connect("halted")
		half := wire.Bytes(b.Version, wire.Publish{Topic: b.Topic(), Payload: "never completed"})
		halted.SendBytes(half[:len(half)/2])
		for range 2 { // the first round trip may be served ahead of the half packet
			watch.Unharmed()
		}
		halted.Drop()
		for _, p := range append(append(scenario.SamplePackets(b), scenario.ClosingSamples(b)...), wire.Pingreq{}) {
			whole := wire.Bytes(b.Version, p)
			closes, resets := len(whole)-1, (len(whole)+2)/4
			scenario.WithUnjudgedClients(b, closes+resets, func(i int, c *probe.Client) {
				if i < closes {
					c.SendBytes(whole[:i+1])
					c.CloseWrite()
				} else {
					c.SendBytes(whole[:4*(i-closes)+1])
					c.Reset()
				}
			})
			watch.Unharmed()
		}
		_, whole := scenario.FullConnect(b, "user")
		var clients []*probe.Client
		for n := 1; n < len(whole); n++ {
			c := b.Open("client")
			c.SendBytes(whole[:n])
			c.CloseWrite()
			clients = append(clients, c)
		}
		scenario.AwaitClosed(b, clients)
		watch.Unharmed()
	})
}

// garbageIsolation sends what has crashed brokers: as the first bytes on a
// connection, and behind CONNECT.
func garbageIsolation(b *probe.Broker, v version) {
	It("malformed data before CONNECT does not affect other clients", v.ID(v.section("4.8", "4.13"), "garbage-before-connect-isolation"), Disruptive, v.Statement(scenario.IsolationKeys...), func() {
		watch := b.Bystander()
		var clients []*probe.Client
		for _, raw := range []string{
			"40020007", "50020007", "62020007", "70020007", "c000", "e000", "f0021800",
			"16030100", "0000", "20020000", "3000", "1000", "100100", "10020004", "100400044d51", "100700044d51545405",
			"10ffffffffff7f", "d000", "9003000100", "b003000100", "82020001", "a2020001",
		} {
			c := b.Open("client")
			c.SendBytes(scenario.FromHex(raw))
			c.CloseWrite()
			clients = append(clients, c)
		}
		// A lenient broker may act on these, so they have names of the run's own.
		for _, frame := range []wire.Frame{
			{Type: wire.PUBLISH, Flags: 2, Body: slices.Concat(scenario.EncodedString(b.Topic()), scenario.FromHex("0001 78"))},
			{Type: wire.PUBLISH, Flags: 4, Body: slices.Concat(scenario.EncodedString(b.Topic()), scenario.FromHex("0001 78"))},
			{Type: wire.CONNECT, Body: slices.Concat(scenario.FromHex("ffff 4d515454 04 02 003c"), scenario.EncodedString(b.ClientID()))},
			{Type: wire.CONNECT, Body: slices.Concat(scenario.FromHex("0004 4d515454 05 02 003c 00 0040"), []byte(b.ClientID()))},
			{Type: wire.CONNECT, Body: slices.Concat(scenario.FromHex("0004 4d515454 05 02 003c ffffffff7f"), scenario.EncodedString(b.ClientID()))},
			{Type: wire.CONNECT, Body: slices.Concat(scenario.FromHex("0004 4d515454 05 02 003c 7f"), scenario.EncodedString(b.ClientID()))},
		} {
			c := b.Open("client")
			c.SendBytes(wire.Bytes(b.Version, frame))
			c.CloseWrite()
			clients = append(clients, c)
		}
		c := b.Open("client")
		c.SendBytes([]byte("GET / HTTP/1.1\r\nHost: broker\r\nUser-Agent: mqttcheck\r\nAccept: text/html,application/json;q=0.9\r\nConnection: close\r\n\r\n"))
		c.CloseWrite()
		scenario.AwaitClosed(b, append(clients, c))
		watch.Unharmed()
	})

	It("malformed packets after CONNECT do not affect other clients", v.ID(v.section("4.8", "4.13"), "garbage-after-connect-isolation"), Disruptive, v.Statement(scenario.IsolationKeys...), func() {
		watch := b.Bystander()
		garbage := scenario.GarbageAfterConnect(b)
		clients := scenario.WithUnjudgedClients(b, len(garbage), func(i int, c *probe.Client) {
			c.SendBytes(garbage[i])
			c.CloseWrite()
		})
		scenario.AwaitClosed(b, clients)
		watch.Unharmed()
	})
}
