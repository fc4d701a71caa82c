package scenario

import (
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// RoundTrips tells whether a message on a topic reaches who subscribes to it.
func RoundTrips(b *probe.Broker, topic string) bool {
	sub, pub := b.Connect("sub"), b.Connect("pub")
	sub.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}})
	if ack, ok := sub.Answer(wire.SUBACK).Packet.(wire.Suback); !ok || len(ack.Codes) != 1 || ack.Codes[0] >= 0x80 {
		return false
	}
	// The client gives the filter back itself: what the broker does when it leaves
	// could hold up the checks behind this one.
	defer func() {
		sub.Send(wire.Unsubscribe{ID: 2, Filters: []string{topic}})
		sub.Within(b.Timeout, wire.UNSUBACK)
	}()
	pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: "deep"})
	if !pub.Answer(wire.PUBACK).Came {
		return false
	}
	return sub.Within(b.Timeout, wire.PUBLISH).Came
}

// SubscribesQuickly tells whether a broker subscribes to a filter of so many levels in no
// time. One that needs n² steps for n of them serves nobody else for seconds when
// there are 65536, and again when the client leaves.
func SubscribesQuickly(b *probe.Broker, levels int) bool {
	c := b.Connect("first")
	for range 3 { // the machine may be busy
		asked := time.Now()
		c.Ping()
		way := time.Since(asked)
		asked = time.Now()
		c.SendBytes(SubscribeBytes(b, strings.Repeat("/", levels-1), 0))
		if !c.Within(b.Timeout, wire.SUBACK).Came {
			return false
		}
		if time.Since(asked) < way+instant(b) {
			return true
		}
	}
	return false
}

// HashMatchesParent tells whether a plain filter that ends in # gets a message on the level above.
func HashMatchesParent(b *probe.Broker) bool {
	topic := b.Topic("control")
	sub, pub := b.Connect("control").Subscribe(topic+"/#", 1), b.Connect("control pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: "parent"})
	return len(Collect(sub, Aside(pub))) > 0
}

// ExpectMatches asserts which of the topics below a base reach a filter.
func ExpectMatches(b *probe.Broker, filter string, want, not []string) {
	sub := b.Connect("sub").Subscribe(filter, 1)
	pub := b.Connect("pub")
	for _, t := range append(append([]string{}, not...), want...) {
		pub.Publish(wire.Publish{Topic: t, QoS: 1, Payload: t})
	}
	got := Topics(Collect(sub, Aside(pub), Distinct(len(want))))
	if slices.ContainsFunc(got, func(t string) bool { return !utf8.ValidString(t) }) {
		probe.Blocked(b.Key(Either(b.V5(), "MQTT-1.5.4-1", "MQTT-1.5.3-1")), "the broker sends a Topic Name that is ill-formed UTF-8")
	}
	slices.Sort(got) // at QoS 1 one may come twice
	Expect(slices.Compact(got)).To(ConsistOf(want), "%q matches these topics and no other", filter)
}
