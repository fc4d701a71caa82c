package scenario

import (
	"maps"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Barrier publishes messages and returns when the broker has routed each and stored
// those that are retained. An acknowledgement shows neither: a server may send it before
// it looks up the subscribers, and store a message later still. If the broker does not
// get that far, the check is inconclusive.
func Barrier(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) {
	publishRouted(b, pub, messages)
	requireStored(b, messages...)
}

// BarrierUnderTest is Barrier for the checks that are about storing these messages: it
// gives the broker time to store them, and the check goes on to judge whether it has.
// A broker that stored a message for the profile and now stores no ordinary one either
// may be out of room: the check is then inconclusive.
func BarrierUnderTest(b *probe.Broker, pub *probe.Client, messages ...wire.Publish) {
	publishRouted(b, pub, messages)
	if !becomesStored(b, messages) && b.Features[probe.Retain.Key(b.Version)].State == probe.Works {
		// The store may have had no room then and have some now: only a control that
		// directly follows the messages shows that there was room for them.
		control := Retained(b.Topic("control"), 1, "ordinary")
		publishRouted(b, pub, append(slices.Clone(messages), control))
		requireStored(b, control)
	}
}

// StoreRetained is Barrier for a retained message on each topic, whose payload is its topic.
func StoreRetained(b *probe.Broker, topics ...string) {
	var messages []wire.Publish
	for _, topic := range topics {
		messages = append(messages, Retained(topic, 1, topic))
	}
	Barrier(b, b.Connect("keeper"), messages...)
}

func publishRouted(b *probe.Broker, pub *probe.Client, messages []wire.Publish) {
	var topics, payloads []string
	for _, p := range messages {
		topics, payloads = append(topics, p.Topic), append(payloads, p.Payload)
	}
	observer := Observer(b, topics...)
	for _, p := range messages {
		pub.Publish(p)
	}
	AwaitRouted(b, observer, payloads...)
}

// Observer is the first step of Barrier, for messages that a check publishes in a way of
// its own: a client that gets what is published on the topics from now on, at QoS 0, so
// that it uses no quota.
func Observer(b *probe.Broker, topics ...string) *probe.Client {
	c := b.Connect("observer")
	for _, topic := range slices.Compact(slices.Sorted(slices.Values(topics))) {
		s := wire.Subscription{Filter: topic}
		if b.V5() {
			s.RetainHandling = 2
		}
		c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{s}})
	}
	return c
}

// AwaitRouted is the second step of Barrier: it waits until the observer has got the
// payloads, and drops it. In MQTT 3.1.1 a copy with RETAIN 1 may be from the retained
// store, ahead of the routed one.
func AwaitRouted(b *probe.Broker, observer *probe.Client, payloads ...string) {
	for _, payload := range payloads {
		a := observer.WithinWhere(LateWait(b, 0), HasPayload(payload), wire.PUBLISH) // some brokers serve QoS 0 last
		if !a.Came {
			probe.Inconclusive("%s: the set-up needs the message %q, but %s", observer.Name(), payload, a.GomegaString())
		}
		observer.Acknowledge(a.Publish())
		if a.Publish().Retain && !b.V5() {
			observer.WithinWhere(ShortWait(b), HasPayload(payload), wire.PUBLISH)
		}
	}
	observer.Drop()
}

// requireStored is the last step of Barrier: the check is inconclusive unless a new
// subscription gets a message on each topic where one was retained. That it is altered
// is left to the check, and one at QoS 0 may be discarded (section 3.3.1.3).
func requireStored(b *probe.Broker, messages ...wire.Publish) {
	var missing []wire.Publish
	var finder *probe.Client
	Poll(b, func(wait time.Duration) bool {
		if missing, finder = lookUp(b, wait, messages); len(missing) > 0 {
			b.KeepsToFilters()
		}
		return len(missing) == 0
	})
	for _, p := range missing {
		if p.QoS > 0 && !slices.ContainsFunc(finder.History(), OnTopic(p.Topic)) {
			probe.Inconclusive("the set-up needs a retained message on %q, but a new subscription does not get it", p.Topic)
		}
	}
}

// AwaitStored is the last step for a check on whether a message is retained that came in
// a special way, such as a will. The check goes on to judge that, unless the broker does
// not retain ordinary messages either. They are many, since a small store that has room for
// one now may have been full a moment ago.
func AwaitStored(b *probe.Broker, message wire.Publish) {
	if becomesStored(b, []wire.Publish{message}) {
		return
	}
	controls := make([]string, 20)
	for i := range controls {
		controls[i] = b.Topic("control")
	}
	StoreRetained(b, controls...)
}

func becomesStored(b *probe.Broker, messages []wire.Publish) bool {
	return Poll(b, func(wait time.Duration) bool {
		missing, _ := lookUp(b, wait, messages)
		return len(missing) == 0
	})
}

// lookUp subscribes a new client to the topics on which the messages leave one retained,
// and returns those that it does not get within the wait, and the client.
func lookUp(b *probe.Broker, wait time.Duration, messages []wire.Publish) (missing []wire.Publish, finder *probe.Client) {
	last := map[string]wire.Publish{}
	for _, p := range messages {
		if p.Retain {
			last[p.Topic] = p
		}
	}
	maps.DeleteFunc(last, func(_ string, p wire.Publish) bool { return p.Payload == "" })
	if len(last) == 0 {
		return nil, nil
	}
	finder = b.Connect("finder")
	defer finder.Drop()
	topics := slices.Sorted(maps.Keys(last))
	var qos byte
	if wait >= b.Timeout { // the last attempt: QoS 0 may be lost or late
		qos = min(1, HighestQoS(b))
	}
	for _, topic := range topics {
		finder.Send(SubscribePacket(finder, topic, qos)) // any grant will do
		if a := finder.Awaits(wire.SUBACK); RefusedFilters(a) > 0 {
			probe.Unsupported("the broker refused the filter %q: %s", topic, a.GomegaString())
		}
		if a := finder.WithinWhere(wait, HasPayload(last[topic].Payload), wire.PUBLISH); a.Came {
			finder.Acknowledge(a.Publish())
		} else {
			missing, wait = append(missing, last[topic]), GlanceWait(b)
		}
	}
	return missing, finder
}
