package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ExpectMalformedConnectRejected asserts that a broken CONNECT, sent as raw bytes on a
// new connection, ends it: in MQTT 3.1.1 with no CONNACK at all
// [v311/MQTT-3.1.4-1], in MQTT 5.0 after one that refuses or none.
func ExpectMalformedConnectRejected(b *probe.Broker, key, why string, raw []byte) {
	ack := ExpectConnectRejected(b, key, why, raw)
	if !b.V5() {
		probe.Reaction("v311/MQTT-3.1.4-1").Expect(ack).NotTo(probe.BeA(wire.CONNACK), "the server closes the connection without a CONNACK after "+why)
	}
}

// ExpectConnectRejected asserts that a CONNECT is not accepted, in whatever form, and
// returns the answer.
func ExpectConnectRejected(b *probe.Broker, key, why string, raw []byte) probe.Answer {
	c := b.Open("client")
	c.SendBytes(raw)
	ack := c.Answer(wire.CONNACK)
	// Most rules on CONNECT bind the client. What binds the server is the duty to validate it.
	validates := "the server validates CONNECT (MQTT-3.1.4-1) and "
	probe.Reaction(key).Expect(ack).NotTo(probe.BeSuccess(), validates+"does not accept "+why)
	closeAfter(b, ack, probe.Reaction(key)).Expect(c).To(probe.BeClosed(), validates+"closes the connection after "+why)
	probe.Reaction(key).Expect(c.Within(0, wire.CONNACK)).NotTo(probe.BeSuccess(), validates+"does not accept "+why)
	return ack
}

// closeAfter returns the assertions on the close that follows an invalid CONNECT. A server that has
// refused it with CONNACK has detected the error, so it can only violate the duty to close.
func closeAfter(b *probe.Broker, refusal probe.Answer, undetected Gomega) Gomega {
	if refusal.Came {
		return probe.For(b.Key("MQTT-3.1.4-1"))
	}
	return undetected
}

// ExpectPublishRejected publishes a valid message and then the bytes of a broken one
// to a topic, and asserts that the broken one ends the connection and reaches
// nobody.
func ExpectPublishRejected(b *probe.Broker, key, why string, broken func(topic string) []byte) {
	expectMessageRejected(b, key, why, broken, false)
}

// ExpectTopicRejected is ExpectPublishRejected for a topic that is a legal string and no legal topic: in
// MQTT 5.0 an acknowledgement with the code of an error says so as well.
func ExpectTopicRejected(b *probe.Broker, key, why string, broken func(topic string) []byte) {
	expectMessageRejected(b, key, why, broken, b.V5())
}

func expectMessageRejected(b *probe.Broker, key, why string, broken func(topic string) []byte, orInWords bool) {
	topic := b.Topic()
	sub := b.Connect("sub").Subscribe(topic+"/#", 1)
	pub, watch := b.Connect("pub"), b.Bystander()
	pub.Publish(wire.Publish{Topic: topic + "/valid", QoS: 1, Payload: Control})
	AwaitNext(sub, Control)

	pub.SendBytes(broken(topic))

	said, ok := wire.Ack{}, false
	if orInWords {
		said, ok = pub.Within(b.Timeout, wire.PUBACK, wire.PUBREC).Packet.(wire.Ack)
	}
	if !ok || said.Code < 0x80 {
		probe.Reaction(key).Expect(pub).To(probe.BeClosed(), why)
	}
	probe.Reaction(key).Expect(Collect(sub, After(b.Connect("later"), topic+"/valid", 1))).To(BeEmpty(), "the server does not forward the invalid message")
	watch.Unharmed()
}

// ExpectSubscribeRejected asserts that the bytes of a broken SUBSCRIBE end the
// connection and that nothing is granted; a SUBACK of nothing but failures
// ahead of the close is let pass.
func ExpectSubscribeRejected(b *probe.Broker, key, why string, broken []byte) {
	watch := b.Bystander()
	c := b.Connect("client").Subscribe(b.Topic("valid"), 1)

	c.SendBytes(broken)

	probe.Reaction(key).Expect(c).To(probe.BeClosed(), why)
	twin := true
	for _, r := range c.History() {
		if ack, ok := r.Packet.(wire.Suback); ok && twin {
			twin = false // its SUBACK comes first
		} else if ok {
			probe.Reaction(key).Expect(ack).To(probe.Matcher("a SUBACK with failure codes only", func(ack wire.Suback) bool {
				return !slices.ContainsFunc(ack.Codes, func(code byte) bool { return code < 0x80 })
			}), "the server grants no subscription of an invalid SUBSCRIBE")
		}
	}
	watch.Unharmed()
}

// ExpectPacketRejected asserts that broken bytes end the connection of an ordinary
// client, on which a PINGREQ was answered before, and leave a bystander
// unharmed; what binds the server grades it.
func ExpectPacketRejected(b *probe.Broker, key, why string, broken []byte) {
	watch := b.Bystander()
	c := b.Connect("client")
	c.Ping()

	c.SendBytes(broken)

	probe.Reaction(key).Expect(c).To(probe.BeClosed(), why)
	watch.Unharmed()
}

// ExpectNotAccepted asserts that a broken CONNECT is refused or not answered, and
// ends the connection.
func ExpectNotAccepted(b *probe.Broker, judge Gomega, why string, p wire.Connect) {
	c := b.Open("client")
	c.Send(p)
	ack := c.Answer(wire.CONNACK)
	judge.Expect(ack).NotTo(probe.BeSuccess(), why+": the server sends no successful CONNACK")
	closeAfter(b, ack, judge).Expect(c).To(probe.BeClosed(), why+": the server closes the connection")
}

// ExpectWillPropertiesRejected asserts that a CONNECT with broken Will Properties is not
// accepted, where one with proper ones is.
func ExpectWillPropertiesRejected(b *probe.Broker, judge Gomega, why string, proper, broken wire.Properties) {
	w := wire.Will{Topic: b.Topic("will"), Payload: []byte("gone"), Properties: proper}
	b.Connect("twin", probe.WithWill(w)).Disconnect()
	w.Properties = broken
	ExpectNotAccepted(b, judge, why, b.ConnectPacket(probe.WithWill(w)))
}

// ExpectFilterRefused asserts on the answer to a SUBSCRIBE whose filter violates the statement
// with this key. A server that neither answers nor closes has not granted it.
func ExpectFilterRefused(b *probe.Broker, c *probe.Client, a probe.Answer, key, why string) {
	if a.Came {
		probe.Reaction(key).Expect(a).To(probe.BePacket(HaveField("Codes", HaveEach(BeNumerically(">=", 0x80)))), why)
		return
	}
	probe.Warns(b.Key("MQTT-3.8.4-1")).Expect(c).To(probe.BeClosed(), "the server answers a SUBSCRIBE with an invalid filter with SUBACK, or closes the connection")
}
