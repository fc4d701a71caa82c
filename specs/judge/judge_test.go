package judge

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/normative"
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

var (
	plainly     = wire.Subscription{Filter: topic, QoS: 1}
	subscribeP  = wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{plainly}}
	contentType = wire.Property{ID: wire.ContentType, Str: "text"}
)

// violation is a history for a rule. Want is the cause, the statements in 3.1.1 and 5.0
// (- where the history is not played), and the flags.
type violation struct {
	want string
	play func(s *stage)
}

var violations = []violation{
	{"valid-connect-refused - MQTT-3.1.4-5", func(s *stage) {
		s.connect("c1")
		s.open("c2").triggers().get(wire.Connack{Code: 0x81}).violates()
	}},
	{"will-properties-refused - 3.1.3.2-will-properties-forwarded absence warning", func(s *stage) {
		s.connect("c1")
		s.open("c2", will(contentType)).triggers().ended().misses()
	}},
	{"session-present-unknown MQTT-3.2.2-3 MQTT-3.2.2-3", func(s *stage) { s.resume("c1").violates() }},
	{"session-present-ended MQTT-3.1.2-6 - absence", func(s *stage) { s.connect("c1").leave().resume("c1").violates() }},
	{"session-lost MQTT-3.1.2-4 MQTT-3.1.2-23 absence general", func(s *stage) {
		s.connect("c1", persistent).subscribe(topic, 0).leave().connect("c1", persistent).violates()
	}},
	{"session-lost MQTT-3.2.2-2 MQTT-3.2.2-3 absence general", func(s *stage) { // it held nothing
		s.connect("c1", persistent).leave().connect("c1", persistent).violates()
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

	{"stray-delivery MQTT-3.3.2-3 MQTT-3.3.2-3", func(s *stage) { s.connect("c1").subscribe(topic, 0).deliver(on("t/b", msg("m", 0))) }},
	{"wrong-topic MQTT-3.3.2-3 MQTT-3.3.2-3 general", forward(0, msg("m", 0), on("t/b", msg("m", 0)))},
	{"unknown-message MQTT-4.5.0-1 MQTT-4.5.0-1 general", forward(0, msg("m", 0), msg("n", 0))},
	{"undue-delivery MQTT-3.3.2-3 MQTT-3.3.2-3", func(s *stage) { s.connect("c1").publish(msg("m", 0)).triggers().deliver(msg("m", 0)) }},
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
	{"qos2-again MQTT-4.3.3-1 MQTT-4.3.3-6", func(s *stage) {
		sub, _ := inFlight(s, 2)
		sub.send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).triggers().cut().resume("c1").get(dup(msg("m", 2))).violates()
	}},

	{"property-content-type - MQTT-3.3.2-20", forward(0, msg("m", 0, contentType), msg("m", 0))},
	{"property-content-type - 3.3.1.3-retained-properties-kept", lookUp(plainly, retained(msg("m", 1, contentType)), retained(msg("m", 1)))},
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
	{"subscription-identifier-missing - 3.8.4-subscription-ids-in-session general", func(s *stage) {
		s.connect("c1", persistent).subscribeWith(plainly, number(wire.SubscriptionIdentifier, 7)).leave().
			resume("c1").publish(msg("m", 0)).deliver(msg("m", 0))
	}},
	{"subscription-identifier-foreign - 3.3.4-subscription-id-foreign", forward(0, msg("m", 0), msg("m", 0, number(wire.SubscriptionIdentifier, 7)))},
	{"subscription-identifier-stale - 3.8.4-subscription-ids-removed absence", func(s *stage) {
		id := number(wire.SubscriptionIdentifier, 7)
		s.connect("c1").subscribeWith(plainly, id).subscribeWith(plainly).publish(msg("m", 0)).deliver(msg("m", 0, id))
	}},

	{"retain-flag MQTT-3.3.1-9 MQTT-3.3.1-12", forward(0, msg("m", 0), retained(msg("m", 0)))},
	{"retain-flag MQTT-3.3.1-12 MQTT-3.3.1-8", lookUp(plainly, msg("m", 1), retained(msg("m", 1)))},
	{"retain-flag-cleared - MQTT-3.3.1-13", func(s *stage) {
		s.connect("c1").subscribeWith(wire.Subscription{Filter: topic, RetainAsPublished: true}).publish(retained(msg("m", 0))).deliver(msg("m", 0))
	}},
	{"retained-without-flag MQTT-3.3.1-8 3.3.1.3-retained-flag-on-subscribe absence", lookUp(plainly, retained(msg("m", 1)), msg("m", 1))},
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
	{"will-before-delay - MQTT-3.1.2-8", func(s *stage) {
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

func summary(v Violation) string {
	text := v.Cause + " " + v.Statement
	for i, set := range []bool{v.Absence, v.General, v.Warning} {
		if set {
			text += " " + []string{"absence", "general", "warning"}[i]
		}
	}
	return text
}

func TestEachRuleFires(t *testing.T) {
	for _, k := range slices.Concat(violations, losses, leftovers) {
		words := strings.Fields(k.want)
		for i, v := range []wire.Version{wire.V311, wire.V5} {
			key := []string{"v311/", "v5/"}[i] + words[1+i]
			if words[1+i] == "-" {
				continue
			}
			t.Run(words[0]+" "+key, func(t *testing.T) {
				s := &stage{version: v, nextID: 100}
				k.play(s)
				found := Judge(s.history, s.profile())
				want := strings.Join(append([]string{words[0], key}, words[3:]...), " ")
				if len(found) != 1 || summary(found[0]) != want {
					t.Fatalf("found %+v, want %s", found, want)
				}
				if _, ok := normative.Lookup(key); !ok {
					t.Error("there is no such statement")
				}
				checkMarks(t, s, found[0])
			})
		}
	}
}

func checkMarks(t *testing.T, s *stage, v Violation) {
	t.Helper()
	triggers, last := v.Marks[:len(v.Marks)-1], v.Marks[len(v.Marks)-1]
	if last.Event != s.last.Event || last.Role != s.last.Role || (last.Role == wire.RoleMissing) != (last.Text != "" && last.Client != "") {
		t.Errorf("the last mark is %+v, want %+v", last, s.last)
	}
	if len(triggers) == 0 || s.trigger != 0 && !slices.Contains(triggers, wire.Mark{Event: s.trigger, Role: wire.RoleTrigger}) {
		t.Errorf("the triggers are %+v, want event %d among them", triggers, s.trigger)
	}
	if v.Expected == "" || v.Observed == "" || strings.Contains(v.Expected+v.Observed, "%!") {
		t.Errorf("expected %q, observed %q", v.Expected, v.Observed)
	}
}

// permitted has histories that look like violations and are none, in MQTT 5.0.
var permitted = map[string]func(s *stage){
	"nobody waited":      func(s *stage) { s.connect("c1").send(subscribeP).ping() },
	"the wait was short": func(s *stage) { s.connect("c1").send(subscribeP).waitFor(time.Second, wire.SUBACK) },
	"the answer was late": func(s *stage) {
		s.connect("c1").send(subscribeP).wait(wire.SUBACK).get(wire.Suback{ID: 9, Codes: []byte{1}})
	},
	"the client violated a rule": func(s *stage) {
		s.connect("c1").send(on("t/#", msg("m", 0))).send(subscribeP).wait(wire.SUBACK).ended()
	},
	"a packet is half sent": func(s *stage) { s.connect("c1").send(subscribeP).send(wire.Raw{0x30}).wait(wire.SUBACK) },
	"the server is full":    func(s *stage) { s.connect("c1").open("c2").get(wire.Connack{Code: 0x87}).ended().open("c3").ended() },
	"the server says why":   func(s *stage) { s.connect("c1").send(subscribeP).get(wire.Disconnect{Code: 0x97}).ended() },
	"another server":        func(s *stage) { s.openAt("mqtt://b", "c1").get(wire.Connack{}).send(subscribeP).wait(wire.SUBACK) },
	"another server's state": func(s *stage) {
		s.connect("c1", persistent).leave().openAt("mqtt://b", "c1", persistent).get(wire.Connack{})
	},
	"somebody else's Session": func(s *stage) { s.resume("other").deliver(msg("m", 1)) },
	"a message of the server": func(s *stage) { s.connect("c1").deliver(on("notices", msg("hello", 2))) },
	"PUBREL above the Maximum QoS": func(s *stage) {
		s.open("c1").get(wire.Connack{Properties: wire.Properties{number(wire.MaximumQoS, 1)}}).send(ack(wire.PUBREL, 9)).ended()
	},
	"a client that has stopped reading loses a message and its connection": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1).step(wire.Step{Kind: wire.StepStalled})
		s.connect("c2").publish(msg("m", 1))
		sub.wait(wire.PUBLISH).ended()
	},
	"frames that a server need not read": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2").step(wire.Step{Kind: wire.StepSent, Bytes: wire.Bytes(s.version, msg("m", 1)), Misframed: true}).wait(wire.PUBACK).ended()
		sub.deliver(msg("garbled", 1))
	},
	"a rejection was not read before the take-over": func(s *stage) {
		sub, _ := inFlight(s, 2)
		again := s.open("c1", persistent)
		sub.send(wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x80})
		again.get(wire.Connack{Flags: 1}).get(dup(msg("m", 2))).send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1))
	},
	"QoS 0 is lost": func(s *stage) { s.connect("c1").subscribe(topic, 1).publish(msg("m", 0)).wait(wire.PUBLISH) },
	"a window of one": func(s *stage) {
		sub, pub := inFlight(s, 1)
		pub.publish(msg("n", 1))
		sub.wait(wire.PUBLISH)
	},
	"a full queue": func(s *stage) {
		c := s.connect("c1").subscribe(topic, 1)
		for i := range 2 * leastQueue {
			c.publish(msg(fmt.Sprint(i), 1))
		}
		for i := range leastQueue {
			c.deliver(msg(fmt.Sprint(leastQueue+i), 1))
		}
		c.wait(wire.PUBLISH)
	},
	"a full retained store": func(s *stage) { s.connect("c1").publish(retained(msg("m", 1))).subscribe(topic, 1).wait(wire.PUBLISH) },
	"routed after PUBACK": func(s *stage) {
		s.connect("c1").publish(retained(msg("m", 1))).subscribe(topic, 1).deliver(msg("m", 1))
	},
	"looked up after SUBACK": func(s *stage) {
		s.connect("c1").subscribe(topic, 2).publish(retained(msg("m", 2))).deliver(msg("m", 2)).deliver(retained(msg("m", 2)))
	},
	"buffered before UNSUBSCRIBE": func(s *stage) {
		s.connect("c1").subscribe(topic, 1).publish(msg("m", 1)).unsubscribe(topic).deliver(msg("m", 1))
	},
	"a copy for each subscription": func(s *stage) {
		s.connect("c1").subscribe(topic, 2).subscribe("t/#", 2).publish(msg("m", 2)).deliver(msg("m", 2)).deliver(msg("m", 2))
	},
	"a malformed PUBLISH is forwarded": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 0)
		s.connect("c2").publish(msg("", 0, contentType)).connect("c3").send(wire.Frame{Type: wire.PUBLISH, Body: []byte("\x00\x03t/a")})
		sub.deliver(msg("", 0))
	},
	"the client retransmits on a live connection": func(s *stage) {
		inUse := wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x91}
		s.connect("c1").send(msg("m", 2)).get(ack(wire.PUBREC, 1)).send(dup(msg("m", 2))).get(inUse).send(dup(msg("m", 2))).get(inUse)
	},
	"a User Property is added": forward(0, msg("m", 0, user("a")), msg("m", 0, user("x"), user("a"))),
	"PUBACK was not read": func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.send(ack(wire.PUBACK, 1)).cut().resume("c1").get(dup(msg("m", 1)))
	},
	"the old connection is read after the take-over": func(s *stage) {
		old := s.connect("c1", persistent).subscribe(topic, 2)
		s.connect("c2").publish(msg("m", 2))
		c := s.resume("c1").get(dup(msg("m", 2))).send(ack(wire.PUBREC, 1)).get(ack(wire.PUBREL, 1)).send(ack(wire.PUBCOMP, 1))
		old.get(msg("m", 2)).ended()
		c.leave().resume("c1").wait(wire.PUBLISH)
	},
	"a member of the group is offline": func(s *stage) {
		s.connect("c1", persistent).subscribe(shared, 1).leave()
		s.connect("c2").subscribe(shared, 1).publish(msg("m", 1)).wait(wire.PUBLISH)
	},
	"the message may have expired": func(s *stage) {
		s.connect("c1").subscribe(topic, 1).publish(msg("m", 1, number(wire.MessageExpiryInterval, 3))).wait(wire.PUBLISH)
	},
	"the retained message is replaced at once by two clients": func(s *stage) {
		s.retains = true
		s.connect("c1").publish(retained(msg("m", 1))).connect("c2").publish(retained(msg("n", 1)))
		s.later().connect("c3").subscribe(topic, 1).deliver(retained(msg("m", 1))).wait(wire.PUBLISH)
	},
	"the client is back before its will is due": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2", persistent, will(number(wire.WillDelayInterval, 5))).cut().resume("c2")
		sub.waitFor(time.Minute, wire.PUBLISH)
	},
	"PUBREC comes again on resuming": func(s *stage) {
		c := s.connect("c1", persistent).send(msg("m", 2)).get(ack(wire.PUBREC, 1)).cut().resume("c1")
		c.get(ack(wire.PUBREC, 1)).send(ack(wire.PUBREL, 1)).get(ack(wire.PUBCOMP, 1)).wait(wire.PUBREC)
	},
	"a restart": func(s *stage) {
		s.connect("c1", persistent).leave().step(wire.Step{Kind: wire.StepRestarted}).connect("c1", persistent)
	},
	"the history is cut short": func(s *stage) {
		s.connect("c1").send(subscribeP).wait(wire.SUBACK)
		s.history.Truncated = true
	},
}

// The fuzzer's profile has no patience, and a time in which things take effect.
func TestAWillTakesEffectWithinSettle(t *testing.T) {
	p := profile
	p.Patience, p.Settle = 0, 2*time.Second
	for after, want := range map[time.Duration]int{time.Second: 0, 3 * time.Second: 1} {
		s := &stage{version: wire.V5}
		s.connect("c1", will()).cut()
		s.now += after
		s.connect("c2").subscribe(topic, 1).deliver(msg("will", 1))
		if got := Judge(s.history, p); len(got) != want {
			t.Errorf("a will reaches a subscription that is made %s after the close: %+v", after, got)
		}
	}
}

func TestPermittedBehaviourIsNotAccused(t *testing.T) {
	for name, play := range permitted {
		t.Run(name, func(t *testing.T) {
			s := &stage{version: wire.V5, nextID: 100}
			play(s)
			if found := Judge(s.history, s.profile()); len(found) > 0 {
				t.Errorf("%+v", found)
			}
		})
	}
}

// BenchmarkJudge shows that the time for each step does not grow with the history.
func BenchmarkJudge(b *testing.B) {
	shapes := map[string]func(s *stage, sub, pub client, i int){
		"messages": func(_ *stage, sub, pub client, i int) {
			m := on(fmt.Sprint("t/", i), msg(fmt.Sprint(i), 2))
			pub.publish(m)
			sub.deliver(m)
		},
		"subscriptions": func(_ *stage, sub, pub client, i int) {
			m := retained(msg(fmt.Sprint(i), 1))
			pub.publish(m)
			sub.subscribe(topic, 1).deliver(m).unsubscribe(topic)
		},
		"sessions": func(s *stage, _, pub client, i int) {
			sub := s.connect("c4").subscribe(topic, 1)
			pub.publish(msg(fmt.Sprint(i), 1))
			sub.deliver(msg(fmt.Sprint(i), 1)).leave()
		},
		"connections": func(s *stage, _, pub client, i int) {
			pub.publish(msg(fmt.Sprint(i), 1))
			s.resume("c3").subscribe(topic, 1).get(numbered(s.id(), msg(fmt.Sprint(i), 1))).cut()
		},
	}
	for name, round := range shapes {
		for _, rounds := range []int{100, 1000, 10000} {
			b.Run(fmt.Sprint(name, "/", rounds), func(b *testing.B) {
				s := &stage{version: wire.V5}
				sub, pub := s.connect("c1").subscribe("t/+", 2), s.connect("c2")
				s.connect("c3", persistent).cut()
				for i := range rounds {
					round(s, sub, pub, i)
				}
				for b.Loop() {
					Judge(s.history, profile)
				}
				b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*len(s.history.Steps)), "ns/step")
			})
		}
	}
}
