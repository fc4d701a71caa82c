package judge

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// leftovers are histories in which the server shows state that it should not have.
var leftovers = []violation{
	{"session-present-ended - MQTT-4.1.0-2 absence general", func(s *stage) { s.connect("c1").cut().later().resume("c1").violates() }},
	{"delivery-after-session-end MQTT-3.1.2-6 MQTT-4.1.0-2 absence general", func(s *stage) {
		s.connect("c1").subscribe(topic, 0).leave().connect("c1", persistent).publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"delivery-of-earlier-message MQTT-3.3.1-12 MQTT-3.3.1-8 absence general", lookUp(plainly, msg("m", 1), msg("m", 1))},
	{"delivery-of-earlier-message MQTT-3.1.2-6 MQTT-3.1.2-4 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1))
		s.later().connect("c1").subscribe(topic, 1).deliver(msg("m", 1))
	}},
	{"retransmitted-after-acknowledgement - MQTT-4.4.0-1 absence general", func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.send(ack(wire.PUBACK, 1)).triggers().ping().later()
		sub.cut().resume("c1").get(dup(msg("m", 1))).violates()
	}},
	{"retransmitted-after-pubcomp - MQTT-4.4.0-1 absence general", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).send(wire.Ack{Type: wire.PUBCOMP, ID: 1, Code: 0x92}).triggers().ping().later()
		sub.cut().resume("c1").get(ack(wire.PUBREL, 1)).violates()
	}},
	{"retransmitted-after-newer MQTT-4.6.0-1 4.6-server-resend-order general warning", func(s *stage) {
		sub, pub := inFlight(s, 1)
		sub.cut()
		pub.publish(msg("n", 1))
		s.resume("c1").get(numbered(2, msg("n", 1))).triggers().get(dup(msg("m", 1))).violates()
	}},
	{"pubrel-without-pubrec MQTT-4.3.3-1 MQTT-4.3.3-3 general", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.cut().resume("c1").get(ack(wire.PUBREL, 1)).violates()
	}},
	{"pubrel-without-pubrec - MQTT-4.3.3-4 general", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x80}).get(ack(wire.PUBREL, 1)).violates()
	}},
	{"identifier-forgotten - MQTT-4.3.3-10 general", func(s *stage) {
		c := s.connect("c1", persistent).send(msg("m", 2)).get(ack(wire.PUBREC, 1)).triggers().cut().resume("c1")
		c.send(ack(wire.PUBREL, 1)).get(wire.Ack{Type: wire.PUBCOMP, ID: 1, Code: 0x92}).violates()
	}},
	{"dup-first MQTT-4.3.2-1 MQTT-4.3.2-2 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 1).leave().later().connect("c2").publish(msg("m", 1)).resume("c1").deliver(dup(msg("m", 1)))
	}},
	{"out-of-order MQTT-4.6.0-6 MQTT-4.6.0-5", func(s *stage) { // a new message overtakes the queue
		pub := s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1))
		sub := s.resume("c1")
		pub.publish(msg("n", 1))
		sub.deliver(msg("n", 1)).deliver(msg("m", 1))
	}},
	{"qos-too-high MQTT-3.8.4-3 MQTT-3.8.4-3 general", func(s *stage) {
		s.connect("c1").subscribe(topic, 1).subscribe(topic, 0).publish(msg("m", 1)).deliver(msg("m", 1))
	}},
	{"wrong-topic - 3.3.2.3.4-alias-change general", func(s *stage) {
		c := s.open("c1").get(wire.Connack{Properties: wire.Properties{number(wire.TopicAliasMaximum, 1)}}).subscribe(topic, 0)
		c.publish(msg("m", 0, alias)).publish(on("t/b", msg("n", 0, alias))).deliver(msg("n", 0))
	}},
	{"property-message-expiry-interval - MQTT-3.3.2-6 general", forward(0,
		msg("m", 0, number(wire.MessageExpiryInterval, 60)), msg("m", 0, number(wire.MessageExpiryInterval, 6)))},
	{"expired-message - MQTT-3.3.2-5 general", func(s *stage) { // it has waited for room
		c := s.connect("c1", with(number(wire.ReceiveMaximum, 1))).subscribe(topic, 1).publish(msg("m", 1)).get(msg("m", 1))
		c.publish(msg("n", 1, number(wire.MessageExpiryInterval, 1))).later()
		c.send(ack(wire.PUBACK, 1)).deliver(msg("n", 1, number(wire.MessageExpiryInterval, 0)))
	}},
	{"shared-twice - 4.8.2-one-member-gets-it general", func(s *stage) {
		one, other := group(s, 1)
		one.deliver(msg("m", 1))
		other.deliver(msg("m", 1)).ping()
		one.ping()
	}},
	{"will-after-disconnect MQTT-3.1.2-10 MQTT-3.1.2-10 general", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", persistent, will()).leave().resume("c2").cut()
		sub.deliver(msg("will", 1))
	}},
	{"will-after-return - MQTT-3.1.3-9 general", func(s *stage) { // when the delay is over
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", persistent, will(number(wire.WillDelayInterval, 5))).cut().resume("c2").later()
		sub.deliver(msg("will", 1))
	}},

	{"retained-too-often MQTT-3.8.4-4 MQTT-3.8.4-5 general", func(s *stage) {
		m := retained(msg("m", 2))
		s.connect("c1").publish(m).subscribeAll([]byte{0, 1}, wire.Subscription{Filter: topic}, elsewhere).deliver(retained(msg("m", 0))).deliver(retained(msg("m", 0)))
	}},
	{"retained-stale MQTT-3.3.1-7 MQTT-3.3.1-5 absence general", func(s *stage) {
		c := s.connect("c1").publish(retained(msg("m", 1))).wait(wire.PUBLISH).publish(retained(msg("n", 0))).ping()
		c.wait(wire.PUBLISH).subscribe(topic, 1).deliver(retained(msg("m", 1)))
	}},
	{"retain-flag MQTT-3.3.1-9 MQTT-3.3.1-12 absence general", func(s *stage) {
		s.connect("c1").subscribe(topic, 0).wait(wire.PUBLISH).publish(retained(msg("m", 0))).deliver(retained(msg("m", 0)))
	}},

	{"granted-above-request MQTT-3.8.4-5 MQTT-3.8.4-7 general", func(s *stage) { s.connect("c1").subscribeAll([]byte{2}, plainly).violates() }},
	{"granted-above-request MQTT-3.9.3-1 MQTT-3.9.3-1 general", func(s *stage) {
		s.connect("c1").subscribeAll([]byte{1, 0}, wire.Subscription{Filter: topic}, elsewhere).violates()
	}},
	{"granted-above-request MQTT-3.8.4-4 MQTT-3.8.4-5 general", func(s *stage) {
		s.connect("c1").subscribeAll([]byte{1, 1}, wire.Subscription{Filter: topic}, elsewhere).violates()
	}},
	{"closed-for-nothing - 4.13.2-error-acks-harmless absence general", func(s *stage) {
		c := s.connect("c1").subscribe(topic, 1).publish(msg("m", 1)).get(msg("m", 1))
		c.send(wire.Ack{Type: wire.PUBACK, ID: 1, Code: 0x80}).ended().violates()
	}},
	{"unsuback-denies-subscription - MQTT-3.11.3-1 general", func(s *stage) {
		c := s.connect("c1").subscribe(topic, 1).send(wire.Unsubscribe{ID: 1, Filters: []string{topic, "t/b"}}).triggers()
		c.get(wire.Unsuback{ID: 1, Codes: []byte{0x11, 0}}).violates()
	}},
	{"unsuback-denies-subscription - MQTT-3.10.4-1 general", func(s *stage) {
		c := s.connect("c1").subscribe(topic, 1).send(wire.Unsubscribe{ID: 1, Filters: []string{topic, "t/b"}}).triggers()
		c.get(wire.Unsuback{ID: 1, Codes: []byte{0x11, 0x11}}).violates()
	}},
	{"closed-for-nothing MQTT-3.1.2-24 3.1.2.10-other-packets-count absence general", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 0)
		c := s.connect("c2", func(p *wire.Connect) { p.KeepAlive = 2 })
		for _, payload := range []string{"m", "n", "o"} {
			s.now += time.Second
			c.publish(msg(payload, 0))
			sub.deliver(msg(payload, 0))
		}
		c.ended().violates()
	}},
	{"closed-for-nothing - MQTT-3.1.3-2 absence general", func(s *stage) {
		c := s.connect("c1")
		s.connect("c2")
		c.get(wire.Disconnect{Code: 0x8e}).violates().ended()
	}},
	{"closed-for-nothing - MQTT-3.3.2-12 absence general", func(s *stage) {
		c := s.open("c1").get(wire.Connack{Properties: wire.Properties{number(wire.TopicAliasMaximum, 1)}})
		c.publish(msg("m", 0, alias)).get(wire.Disconnect{Code: 0x94}).violates().ended()
	}},
}
