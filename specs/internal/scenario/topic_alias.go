package scenario

import (
	"fmt"

	. "github.com/onsi/gomega"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// WithTopicAliasMaximum announces a Topic Alias Maximum in CONNECT.
func WithTopicAliasMaximum(n uint32) probe.Option {
	return probe.Properties(wire.Property{ID: wire.TopicAliasMaximum, Int: n})
}

// HaveAlias succeeds for properties with a Topic Alias.
func HaveAlias() types.GomegaMatcher {
	return probe.Matcher("a Topic Alias", func(ps wire.Properties) bool {
		_, aliased := ps.First(wire.TopicAlias)
		return aliased
	})
}

// BeOnTopic succeeds for a PUBLISH on a topic. One whose topic only an alias tells
// is let pass: the subscriber allows none, which other checks judge.
func BeOnTopic(topic string) types.GomegaMatcher {
	return Or(HaveField("Topic", topic), And(HaveField("Topic", ""), HaveField("Properties", HaveAlias())))
}

// An AliasReader knows the Topic Aliases that the server has set on a connection.
type AliasReader struct {
	Client *probe.Client
	topics map[uint32]string
	used   int // deliveries whose topic only an alias told
}

// Next waits for the next message, resolves its Topic Name and acknowledges
// it. An alias without Topic Name that was not set fails for key.
func (r *AliasReader) Next(key string) (wire.Publish, string) {
	p := r.Client.Awaits(wire.PUBLISH).Publish()
	alias, aliased := p.Properties.First(wire.TopicAlias)
	name := p.Topic
	if aliased && name != "" {
		r.topics[alias.Int] = name
	}
	if aliased && name == "" {
		r.used++
		name = r.topics[alias.Int]
		probe.For(key).Expect(p).To(probe.Matcher("a known alias", func(wire.Publish) bool { return name != "" }),
			"the server sets Topic Alias %d on this connection before it uses it without a Topic Name", alias.Int)
	}
	r.Client.Acknowledge(p)
	return p, name
}

// RequireUse ends the spec where the server has not used an alias: it need not.
func (r *AliasReader) RequireUse() {
	if r.used == 0 {
		probe.Unsupported("the broker used no Topic Alias, although it could have")
	}
}

func NewAliasReader(c *probe.Client) *AliasReader {
	return &AliasReader{Client: c, topics: map[uint32]string{}}
}

// PublishRounds publishes to each topic n times, in turns, and passes what arrives on.
func PublishRounds(pub *probe.Client, r *AliasReader, topics []string, n int, each func(p wire.Publish, name, want string)) {
	for range n {
		for _, topic := range topics {
			pub.Publish(wire.Publish{Topic: topic, QoS: 1, Payload: topic})
			p, name := r.Next("v5/3.3.2.3.4-alias-unknown")
			for p.Payload != topic { // a copy of one before
				p, name = r.Next("v5/3.3.2.3.4-alias-unknown")
			}
			each(p, name, topic)
		}
	}
}

// AliasedPublish returns a PUBLISH at QoS 1 with a Topic Alias; the topic may be "".
func AliasedPublish(topic string, alias uint32, payload string) wire.Publish {
	return wire.Publish{Topic: topic, QoS: 1, Payload: payload, Properties: wire.Properties{{ID: wire.TopicAlias, Int: alias}}}
}

// AliasClient connects a client from which the server takes at least n Topic
// Aliases, and returns how many it takes.
func AliasClient(b *probe.Broker, name string, n uint32, options ...probe.Option) (*probe.Client, uint32) {
	c := b.Connect(name, options...)
	most := c.Limit(wire.TopicAliasMaximum, 0)
	if most < n {
		probe.Unsupported("the check needs %d Topic Aliases, and CONNACK allows %d", n, most)
	}
	return c, most
}

// ExpectAccepted publishes at QoS 1 and asserts, for a statement, that the server takes
// it. On a broker without QoS 1, a PINGRESP after the message shows that.
func ExpectAccepted(c *probe.Client, key string, p wire.Publish) {
	p.ID, p.QoS = c.NextID(), min(p.QoS, c.MaximumQoS())
	c.Send(p)
	answer := wire.PUBACK
	if p.QoS == 0 {
		c.Send(wire.Pingreq{})
		answer = wire.PINGRESP
	}
	alias := p.Properties.Number(wire.TopicAlias, 0)
	a := c.Answer(answer)
	probe.For(key).Expect(a).To(probe.BeA(answer), "the message %q with the Topic Alias %d is accepted", p.Payload, alias)
	if p.QoS > 0 && Refuses(a) {
		probe.Inconclusive("the broker refused the message: %s", a.GomegaString())
	}
}

// SampleUpTo returns numbers from 1 to n, with both ends.
func SampleUpTo(n uint32) []uint32 {
	var list []uint32
	for i := uint32(1); i <= n; i++ {
		if i <= 10 || i == n/2 || i >= n-1 {
			list = append(list, i)
		}
	}
	return list
}

// ExpectAliasRejected asserts that a PUBLISH of a client ends its connection and
// reaches nobody. Another code in DISCONNECT than those given is a warning.
func ExpectAliasRejected(b *probe.Broker, pub *probe.Client, key string, codes []byte, broken func(topic string) wire.Publish) {
	topic := b.Topic()
	sub := b.Connect("sub").Subscribe(topic, 1)
	watch := b.Bystander()
	twin := wire.Publish{Topic: topic, QoS: 1, Payload: Control}
	if pub.Limit(wire.TopicAliasMaximum, 0) > 1 { // another is left that is not set
		twin = AliasedPublish(topic, 1, Control)
	}
	pub.Publish(twin)
	AwaitNext(sub, Control)

	p := broken(topic)
	p.ID, p.QoS = 99, min(p.QoS, pub.MaximumQoS())
	pub.Send(p)

	probe.Reaction(key).Expect(pub).To(probe.BeClosed(), "the server closes the connection")
	probe.Reaction(key).Expect(Collect(sub, After(b.Connect("later"), topic, 1))).To(BeEmpty(), "the server does not forward the invalid PUBLISH")
	adviseCode(pub, key, codes...)
	watch.Unharmed()
}

// ExpectAliasReusable asserts the premise that a Topic Alias which is set once can be used three times.
func ExpectAliasReusable(b *probe.Broker) {
	twin, _ := AliasClient(b, "twin", 1)
	for i, name := range []string{b.Topic(), "", "", ""} {
		ExpectAccepted(twin, "v5/3.3.2.3.4-alias-set-and-use", AliasedPublish(name, 1, fmt.Sprint("twin ", i)))
	}
}
