package judge

import (
	"fmt"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// permitted has histories that look like violations and are none, in MQTT 5.0.
var permitted = map[string]func(s *stage){
	"one payload at two QoS levels": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 1)
		s.connect("c2").publish(msg("m", 0)).publish(msg("m", 1))
		sub.deliver(msg("m", 1)).deliver(msg("m", 0))
	},
	"the same message twice": func(s *stage) {
		sub := s.connect("c1").subscribe(topic, 0)
		s.connect("c2").publish(msg("m", 0)).publish(msg("m", 0))
		sub.deliver(msg("m", 0)).deliver(msg("m", 0))
	},
	"the first of two copies in flight is retransmitted with its own identifier": func(s *stage) {
		sub, _ := inFlight(s, 1)
		sub.get(numbered(2, msg("m", 1))).cut().resume("c1").get(dup(msg("m", 1)))
	},
	"the server disconnects a client whose queue is full": func(s *stage) {
		sub, pub := s.connect("c1", with(number(wire.ReceiveMaximum, 1))).subscribe(topic, 1), s.connect("c2")
		for i := range LeastQueue {
			pub.publish(msg(fmt.Sprint(i), 1))
		}
		sub.get(msg("0", 1)).ended()
	},
	"0x92 may follow from the refusal of an earlier message with the same identifier": func(s *stage) {
		sub, pub := inFlight(s, 2)
		sub.send(coded(wire.PUBREC, 1, 0x80))
		pub.publish(msg("n", 2))
		sub.get(msg("n", 2)).send(ack(wire.PUBREC, 1)).get(coded(wire.PUBREL, 1, 0x92))
	},
	"nobody waited":      func(s *stage) { s.connect("c1").send(subscribeP).ping() },
	"the wait was short": func(s *stage) { s.connect("c1").send(subscribeP).waitFor(time.Second, wire.SUBACK) },
	"a copy with RETAIN 1 may precede the storing": func(s *stage) {
		m := retained(msg("m", 1))
		s.connect("c1").publish(m).subscribe(topic, 1).deliver(m).connect("c2").subscribe(topic, 1).wait(wire.PUBLISH)
	},
	"the answer was late": func(s *stage) {
		s.connect("c1").send(subscribeP).wait(wire.SUBACK).get(wire.Suback{ID: 9, Codes: []byte{1}})
	},
	"the client violated a rule": func(s *stage) {
		s.connect("c1").send(on("t/#", msg("m", 0))).send(subscribeP).wait(wire.SUBACK).ended()
	},
	"a packet is half sent": func(s *stage) { s.connect("c1").send(subscribeP).send(wire.Raw{0x30}).wait(wire.SUBACK) },
	"the server is full":    func(s *stage) { s.connect("c1").open("c2").get(wire.Connack{Code: 0x87}).ended().open("c3").ended() },
	"the server says why":   func(s *stage) { s.connect("c1").send(subscribeP).get(wire.Disconnect{Code: 0x97}).ended() },
	"access is denied":      func(s *stage) { s.connect("c1").send(subscribeAnywhere).ended() },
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
	"a client that does not acknowledge for long loses its connection": func(s *stage) {
		sub, _ := inFlight(s, 1)
		s.later()
		sub.ended()
	},
	"a client that withholds PUBREL for long loses its connection": func(s *stage) {
		c := s.connect("c1").send(wire.Publish{Topic: topic, QoS: 2, ID: 1, Payload: "m"}).get(ack(wire.PUBREC, 1))
		s.later()
		c.ended()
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
		for i := range 2 * LeastQueue {
			c.publish(msg(fmt.Sprint(i), 1))
		}
		for i := range LeastQueue {
			c.deliver(msg(fmt.Sprint(LeastQueue+i), 1))
		}
		c.wait(wire.PUBLISH)
	},
	"a queue that is known to be small": func(s *stage) {
		s.queueLimit = 5
		c := s.connect("c1").subscribe(topic, 1)
		for i := range s.queueLimit + 1 {
			c.publish(msg(fmt.Sprint(i), 1))
		}
		for i := range s.queueLimit {
			c.deliver(msg(fmt.Sprint(i), 1))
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
	"the look-up of a replaced subscription is late": func(s *stage) {
		s.connect("c2").publish(retained(msg("m", 1)))
		sub := s.later().connect("c1").subscribe(topic, 0).subscribe(topic, 1)
		sub.deliver(retained(msg("m", 0))).unsubscribe(topic).deliver(retained(msg("m", 1)))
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
	"an invalid filter is granted, and delivers": func(s *stage) {
		sub := s.connect("c1").subscribeAll([]byte{0x80, 0}, plainly, wire.Subscription{Filter: "t/#/b"})
		s.connect("c2").publish(msg("m", 0))
		sub.deliver(msg("m", 0))
	},
	"PUBREC is retransmitted when the Session is resumed": func(s *stage) {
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
