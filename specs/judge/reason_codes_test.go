package judge

import (
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func coded(kind wire.Type, id uint16, code byte) wire.Ack {
	return wire.Ack{Type: kind, ID: id, Code: code}
}

func (s *stage) connectTo(limit wire.Property, options ...option) client {
	return s.open("c1", options...).get(wire.Connack{Properties: wire.Properties{limit}})
}

// falseCodes are the histories in which a Reason Code states what is not so.
var falseCodes = []violation{
	{"false-no-matching-subscribers - 3.4.2.1-puback-pubrec-code-10 warning", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 0)
		s.connect("c2").send(msg("m", 1)).triggers().get(coded(wire.PUBACK, 1, 0x10)).violates()
		sub.get(msg("m", 0))
	}},
	{"false-identifier-in-use - 3.4.2.1-puback-pubrec-code-91 warning", func(s *stage) {
		s.connect("c1").send(msg("m", 2)).triggers().get(coded(wire.PUBREC, 1, 0x91)).violates()
	}},
	{"false-identifier-in-use - 3.9.3-suback-code-91 warning", func(s *stage) {
		s.connect("c1").publishAs(9, msg("m", 2)).send(subscribeP).triggers().get(wire.Suback{ID: 9, Codes: []byte{0x91}}).violates()
	}},
	{"false-identifier-in-use - 3.11.3-unsuback-code-91 warning", func(s *stage) {
		c := s.connect("c1").send(wire.Unsubscribe{ID: 1, Filters: []string{topic}}).triggers()
		c.get(wire.Unsuback{ID: 1, Codes: []byte{0x91}}).violates()
	}},
	{"false-identifier-not-found - 3.6.2.1-pubrel-pubcomp-code-92 warning", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).triggers().get(coded(wire.PUBREL, 1, 0x92)).violates()
	}},
	{"false-quota-exceeded - 3.2.2.3.3-receive-maximum-offered warning", func(s *stage) {
		c := s.connect("c1", persistent).send(msg("m", 2)).get(ack(wire.PUBREC, 1)).cut().resume("c1")
		c.send(numbered(2, msg("n", 2))).triggers().get(coded(wire.PUBREC, 2, 0x97)).violates()
	}},
	{"false-packet-too-large - 3.14.2.1-disconnect-code-95 general warning", func(s *stage) {
		c := s.connectTo(number(wire.MaximumPacketSize, 200)).send(msg(strings.Repeat("m", 100), 0)).triggers()
		c.get(wire.Disconnect{Code: 0x95}).violates().ended()
	}},
	{"unanswered-pubcomp - MQTT-4.3.3-13 absence", func(s *stage) {
		c := s.connect("c1").send(msg("m", 2, number(wire.MessageExpiryInterval, 1))).get(ack(wire.PUBREC, 1))
		c.waitFor(3*time.Second, wire.PUBLISH).send(ack(wire.PUBREL, 1)).triggers().wait(wire.PUBCOMP).misses()
	}},
}

func TestAReasonCodeThatMayBeTrueIsAccepted(t *testing.T) {
	for name, play := range map[string]func(*stage){
		"0x10, and the subscription is later": func(s *stage) {
			m := retained(msg("m", 1))
			s.connect("c1").send(m).get(coded(wire.PUBACK, 1, 0x10)).subscribe(topic, 1).deliver(m)
		},
		"0x10, and access rules may withhold the message": func(s *stage) {
			s.connect("c1").subscribe(topic, 0).send(msg("m", 1)).get(coded(wire.PUBACK, 1, 0x10))
		},
		"0x91, and a message has the identifier": func(s *stage) {
			c := s.connect("c1").send(numbered(9, msg("m", 2))).get(ack(wire.PUBREC, 9))
			c.send(subscribeP).get(wire.Suback{ID: 9, Codes: []byte{0x91}})
		},
		"0x97, and nothing is in flight": func(s *stage) {
			s.connect("c1").publish(msg("m", 2)).send(msg("n", 2)).get(coded(wire.PUBREC, 1, 0x97))
		},
		"0x97, and the message is larger": func(s *stage) {
			c := s.connect("c1").send(msg("m", 2)).get(ack(wire.PUBREC, 1))
			c.send(numbered(2, msg(strings.Repeat("n", 100), 2))).get(coded(wire.PUBREC, 2, 0x97))
		},
		"0x97, and an earlier connection has filled the window": func(s *stage) {
			one := number(wire.ReceiveMaximum, 1)
			c := s.connectTo(one, persistent).send(msg("m", 2)).get(ack(wire.PUBREC, 1)).cut().open("c1", persistent)
			c.get(wire.Connack{Flags: 1, Properties: wire.Properties{one}}).send(numbered(2, msg("n", 2))).get(coded(wire.PUBREC, 2, 0x97))
		},
		"0x95, and the packet is too large": func(s *stage) {
			s.connectTo(number(wire.MaximumPacketSize, 99)).send(msg(strings.Repeat("m", 100), 0)).get(wire.Disconnect{Code: 0x95}).ended()
		},
		"0x95, and a large packet meets a limit that is not announced": func(s *stage) {
			s.connect("c1").send(msg(strings.Repeat("m", 10_000), 0)).get(wire.Disconnect{Code: 0x95}).ended()
		},
	} {
		s := &stage{version: wire.V5, nextID: 100}
		play(s)
		if found := Judge(s.history, s.profile()); len(found) > 0 {
			t.Errorf("%s: found %+v", name, found)
		}
	}
}
