package scenario

import (
	"fmt"
	"slices"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func HasPayload(payload string) func(wire.Received) bool {
	return func(r wire.Received) bool {
		p, ok := r.Packet.(wire.Publish)
		return ok && p.Payload == payload
	}
}

// OnTopic picks the messages of a topic.
func OnTopic(name string) func(wire.Received) bool {
	return func(r wire.Received) bool {
		p, ok := r.Packet.(wire.Publish)
		return ok && p.Topic == name
	}
}

// IsRetained picks messages with RETAIN 1.
func IsRetained(r wire.Received) bool {
	p, ok := r.Packet.(wire.Publish)
	return ok && p.Retain
}

// Topics returns the Topic Names of messages.
func Topics(list []wire.Publish) []string {
	names := []string{}
	for _, p := range list {
		names = append(names, p.Topic)
	}
	return names
}

// Payloads returns the payloads of messages, repeats left out.
func Payloads(list []wire.Publish) []string {
	got := []string{}
	for _, p := range list {
		if !p.Dup || !slices.Contains(got, p.Payload) {
			got = append(got, p.Payload)
		}
	}
	return got
}

// DistinctPayloads returns the payloads of messages, each once.
func DistinctPayloads(list []wire.Publish) []string {
	var got []string
	for _, p := range list {
		got = append(got, p.Payload)
	}
	slices.Sort(got)
	return slices.Compact(got)
}

func Numbers(n int) []string {
	list := make([]string, n)
	for i := range list {
		list[i] = fmt.Sprint(i)
	}
	return list
}

// Message returns a message at QoS 1 on a topic of its own.
func Message(b *probe.Broker, properties ...wire.Property) wire.Publish {
	return wire.Publish{Topic: b.Topic(), QoS: 1, Payload: "carried", Properties: properties}
}

// UserProperty is a User Property.
func UserProperty(name, value string) wire.Property {
	return wire.Property{ID: wire.UserProperty, Pair: [2]string{name, value}}
}

// Retained is a message to be retained.
func Retained(topic string, qos byte, payload string) wire.Publish {
	return wire.Publish{Topic: topic, QoS: qos, Retain: true, Payload: payload}
}

// OnlyRetained leaves of messages those with RETAIN 1: the others may have been on their
// way when the subscription was made.
func OnlyRetained(list []wire.Publish) []wire.Publish {
	return slices.DeleteFunc(slices.Clone(list), func(p wire.Publish) bool { return !p.Retain })
}

// PublishNumbered publishes n messages with their numbers, and completes each exchange
// before the next.
func PublishNumbered(pub *probe.Client, topic string, qos byte, n int) {
	for i := range n {
		pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: fmt.Sprint(i)})
	}
}

// PublishThrice is for a message that is delivered at QoS 0, where any one may be lost.
func PublishThrice(pub *probe.Client, m wire.Publish) {
	for range Tries(0) {
		pub.Publish(m)
	}
}

// PublishStream publishes the messages with the numbers from zero to before n at QoS 0, some by
// each client: it may be allowed only so many in a second.
func PublishStream(b *probe.Broker, topic string, n int) {
	const some = 100
	for from := 0; from < n; from += some {
		b.KeepsToFilters()
		pub := b.Connect("pub")
		var packets []wire.Packet
		for i := from; i < min(from+some, n); i++ {
			packets = append(packets, wire.Publish{Topic: topic, Payload: fmt.Sprint(i)})
		}
		pub.Send(packets...)
		pub.Ping()
		pub.Disconnect()
	}
}

// PublishBurst publishes the messages with the numbers from one to before another at
// QoS 1, as many at a time as the broker takes, and waits for their PUBACKs.
func PublishBurst(pub *probe.Client, topic string, from, to int) {
	publishInTurns([]*probe.Client{pub}, topic, from, to)
}

// burstWindow is how many messages a client of PublishBurst has in flight at most.
const burstWindow = 10

// publishInTurns is PublishBurst by several clients side by side. The broker may take the
// messages that are in flight at one time in any order.
func publishInTurns(pubs []*probe.Client, topic string, from, to int) {
	for from < to {
		var senders []*probe.Client // of each message in flight
		for _, pub := range pubs {
			for range min(burstWindow, max(1, int(pub.Limit(wire.ReceiveMaximum, 65535))), to-from) {
				pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: uint16(from + 1), Payload: fmt.Sprint(from)})
				senders, from = append(senders, pub), from+1
			}
		}
		for _, pub := range senders {
			a := pub.Answer(wire.PUBACK)
			if ack, ok := a.Packet.(wire.Ack); !ok || ack.Code >= 0x80 {
				probe.Inconclusive("the set-up needs a successful PUBACK, but %s", a.GomegaString())
			}
		}
	}
}

// PublishAndComplete publishes and goes through the exchange that the QoS asks for, so that the send
// quota is whole again. What comes of it is not judged; a message that the server refuses
// ends the spec.
func PublishAndComplete(c *probe.Client, p wire.Publish) {
	c.Send(p)
	if p.QoS == 0 {
		return
	}
	a := c.Answer(wire.PUBACK, wire.PUBREC)
	if a.Came && Refuses(a) {
		probe.Inconclusive("the broker refused the message: %s", a.GomegaString())
	}
	if a.Type == wire.PUBREC {
		c.Send(wire.Ack{Type: wire.PUBREL, ID: p.ID})
		c.Answer(wire.PUBCOMP)
	}
}

// ArrivalAt is ArrivalOf for a message that travels at any QoS. At QoS 0 it may be lost
// or late: its absence counts only if an ordinary message at QoS 0, published later on
// the topic, does come. Otherwise the check is inconclusive.
func ArrivalAt(b *probe.Broker, sub *probe.Client, qos byte, topic, payload string) probe.Answer {
	if a := ArrivalOf(sub, payload); a.Came || a.Closed || qos > 0 {
		return a
	}
	b.Connect("control").Publish(wire.Publish{Topic: topic, Payload: topic + " control"})
	AwaitPayload(sub, topic+" control")
	return sub.WithinWhere(ShortWait(b), HasPayload(payload), wire.PUBLISH)
}

// Delivered returns every PUBLISH that a client got.
func Delivered(c *probe.Client) (list []wire.Publish) {
	for _, r := range c.History() {
		if p, ok := r.Packet.(wire.Publish); ok {
			list = append(list, p)
		}
	}
	return list
}

// DeliveredQoS returns at which QoS a client got a message.
func DeliveredQoS(c *probe.Client, payload string) []byte {
	var list []byte
	for _, p := range Delivered(c) {
		if p.Payload == payload {
			list = append(list, p.QoS)
		}
	}
	slices.Sort(list)
	return slices.Compact(list)
}

// BeFirstAttempt succeeds for the first PUBLISH of a message at QoS 1 or 2.
func BeFirstAttempt(qos byte) types.GomegaMatcher {
	return And(HaveField("QoS", qos), HaveField("Dup", false), HaveField("ID", Not(BeZero())))
}

// HasProperty tells whether a packet has a property.
func HasProperty(r wire.Received, id wire.PropertyID) bool {
	_, given := wire.PropertiesOf(r.Packet).First(id)
	return given
}

// BinaryPayload is a payload that is no text.
const BinaryPayload = "\x00\xff\xc0 \xed\xa0\x80 whole"
