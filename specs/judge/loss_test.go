package judge

import (
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// loses has a client subscribe, do something, and wait in vain.
func loses(filter string, then func(c client)) func(*stage) {
	return func(s *stage) {
		c := s.open("c1").get(wire.Connack{Properties: wire.Properties{number(wire.TopicAliasMaximum, 1)}}).subscribe(filter, 2)
		then(c)
		c.waitFor(time.Minute, wire.PUBLISH).misses()
	}
}

func publishesOn(name string) func(client) {
	return func(c client) { c.publish(on(name, msg("m", 1))) }
}

// notLookedUp has a client do something, and a later one subscribe in vain.
func notLookedUp(first func(c client)) func(*stage) {
	return func(s *stage) {
		s.retains = true
		first(s.connect("c1"))
		s.later().connect("c3").subscribe(topic, 1).wait(wire.PUBLISH).misses()
	}
}

func (c client) subscribeAll(codes []byte, list ...wire.Subscription) client {
	return c.send(wire.Subscribe{ID: 9, Subscriptions: list}).get(wire.Suback{ID: 9, Codes: codes})
}

var (
	alias     = number(wire.TopicAlias, 1)
	elsewhere = wire.Subscription{Filter: "t/b", QoS: 1}
)

func retainedWill(p *wire.Connect) {
	will()(p)
	p.Will.Retain = true
}

// losses are messages that do not come, by what is special about them.
var losses = []violation{
	{"lost-message 4.7.1.2-hash-includes-parent 4.7.1.2-hash-includes-parent absence general", loses("t/a/#", publishesOn(topic))},
	{"lost-message 4.7.1-wildcards-combined 4.7.1-wildcards-combined absence general", loses("t/+/#", publishesOn("t/a/b"))},
	{"lost-message 4.7.1.1-empty-levels 4.7.1.1-empty-levels absence general", loses("t//a", publishesOn("t//a"))},
	{"lost-message MQTT-4.7.3-4 MQTT-4.7.3-4 absence general", loses("t/é", publishesOn("t/é"))},
	{"lost-message MQTT-3.3.1-10 MQTT-3.3.1-6 absence general", loses(topic, func(c client) { c.publish(retained(msg("", 1))) })},
	{"lost-message - MQTT-3.3.2-12 absence general", loses(topic, func(c client) { c.publish(msg("m", 1, alias)) })},
	{"lost-message - 4.9-quota-pubrec-error absence general", loses(topic, func(c client) {
		c.publish(msg("m", 2)).get(msg("m", 2)).send(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x80}).publish(msg("n", 1))
	})},
	{"lost-message - 3.3.2.3.4-alias-change absence general", loses(topic, func(c client) {
		c.publish(on("t/b", msg("m", 1, alias))).publish(msg("n", 0, alias)).publish(on("", msg("o", 1, alias)))
	})},
	{"lost-message MQTT-4.3.2-2 MQTT-4.3.2-5 absence general", loses(topic, func(c client) {
		c.publishAs(1, msg("m", 1)).deliver(msg("m", 1)).publishAs(1, msg("n", 1))
	})},
	{"lost-message MQTT-4.3.3-2 MQTT-4.3.3-12 absence general", loses(topic, func(c client) {
		c.publishAs(1, msg("m", 2)).deliver(msg("m", 2)).publishAs(1, msg("n", 2))
	})},
	{"lost-message - MQTT-4.3.3-9 absence general", loses(topic, func(c client) {
		c.send(msg("m", 2)).get(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x97}).publishAs(1, msg("n", 2))
	})},
	{"lost-message MQTT-3.8.4-3 MQTT-3.8.4-4 absence general", loses(topic, func(c client) { c.publish(msg("m", 1)).subscribe(topic, 1) })},
	{"lost-message MQTT-3.10.4-1 MQTT-3.10.4-1 absence general", loses(topic, func(c client) { c.unsubscribe("t/+").publish(msg("m", 1)) })},
	{"lost-message MQTT-3.8.4-4 MQTT-3.8.4-5 absence general", loses("t/c", func(c client) {
		c.subscribeAll([]byte{1, 1}, elsewhere, plainly).publish(msg("m", 1))
	})},
	{"lost-message - 4.9-quota-puback-error absence general", loses(topic, func(c client) {
		c.publish(msg("m", 1)).get(msg("m", 1)).send(wire.Ack{Type: wire.PUBACK, ID: 1, Code: 0x80}).publish(msg("n", 1, contentType))
	})},
	{"lost-message - MQTT-4.5.0-1 absence general", loses(topic, func(c client) { c.publish(msg("m", 1, number(wire.MessageExpiryInterval, 30))) })},
	{"lost-message MQTT-4.5.0-1 MQTT-4.5.0-1 absence general", loses(topic, func(c client) { // one of many
		for i := range 300 {
			if c.publish(msg(fmt.Sprint(i), 1)); i != 256 {
				c.deliver(msg(fmt.Sprint(i), 1))
			}
		}
	})},
	{"lost-message MQTT-4.5.0-1 MQTT-4.5.0-1 absence general", func(s *stage) { // and the client unsubscribes later
		s.connect("c1").subscribe(topic, 1).publish(msg("m", 1)).wait(wire.PUBLISH).misses().unsubscribe(topic).wait(wire.PUBLISH)
	}},
	{"lost-message - MQTT-3.1.2-25 absence general", func(s *stage) {
		c := s.connect("c1", with(number(wire.MaximumPacketSize, 100))).subscribe(topic, 1)
		c.publish(msg(fmt.Sprintf("%200d", 0), 1)).publish(msg("m", 1)).wait(wire.PUBLISH).misses()
	}},
	{"lost-message - MQTT-3.1.2-25 absence general", func(s *stage) { // it fits exactly
		m := msg(fmt.Sprintf("%90d", 0), 1)
		c := s.connect("c1", with(number(wire.MaximumPacketSize, uint32(len(wire.Bytes(wire.V5, m)))))).subscribe(topic, 1)
		c.publish(msg("m", 1)).deliver(msg("m", 1)).publish(m).wait(wire.PUBLISH).misses()
	}},
	{"lost-message - MQTT-3.8.4-3 absence general", func(s *stage) { // the old No Local was kept
		c := s.connect("c1").subscribeWith(wire.Subscription{Filter: topic, QoS: 1, NoLocal: true})
		c.subscribe(topic, 1).subscribe(topic, 1).publish(msg("m", 1)).wait(wire.PUBLISH).misses()
	}},
	{"lost-message MQTT-4.5.0-1 MQTT-4.5.0-1 absence general", func(s *stage) { // a limit on bytes needs no resume
		large := msg(string(make([]byte, 70000)), 1)
		c := s.connect("c1", persistent).subscribe(topic, 1).leave().resume("c1")
		s.connect("c2").publish(large).publish(msg("m", 1))
		c.deliver(large).wait(wire.PUBLISH).misses()
	}},
	{"lost-on-resume MQTT-3.1.2-4 MQTT-3.1.2-5 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 1).leave().resume("c1").publish(msg("m", 1)).wait(wire.PUBLISH).misses()
	}},
	{"lost-on-resume MQTT-3.1.2-5 MQTT-4.5.0-1 absence general", func(s *stage) { // the will has been published
		offline := s.connect("c1", persistent).subscribe(topic, 1).leave()
		watcher := s.connect("c2").subscribe(topic, 1)
		s.connect("c3", will()).cut()
		watcher.deliver(msg("will", 1)).ping().later()
		offline.resume("c1").wait(wire.PUBLISH).misses()
	}},

	{"overlap-qos MQTT-3.3.5-1 MQTT-3.3.4-2 absence general", loses("t/#", func(c client) {
		c.subscribe(topic, 0).publish(msg("m", 2)).deliver(msg("m", 0))
	})},
	{"overlap-identifier - MQTT-3.3.4-4 absence general", loses("t/#", func(c client) {
		c.subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7)).publish(msg("m", 1)).deliver(msg("m", 1))
	})},
	{"overlap-identifier - MQTT-3.3.4-5 absence general", loses("t/#", func(c client) {
		c.subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7)).publish(msg("m", 1)).deliver(msg("m", 1)).deliver(msg("m", 1))
	})},

	{"shared-lost - 4.8.2-one-member-gets-it absence general", func(s *stage) {
		one, other := group(s, 1)
		one.wait(wire.PUBLISH)
		other.wait(wire.PUBLISH).misses()
	}},
	{"shared-lost - MQTT-3.1.2-25 absence general", func(s *stage) {
		c := s.connect("c1", with(number(wire.MaximumPacketSize, 100))).subscribe(shared, 1)
		c.publish(msg(fmt.Sprintf("%200d", 0), 1)).publish(msg("m", 1)).wait(wire.PUBLISH).misses()
	}},
	{"shared-lost - 4.8.2-groups-independent absence general", loses(shared, func(c client) {
		c.connect("c2").subscribe("$share/h/"+topic, 1).publish(msg("m", 1)).deliver(msg("m", 1))
	})},
	{"shared-lost - 4.8.2-shared-and-plain absence general", loses(shared, func(c client) {
		c.connect("c2").subscribe(topic, 1).publish(msg("m", 1)).deliver(msg("m", 1))
	})},
	{"shared-lost - 4.8.2-leave-on-session-end absence general", loses(shared, func(c client) {
		c.connect("c2").subscribe(shared, 1).leave().later()
		c.publish(msg("m", 1))
	})},
	{"not-sent-again - MQTT-4.8.2-4 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(shared, 2).publish(msg("m", 2)).get(msg("m", 2)).cut().resume("c1").wait(wire.PUBLISH).misses()
	}},
	{"not-sent-again - MQTT-4.3.3-7 absence general", func(s *stage) {
		m := msg("m", 2, number(wire.MessageExpiryInterval, 1))
		s.connect("c1", persistent).subscribe(topic, 2).publish(m).get(m).cut().later().resume("c1").wait(wire.PUBLISH).misses()
	}},
	{"not-sent-again MQTT-3.10.4-3 MQTT-3.10.4-3 absence general", func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.unsubscribe(topic).cut().resume("c1").wait(wire.PUBLISH).misses()
	}},
	{"pubrel-not-sent-again MQTT-4.4.0-1 MQTT-4.4.0-1 absence", func(s *stage) { // the second of two
		sub, pub := inFlight(s, 2)
		pub.publish(msg("n", 2))
		sub.get(numbered(2, msg("n", 2))).triggers().send(ack(wire.PUBREC, 1)).send(ack(wire.PUBREC, 2)).get(ack(wire.PUBREL, 1)).get(ack(wire.PUBREL, 2))
		sub.cut().resume("c1").get(ack(wire.PUBREL, 1)).send(ack(wire.PUBCOMP, 1)).wait(wire.PUBREL).misses()
	}},

	{"will-missing 3.1.2.5-will-on-takeover - absence general", loses(topic, func(c client) { c.connect("c2", will()).connect("c2") })},
	{"will-missing - 3.1.4-takeover-will absence general warning", loses(topic, func(c client) { c.connect("c2", will()).connect("c2") })},
	{"will-missing - 3.1.4-takeover-will absence general warning", loses(shared, func(c client) { c.connect("c2", will()).connect("c2") })},
	{"will-missing 3.1.2.5-will-on-protocol-error 3.1.2.5-will-on-server-close absence general", loses(topic, func(c client) { c.connect("c2", will()).send(wire.Raw{0, 0}).ended() })},
	{"will-missing - MQTT-3.1.2-8 absence general", loses(topic, func(c client) { c.connect("c2", will()).send(wire.Disconnect{Code: 0x04}).ended() })},
	{"will-missing - MQTT-3.1.2-8 absence general", loses(topic, func(c client) {
		c.connect("c2", persistent, will(number(wire.WillDelayInterval, 5))).cut()
	})},

	{"retained-missing MQTT-3.3.1-6 MQTT-3.3.1-9 absence general", notLookedUp(func(c client) {
		c.publish(retained(msg("m", 1))).publish(on("t/a/b", retained(msg("", 1))))
	})},
	{"retained-missing MQTT-3.3.1-5 MQTT-3.3.1-5 absence general", notLookedUp(func(c client) {
		c.publish(retained(msg("", 1))).publish(retained(msg("m", 1)))
	})},
	{"retained-missing MQTT-3.3.1-12 MQTT-3.3.1-8 absence general", notLookedUp(func(c client) { c.publish(retained(msg("m", 1))).publish(msg("", 1)) })},
	{"retained-missing MQTT-3.1.2-17 MQTT-3.1.2-15 absence general", notLookedUp(func(c client) { c.connect("c2", retainedWill).connect("c2") })},
	{"retained-missing MQTT-3.8.4-3 MQTT-3.8.4-4 absence general", func(s *stage) {
		c := s.connect("c1").publish(retained(msg("m", 1))).wait(wire.PUBLISH).subscribe(topic, 1).deliver(retained(msg("m", 1)))
		c.subscribe(topic, 1).wait(wire.PUBLISH).misses()
	}},
}
