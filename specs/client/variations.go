package client

import (
	"fmt"
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	judge "github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	acceptsEarlyPublish = judge.Must("rejects-publish-before-suback", "MQTT-4.3.2-2", "MQTT-4.3.2-4")
	acceptsIdentifiers  = judge.Must("fails-on-high-identifier", "MQTT-2.3.1-6", "MQTT-2.2.1-5")
	acceptsLongSuback   = judge.Must("rejects-suback-properties", "", "3.9.2.1-suback-properties")
	// The specification does not say how long a reasonable time is.
	awaitsPingresp = judge.Should("closes-before-pingresp", "3.1.2.10-no-pingresp", "3.1.2.10-no-pingresp")
)

// longAcknowledgement is a packet that the server may write in several forms.
type longAcknowledgement struct {
	id   string
	kind wire.Type
	qos  byte // of the exchange that has the packet
	rule rule
}

var longAcknowledgements = []longAcknowledgement{
	{"3.4", wire.PUBACK, 1, judge.Must("rejects-long-puback", "", "3.4.2.1-puback-short-form")},
	{"3.5", wire.PUBREC, 2, judge.Must("rejects-long-pubrec", "", "MQTT-4.3.3-4 3.5.2.1-pubrec-short-form")},
	{"3.6", wire.PUBREL, 2, judge.Must("rejects-long-pubrel", "", "MQTT-4.3.3-11 3.6.2.1-pubrel-short-form")},
	{"3.7", wire.PUBCOMP, 2, judge.Must("rejects-long-pubcomp", "", "3.7.2.1-pubcomp-short-form")},
}

// variations lets the server make its other legal choices of form, order, delay and Packet Identifier. Each check
// varies one thing, and also plays the usual choice as a control. A finding therefore names the choice.
func variations(c suite) {
	It("acknowledges messages with any Packet Identifier", c.id("2.2/any-identifier"), c.cites(acceptsIdentifiers),
		needs(testserver.Receives(1)), c.play(receiveAnyIdentifier))

	It("accepts a message for a new subscription before SUBACK", c.id("3.8.4/publish-before-suback"),
		c.cites(acceptsEarlyPublish), needs(testserver.Receives(1), testserver.NeedsEcho, testserver.NeedsStart),
		c.play(func(s *server) {
			connect := s.Accept()
			s.Hold(wire.SUBSCRIBE)
			s.Admit(false)
			awaitSubscribe(s, connect)
			m := s.NewMessage(1)
			m.Topic = "in/t"
			receiveEarly(s, m)
		}))

	It("accepts a queued message straight after CONNACK", c.id("4.4/receive/queued-after-connack"),
		c.cites(acceptsEarlyPublish), needs(testserver.Receives(1), testserver.NeedsSession), c.play(func(s *server) {
			s.Connect()
			s.Barrier()
			s.Cut()
			s.ResumeAtOnce([]wire.Type{wire.SUBSCRIBE})
			receiveEarly(s, s.NewMessage(1))
		}))

	It("waits a moment for PINGRESP", c.id("3.13/late-pingresp"), c.cites(pings), c.watches(awaitsPingresp),
		needs(testserver.NeedsStay), timing, c.play(delayPingresp))

	if !c.v5() {
		return
	}
	for _, ack := range longAcknowledgements {
		premise := testserver.Echoes(ack.qos)
		if ack.kind == wire.PUBREL {
			premise = testserver.Receives(2)
		}
		It(fmt.Sprintf("accepts each form of %s", ack.kind), c.id(ack.id+"/each-form-of-"+strings.ToLower(ack.kind.String())),
			c.cites(ack.rule), needs(premise), provoking, c.play(ack.play))
	}

	It("accepts a SUBACK with properties", c.id("3.9/suback-with-properties"), c.cites(acceptsLongSuback),
		needs(testserver.Receives(1), testserver.NeedsStart), c.play(func(s *server) {
			s.Accept()
			if !s.UseForm(wire.SUBACK, testserver.WithProperties) {
				s.End(record.Unsupported, "the client's CONNECT allows no properties in SUBACK")
			}
			s.MustTolerate(acceptsLongSuback, "the client accepts a SUBACK with properties, and then acknowledges messages")
			s.Admit(false)
			s.Ready()
			s.Barrier()
		}))
}

// play runs one exchange with each form of the acknowledgement. The shortest form is the control.
func (ack longAcknowledgement) play(s *server) {
	s.Connect()
	ack.exchange(s, testserver.SendsPubcomp, sendsPubrel)
	for _, form := range []testserver.Form{testserver.WithCode, testserver.WithLength, testserver.WithProperties} {
		if s.UseForm(ack.kind, form) {
			s.MustTolerate(ack.rule, fmt.Sprintf("the client accepts a %s %s", ack.kind, form))
			ack.exchange(s, ack.rule, ack.rule)
		}
	}
	s.MayClose()
	if ack.kind == wire.PUBACK && s.Profile.Persistent && s.Profile.Reconnects {
		resumeAfterAnswers(s) // a client that has ignored a PUBACK retransmits its message now
	}
}

// exchange completes an exchange that has the acknowledgement. A missing PUBCOMP or PUBREL violates the given rule.
func (ack longAcknowledgement) exchange(s *server, pubcomp, pubrel rule) {
	if ack.kind == wire.PUBREL {
		s.Hold(wire.PUBREC)
		pubrec := s.Acknowledged(s.Send(s.NewMessage(2)))
		s.AcknowledgedUnder(pubcomp, s.Answer(pubrec, 0))
	} else {
		s.Hold(wire.PUBLISH)
		publish := s.Publication(ack.qos)
		if ack.qos == 2 {
			pubrelFor(s, pubrel, publish, 0)
		}
	}
	s.Release()
	s.Barrier()
	s.NeedConnection()
}

// receiveEarly sends a QoS 1 message, and only then any SUBACK that is withheld.
func receiveEarly(s *server, m wire.Publish) {
	const expected = "the client acknowledges a message that arrives before SUBACK"
	s.MustTolerate(acceptsEarlyPublish, expected)
	delivery := s.Send(m)
	s.Release()
	debt := testserver.AckDebt(delivery)
	if _, acknowledged := s.Await(delivery, s.Timeout, debt.Match); !acknowledged {
		s.Barrier() // the control: a later message is acknowledged
	}
	debt.Rule, debt.Expected = acceptsEarlyPublish, expected
	s.Collect(debt)
	s.Barrier()
}

// receiveAnyIdentifier uses the Packet Identifiers at which a byte or a signed number overflows, in no rising order.
func receiveAnyIdentifier(s *server) {
	s.Connect()
	for qos := byte(1); qos <= s.Profile.Granted; qos++ {
		s.MayClose()
		s.Deliver(s.NewMessage(qos))
		s.Settle()
		s.MustTolerate(acceptsIdentifiers, "the client accepts each Packet Identifier from 1 to 65535")
		for _, id := range []uint16{0xffff, 0x100, 0x8000, 0xff, 0x7fff} {
			m := s.NewMessage(qos)
			m.ID = id - uint16(qos-1) // a client that remembers used identifiers fails another check
			delivery := s.Send(m)
			s.AcknowledgedUnder(acceptsIdentifiers, delivery)
			s.Completed(delivery)
			s.Settle()
		}
	}
}

// delayPingresp answers a PINGREQ after a tenth of the Keep Alive, and after a second at most.
func delayPingresp(s *server) {
	seconds, connect := connectWithKeepAlive(s)
	s.Hold(wire.PINGREQ)
	debt := pingDebt(s, pings, seconds, connect)
	if _, pinged := s.Await(s.Latest(), debt.Wait, testserver.Is(wire.PINGREQ)); !pinged {
		s.End(record.Skip, "it needs a client that sends PINGREQ")
	}
	delay := min(time.Second, time.Duration(seconds)*time.Second/10)
	s.MustTolerate(awaitsPingresp, fmt.Sprintf("the client waits at least %s for PINGRESP", delay))
	s.Watch(delay)
	s.Release()
	s.Pause()
	s.NeedConnection()
}
