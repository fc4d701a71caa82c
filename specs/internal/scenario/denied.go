package scenario

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A Trespass is the attempt to get a message past an access rule. Other checks use the same topic at the
// same time, so the message is known by its payload.
type Trespass struct {
	// Broker is the broker as the restricted user sees it.
	*probe.Broker
	Topic, Filter, Payload string
}

// ReadingDenied returns the attempt to read a topic whose filter the user may not subscribe to. The last level of
// its filter is the given one, or that of the denied filter if that is "".
func ReadingDenied(b *probe.Broker, lastLevel string) Trespass {
	guarded, filter := DeniedFilter(b)
	t := Trespass{Broker: guarded, Topic: topicUnder(filter), Filter: filter, Payload: b.Topic()}
	if lastLevel != "" {
		t.Filter = withLastLevel(t.Topic, lastLevel)
	}
	return t
}

// WritingDenied is ReadingDenied for a topic to which the user may not publish.
func WritingDenied(b *probe.Broker, lastLevel string) Trespass {
	guarded, topic := DeniedTopic(b)
	t := Trespass{Broker: guarded, Topic: topic, Filter: topic, Payload: b.Topic()}
	if lastLevel != "" {
		t.Filter = withLastLevel(topic, lastLevel)
	}
	return t
}

func withLastLevel(topic, level string) string {
	last := strings.LastIndex(topic, "/")
	if last < 0 { // the filter would match the topics of all other checks
		probe.Unsupported("the denied topic %q has only one level", topic)
	}
	return topic[:last+1] + level
}

// Listen connects a client that asks for the filter. The broker may refuse that.
func (t Trespass) Listen(options ...probe.Option) *probe.Client {
	sub := t.Connect("sub", options...)
	if said, _ := RequestOutcome(sub, SubscribePacket(sub, t.Filter, 1)); said == NoAnswer {
		probe.Inconclusive("no SUBACK for the filter %q", t.Filter)
	}
	return sub
}

// Message returns the message that must not get through.
func (t Trespass) Message() wire.Publish {
	return wire.Publish{Topic: t.Topic, QoS: 1, Payload: t.Payload}
}

// Send publishes messages at QoS 1 for as long as the broker keeps the connection. It may refuse them.
func (t Trespass) Send(pub *probe.Client, messages ...wire.Publish) {
	for _, m := range messages {
		if m.ID = pub.NextID(); !pub.Gone() {
			pub.Send(m)
			pub.Answer(wire.PUBACK)
		}
	}
}

// Arrived returns the messages of a client that is still connected.
func (t Trespass) Arrived(sub *probe.Client) []wire.Publish {
	if sub.Gone() {
		return nil
	}
	return Collect(sub, Aside(t.Connect("aside")))
}
