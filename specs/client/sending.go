package client

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	sendsPubrel    = judge.Must("no-pubrel", "MQTT-4.3.3-1", "MQTT-4.3.3-4")
	keepsWhileOpen = judge.Must("forgets-while-connected", "MQTT-4.1.0-2", "MQTT-4.1.0-1")
)

// Reason Codes that the server answers a PUBLISH with.
const (
	noMatchingSubscribers = 0x10
	notAuthorized         = 0x87
)

func sending(c suite) {
	for qos, rules := range [][]rule{1: {judge.FirstQoS1, judge.UnusedIDQoS1}, 2: {judge.FirstQoS2, judge.UnusedIDQoS2}} {
		if qos == 0 {
			continue
		}
		It(fmt.Sprintf("gives each message at QoS %d an unused Packet Identifier and DUP 0", qos),
			c.id(fmt.Sprintf("4.3.%d/send", qos+1)), c.cites(rules...), c.watches(judge.UnusedID),
			needs(testserver.Echoes(byte(qos))), c.play(func(s *server) {
				s.Connect()
				s.Hold(wire.PUBLISH)
				s.Publication(byte(qos))
				s.Offer(byte(qos), 3)
			}))
	}

	publishes2 := needs(testserver.Publishes(2))
	It("answers PUBREC with PUBREL, and not before", c.id("4.3.3/send-pubrel"), c.cites(sendsPubrel, judge.AwaitsPubrec),
		publishes2, c.play(func(s *server) {
			publish := inFlight(s, 2)
			s.Pause()
			pubrelFor(s, sendsPubrel, publish, 0)
		}))

	It("sends PUBREL packets in the order of the PUBREC packets", c.id("4.6/send-order"), c.cites(judge.PubrelOrder),
		needs(testserver.Echoes(2)), c.play(func(s *server) {
			several := severalInFlight(s, 2)
			s.Release()
			for _, publish := range several {
				s.Await(publish, s.Timeout, testserver.Acknowledges(wire.PUBREL, publish))
			}
		}))

	It("keeps an unacknowledged message for as long as it is connected", c.id("4.1/state-while-connected"),
		c.cites(keepsWhileOpen), publishes2, needs(testserver.NeedsStay), timing, c.play(func(s *server) {
			pubrelFor(s, sendsPubrel, inFlight(s, 2), 0)
			publish := s.Publication(2)
			s.Watch(2 * s.Timeout)
			// An application may cancel a message that takes too long.
			pubrelFor(s, keepsWhileOpen.InDoubt(), publish, 0)
		}))

	if !c.v5() {
		return
	}
	It("takes PUBREC 0x10 as a success", c.id("4.3.3/send-without-subscribers"), c.cites(sendsPubrel), publishes2,
		c.play(func(s *server) { pubrelFor(s, sendsPubrel, inFlight(s, 2), noMatchingSubscribers) }))

	It("does not retransmit while it is connected", c.id("4.4/no-resend-while-connected"), c.cites(judge.NoLiveResend),
		needs(testserver.Publishes(1), testserver.NeedsStay), timing, c.play(func(s *server) {
			inFlight(s, 1)
			s.Watch(3 * s.Timeout)
			s.NeedConnection()
		}))
}

// inFlight connects the client, and returns a PUBLISH of it that has no answer. Later ones get none either.
func inFlight(s *server, qos byte, properties ...wire.Property) event {
	s.Accept()
	s.Hold(wire.PUBLISH)
	s.Admit(s.Resumes(), properties...)
	s.Ready()
	return s.Publication(qos)
}

// severalInFlight is inFlight for as many echoes as the client sends without an answer, and at least two.
func severalInFlight(s *server, qos byte) []event {
	return furtherInFlight(s, inFlight(s, qos), burst-1)
}

// furtherInFlight has the client add echoes to a first one that has no answer, and returns them all.
func furtherInFlight(s *server, first event, count int) []event {
	s.Offer(testserver.Message(first).QoS, count)
	isFurther := func(e event) bool { return s.IsEcho(e) && !testserver.Message(e).Dup }
	if _, ok := s.Await(first, s.Timeout, isFurther); !ok {
		s.NeedConnection()
		s.End(record.Unsupported, "the client has only one message in flight at a time")
	}
	s.Pause()
	return append([]event{first}, s.Sent(first, isFurther)...)
}

// pubrelFor answers a withheld PUBLISH with PUBREC, and returns the client's PUBREL.
func pubrelFor(s *server, r rule, publish event, code byte) event {
	return s.Collect(pubrelDebt(s, r, publish, code))
}

// pubrelDebt answers a withheld PUBLISH with PUBREC, and returns the duty to send PUBREL.
func pubrelDebt(s *server, r rule, publish event, code byte) testserver.Debt {
	if early := s.Sent(publish, testserver.Acknowledges(wire.PUBREL, publish)); len(early) > 0 {
		s.GiveUp("the client sent PUBREL before PUBREC")
	}
	return owedPubrel(r, publish, s.Answer(publish, code))
}

// owedPubrel returns the duty to send PUBREL for a PUBLISH that the server has answered.
func owedPubrel(r rule, publish event, pubrec ...event) testserver.Debt {
	return testserver.Debt{
		Rule: r, Expected: "the client answers a successful PUBREC with PUBREL",
		Packet:   testserver.Awaited{Type: wire.PUBREL}.ForID(testserver.ID(publish)),
		Match:    testserver.Acknowledges(wire.PUBREL, publish),
		Triggers: append([]event{publish}, pubrec...),
	}
}
