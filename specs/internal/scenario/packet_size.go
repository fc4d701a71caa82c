package scenario

import (
	"fmt"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// SmallPacketLimit is a Maximum Packet Size that leaves room for CONNACK and for the
// topics of the suite, and whose packets have a Remaining Length of one byte.
const SmallPacketLimit = 120

// WithMaximumPacketSize announces a Maximum Packet Size in CONNECT.
func WithMaximumPacketSize(n int) probe.Option {
	return probe.Properties(wire.Property{ID: wire.MaximumPacketSize, Int: uint32(n)})
}

// SmallPayload is a payload whose PUBLISH is below SmallPacketLimit.
const SmallPayload = "small"

// ExpectWithinPacketSize asserts that no packet on a connection is larger than a limit.
func ExpectWithinPacketSize(c *probe.Client, limit int) {
	for _, r := range c.History() {
		Expect(r).To(BeAtMostBytes(limit), "the server sends no packet above the client's Maximum Packet Size, and this %s has %d bytes", r.Type, len(r.Raw))
	}
}

// BeAtMostBytes succeeds for a received packet that is no larger than a limit.
func BeAtMostBytes(limit int) OmegaMatcher {
	return probe.Matcher(fmt.Sprintf("a packet of at most %d bytes", limit), func(r wire.Received) bool { return len(r.Raw) <= limit })
}

// SizeOf returns the size of the first packet of a kind on a connection.
func SizeOf(c *probe.Client, kind wire.Type) int {
	for _, r := range c.History() {
		if r.Type == kind {
			return len(r.Raw)
		}
	}
	probe.Inconclusive("there is no %s", kind)
	return 0
}

// PayloadLengthFor publishes a message and returns the length of the payload with
// which its delivery would have a certain size.
func PayloadLengthFor(size int, pub, sub *probe.Client, topic string, qos byte) int {
	pub.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: SmallPayload})
	a := sub.Arrival()
	if !a.Came {
		probe.Inconclusive("the set-up needs a small message, but %s", a.GomegaString())
	}
	return max(0, len(SmallPayload)+size-len(a.Raw))
}

// A SizedRoute brings messages along one path, each on a level of its own below one topic.
// They are measured on that path: a server may add on one what it does not on another.
type SizedRoute struct {
	Path     Path
	From, To *probe.Broker
	Topic    string
}

func (r SizedRoute) Deliver(level, payload string, announces ...probe.Option) *probe.Client {
	m := wire.Publish{Topic: r.Topic + level, QoS: 1, Payload: payload}
	return r.Path.DeliverObserved(Transfer{From: r.From, To: r.To, Message: m, ConnectOptions: announces})
}

// Size returns the size of the packet in which a payload comes.
func (r SizedRoute) Size(level, payload string, announces ...probe.Option) int {
	a := r.Deliver(level, payload, announces...).Arrival()
	if got := Needed(a, r.Topic+level); got.Payload != payload {
		probe.Inconclusive("the set-up needs the message %q, but got %s", payload, got)
	}
	return len(a.Raw)
}

// WithPacketLimit returns a broker with a Maximum Packet Size in CONNACK that is soon
// reached: the one under test, or a variant.
func WithPacketLimit(b *probe.Broker) (*probe.Broker, int) {
	for _, candidate := range []func() *probe.Broker{
		func() *probe.Broker { return b },
		func() *probe.Broker { return b.Variant("small-packets") },
	} {
		small := candidate()
		if n := small.Connect("asking").Limit(wire.MaximumPacketSize, 0); n > 0 && n <= 1<<20 {
			return small, int(n)
		}
	}
	probe.Unsupported("CONNACK has no Maximum Packet Size of at most a megabyte")
	return nil, 0
}

// PublishOfSize returns a PUBLISH at QoS 1 of a certain size.
func PublishOfSize(size int, v wire.Version, topic string) wire.Publish {
	p := wire.Publish{Topic: topic, QoS: 1, ID: 99}
	for n := max(0, size-len(topic)-16); len(wire.Bytes(v, p)) < size; n++ {
		p.Payload = Filler(n)
	}
	return p
}

// ExpectOversizedRejected asserts that a packet above the limit of the server ends the
// connection and reaches nobody.
func ExpectOversizedRejected(b *probe.Broker, key string, codes []byte, broken func(topic string, limit int) wire.Packet) {
	small, limit := WithPacketLimit(b)
	topic := b.Topic()
	watch, sub, pub := small.Bystander(), small.Connect("sub").Subscribe(topic, 1), small.Connect("pub")
	pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: Control})
	AwaitNext(sub, Control)

	pub.SendBytes(wire.Bytes(b.Version, broken(topic, limit)))

	probe.Reaction(key).Expect(pub).To(probe.BeClosed(), "the server ends the connection")
	probe.Reaction(key).Expect(Collect(sub, After(small.Connect("later"), topic, 1))).To(BeEmpty(), "the server does not forward the message")
	adviseCode(pub, key, codes...)
	watch.Unharmed()
}

// MinimalPacketSize returns the size of the largest packet that a client got, counted
// without the properties that may be left out.
func MinimalPacketSize(c *probe.Client) int {
	largest := 0
	for _, r := range c.History() {
		size := len(r.Raw)
		for _, p := range wire.PropertiesOf(r.Packet) {
			if p.ID == wire.ReasonString || p.ID == wire.UserProperty {
				size -= p.Size()
			}
		}
		largest = max(largest, size)
	}
	return largest
}

// SizedPublish is a PUBLISH of n bytes, or the shortest one if its topic leaves no room.
func SizedPublish(b *probe.Broker, topic string, n int) []byte {
	for payload := max(3, n-len(topic)); ; payload-- {
		raw := wire.Bytes(b.Version, wire.Publish{Topic: topic, Payload: LongText(payload-3) + "end"})
		if len(raw) <= n || payload == 3 {
			return raw
		}
	}
}
