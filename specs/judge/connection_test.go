package judge

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connections are the histories about Sessions, answers and closes.
var connections = []violation{
	{"valid-connect-refused - MQTT-3.1.4-5", func(s *stage) {
		s.connect("c1")
		s.open("c2").triggers().get(wire.Connack{Code: 0x81}).violates()
	}},
	{"will-properties-refused - 3.1.3.2-will-properties-forwarded absence warning", func(s *stage) {
		s.connect("c1")
		s.open("c2", will(contentType)).triggers().ended().misses()
	}},
	{"session-present-unknown MQTT-3.2.2-3 MQTT-3.2.2-3", func(s *stage) { s.resume("c1").violates() }},
	{"session-present-ended MQTT-3.1.2-6 - absence general", func(s *stage) { s.connect("c1").leave().resume("c1").violates() }},
	{"session-lost MQTT-3.1.2-4 MQTT-3.1.2-23 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 0).leave().connect("c1", persistent).violates()
	}},
	{"session-lost 3.1.2.4-session-without-content MQTT-3.2.2-3 absence general", func(s *stage) {
		s.connect("c1", persistent).leave().connect("c1", persistent).violates().subscribe(topic, 0)
	}},
	{"session-present-denied MQTT-3.2.2-2 MQTT-3.2.2-3", func(s *stage) {
		c := s.connect("c1", persistent).subscribe(topic, 0).leave().connect("c1", persistent).violates()
		c.publish(msg("m", 0)).get(msg("m", 0)).triggers()
	}},
	{"takeover-ignored MQTT-3.1.4-2 MQTT-3.1.4-3 absence", func(s *stage) {
		old := s.connect("c1")
		s.connect("c1").triggers()
		old.wait(wire.DISCONNECT).ping().violates()
	}},
	{"keep-alive-ignored MQTT-3.1.2-24 MQTT-3.1.2-22 absence", func(s *stage) {
		s.connect("c1", func(p *wire.Connect) { p.KeepAlive = 2 }).triggers().waitFor(time.Minute, wire.DISCONNECT).ping().violates()
	}},
	{"will-missing MQTT-3.1.2-8 MQTT-3.1.2-8 absence general", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", will()).send(wire.Raw{0x30}).cut().triggers()
		sub.wait(wire.PUBLISH).misses()
	}},
	{"unanswered-connack MQTT-3.1.4-4 MQTT-3.1.4-5 absence general", func(s *stage) { s.open("c1").triggers().wait(wire.CONNACK).misses() }},
	{"unanswered-suback MQTT-3.8.4-1 MQTT-3.8.4-1 absence", func(s *stage) {
		s.connect("c1").send(subscribeP).triggers().send(wire.Pingreq{}).wait(wire.SUBACK).misses().wait(wire.PINGRESP)
	}},
	{"unanswered-unsuback MQTT-3.10.4-4 MQTT-3.10.4-4 absence", func(s *stage) {
		s.connect("c1").subscribe(topic, 0).send(wire.Unsubscribe{ID: 1, Filters: []string{topic}}).triggers().wait(wire.UNSUBACK).misses()
	}},
	{"unanswered-unsuback MQTT-3.10.4-5 MQTT-3.10.4-5 absence", func(s *stage) {
		s.connect("c1").send(wire.Unsubscribe{ID: 1, Filters: []string{topic}}).triggers().wait(wire.UNSUBACK).misses()
	}},
	{"unanswered-pingresp MQTT-3.12.4-1 MQTT-3.12.4-1 absence", func(s *stage) {
		s.connect("c1").send(wire.Pingreq{}).triggers().wait(wire.PINGRESP).misses()
	}},
	{"unanswered-puback MQTT-3.3.4-1 MQTT-3.3.4-1 absence", func(s *stage) { s.connect("c1").send(msg("m", 1)).triggers().wait(wire.PUBACK).misses() }},
	{"unanswered-pubrec MQTT-3.3.4-1 MQTT-3.3.4-1 absence", func(s *stage) { s.connect("c1").send(msg("m", 2)).triggers().wait(wire.PUBREC).misses() }},
	{"unanswered-pubcomp MQTT-4.3.3-2 MQTT-4.3.3-11 absence", func(s *stage) {
		s.connect("c1").send(msg("m", 2)).get(ack(wire.PUBREC, 1)).send(ack(wire.PUBREL, 1)).triggers().wait(wire.PUBCOMP).misses()
	}},
	{"unanswered-pubrel MQTT-4.3.3-1 MQTT-4.3.3-4 absence", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).triggers().wait(wire.PUBREL).misses()
	}},
	{"wrong-acknowledgement MQTT-3.3.4-1 MQTT-3.3.4-1", func(s *stage) {
		s.connect("c1").send(msg("m", 2)).triggers().get(ack(wire.PUBACK, 1)).violates().wait(wire.PUBREC)
	}},
	{"retransmission-refused - MQTT-4.3.3-10 warning", func(s *stage) {
		c := s.connect("c1", persistent).send(msg("m", 2)).get(ack(wire.PUBREC, 1)).cut().resume("c1")
		c.send(dup(msg("m", 2))).triggers().get(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x91}).violates()
	}},
	{"identifier-not-freed - MQTT-4.3.3-9", func(s *stage) {
		c := s.connect("c1").send(msg("m", 2)).get(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x97}).triggers()
		c.send(msg("n", 2)).get(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x91}).violates()
	}},
	{"closed-for-nothing MQTT-3.8.4-1 MQTT-3.8.4-1 absence", func(s *stage) { s.connect("c1").send(subscribeP).triggers().ended().violates() }},
	{"closed-for-nothing - MQTT-3.3.4-1 absence", func(s *stage) {
		s.connect("c1").send(msg("m", 1)).triggers().get(wire.Disconnect{Code: 0x82}).violates().ended()
	}},
	{"closed-for-nothing - MQTT-3.8.4-1 absence", func(s *stage) {
		s.connect("c1").send(subscribeAnywhere).triggers().get(wire.Disconnect{Code: 0x82}).violates().ended()
	}},
	{"closed-for-nothing - MQTT-3.3.2-12 absence general", func(s *stage) {
		alias := number(wire.TopicAlias, 1)
		c := s.open("c1").get(wire.Connack{Properties: wire.Properties{number(wire.TopicAliasMaximum, 1)}}).publish(msg("m", 1, alias))
		c.send(numbered(9, on("", msg("n", 1, alias)))).triggers().get(wire.Disconnect{Code: 0x82}).violates().ended()
	}},
	{"closed-for-nothing MQTT-4.1.0-2 MQTT-4.1.0-1 absence general", func(s *stage) { s.connect("c1").ended().violates() }},
	{"quota-raised-by-stray-acknowledgement - MQTT-3.3.4-9", func(s *stage) {
		sub := s.connect("c1", with(number(wire.ReceiveMaximum, 1))).subscribe(topic, 1)
		s.connect("c2").publish(msg("m", 1)).publish(msg("n", 1))
		sub.get(msg("m", 1)).send(ack(wire.PUBACK, 77)).triggers().get(numbered(2, msg("n", 1))).violates()
	}},
}
