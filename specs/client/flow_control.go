package client

import (
	"cmp"
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	answersWithoutQuota = judge.Must("stalls-without-quota", "", "MQTT-3.3.4-8 MQTT-4.9.0-3")
	// The client may have counted handing the message to its queue as an attempt to send it.
	firstAfterQueueing = judge.FirstQoS1.InDoubt()
	// restoresQuota is indexed by QoS. The application may have stopped publishing after a refusal.
	restoresQuota = [3]rule{
		1: judge.Should("quota-not-restored", "", "4.9-quota-puback-error"),
		2: judge.Should("quota-not-restored", "", "4.9-quota-pubrec-error"),
	}
)

func receiveMaximum(n uint32) wire.Property { return number(wire.ReceiveMaximum, n) }

func flowControl(c suite) {
	if !c.v5() {
		return
	}
	for qos := byte(1); qos <= 2; qos++ {
		flowControlAt(c, qos)
	}

	It("retransmits within a Receive Maximum that is lower than before", c.id("4.9/lower-maximum-on-resume"),
		c.cites(judge.ReceiveMaximumOnResume, resendsPublish[1]),
		needs(testserver.Echoes(1), testserver.NeedsSession), provoking,
		c.play(func(s *server) {
			inFlight(s, 1)
			s.Offer(1, 2)
			s.Cut()
			connack := s.Resume(withheld, receiveMaximum(1))
			s.Await(connack, s.Timeout, testserver.Is(wire.PUBLISH))
			s.Watch(s.Timeout / 4)
			finishExchanges(s, connack)
		}))

	It("sends PUBREL while its send quota is used up", c.id("4.9/pubrel-without-quota"), c.cites(answersWithoutQuota),
		needs(testserver.Echoes(2)), provoking, c.play(func(s *server) {
			pubrelFor(s, sendsPubrel, inFlight(s, 2, receiveMaximum(2)), 0) // the control, with quota left
			s.Settle()
			several := furtherInFlight(s, s.Publication(2), 1)
			pubrelFor(s, answersWithoutQuota, several[0], 0)
		}))

	It("sends PUBREL ahead of a PUBLISH that waits for quota", c.id("4.9/pubrel-ahead-of-publish"),
		c.cites(answersWithoutQuota),
		needs(testserver.Echoes(1), testserver.Echoes(2)), provoking, c.play(func(s *server) {
			publish := inFlight(s, 2, receiveMaximum(2))
			s.Offer(1, 2)
			delayedByQuota(s, pubrelDebt(s, answersWithoutQuota, publish, 0))
		}))

	It("sends a message that has waited for quota with DUP 0 after a reconnect", c.id("4.9/queued-across-reconnect"),
		c.cites(firstAfterQueueing), needs(testserver.Echoes(1), testserver.NeedsSession), provoking,
		c.play(func(s *server) {
			inFlight(s, 1, receiveMaximum(1))
			queued := s.Send(s.NewMessage(1))
			s.Settle()
			s.Cut()
			connack := s.Resume(nil)
			if echo, ok := s.Await(queued, s.Timeout, testserver.Carries(queued)); ok && echo.Conn == connack.Conn {
				s.Otherwise(testserver.Wrong(firstAfterQueueing, "the first transmission of a message has DUP 0",
					"it has DUP 1, although the send quota had allowed no earlier one", echo, queued)).
					Expect(testserver.Message(echo).Dup).To(BeFalse())
			}
		}))

	It("acknowledges messages while its send quota is used up", c.id("4.9/puback-without-quota"),
		c.cites(answersWithoutQuota),
		needs(testserver.Echoes(1)), provoking, c.play(func(s *server) {
			connack := s.Connect(receiveMaximum(1))
			s.Hold(wire.PUBLISH)
			s.Offer(1, 1)
			debt := testserver.AckDebt(s.Send(s.NewMessage(1)))
			debt.Expected = "the client acknowledges a message although it cannot publish"
			debt.Triggers = append([]event{connack}, debt.Triggers...)
			delayedByQuota(s, debt)
		}))
}

func flowControlAt(c suite, qos byte) {
	echo := needs(testserver.Echoes(qos))
	It(fmt.Sprintf("keeps its QoS %d messages in flight within the Receive Maximum", qos),
		c.id(fmt.Sprintf("4.9/receive-maximum/qos%d", qos)), c.cites(judge.ReceiveMaximum, judge.InitialQuota), echo,
		provoking, c.play(func(s *server) {
			s.Connect(receiveMaximum(2))
			s.Hold([]wire.Type{1: wire.PUBLISH, 2: wire.PUBREL}[qos]) // a PUBREC does not restore the quota
			s.Publication(qos)
			s.Offer(qos, 2)
			s.Watch(s.Timeout / 4)
		}))

	It(fmt.Sprintf("publishes again after the server has refused its only QoS %d message in flight", qos),
		c.id(fmt.Sprintf("4.9/quota-after-refusal/qos%d", qos)), c.cites(restoresQuota[qos]), echo, provoking,
		c.play(func(s *server) {
			refusal := s.Answer(inFlight(s, qos, receiveMaximum(1)), notAuthorized)
			s.Hold()
			s.Pause()
			next := s.Deliver(s.NewMessage(qos))
			s.Collect(testserver.Debt{
				Rule: restoresQuota[qos], Expected: "an acknowledgement with an error restores the send quota",
				Packet: testserver.TheEcho, Match: testserver.Carries(next), Triggers: []event{refusal, next},
			})
		}))
}

// delayedByQuota warns if a packet comes only once the server has restored the send quota. The application may have
// blocked its library meanwhile, by waiting to publish.
func delayedByQuota(s *server, d testserver.Debt) {
	trigger, wait := d.Triggers[len(d.Triggers)-1], cmp.Or(d.Wait, s.Timeout)
	if _, inTime := s.Await(trigger, wait, d.Match); inTime {
		return
	}
	missing := s.Missing(answersWithoutQuota.InDoubt(), d.Expected, d.Packet, wait, d.Triggers...)
	s.Release()
	if _, ok := s.Await(trigger, wait, d.Match); !ok {
		s.NeedConnection()
		s.GiveUp("the client sent no %s, with or without send quota", d.Packet)
	}
	missing.Observed += "; it came after the server had restored the quota"
	s.Violate(missing)
}
