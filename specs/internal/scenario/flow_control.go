package scenario

import (
	"fmt"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// oneAtATime is the option of a client that takes one delivery at a time. MQTT
// 3.1.1 has none: there a client has to leave deliveries open.
func oneAtATime(b *probe.Broker, p *wire.Connect) {
	if b.V5() {
		p.Properties = append(p.Properties, wire.Property{ID: wire.ReceiveMaximum, Int: 1})
	}
}

// BlockedClient returns a client whose Receive Maximum of 1 is used up by a delivery,
// while more messages of that QoS wait for it: between levels no order holds.
func BlockedClient(b *probe.Broker, qos byte) (sub *QuotaClient, open wire.Publish) {
	sub = ConnectWithQuota(b, 1)
	sub.Publish(qos)
	sub.Delivery()
	sub.Publish(qos, qos, qos)
	open = sub.Unacknowledged()
	if n := len(AfterPing(sub.Client)); n > 0 {
		probe.Inconclusive("the set-up needs the send quota to be used up, but %d more messages arrived", n)
	}
	return sub, open
}

// QuotaClient is a client with a Receive Maximum, and a witness without one whose
// deliveries tell that the broker has got round to passing messages on.
type QuotaClient struct {
	*probe.Client
	b        *probe.Broker
	id       string
	Topic    string
	Pub      *probe.Client
	witness  *probe.Client
	Messages int
	last     byte // QoS of the latest message
}

// Publish publishes a message at each QoS given, or at QoS 1 where the broker has no
// QoS 2, and waits until the witness has it.
func (c *QuotaClient) Publish(levels ...byte) {
	for _, qos := range levels {
		qos = QoSUpTo(c.Pub, qos)
		c.Pub.Publish(wire.Publish{Topic: c.Topic, QoS: qos, Payload: fmt.Sprint(c.Messages)})
		c.Messages, c.last = c.Messages+1, qos
		c.witness.Delivery()
	}
}

// Arrived waits for the next delivery and returns it with all that come up to a
// PINGRESP.
func (c *QuotaClient) Arrived() []wire.Publish {
	return append([]wire.Publish{c.Unacknowledged()}, AfterPing(c.Client)...)
}

// Reconnect drops the connection and resumes the Session with another Receive
// Maximum.
func (c *QuotaClient) Reconnect(n uint32) {
	c.Drop()
	c.Client = Resume(c.b, "again", c.id, WithReceiveMaximum(n))
}

// ExpectQuotaUsed asserts that quota which was given back is used, if only for a new message: when
// one that waits goes out is the server's business. A broker that ends the connection
// instead is not judged.
func (c *QuotaClient) ExpectQuotaUsed(key, why string) wire.Publish {
	a := c.Answer(wire.PUBLISH)
	if !a.Came && !a.Closed {
		c.Publish(c.last)
		a = c.Answer(wire.PUBLISH)
	}
	if a.Closed {
		probe.Inconclusive("the broker ended the connection")
	}
	probe.For(key).Expect(a).To(probe.BeA(wire.PUBLISH), why)
	return a.Publish()
}

// ExpectInFlightAtMost asserts that the unacknowledged messages of a client are no more than
// its Receive Maximum.
func ExpectInFlightAtMost(judge Gomega, inFlight []wire.Publish, most uint32) {
	excess := inFlight[min(len(inFlight), int(most)):]
	judge.Expect(excess).To(BeEmpty(), "the server sends no further message while %d, the Receive Maximum, are unacknowledged", most)
}

// ConnectWithQuota connects a client that takes n deliveries at a time, with a
// persistent subscription at the highest QoS.
func ConnectWithQuota(b *probe.Broker, n uint32) *QuotaClient {
	b.Require(probe.QoS1)
	c := &QuotaClient{b: b, id: b.ClientID(), Topic: b.Topic(), Pub: b.Connect("pub")}
	c.Client = b.Connect("sub", probe.ID(c.id), probe.Persistent, WithReceiveMaximum(n)).Subscribe(c.Topic, QoSUpTo(c.Pub, 2))
	c.witness = b.Connect("witness").Subscribe(c.Topic, QoSUpTo(c.Pub, 2))
	return c
}

// ConnectWithQuotaOne is ConnectWithQuota for one delivery at a time, at a server that keeps to
// that: with one that does not, nobody can see whether its quota grows.
func ConnectWithQuotaOne(b *probe.Broker) *QuotaClient {
	sub := ConnectWithQuota(b, 1)
	sub.Publish(1, 1)
	first := sub.Unacknowledged()
	if n := len(AfterPing(sub.Client)); n > 0 {
		probe.Inconclusive("the set-up needs a server that respects a Receive Maximum of 1, but %d more messages arrived", n)
	}
	sub.Acknowledge(first)
	sub.Delivery()
	return sub
}

func WithReceiveMaximum(n uint32) probe.Option {
	return probe.Properties(wire.Property{ID: wire.ReceiveMaximum, Int: n})
}

// ExpectWithinQuota asserts that no more than most of n deliveries are open while they are
// acknowledged, one after the other.
func ExpectWithinQuota(c *probe.Client, n, most int) {
	open := append([]wire.Publish{c.Unacknowledged()}, AfterPing(c)...)
	if open[0].QoS == 0 {
		probe.Inconclusive("the set-up needs a message that uses send quota, but got %s", open[0])
	}
	for range n {
		ExpectInFlightAtMost(Default, open, uint32(most))
		if len(open) == 0 {
			a := c.Answer(wire.PUBLISH)
			if !a.Came {
				break // when what waits goes out is the server's business
			}
			open = append(open, a.Publish())
		}
		c.Acknowledge(open[0])
		open = append(open[1:], AfterPing(c)...)
	}
}

// maxServerQuota is the largest Receive Maximum of a server that a check uses up.
const maxServerQuota = 100

// ServerQuota is a server with a Receive Maximum that a client can use up.
type ServerQuota struct {
	*probe.Broker
	Most  uint16
	Topic string
	Sub   *probe.Client
}

// Use publishes as many messages at QoS 2 as the server takes at once, with
// identifiers from first on, and leaves them open.
func (r ServerQuota) Use(pub *probe.Client, first uint16) {
	list := QoS2Publications(r.Topic, first, r.Most)
	pub.Send(list...)
	for range list {
		a := pub.Answer(wire.PUBREC)
		if ack, ok := a.Packet.(wire.Ack); !ok || ack.Code >= 0x80 { // which would give the quota back
			probe.Inconclusive("the set-up needs a successful PUBREC for each of %d messages, but %s", r.Most, a.GomegaString())
		}
	}
}

// SmallServerQuota returns the broker, or its variant where the broker announces
// more than a check can use up, with a subscriber.
func SmallServerQuota(b *probe.Broker) ServerQuota {
	most := announcedReceiveMaximum(b)
	if most > maxServerQuota {
		b = b.Variant("small-window")
		most = announcedReceiveMaximum(b)
	}
	if most > maxServerQuota {
		probe.Unsupported("CONNACK announces a Receive Maximum of %d, more than the check can use up", most)
	}
	r := ServerQuota{Broker: b, Most: uint16(most), Topic: b.Topic()}
	r.Sub = b.Connect("sub").Subscribe(r.Topic, 1)
	return r
}

func announcedReceiveMaximum(b *probe.Broker) uint32 {
	return b.Connect("asks").Limit(wire.ReceiveMaximum, 65535)
}

// QoS2Publications returns n publications at QoS 2, with identifiers from first on.
func QoS2Publications(topic string, first, n uint16) []wire.Packet {
	list := []wire.Packet{}
	for i := range n {
		list = append(list, wire.Publish{Topic: topic, QoS: 2, ID: first + i, Payload: "within"})
	}
	return list
}

// RequireRetransmission ends the spec where nothing is sent again either to a client
// with quota in plenty, or nothing at all to a new one with a Receive Maximum of n.
func RequireRetransmission(b *probe.Broker, n uint32) {
	twin := ConnectWithQuota(b, n)
	twin.Publish(1)
	twin.Unacknowledged()
	twin.Reconnect(100)
	if !twin.Answer(wire.PUBLISH).Came {
		probe.Inconclusive("the broker retransmits nothing, whatever the send quota")
	}
}
