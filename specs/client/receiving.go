package client

import (
	"fmt"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The duties of a receiver. A message that is not echoed may have been dropped by the application, so the rules
// that rest on that only warn.
var (
	acknowledgesAny   = judge.Must("no-acknowledgement-without-subscription", "MQTT-4.5.0-2", "MQTT-4.5.0-2")
	repeatsPubrec     = judge.Must("no-pubrec-for-retransmission", "MQTT-4.3.3-2", "MQTT-4.3.3-10")
	deliversOnce      = judge.Must("duplicates-qos-2-message", "MQTT-4.3.3-2", "MQTT-4.3.3-10")
	deliversTheNewOne = judge.Must("delivers-old-message-for-new", "MQTT-4.3.3-2", "MQTT-4.3.3-10 MQTT-4.3.3-12")
	continuesExpired  = judge.Must("abandons-expired-message", "", "MQTT-4.3.3-13")
	keepsBOM          = judge.Must("strips-bom", "MQTT-1.5.3-3", "MQTT-1.5.4-3")
	acceptsAliases    = judge.Must("rejects-topic-alias", "", "MQTT-3.3.2-10")
	forgetsAliases    = judge.Must("keeps-topic-aliases", "", "MQTT-3.3.2-7")

	resolvesAliases = judge.Should("drops-message-with-topic-alias", "", "MQTT-3.3.2-10")

	// reusable is indexed by QoS.
	reusable = [3]rule{
		1: judge.Should("drops-message-with-reused-identifier", "MQTT-4.3.2-2", "MQTT-4.3.2-5"),
		2: judge.Should("drops-message-with-reused-identifier", "MQTT-4.3.3-2", "MQTT-4.3.3-12"),
	}
)

// burst is enough messages that a shuffled order is not right by chance.
const burst = 20

func receiving(c suite) {
	It("does not acknowledge a message at QoS 0", c.id("4.3.1/receive"), c.cites(judge.MatchingAck),
		needs(testserver.Receives(0)), c.play(func(s *server) {
			s.Connect()
			s.Send(s.NewMessage(0))
			s.Pause()
			s.Sync()
		}))

	It("answers a message at QoS 1 with PUBACK", c.id("4.3.2/receive"), c.cites(testserver.SendsPuback),
		needs(testserver.Receives(1)), c.play(func(s *server) {
			s.Connect()
			s.Deliver(s.NewMessage(1))
		}))

	It("answers a message at QoS 2 with PUBREC, and PUBREL with PUBCOMP", c.id("4.3.3/receive"),
		c.cites(testserver.SendsPubrec, testserver.SendsPubcomp), needs(testserver.Receives(2)), c.play(func(s *server) {
			s.Connect()
			s.Deliver(s.NewMessage(2))
		}))

	for qos := byte(1); qos <= 2; qos++ {
		receivingAt(c, qos)
	}

	if c.v5() {
		It("completes the exchange of a QoS 2 message that has expired meanwhile", c.id("4.3.3/receive-expired"),
			c.cites(continuesExpired), needs(testserver.Receives(2)), timing, c.play(func(s *server) {
				s.Connect()
				s.Deliver(s.NewMessage(2))
				m := s.NewMessage(2)
				m.Properties = wire.Properties{number(wire.MessageExpiryInterval, 1)}
				s.Hold(wire.PUBREC)
				pubrec := s.Acknowledged(s.Send(m))
				s.Watch(2500 * time.Millisecond)
				s.AcknowledgedUnder(continuesExpired, s.Answer(pubrec, 0))
			}))

		It("accepts each Topic Alias up to its Topic Alias Maximum", c.id("3.3.2/receive-alias"), c.cites(acceptsAliases),
			needs(testserver.Receives(1), testserver.NeedsAliases), c.play(receiveAliases))

		It("forgets the server's Topic Aliases when the connection ends", c.id("3.3.2/receive-old-alias"),
			c.cites(forgetsAliases),
			needs(testserver.NeedsEcho, testserver.NeedsReconnect, testserver.NeedsAliases), provoking,
			c.play(receiveOldAlias))
	} else {
		// MQTT 5.0 forbids the server this retransmission.
		It("delivers a QoS 2 message once that is retransmitted on the same connection", c.id("4.3.3/receive-twice"),
			c.cites(repeatsPubrec, deliversOnce), needs(testserver.Receives(2)), c.play(func(s *server) {
				s.Connect()
				first := stopAfterPubrec(s, s.NewMessage(2))
				echoedOnce(s, first, retransmit(s, first))
			}))
	}

	It("keeps U+FEFF in a Topic Name", c.id("1.5/bom"), c.cites(keepsBOM), needs(testserver.NeedsEcho), c.play(receiveBOM))
}

func receivingAt(c suite, qos byte) {
	ack := testserver.AckOf(qos)
	It(fmt.Sprintf("sends %s packets in the order of the messages", ack), c.id(fmt.Sprintf("4.6/receive-order/qos%d", qos)),
		c.cites([]rule{1: judge.PubackOrder, 2: judge.PubrecOrder}[qos]), needs(testserver.Receives(qos)),
		c.play(func(s *server) {
			s.Connect()
			if s.Window(burst) == 1 {
				s.End(record.Unsupported, "the client's Receive Maximum is 1")
			}
			var deliveries []event
			for range s.Window(burst) {
				deliveries = append(deliveries, s.Send(s.NewMessage(qos)))
			}
			for _, delivery := range deliveries {
				s.Acknowledged(delivery)
			}
		}))

	It(fmt.Sprintf("acknowledges a message at QoS %d that matches none of its subscriptions", qos),
		c.id(fmt.Sprintf("4.5/unsubscribed-topic/qos%d", qos)), c.cites(acknowledgesAny), needs(testserver.Receives(qos)),
		c.play(func(s *server) {
			s.Connect()
			s.Deliver(s.NewMessage(qos))
			m := s.NewMessage(qos)
			m.Topic = testserver.OtherTopic
			s.AcknowledgedUnder(acknowledgesAny, s.Send(m))
		}))

	It(fmt.Sprintf("takes a message at QoS %d with the Packet Identifier of a completed one as new", qos),
		c.id(fmt.Sprintf("4.3.%d/reused-identifier", qos+1)), c.cites(reusable[qos]),
		needs(testserver.Receives(qos), testserver.NeedsEcho), c.play(func(s *server) {
			s.Connect()
			old := s.Deliver(s.NewMessage(qos))
			s.Echo(old)
			s.Settle()
			takenAsNew(s, old, s.Deliver(withIDOf(s, old)), deliversTheNewOne, reusable[qos])
		}))
}

// stopAfterPubrec sends a QoS 2 message and withholds its PUBREL. It returns the PUBLISH.
func stopAfterPubrec(s *server, m wire.Publish) event {
	s.Hold(wire.PUBREC)
	delivery := s.Send(m)
	s.Acknowledged(delivery)
	s.Settle()
	return delivery
}

// retransmit sends a QoS 2 message again, completes its exchange, and returns the PUBLISH.
func retransmit(s *server, first event) event {
	m := testserver.Message(first)
	m.Dup = true
	s.MustAccept(repeatsPubrec, "the client answers a retransmitted PUBLISH with PUBREC")
	s.Hold(wire.PUBREC)
	again := s.Send(m)
	pubrec := s.AcknowledgedUnder(repeatsPubrec, again)
	s.MayClose()
	s.Acknowledged(s.Answer(pubrec, 0))
	s.Hold()
	return again
}

// echoedOnce asserts that a repeated packet has not made the client deliver a QoS 2 message again.
func echoedOnce(s *server, delivery, repeated event) {
	s.Sync()
	for i, echo := range s.Echoes(delivery) {
		twice := testserver.Wrong(deliversOnce, "the application gets a QoS 2 message once",
			"the application got it twice, and echoed it twice", echo, delivery, repeated)
		// A copy from before the repeated packet is not its doing.
		s.Otherwise(twice).Expect(i > 0 && echo.ID > repeated.ID).To(BeFalse())
	}
}

// withIDOf returns a new message with the QoS and the Packet Identifier of an earlier one.
func withIDOf(s *server, old event) wire.Publish {
	m := s.NewMessage(testserver.Message(old).QoS)
	m.ID = testserver.ID(old)
	return m
}

// takenAsNew asserts that the application gets a message which has the Packet Identifier of an old one.
func takenAsNew(s *server, old, delivery event, replaced, dropped rule) {
	const expected = "the application gets the new message, although an earlier one had its Packet Identifier"
	s.Sync()
	if _, echoed := s.Await(delivery, s.Timeout, testserver.Carries(delivery)); echoed {
		return
	}
	s.NeedConnection()
	for _, echo := range s.Sent(delivery, testserver.Carries(old)) {
		instead := testserver.Wrong(replaced, expected, "the application got the earlier message in its place", echo,
			old, delivery)
		s.Otherwise(instead).Expect(testserver.Message(echo).Dup).To(BeTrue())
	}
	s.Violate(s.Missing(dropped, expected, testserver.TheEcho, s.Timeout, old, delivery))
}

func receiveAliases(s *server) {
	s.Connect(number(wire.TopicAliasMaximum, 0xffff)) // an application may copy the alias into its echo
	s.Deliver(s.NewMessage(1))
	s.MustAccept(acceptsAliases, "the client accepts each Topic Alias up to its Topic Alias Maximum")
	var deliveries []event
	for _, alias := range []uint32{1, s.Profile.AliasMaximum} {
		set, use := s.NewMessage(1), s.NewMessage(1)
		set.Properties = wire.Properties{number(wire.TopicAlias, alias)}
		use.Properties, use.Topic = set.Properties, ""
		for _, m := range []wire.Publish{set, use} {
			s.Settle()
			delivery := s.Send(m)
			s.AcknowledgedUnder(acceptsAliases, delivery)
			deliveries = append(deliveries, delivery)
		}
	}
	if !s.Profile.Echoes {
		return
	}
	s.MayClose()
	s.Sync()
	for _, delivery := range deliveries {
		needEcho(s, resolvesAliases, "the application gets a message under the Topic Name of its Topic Alias", delivery)
	}
}

func receiveOldAlias(s *server) {
	s.Connect(number(wire.TopicAliasMaximum, 0xffff))
	m := s.NewEchoMessage()
	m.Topic, m.Properties = "in/t1", wire.Properties{number(wire.TopicAlias, 1)}
	set := s.Send(m)
	s.Echo(set)
	s.Cut()
	s.Connect(number(wire.TopicAliasMaximum, 0xffff))
	m.Topic, m.Payload = "", s.NewMessage(0).Payload
	use := s.SendInvalid(m)
	echo, _ := s.Await(use, s.Timeout, testserver.Carries(use))
	s.Otherwise(testserver.Wrong(forgetsAliases, "a Topic Alias of an earlier connection is unknown",
		"the application got the message with the old Topic Name", echo, set, use)).
		Expect(testserver.Message(echo).Topic).NotTo(Equal("out/t1"))
}

func receiveBOM(s *server) {
	const expected = "U+FEFF in a Topic Name reaches the application"
	on := func(topic string) event {
		m := s.NewEchoMessage()
		m.Topic = topic
		return s.Send(m)
	}
	s.Connect()
	inside := on("in/\ufefft")
	echo := s.Echo(inside)
	s.Otherwise(testserver.Wrong(keepsBOM, expected, "the topic of the echo lacks it", echo, inside)).
		Expect(testserver.Message(echo).Topic).NotTo(Equal("out/t"))

	// Decoders strip it mostly at the start, where the topic no longer matches the subscription. The control shows
	// whether the application ignores such topics.
	control, leading := on("xin/t"), on("\ufeffin/t")
	s.Sync()
	for _, echo := range s.Echoes(leading) {
		s.Otherwise(testserver.Wrong(keepsBOM.InDoubt(), expected, "the application took the topic for in/t", echo,
			leading)).
			Expect(testserver.Message(echo).Topic == "out/t" && len(s.Echoes(control)) == 0).To(BeFalse())
	}
}
