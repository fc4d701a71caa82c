package judge

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// forward has one client subscribe, another publish, and the first get something.
func forward(granted byte, sent, got wire.Publish) func(*stage) {
	return func(s *stage) {
		sub := s.connect("c1").subscribe(topic, granted)
		s.connect("c2").publish(sent)
		sub.deliver(got)
	}
}

// lookUp is forward with the subscription after the message.
func lookUp(options wire.Subscription, sent, got wire.Publish) func(*stage) {
	return func(s *stage) {
		s.connect("c2").publish(sent)
		s.now += 10 * time.Second
		s.connect("c1").subscribeWith(options).deliver(got)
	}
}

// inFlight leaves a client with a delivery that it has not acknowledged, under identifier 1.
func inFlight(s *stage, qos byte) (sub, pub client) {
	sub = s.connect("c1", persistent).subscribe(topic, qos)
	pub = s.connect("c2").publish(msg("m", qos))
	return sub.get(msg("m", qos)).triggers(), pub
}

func retransmitReversed(s *stage) {
	sub, pub := inFlight(s, 1)
	pub.publish(msg("n", 1))
	n := numbered(2, msg("n", 1))
	sub.get(n).cut().resume("c1").get(dup(n)).triggers().get(dup(msg("m", 1))).violates()
}

func group(s *stage, qos byte) (one, other client) {
	one, other = s.connect("c1").subscribe("$share/g/"+topic, qos), s.connect("c2").subscribe("$share/g/"+topic, qos)
	s.connect("c3").publish(msg("m", qos))
	return one, other
}

// deliveries are the histories about what subscribers get, and get again.
var deliveries = []violation{
	{"stray-delivery MQTT-3.3.2-3 MQTT-3.3.2-3", func(s *stage) { s.connect("c1").subscribe(topic, 0).deliver(on("t/b", msg("m", 0))) }},
	{"wrong-topic MQTT-3.3.2-3 MQTT-3.3.2-3 general", forward(0, msg("m", 0), on("t/b", msg("m", 0)))},
	{"unknown-message MQTT-4.5.0-1 MQTT-4.5.0-1 general", forward(0, msg("m", 0), msg("n", 0))},
	{"undue-delivery MQTT-3.3.2-3 MQTT-3.3.2-3", func(s *stage) { s.connect("c1").publish(msg("m", 0)).triggers().deliver(msg("m", 0)) }},
	{"delivery-despite-refusal MQTT-3.8.4-5 MQTT-3.8.4-7", func(s *stage) {
		s.connect("c2").publish(retained(msg("m", 0)))
		s.connect("c1").subscribeAll([]byte{0x80}, wire.Subscription{Filter: "t/#/b"}).deliver(retained(msg("m", 0)))
	}},
	{"delivery-despite-refusal MQTT-3.8.4-5 MQTT-3.8.4-7", func(s *stage) {
		s.connect("c1").subscribeAll([]byte{0x80}, plainly).publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"delivery-despite-refusal MQTT-3.8.4-5 MQTT-3.8.4-7 general", func(s *stage) {
		s.connect("c1").subscribe("t/b/+", 0).subscribeAll([]byte{0x80}, plainly).publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"wildcard-matches-dollar MQTT-4.7.2-1 MQTT-4.7.2-1", func(s *stage) {
		s.connect("c1").subscribe("+/a", 0).publish(on("$t/a", msg("m", 0))).deliver(on("$t/a", msg("m", 0)))
	}},
	{"delivery-after-unsubscribe MQTT-3.10.4-2 MQTT-3.10.4-2 absence", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 0).unsubscribe(topic).triggers().leave().resume("c1").publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"delivery-after-clean-start MQTT-3.1.2-6 MQTT-3.1.2-4 absence", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 0).leave().connect("c1").publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"no-local - MQTT-3.8.3-3", func(s *stage) {
		s.connect("c1").subscribeWith(wire.Subscription{Filter: topic, NoLocal: true}).publish(msg("m", 0)).triggers().deliver(msg("m", 0))
	}},
	{"qos-too-high MQTT-3.8.4-6 MQTT-3.8.4-8", forward(2, msg("m", 1), msg("m", 2))},
	{"qos-too-high MQTT-3.8.4-6 MQTT-3.8.4-8 general", func(s *stage) {
		s.connect("c1").subscribe(topic+"/#", 1).unsubscribe(topic+"/#").subscribe(topic, 0).publish(msg("m", 1)).deliver(msg("m", 1))
	}},
	{"qos-too-high MQTT-3.8.4-6 MQTT-3.8.4-8 general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 1).leave()
		s.connect("c1").subscribe(topic, 0).publish(msg("m", 1)).deliver(msg("m", 1))
	}},
	{"too-many-copies MQTT-3.8.4-6 MQTT-3.8.4-8 general warning", func(s *stage) {
		s.connect("c1").subscribe(topic, 0).publish(msg("m", 2)).get(msg("m", 0)).triggers().deliver(msg("m", 0))
	}},
	{"qos-too-low MQTT-3.8.4-6 MQTT-3.8.4-8", forward(2, msg("m", 1), msg("m", 0))},
	{"qos-too-high - MQTT-4.8.2-3", func(s *stage) {
		s.connect("c1").subscribe("$share/g/"+topic, 0).publish(msg("m", 1)).deliver(msg("m", 1))
	}},
	{"dup-first MQTT-4.3.2-1 MQTT-4.3.2-2", forward(1, msg("m", 1), dup(msg("m", 1)))},
	{"dup-first MQTT-3.3.1-3 MQTT-3.3.1-3", forward(1, dup(msg("m", 1)), dup(msg("m", 1)))},
	{"too-many-copies MQTT-4.3.3-2 MQTT-4.3.3-10", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 2)
		s.connect("c2", persistent).send(msg("m", 2)).cut().resume("c2").send(dup(msg("m", 2))).triggers().get(ack(wire.PUBREC, 1))
		sub.deliver(msg("m", 2)).deliver(msg("m", 2))
	}},
	{"qos2-again MQTT-4.3.3-1 MQTT-4.3.3-6 general", func(s *stage) {
		sub, pub := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).send(ack(wire.PUBCOMP, 1))
		pub.publish(retained(msg("r", 2)))
		sub.get(msg("r", 2)).send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).triggers().send(ack(wire.PUBCOMP, 1))
		sub.cut().resume("c1").get(dup(msg("r", 2))).violates()
	}},
	{"qos2-again MQTT-4.3.3-1 MQTT-4.3.3-6", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).triggers().cut().resume("c1").get(dup(msg("m", 2))).violates()
	}},

	{"property-content-type - MQTT-3.3.2-20", forward(0, msg("m", 0, contentType), msg("m", 0))},
	{"property-content-type - 3.3.1.3-retained-properties-kept general", lookUp(plainly, retained(msg("m", 1, contentType)), retained(msg("m", 1)))},
	{"property-content-type - 3.3.1.3-retained-properties-kept general", func(s *stage) {
		s.connect("c2", will(contentType), func(p *wire.Connect) { p.Will.Retain = true }).cut()
		s.later().connect("c1").subscribe(topic, 1).deliver(retained(msg("will", 1)))
	}},
	{"property-user-property - MQTT-3.3.2-17", forward(0, msg("m", 0, user("a"), user("a")), msg("m", 0, user("a")))},
	{"property-user-property - MQTT-3.3.2-18", forward(0, msg("m", 0, user("b"), user("a")), msg("m", 0, user("a"), user("b")))},
	{"property-message-expiry-interval - MQTT-3.3.2-6", lookUp(plainly,
		retained(msg("m", 1, number(wire.MessageExpiryInterval, 60))), retained(msg("m", 1, number(wire.MessageExpiryInterval, 60))))},
	{"expired-message - MQTT-3.3.2-5", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1, number(wire.MessageExpiryInterval, 1)))
		s.now += 10 * time.Second
		s.resume("c1").deliver(msg("m", 1, number(wire.MessageExpiryInterval, 0)))
	}},
	{"subscription-identifier-missing - MQTT-3.3.4-3", func(s *stage) {
		s.connect("c1").subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7)).publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"subscription-identifier-missing - MQTT-3.3.4-3", func(s *stage) { // whichever of the two messages it is
		sub := s.connect("c1").subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7))
		s.connect("c2").publish(msg("m", 0)).publish(msg("m", 0))
		sub.deliver(msg("m", 0))
	}},
	{"subscription-identifier-missing - 3.8.4-subscription-ids-in-session general", func(s *stage) {
		s.connect("c1", persistent).subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7)).leave().
			resume("c1").publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"subscription-identifier-foreign - 3.3.4-subscription-id-foreign", forward(0, msg("m", 0), msg("m", 0, number(wire.SubscriptionIdentifier, 7)))},
	{"subscription-identifier-stale - 3.8.4-subscription-ids-removed absence", func(s *stage) {
		id := number(wire.SubscriptionIdentifier, 7)
		s.connect("c1").subscribeWith(plainly, id).subscribeWith(plainly).publish(msg("m", 0)).deliver(msg("m", 0, id))
	}},
	{"subscription-identifier-stale - 3.8.4-subscription-ids-removed absence", func(s *stage) {
		id := number(wire.SubscriptionIdentifier, 7)
		s.connect("c2").publish(retained(msg("m", 1)))
		s.later().connect("c1").subscribeWith(plainly, id).deliver(retained(msg("m", 1, id))).subscribeWith(plainly).deliver(retained(msg("m", 1, id)))
	}},

	{"retain-flag MQTT-3.3.1-9 MQTT-3.3.1-12", forward(0, msg("m", 0), retained(msg("m", 0)))},
	{"retain-flag MQTT-3.3.1-12 MQTT-3.3.1-8", lookUp(plainly, msg("m", 1), retained(msg("m", 1)))},
	{"retain-flag-cleared - MQTT-3.3.1-13", func(s *stage) {
		s.connect("c1").subscribeWith(wire.Subscription{Filter: topic, RetainAsPublished: true}).publish(retained(msg("m", 0))).deliver(msg("m", 0))
	}},
	{"retained-without-flag MQTT-3.3.1-8 3.3.1.3-retained-flag-on-subscribe absence", lookUp(plainly, retained(msg("m", 1)), msg("m", 1))},
	{"subscription-identifier-missing - MQTT-3.3.4-3", func(s *stage) { // the Shared Subscription has no part in it
		m := retained(msg("m", 1))
		c := s.connect("c1").publish(m)
		c.subscribeWith(wire.Subscription{Filter: shared, QoS: 1}, number(wire.SubscriptionIdentifier, 1))
		c.subscribeWith(plainly, number(wire.SubscriptionIdentifier, 3)).deliver(m)
	}},
	// Without a pause, the message may have been forwarded late and with the wrong flag.
	{"retained-unwanted - MQTT-3.3.1-11 general", func(s *stage) {
		m := retained(msg("m", 1))
		s.connect("c2").publish(m)
		s.connect("c1").subscribeWith(wire.Subscription{Filter: topic, QoS: 1, RetainHandling: 2}).deliver(m)
	}},
	{"retained-empty MQTT-3.3.1-11 MQTT-3.3.1-7 general", func(s *stage) {
		m := retained(msg("", 1))
		s.connect("c2").publish(m)
		s.connect("c1").subscribe(topic, 1).deliver(m)
	}},
	{"retained-unwanted - MQTT-3.3.1-11", lookUp(wire.Subscription{Filter: topic, QoS: 1, RetainHandling: 2}, retained(msg("m", 1)), retained(msg("m", 1)))},
	{"retained-unwanted - MQTT-3.3.1-11 general", func(s *stage) {
		m := retained(msg("m", 1))
		s.connect("c2").publish(m)
		s.later().connect("c1", persistent).subscribeWith(wire.Subscription{Filter: topic, QoS: 1, RetainHandling: 2}).leave().resume("c1").deliver(m)
	}},
	{"retained-unwanted - MQTT-3.3.1-10", func(s *stage) {
		once, m := wire.Subscription{Filter: topic, QoS: 2, RetainHandling: 1}, retained(msg("m", 2))
		s.connect("c1").publish(m).subscribeWith(once).deliver(m).subscribeWith(once).deliver(m)
	}},
	{"retained-empty MQTT-3.3.1-11 MQTT-3.3.1-7", lookUp(plainly, retained(msg("", 1)), retained(msg("", 1)))},
	{"retained-stale MQTT-3.3.1-10 MQTT-3.3.1-6 absence", func(s *stage) {
		c := s.connect("c1").publish(retained(msg("m", 1))).publish(retained(msg("", 1)))
		c.wait(wire.PUBLISH).subscribe(topic, 1).deliver(retained(msg("m", 1)))
	}},
	{"retained-missing MQTT-3.3.1-6 MQTT-3.3.1-9 absence", func(s *stage) {
		lookUp(plainly, retained(msg("m", 1)), retained(msg("m", 1)))(s)
		s.connect("c3").subscribe(topic, 1).wait(wire.PUBLISH).misses()
	}},

	{"will-after-disconnect MQTT-3.14.4-3 MQTT-3.14.4-3", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", will()).send(wire.Disconnect{}).triggers().ended()
		sub.deliver(msg("will", 1))
	}},
	{"will-after-disconnect MQTT-3.14.4-3 MQTT-3.14.4-3 absence", func(s *stage) { // a reset may have overtaken it
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", will()).send(wire.Disconnect{}).triggers().cut()
		sub.deliver(msg("will", 1))
	}},
	{"will-while-connected MQTT-3.1.2-8 MQTT-3.1.2-8", func(s *stage) {
		s.connect("c1", will()).subscribe(topic, 1).deliver(msg("will", 1)).ping()
	}},
	{"will-before-delay - MQTT-3.1.2-8 absence general", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", with(number(wire.SessionExpiryInterval, 1)), will(number(wire.WillDelayInterval, 60))).
			send(wire.Disconnect{Code: 0x04, Properties: wire.Properties{number(wire.SessionExpiryInterval, 60)}}).ended()
		sub.deliver(msg("will", 1))
		s.later().resume("c2")
	}},
	{"will-before-delay - MQTT-3.1.2-8 absence", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", persistent, will(number(wire.WillDelayInterval, 60))).cut()
		sub.deliver(msg("will", 1))
	}},
	{"will-after-return - MQTT-3.1.3-9", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", persistent, will(number(wire.WillDelayInterval, 60))).cut().resume("c2")
		sub.deliver(msg("will", 1))
	}},
	{"will-missing MQTT-3.1.2-8 MQTT-3.1.2-8 absence", func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", will()).cut().triggers()
		sub.wait(wire.PUBLISH).misses()
	}},

	{"not-sent-again MQTT-4.4.0-1 MQTT-4.4.0-1 absence", func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.cut().resume("c1").wait(wire.PUBLISH).misses()
	}},
	{"pubrel-not-sent-again MQTT-4.4.0-1 MQTT-4.4.0-1 absence", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).cut().resume("c1").wait(wire.PUBREL).misses()
	}},
	{"retransmitted-with-new-identifier MQTT-4.4.0-1 MQTT-4.4.0-1", func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.cut().resume("c1").deliver(dup(msg("m", 1)))
	}},
	{"retransmitted-with-new-identifier MQTT-4.4.0-1 MQTT-4.4.0-1", func(s *stage) { // which frees the old identifier
		sub, pub := inFlight(s, 1)
		renumbered := dup(msg("m", 1))
		renumbered.ID = 2
		again := sub.cut().resume("c1").get(renumbered).violates().send(ack(wire.PUBACK, 2))
		pub.publish(msg("n", 1))
		again.get(msg("n", 1))
	}},
	{"retransmitted-with-new-identifier MQTT-4.4.0-1 MQTT-4.4.0-1 warning", func(s *stage) { // or published twice
		sub := s.connect("c1", persistent).subscribe(topic, 2)
		s.connect("c2", will(), func(p *wire.Connect) { p.Will.QoS = 2 }).cut()
		sub.get(msg("will", 2)).triggers().cut().resume("c1").get(numbered(2, msg("will", 2))).violates()
	}},
	{"retransmitted-without-dup MQTT-3.3.1-1 MQTT-3.3.1-1", func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.cut().resume("c1").get(msg("m", 1)).violates()
	}},
	{"identifier-in-flight MQTT-2.3.1-4 MQTT-2.2.1-4", func(s *stage) {
		sub, pub := inFlight(s, 1)
		sub = sub.cut().resume("c1")
		pub.publish(msg("n", 1))
		sub.get(msg("n", 1)).violates().send(ack(wire.PUBACK, 1)).get(dup(msg("m", 1)))
	}},
	{"out-of-order MQTT-4.6.0-6 MQTT-4.6.0-5", func(s *stage) {
		s.connect("c1").subscribe(topic, 0).publish(msg("m", 0)).triggers().publish(msg("n", 0)).deliver(msg("n", 0)).deliver(msg("m", 0))
	}},
	{"out-of-order MQTT-4.6.0-6 MQTT-4.6.0-5", func(s *stage) { // and the last that is overtaken is not lost
		c := s.connect("c1").subscribe(topic, 1).publish(msg("m", 0)).triggers().publish(msg("n", 0)).publish(msg("o", 1)).publish(msg("p", 1))
		c.deliver(msg("n", 0)).deliver(msg("m", 0)).get(msg("p", 1))
	}},
	{"retransmitted-out-of-order MQTT-4.6.0-1 -", retransmitReversed},
	{"retransmitted-out-of-order - 4.6-server-resend-order warning", retransmitReversed},
	{"lost-message MQTT-4.5.0-1 MQTT-4.5.0-1 absence", func(s *stage) {
		s.connect("c1").subscribe(topic, 1).publish(msg("m", 1)).triggers().publish(msg("n", 1)).wait(wire.PUBLISH).misses()
	}},
	{"lost-message 4.7.1.3-plus-one-level 4.7.1.3-plus-one-level absence general", func(s *stage) {
		s.connect("c1").subscribe("t/+", 1).publish(msg("m", 1)).publish(msg("n", 1)).get(msg("n", 1)).misses()
	}},
	{"lost-on-resume MQTT-3.1.2-5 MQTT-4.5.0-1 absence", func(s *stage) {
		pub := s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1)).triggers()
		sub := s.resume("c1")
		pub.publish(msg("n", 1))
		sub.deliver(msg("n", 1)).wait(wire.PUBLISH).misses()
	}},
	{"lost-on-resume MQTT-3.1.2-5 MQTT-4.5.0-1 absence general", func(s *stage) { // or overtaken, and late
		pub := s.connect("c1", persistent).subscribe(topic, 1).leave().connect("c2").publish(msg("m", 1))
		sub := s.resume("c1")
		pub.publish(msg("n", 1))
		sub.get(msg("n", 1)).misses()
	}},
	{"shared-twice - 4.8.2-one-member-gets-it", func(s *stage) {
		one, other := group(s, 2)
		one.deliver(msg("m", 2))
		other.deliver(msg("m", 2)).ping()
		one.ping()
	}},
	{"shared-after-refusal - MQTT-4.8.2-6", func(s *stage) {
		one, other := group(s, 1)
		one.get(msg("m", 1)).send(wire.Ack{Type: wire.PUBACK, ID: 1, Code: 0x80}).triggers()
		other.deliver(msg("m", 1)).ping()
		one.ping()
	}},
	{"shared-qos2-moved - MQTT-4.8.2-5 general", func(s *stage) {
		one, other := group(s, 2)
		one.get(msg("m", 2)).triggers().cut()
		other.deliver(msg("m", 2))
	}},
}
