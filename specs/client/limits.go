package client

import (
	"fmt"
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The application may have dropped the message, and no statement obliges a client to publish.
var forgetsSizeLimit = judge.Should("keeps-maximum-packet-size", "", "MQTT-3.2.2-15")

// limits announces a limit in CONNACK, and then sends a message whose echo would exceed it. The client may drop
// or change the echo, or close the connection.
func limits(c suite) {
	if !c.v5() {
		return
	}
	It("does not publish above the Maximum QoS", c.id("3.2.2/maximum-qos"), c.cites(judge.MaximumQoS),
		needs(testserver.Echoes(1)),
		provoking, c.play(func(s *server) {
			s.Connect(number(wire.MaximumQoS, 0))
			tempt(s, s.NewMessage(1))
		}))

	It("does not publish with RETAIN if that is not available", c.id("3.2.2/retain-available"),
		c.cites(judge.RetainAvailable),
		needs(testserver.NeedsEcho), provoking, c.play(func(s *server) {
			s.Connect(number(wire.RetainAvailable, 0))
			m := s.NewMessage(min(1, s.Profile.Granted))
			m.Retain = true
			tempt(s, m)
		}))

	It("does not publish above the Maximum Packet Size", c.id("3.2.2/maximum-packet-size"), c.cites(judge.MaximumPacketSize),
		needs(testserver.NeedsEcho), provoking, c.play(func(s *server) {
			const limit = 64
			s.Connect(number(wire.MaximumPacketSize, limit))
			m := s.NewMessage(min(1, s.Profile.Granted))
			m.Payload += strings.Repeat(testserver.Padding, limit)
			tempt(s, m)
		}))

	It("forgets the Maximum Packet Size of an earlier connection", c.id("3.2.2/maximum-packet-size-on-reconnect"),
		c.cites(forgetsSizeLimit), needs(testserver.NeedsEcho, testserver.NeedsReconnect), provoking,
		c.play(echoAfterSizeLimit))

	It("leaves optional properties out of packets that would be too large", c.id("3.4/optional-properties"),
		c.watches(judge.LeftOut(wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP, wire.DISCONNECT)...),
		needs(testserver.Receives(1), testserver.NeedsReconnect), provoking, c.play(optionalProperties))

	It("uses Topic Aliases only as far as the connection allows", c.id("3.3.2/send-alias"),
		c.watches(judge.AliasAllowed, judge.AliasWithinMaximum, judge.AliasPerConnection, judge.NonZeroAlias),
		needs(testserver.NeedsEcho, testserver.NeedsReconnect), provoking, c.play(sendAliases))

	It("retransmits a message with its Topic Name, not with an old Topic Alias", c.id("3.3.2/resend-without-alias"),
		c.watches(judge.AliasPerConnection), needs(testserver.Echoes(1), testserver.NeedsSession), provoking,
		c.play(func(s *server) {
			aliases := number(wire.TopicAliasMaximum, 2)
			s.Answer(inFlight(s, 1, aliases), 0) // which may set an alias
			if _, aliased := testserver.Message(s.Publication(1)).Properties.First(wire.TopicAlias); aliased {
				s.Cut()
				s.Await(s.Resume(nil, aliases), s.Timeout, testserver.Is(wire.PUBLISH))
			}
		}))
}

// tempt sends a message, and waits for an echo that need not come.
func tempt(s *server, m wire.Publish) {
	if m.QoS > 0 { // its acknowledgement shows that the client has read CONNACK
		s.Offer(m.QoS, 1)
	}
	if s.Connected() {
		delivery := s.Send(m)
		s.Await(delivery, s.Timeout, testserver.Carries(delivery))
	}
}

// echoAfterSizeLimit has the client echo a message of one size before and after a connection with a lower limit.
func echoAfterSizeLimit(s *server) {
	const limit = 64
	s.Connect()
	control, fits := longMessage(s, limit)
	if !fits || !isEchoed(s, s.Send(control)) {
		s.End(record.Unsupported, "the client does not echo a message of more than %d bytes", limit)
	}
	s.Settle()
	s.Cut()
	limited := s.Connect(number(wire.MaximumPacketSize, limit))
	s.Cut()
	unlimited := s.Connect()
	m, _ := longMessage(s, limit-1) // its number may have a digit more
	delivery := s.Send(m)
	s.Sync()
	needEcho(s, forgetsSizeLimit, "a CONNACK without a Maximum Packet Size sets no limit", delivery, limited, unlimited)
}

// optionalProperties lets the client show which of its packets have a Reason String or User Properties, and then
// announces a size that has room only for the echo.
func optionalProperties(s *server) {
	const limit = 32
	provoke := func(properties ...wire.Property) {
		s.Connect(properties...)
		for qos := byte(1); qos <= s.Profile.Granted; qos++ {
			s.Offer(qos, 1)
		}
		s.SendInvalid(withQoS3(s)) // which a client should answer with DISCONNECT
		if s.Watch(s.Timeout / 4); s.Connected() {
			s.Cut()
		}
	}
	provoke()
	mayBeTooLarge := testserver.Is(wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP, wire.DISCONNECT)
	if slices.ContainsFunc(s.Sent(event{}, mayBeTooLarge),
		func(e event) bool { return len(wire.PropertiesOf(e.Packet)) > 0 }) {
		provoke(number(wire.MaximumPacketSize, limit))
	}
}

// sendAliases has the client publish on more topics than it has aliases, and then on the same ones after reconnects.
func sendAliases(s *server) {
	const aliases = 2
	publishOn := func(topics ...int) {
		for _, n := range topics {
			m := s.NewMessage(min(1, s.Profile.Granted))
			m.Topic = fmt.Sprint("in/t", n)
			s.Echo(s.Deliver(m))
		}
		s.Settle()
	}
	s.Connect(number(wire.TopicAliasMaximum, aliases))
	publishOn(1, 1, 2, 2, 3, 3, 4, 4)
	usesAlias := func(e event) bool { return testserver.Message(e).Properties.Number(wire.TopicAlias, 0) > 0 }
	if len(s.Sent(event{}, usesAlias)) == 0 {
		return
	}
	for _, maximum := range []uint32{aliases, 0} {
		s.Cut()
		s.Connect(number(wire.TopicAliasMaximum, maximum))
		publishOn(4, 3, 2, 1)
	}
}
