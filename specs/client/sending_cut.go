package client

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	// resendsPublish is indexed by QoS.
	resendsPublish = [3]rule{
		1: judge.Must("no-retransmission-of-publish", "MQTT-4.4.0-1 MQTT-4.3.2-1", "MQTT-4.4.0-1 MQTT-4.3.2-3"),
		2: judge.Must("no-retransmission-of-publish", "MQTT-4.4.0-1 MQTT-4.3.3-1", "MQTT-4.4.0-1 MQTT-4.3.3-3"),
	}
	resendsPubrel = judge.Must("no-retransmission-of-pubrel", "MQTT-4.4.0-1 MQTT-4.3.3-1", "MQTT-4.4.0-1 MQTT-4.3.3-5")
	// continuesExchange is for a client that owes either of the two.
	continuesExchange = judge.Must("no-retransmission-of-pubrel", "MQTT-4.4.0-1", "MQTT-4.4.0-1")
)

// withheld are the packets that get no answer on a connection that is going to be cut.
var withheld = []wire.Type{wire.PUBLISH, wire.PUBREL}

// sendingAcrossCuts closes the connection at each step of a message from the client.
func sendingAcrossCuts(c suite) {
	for qos := byte(1); qos <= 2; qos++ {
		sendingCutAt(c, qos)
	}
	session := needs(testserver.Publishes(2), testserver.NeedsSession)

	It("continues a QoS 2 message whose PUBREC it may not have read", c.id("4.4/send/qos2-after-pubrec"),
		c.cites(continuesExchange), session, c.play(func(s *server) {
			publish := inFlight(s, 2)
			s.Hold(withheld...)
			s.Answer(publish, 0)
			resent(s, continuesExchange, publish, testserver.Awaited{Type: wire.PUBLISH, Detail: "or PUBREL"})
		}))

	It("retransmits PUBREL, and not the PUBLISH, after each reconnect", c.id("4.4/send/qos2-after-pubrel"),
		c.cites(resendsPubrel, judge.NoPublishAfterRel), session, c.play(func(s *server) {
			publish := released(s)
			resent(s, resendsPubrel, publish, testserver.Awaited{Type: wire.PUBREL})
			resent(s, resendsPubrel, publish, testserver.Awaited{Type: wire.PUBREL})
		}))

	It("does not retransmit a completed QoS 2 message", c.id("4.4/send/qos2-after-pubcomp"),
		c.cites(judge.NoPublishAfterRel),
		session, c.play(func(s *server) {
			released(s)
			resumeAfterAnswers(s)
		}))

	It("drops its PUBREL if the server has lost the Session", c.id("3.2.2/send-after-loss/qos2-after-pubrel"),
		c.cites(afterLoss(c)), session, c.play(func(s *server) { sendAfterLoss(s, released(s)) }))

	It("begins each connection with CONNECT, and takes no message into another Session", c.id("3.1.2/reconnect"),
		c.cites(judge.ConnectFirst), c.watches(judge.DiscardsWhenClean, judge.StateByClientID),
		needs(testserver.Publishes(1), testserver.NeedsReconnect), c.play(func(s *server) {
			inFlight(s, 1)
			s.Cut()
			s.Connect()
			s.Watch(s.Timeout / 2)
		}))

	echoes1 := needs(testserver.Echoes(1), testserver.NeedsSession)
	It("gives a new message after a reconnect no Packet Identifier that is still in flight",
		c.id("4.4/send/new-message-after-resume"),
		c.cites(judge.UnusedID), echoes1, c.play(func(s *server) {
			inFlight(s, 1)
			s.Offer(1, 2)
			s.Cut()
			connack := s.Resume(withheld)
			s.Offer(1, 5)
			finishExchanges(s, connack)
		}))

	It("keeps an unacknowledged message through a reconnect that fails", c.id("4.4/send/after-failed-reconnect"),
		c.cites(resendsPublish[1]), echoes1, c.play(func(s *server) {
			publish := inFlight(s, 1)
			s.Cut()
			s.Accept()
			resent(s, resendsPublish[1], publish, testserver.Awaited{Type: wire.PUBLISH})
		}))

	It("retransmits messages of both QoS levels in their original order", c.id("4.6/resend-order/mixed"),
		c.cites(judge.ResendOrderAcrossQoS), echoes1, needs(testserver.Echoes(2)), c.play(func(s *server) {
			inFlight(s, 2)
			s.Offer(1, 1)
			s.Offer(2, 1)
			s.Cut()
			finishExchanges(s, s.Resume(withheld))
		}))

	if c.v5() { // MQTT 3.1.1 does not forbid this retransmission
		It("does not retransmit an acknowledged QoS 1 message", c.id("4.4/send/qos1-after-puback"),
			c.cites(judge.NoResendAfterAck),
			echoes1, c.play(func(s *server) {
				inFlight(s, 1)
				resumeAfterAnswers(s)
			}))
	}
}

func sendingCutAt(c suite, qos byte) {
	session := needs(testserver.Publishes(qos), testserver.NeedsSession)
	echo := needs(testserver.Echoes(qos))

	It(fmt.Sprintf("retransmits an unacknowledged QoS %d message after each reconnect", qos),
		c.id(fmt.Sprintf("4.4/send/qos%d-after-publish", qos)),
		c.cites(resendsPublish[qos], judge.DupOnResend, judge.SameID, judge.StoresSession), session,
		c.play(func(s *server) {
			publish := inFlight(s, qos)
			resent(s, resendsPublish[qos], publish, testserver.Awaited{Type: wire.PUBLISH})
			resent(s, resendsPublish[qos], publish, testserver.Awaited{Type: wire.PUBLISH})
		}))

	It(fmt.Sprintf("retransmits QoS %d messages in their original order", qos),
		c.id(fmt.Sprintf("4.6/resend-order/qos%d", qos)),
		c.cites(judge.ResendOrder), session, echo, c.play(func(s *server) {
			severalInFlight(s, qos)
			s.Cut()
			finishExchanges(s, s.Resume(nil))
		}))

	It(fmt.Sprintf("drops an unacknowledged QoS %d message if the server has lost the Session", qos),
		c.id(fmt.Sprintf("3.2.2/send-after-loss/qos%d-after-publish", qos)), c.cites(afterLoss(c)), session,
		c.play(func(s *server) { sendAfterLoss(s, inFlight(s, qos)) }))

	if c.v5() {
		It(fmt.Sprintf("does not retransmit a QoS %d message that the server has refused", qos),
			c.id(fmt.Sprintf("4.4/send/qos%d-refused", qos)), c.cites(judge.NoResendAfterNack), session, echo,
			c.play(func(s *server) {
				s.Answer(inFlight(s, qos), notAuthorized)
				resumeAfterAnswers(s)
			}))
	}
}

// released returns a QoS 2 PUBLISH of the client whose PUBREL has no answer.
func released(s *server) event {
	publish := inFlight(s, 2)
	s.Hold(withheld...)
	pubrelFor(s, sendsPubrel, publish, 0)
	s.Pause()
	return publish
}

// resent cuts the connection, resumes the Session, and waits for the client to continue a message. The judge
// decides whether it does so with the right packet.
func resent(s *server, r rule, publish event, packet testserver.Awaited) {
	s.Cut()
	s.Collect(resendDebt(s, r, publish, s.Resume(withheld), packet))
	s.Pause()
}

func resendDebt(s *server, r rule, publish, connack event, packet testserver.Awaited) testserver.Debt {
	if !s.IsEcho(publish) || s.MayBeBlocked() {
		r = r.InDoubt() // a device may have been restarted
	}
	id := testserver.ID(publish)
	continues := func(e event) bool {
		sameMessage := testserver.Carries(publish)(e) && (testserver.ID(e) == id || testserver.Message(e).Dup)
		return sameMessage || testserver.Acknowledges(wire.PUBREL, publish)(e)
	}
	return testserver.Debt{
		Rule: r, Expected: "the client retransmits an unacknowledged " + packet.String() + " when it resumes its Session",
		Packet: packet.ForID(id), Match: continues,
		Triggers: []event{publish, connack}, Wait: 2 * s.Timeout,
	}
}

// finishExchanges stops withholding answers, and collects all that the client owes for the echoes that it sent before
// it resumed its Session. None of those echoes may have had an answer.
func finishExchanges(s *server, connack event) {
	unanswered := s.Sent(event{}, func(e event) bool {
		return e.Conn < connack.Conn && s.IsEcho(e) && testserver.Message(e).QoS > 0
	})
	s.Release()
	for _, publish := range unanswered {
		qos := testserver.Message(publish).QoS
		again := s.Collect(resendDebt(s, resendsPublish[qos], publish, connack, testserver.Awaited{Type: wire.PUBLISH}))
		if qos == 2 && again.Type() == wire.PUBLISH {
			s.Collect(owedPubrel(sendsPubrel, again))
		}
	}
}

// resumeAfterAnswers sends the withheld answers, makes sure that the client has read them, and resumes the Session
// on a new connection.
func resumeAfterAnswers(s *server) {
	s.Release()
	s.Barrier()
	s.Cut()
	s.Resume(nil)
	s.Barrier()
}

// afterLoss returns the rule that binds a client after Session Present 0. In MQTT 3.1.1 it may keep its state, but
// has to go on acknowledging messages.
func afterLoss(c suite) rule {
	if c.v5() {
		return judge.DiscardsWhenLost
	}
	return testserver.SendsPuback
}

func sendAfterLoss(s *server, publish event) {
	s.Cut()
	connack := s.Forget()
	choice, value := "closes", "closes the connection"
	if s.Connected() {
		s.Ready()
		s.Barrier()
		choice, value = "discards", "discards its unacknowledged messages"
		if len(s.Sent(connack, testserver.Carries(publish))) > 0 {
			choice, value = "sends", "sends its unacknowledged messages again"
		}
	}
	if testserver.Message(publish).QoS == 1 {
		s.Observe("3.2.2", "outgoing-after-session-lost", choice, "After Session Present 0 the client "+value+".")
	}
}
