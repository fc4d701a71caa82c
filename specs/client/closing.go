package client

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	closesOnTextFrame = judge.Must("accepts-text-frame", "MQTT-6.0.0-1", "MQTT-6.0.0-1")
	closesOnAuthFlags = judge.Must("accepts-wrong-flags", "", "MQTT-3.15.1-1")
	// That statement refers to section 4.13, where the client's DISCONNECT is a recommendation.
	reportsDisconnectFlags = judge.Should("accepts-disconnect-with-wrong-flags", "", "MQTT-3.14.1-1")
	// The application has asked to resume a Session, and can see the flag.
	closesOnUnknownSession = judge.Should("accepts-unknown-session", "", "MQTT-3.2.2-4")
	// The statement does not say which side closes.
	closesAfterError = judge.Should("open-after-server-error", "", "MQTT-4.13.2-1")
)

// invalidInput is a packet on which a client has to close the connection in MQTT 3.1.1. In MQTT 5.0 it should, and
// section 4.13.1 leaves the depth of its checking free.
type invalidInput struct {
	id, text string
	rule     rule
	packet   func(*server) wire.Packet
}

var (
	closesOnFlags = judge.Must("accepts-wrong-flags", "MQTT-2.2.2-2", "2.1.3-invalid-flags")
	invalidInputs = []invalidInput{
		{"3.3.1/qos-3", "a PUBLISH with QoS 3", judge.Must("accepts-qos-3", "MQTT-3.3.1-4", "3.3.1.2-qos-3"), withQoS3},
		{"2.1/flags/pubrel", "a PUBREL with the flag bits 0000", closesOnFlags, pubrelWithoutFlags},
		{"2.1/flags/suback", "a SUBACK with the flag bits 0010", closesOnFlags, nil},
		{
			"1.5/surrogate", "a Topic Name with a surrogate code point",
			judge.Must("accepts-ill-formed-utf-8", "MQTT-1.5.3-1", "1.5.4-ill-formed-utf8-malformed"),
			onTopic("in/t\xed\xa0\x80"),
		},
		{"1.5/nul", "a Topic Name with U+0000", judge.Must("accepts-nul", "MQTT-1.5.3-2", "1.5.4-nul-malformed"),
			onTopic("in/t\x00")},
		{"4.8/wildcard-in-topic", "a Topic Name with a wildcard", judge.Must("accepts-wildcard", "MQTT-4.8.0-1", ""),
			onTopic("in/t/+")},
		{"4.8/identifier-zero", "a PUBLISH with Packet Identifier 0",
			judge.Must("accepts-identifier-zero", "MQTT-4.8.0-1", ""), withID0},
		{
			"4.8/reserved-type", "a packet of the reserved type 0",
			judge.Must("accepts-reserved-type", "MQTT-4.8.0-1", "2.1.2-packet-type-0"),
			func(*server) wire.Packet { return wire.Frame{} },
		},
	}
)

func closing(c suite) {
	stays := append(needs(testserver.NeedsStay), provoking...)
	for _, input := range invalidInputs {
		if len(input.rule.Keys(c.version.Wire)) == 0 {
			continue
		}
		if c.v5() {
			input.rule = input.rule.InDoubt()
		}
		premise := stays
		if input.packet == nil {
			premise = needs(testserver.Receives(0), testserver.NeedsStart)
		}
		It("closes the connection after "+input.text, c.id(input.id), c.cites(input.rule), premise, c.play(input.play))
	}

	It("closes the connection after a WebSocket text frame", c.id("6/text-frame"), c.cites(closesOnTextFrame),
		stays, needs(testserver.NeedsWebSocket), c.play(func(s *server) {
			s.Connect()
			s.Barrier()
			s.MustClose(closesOnTextFrame, "the client closes the connection after a text frame",
				s.SendAsText(s.NewMessage(0)))
		}))

	if c.v5() {
		closingInV5(c)
	}
}

func (input invalidInput) play(s *server) {
	var trigger event
	if input.packet == nil {
		trigger = subackWithFlags(s)
	} else {
		s.Connect()
		s.Barrier()
		trigger = s.SendInvalid(input.packet(s))
	}
	s.MustClose(input.rule, "the client closes the connection after "+input.text, trigger)
}

func closingInV5(c suite) {
	stays := append(needs(testserver.NeedsStay), provoking...)
	It("closes the connection after AUTH with wrong flag bits", c.id("3.15/flags"), c.cites(closesOnAuthFlags), stays,
		c.play(invalidInput{
			text: "an AUTH with the flag bits 0001", rule: closesOnAuthFlags,
			packet: func(*server) wire.Packet { return wire.Frame{Type: wire.AUTH, Flags: 1} },
		}.play))

	It("reports a DISCONNECT with wrong flag bits as malformed", c.id("3.14/flags"), c.cites(reportsDisconnectFlags), stays,
		c.play(func(s *server) {
			s.Connect()
			trigger := s.SendInvalid(wire.Frame{Type: wire.DISCONNECT, Flags: 1})
			answer, _ := s.Await(trigger, s.Timeout, testserver.Is(wire.DISCONNECT))
			disconnect, _ := answer.Packet.(wire.Disconnect)
			s.Otherwise(s.Missing(reportsDisconnectFlags, "the client answers with DISCONNECT 0x81 (Malformed Packet)",
				testserver.Awaited{Type: wire.DISCONNECT, Detail: "with an error"}, s.Timeout, trigger)).
				Expect(disconnect.Code).To(BeNumerically(">=", 0x80))
		}))

	It("closes the connection if the server has a Session that the client does not know", c.id("3.2.2/unknown-session"),
		c.cites(closesOnUnknownSession), stays, needs(testserver.NeedsStart), c.play(func(s *server) {
			s.Accept()
			s.MustClose(closesOnUnknownSession,
				"a client without Session State closes the connection after Session Present 1", s.Admit(true))
		}))

	const expected = "the connection is closed after a Reason Code of 0x80 or above"
	It("closes the connection after a CONNACK with an error", c.id("4.13/refused"), c.cites(closesAfterError), stays,
		c.play(func(s *server) {
			const serverBusy = 0x89
			s.Accept()
			s.MustClose(closesAfterError, expected, s.SendLast(wire.Connack{Code: serverBusy}))
		}))

	It("closes the connection after a DISCONNECT with an error", c.id("4.13/disconnected"), c.cites(closesAfterError), stays,
		c.play(func(s *server) {
			const serverShuttingDown = 0x8b
			s.Connect()
			s.MustClose(closesAfterError, expected,
				s.SendLast(wire.Disconnect{Code: serverShuttingDown, Properties: wire.Properties{}}))
		}))
}

func withQoS3(s *server) wire.Packet {
	m := s.NewMessage(1)
	m.QoS = 3
	return m
}

func withID0(s *server) wire.Packet {
	m := s.NewMessage(1)
	m.ID = 0
	return m
}

func onTopic(topic string) func(*server) wire.Packet {
	return func(s *server) wire.Packet {
		m := s.NewMessage(0)
		m.Topic = topic
		return m
	}
}

// pubrelWithoutFlags continues a QoS 2 message if the client takes one, so that only the flags are wrong.
func pubrelWithoutFlags(s *server) wire.Packet {
	m := s.NewMessage(2)
	if s.Profile.Granted == 2 {
		stopAfterPubrec(s, m)
	}
	return wire.Frame{Type: wire.PUBREL, Body: wire.Body(wire.Ack{ID: m.ID}.Append(nil, s.Version))}
}

// subackWithFlags answers the client's first SUBSCRIBE with wrong flag bits.
func subackWithFlags(s *server) event {
	connect := s.Accept()
	s.Hold(wire.SUBSCRIBE)
	s.Admit(false)
	subscribe := awaitSubscribe(s, connect)
	suback := wire.Suback{ID: subscribe.ID}
	for _, subscription := range subscribe.Subscriptions {
		suback.Codes = append(suback.Codes, subscription.QoS)
	}
	return s.SendInvalid(wire.Frame{Type: wire.SUBACK, Flags: 2, Body: wire.Body(suback.Append(nil, s.Version))})
}

// awaitSubscribe returns the first SUBSCRIBE after a CONNECT.
func awaitSubscribe(s *server, connect event) wire.Subscribe {
	request, ok := s.Await(connect, 3*s.Timeout, testserver.Is(wire.SUBSCRIBE))
	if !ok {
		s.NeedConnection()
		s.GiveUp("the client did not subscribe")
	}
	return request.Packet.(wire.Subscribe)
}
