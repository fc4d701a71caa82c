package scenario

import (
	"fmt"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// FiltersBelow returns n Topic Filters below a topic.
func FiltersBelow(topic string, n int) []string {
	var list []string
	for i := range n {
		list = append(list, fmt.Sprintf("%s/%d", topic, i))
	}
	return list
}

// Backlogged subscribes a client that takes one message at a time, in MQTT 3.1.1
// as many as the broker likes, and publishes more than it takes.
func Backlogged(b *probe.Broker) (c *probe.Client, topic string, published int) {
	topic, published = b.Topic(), 200
	if b.V5() {
		published = 5
	}
	c = b.Connect("client", oneAtATime).Subscribe(topic, 1)
	pub := b.Connect("pub")
	PublishBurst(pub, topic, 0, published)
	pub.LetPassOn(b.Timeout) // else the last one may seem to have waited
	c.Ping()
	return c, topic, published
}

// SubscribeNoLocal returns a SUBSCRIBE for one filter at QoS 1 with No Local.
func SubscribeNoLocal(filter string) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, NoLocal: true}}}
}

// SessionWithOptions makes a stored Session with one subscription and returns how to
// resume it.
func SessionWithOptions(b *probe.Broker, s wire.Subscription, properties ...wire.Property) (resume func(name string) *probe.Client) {
	id := b.ClientID()
	c := b.Connect("first", probe.ID(id), probe.Persistent)
	c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{s}, Properties: properties})
	RequireGranted(b, c, s.Filter, s.QoS)
	c.Drop()
	return func(name string) *probe.Client {
		return Resume(b, name, id)
	}
}

// SubscribeRetainHandling returns a SUBSCRIBE for one filter at QoS 1 with a Retain Handling.
func SubscribeRetainHandling(filter string, handling byte) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainHandling: handling}}}
}

// SubscribeOtherOptions is SubscribeRetainHandling with other options than those.
func SubscribeOtherOptions(filter string, handling byte) wire.Subscribe {
	return wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: 1, RetainAsPublished: true, RetainHandling: handling}}}
}

// InFlightRetransmitted tells whether messages that a client has left open come again in its next
// connection, by wish after it has replaced the subscription that they came by.
func InFlightRetransmitted(b *probe.Broker, replace bool) bool {
	topic := b.Topic()
	sub, resume := Offline(b, topic, 1)
	pub := b.Connect("pub")
	PublishBurst(pub, topic, 0, 3)
	pub.LetPassOn(ShortWait(b))
	sub.Unacknowledged()
	if replace {
		// Some brokers refuse a SUBSCRIBE that has the Packet Identifier of an open delivery.
		sub.SubscribeWith(wire.Subscribe{ID: 50000, Subscriptions: []wire.Subscription{{Filter: topic, QoS: HighestQoS(b)}}})
	}
	sub.Drop()
	again := resume("again")
	return len(DistinctPayloads(Collect(again, After(pub, topic, 1), Distinct(3)))) >= 3
}

// SubscribeBytes is a SUBSCRIBE for one filter as bytes.
func SubscribeBytes(b *probe.Broker, filter string, options byte) []byte {
	body := []byte{0, 9}
	if b.V5() {
		body = append(body, 0)
	}
	return wire.Bytes(b.Version, wire.Frame{Type: wire.SUBSCRIBE, Flags: 2, Body: slices.Concat(body, EncodedString(filter), []byte{options})})
}

// RefusedFilters counts the filters that a SUBACK or UNSUBACK refuses.
func RefusedFilters(a probe.Answer) (n int) {
	for _, code := range wire.Codes(a.Packet) {
		if code >= 0x80 {
			n++
		}
	}
	return n
}

// SubackCode sends a SUBSCRIBE with one filter and returns its code.
func SubackCode(c *probe.Client, filter string, qos byte) byte {
	c.Send(SubscribePacket(c, filter, qos))
	a := c.Answer(wire.SUBACK)
	ack, ok := a.Packet.(wire.Suback)
	if !a.Came || !ok || len(ack.Codes) != 1 {
		probe.Inconclusive("%s: the set-up needs a SUBACK with one code, but %s", c.Name(), a.GomegaString())
	}
	return ack.Codes[0]
}

// UnauthorizedSubscriber connects two clients as a user that may not subscribe to a filter.
func UnauthorizedSubscriber(b *probe.Broker) (c, pub *probe.Client, denied string) {
	guarded, denied := DeniedFilter(b)
	return guarded.Connect("client"), guarded.Connect("pub"), denied
}

// UnsubackCodes unsubscribes and returns the codes of the UNSUBACK, one for each filter.
func UnsubackCodes(c *probe.Client, filters ...string) []byte {
	c.Send(wire.Unsubscribe{ID: c.NextID(), Filters: filters})
	a := c.Answer(wire.UNSUBACK)
	ack, ok := a.Packet.(wire.Unsuback)
	if !a.Came || !ok || len(ack.Codes) != len(filters) {
		probe.Inconclusive("%s: the set-up needs an UNSUBACK with %d codes, but %s", c.Name(), len(filters), a.GomegaString())
	}
	if RefusedFilters(a) > 0 {
		probe.Unsupported("the broker refuses to unsubscribe: %s", a.GomegaString())
	}
	if slices.ContainsFunc(ack.Codes, func(code byte) bool { return code != 0 && code != 0x11 }) {
		probe.Blocked("v5/MQTT-3.11.3-2", "the check reads the codes of UNSUBACK, but got %s", a.GomegaString())
	}
	return ack.Codes
}

// SubscribePacket is a SUBSCRIBE for one filter.
func SubscribePacket(c *probe.Client, filter string, qos byte) wire.Subscribe {
	return wire.Subscribe{ID: c.NextID(), Subscriptions: []wire.Subscription{{Filter: filter, QoS: qos}}}
}
