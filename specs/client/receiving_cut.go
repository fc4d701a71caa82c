package client

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	// dropsPartialPacket is indexed by QoS.
	dropsPartialPacket = [3]rule{
		1: judge.Must("confused-by-partial-packet", "MQTT-4.3.2-2", "MQTT-4.3.2-4"),
		2: judge.Must("confused-by-partial-packet", "MQTT-4.3.3-2", "MQTT-4.3.3-8"),
	}
	repeatsPuback   = judge.Must("no-puback-for-retransmission", "MQTT-4.3.2-2", "MQTT-4.3.2-4")
	completesAgain  = judge.Must("no-pubcomp-after-reconnect", "MQTT-4.3.3-2", "MQTT-4.3.3-11")
	forgetsIncoming = judge.Must("delivers-message-of-lost-session", "", "MQTT-3.2.2-5")
	forgetsIDs      = judge.Should("drops-message-after-session-lost", "", "MQTT-3.2.2-5")
)

// receivingAcrossCuts closes the connection at each step of a message to the client. Where the server
// retransmits a packet that the client has answered, it acts as if the answer was lost with the connection.
func receivingAcrossCuts(c suite) {
	for qos := byte(1); qos <= 2; qos++ {
		receivingCutAt(c, qos)
	}
	qos1 := needs(testserver.Receives(1), testserver.NeedsSession)
	qos2 := needs(testserver.Receives(2), testserver.NeedsSession)
	echo := needs(testserver.NeedsEcho)

	It("acknowledges a QoS 1 message that is retransmitted after a reconnect", c.id("4.4/receive/qos1-after-publish"),
		c.cites(repeatsPuback), qos1, c.play(func(s *server) {
			s.Connect()
			m := testserver.Message(s.Deliver(s.NewMessage(1)))
			cutAndResume(s, "PUBACK")
			m.Dup = true
			s.AcknowledgedUnder(repeatsPuback, s.Send(m))
		}))

	It("delivers a QoS 2 message once that is retransmitted after a reconnect", c.id("4.4/receive/qos2-after-publish"),
		c.cites(repeatsPubrec, deliversOnce), qos2, c.play(func(s *server) {
			s.Connect()
			first := stopAfterPubrec(s, s.NewMessage(2))
			cutAndResume(s, "PUBREC")
			echoedOnce(s, first, retransmit(s, first))
		}))

	It("takes a message as new that has the Packet Identifier of a retransmitted and completed one",
		c.id("4.4/receive/qos2-reuse-after-retransmission"), c.cites(deliversTheNewOne), qos2, echo, c.play(func(s *server) {
			s.Connect()
			old := stopAfterPubrec(s, s.NewMessage(2))
			cutAndResume(s, "PUBREC")
			retransmit(s, old)
			s.Sync()
			takenAsNew(s, old, s.Deliver(withIDOf(s, old)), deliversTheNewOne, reusable[2])
		}))

	It("delivers a QoS 2 message whose PUBREL comes after a reconnect", c.id("4.4/receive/qos2-after-pubrec"),
		c.cites(completesAgain), c.watches(judge.StoresSession), qos2, echo, c.play(func(s *server) {
			s.Connect()
			delivery := stopAfterPubrec(s, s.NewMessage(2))
			cutAndResume(s, "")
			pubrel := release(s, delivery)
			echoedOnce(s, delivery, pubrel)
			if _, echoed := s.Await(delivery, s.Timeout, testserver.Carries(delivery)); !echoed {
				s.NeedConnection()
				s.Violate(s.Missing(judge.StoresSession,
					"the application gets a message for which the client has sent PUBREC",
					testserver.TheEcho, s.Timeout, delivery, pubrel))
			}
		}))

	It("answers a PUBREL that is retransmitted after a reconnect", c.id("4.4/receive/qos2-after-pubrel"),
		c.cites(completesAgain), qos2, c.play(func(s *server) {
			s.Connect()
			delivery := s.Deliver(s.NewMessage(2))
			cutAndResume(s, "PUBCOMP")
			echoedOnce(s, delivery, release(s, delivery))
		}))

	for _, step := range []struct {
		id, text string
		qos      byte
		stateful bool
		reach    func(*server, wire.Publish) event
	}{
		{"qos1-after-publish", "a QoS 1 PUBLISH", 1, false, (*server).Deliver},
		{"qos2-after-pubrec", "its PUBREC", 2, true, stopAfterPubrec},
		{"qos2-after-pubrel", "the server's PUBREL", 2, false, (*server).Deliver},
	} {
		cited := []rule{testserver.SendsPuback}
		if step.stateful {
			cited = append(cited, forgetsIncoming)
		}
		It("receives messages in a new Session, if the server loses the old one after "+step.text,
			c.id("3.2.2/receive-after-loss/"+step.id), c.cites(cited...),
			needs(testserver.Receives(step.qos), testserver.NeedsSession), c.play(func(s *server) {
				s.Connect()
				receiveAfterLoss(s, step.reach(s, s.NewMessage(step.qos)))
			}))
	}
}

func receivingCutAt(c suite, qos byte) {
	session := needs(testserver.Receives(qos), testserver.NeedsSession)
	It(fmt.Sprintf("receives a QoS %d message whose first transmission was cut off", qos),
		c.id(fmt.Sprintf("4.4/receive/qos%d-during-publish", qos)), c.cites(dropsPartialPacket[qos]),
		c.watches(judge.OwnDup),
		session, c.play(func(s *server) {
			s.Connect()
			s.Deliver(s.NewMessage(qos))
			s.Settle()
			m := s.NewMessage(qos)
			s.SendHalf(m)
			s.Pause()
			s.Cut()
			s.MustRead(dropsPartialPacket[qos], "the client reads a new connection from its first byte")
			s.Resume(nil)
			s.AcknowledgedUnder(dropsPartialPacket[qos],
				s.Send(s.NewMessage(qos))) // without DUP, which may be another fault
			s.MayClose()
			s.Settle()
			m.Dup = true
			again := s.Send(m)
			if s.AcknowledgedUnder([]rule{1: repeatsPuback, 2: repeatsPubrec}[qos], again); s.Profile.Echoes {
				s.Await(again, s.Timeout, testserver.Carries(again))
			}
		}))

	It(fmt.Sprintf("takes a QoS %d message as new after a reconnect, though it has DUP 1 and a used Packet Identifier", qos),
		c.id(fmt.Sprintf("4.4/receive/qos%d-after-completion", qos)), c.cites(reusable[qos]), session,
		needs(testserver.NeedsEcho),
		c.play(func(s *server) {
			s.Connect()
			old := s.Deliver(s.NewMessage(qos))
			s.Echo(old)
			cutAndResume(s, "next PUBLISH")
			m := withIDOf(s, old)
			m.Dup = true
			takenAsNew(s, old, s.Deliver(m), deliversTheNewOne, reusable[qos])
		}))
}

// cutAndResume closes the connection once the client is idle, and resumes the Session. lost names a packet that the
// server then treats as lost, or is "".
func cutAndResume(s *server, lost string) {
	s.Settle()
	s.Cut()
	if lost != "" {
		s.Note("the server acts as if the %s was lost with the connection", lost)
	}
	s.Resume(nil)
}

// release sends the PUBREL of a message from an earlier connection, waits for PUBCOMP, and returns the PUBREL.
func release(s *server, delivery event) event {
	s.MustAccept(completesAgain, "the client answers PUBREL with PUBCOMP")
	pubrel := s.Send(wire.Ack{Type: wire.PUBREL, ID: testserver.ID(delivery)})
	s.AcknowledgedUnder(completesAgain, pubrel)
	s.MayClose()
	return pubrel
}

// receiveAfterLoss sends a message with the Packet Identifier of an old one in a new Session.
func receiveAfterLoss(s *server, old event) {
	s.Settle()
	s.Cut()
	if s.Forget(); !s.Connected() {
		return // the client may refuse to go on
	}
	s.Ready()
	delivery := s.Deliver(withIDOf(s, old))
	if s.Profile.Echoes && s.Version == wire.V5 {
		takenAsNew(s, old, delivery, forgetsIncoming, forgetsIDs)
		return
	}
	if s.Sync(); s.Profile.Echoes && len(s.Echoes(delivery)) == 0 {
		s.Observe("3.2.2", "incoming-after-session-lost", "kept",
			"After Session Present 0 the client keeps its QoS 2 state, and drops a new message with an old identifier.")
	}
}
