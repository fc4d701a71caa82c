package preflight

import (
	"context"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// roomyStore is a retained store that concurrent test cases do not fill: it takes roomyTopics topics.
const roomyStore probe.Feature = "roomy-store"

const roomyTopics = 64

var limitExperiments = []experiment{
	{probe.Sessions, false, (*trial).sessions},
	{roomyStore, false, (*trial).roomyStore},
}

// Limits is Run for the fuzzer. It measures only what the judge has to know, and only in the
// versions asked for. A broker that delivers nothing is no error: it can still be fuzzed.
func Limits(ctx context.Context, t probe.Target, asked []string) (Profile, error) {
	o, err := Reach(ctx, t, asked)
	if err != nil {
		return o, err
	}
	for key := range o.Offered {
		o.Offered[key] = o.Offered[key] && slices.Contains(asked, key)
	}
	_ = o.measure(ctx, t, limitExperiments)
	return o, ctx.Err()
}

// Measured returns what holds for many concurrent clients of all offered versions. Only Limits
// tries whether the retained store has room for them.
func (o Profile) Measured() profile.Measured {
	// With a margin, since what is sent periodically was measured at any point of the period.
	m := profile.Measured{Retains: len(o.Features) > 0, QueueLimit: o.QueueLimit, ResumeDelay: o.ResumeDelay * 5 / 4}
	for _, v := range protocol.All {
		if o.Offered[v.Key] && o.Features[roomyStore.Key(v.Wire)].State != probe.Works {
			m.Retains = false
		}
	}
	return m
}

// roomyStore retains many messages, and looks up the first and the last.
func (t *trial) roomyStore() probe.Support {
	sub, pub, ok := t.pair()
	if !ok {
		return notAccepted
	}
	topics, qos := make([]string, roomyTopics), t.qos()
	for i := range topics {
		topics[i] = t.retainedTopic()
		message := wire.Publish{Topic: topics[i], QoS: qos, Retain: true, Payload: topics[i]}
		if ack, answered := pub.publish(message, t.target.Timeout); qos > 0 && (!answered || refuses(ack)) {
			return unknown("a retained message is not accepted")
		}
	}
	pub.ping(t.target.Timeout)
	for _, topic := range []string{topics[roomyTopics-1], topics[0]} {
		subscribe := func() { sub.subscribe(wire.Subscription{Filter: topic, QoS: qos}) }
		if _, came := t.repeat(subscribe, sub, retainedCopy(topic)); !came {
			return unknown("not all of %d retained messages are stored", roomyTopics)
		}
	}
	return works()
}
