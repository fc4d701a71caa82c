package preflight

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Cluster is what the preflight found out about the nodes of a broker.
type Cluster struct {
	// Propagation is the longest time from a SUBACK on one node to the first message from another.
	Propagation time.Duration
	// Settle is the wait between steps on different nodes: the user's, or one with a margin.
	Settle time.Duration
	// NodeLocal are the features whose state another node was not seen to have.
	NodeLocal []probe.Feature
}

// link is the way from one node to the next.
type link struct {
	ctx      context.Context
	from, to probe.Target
	version  wire.Version
	qos      byte
	settle   time.Duration
	pause    time.Duration // before a Client Identifier is used again
}

// measureCluster tries the way from each node to the next. The error says that no message takes it.
func (o *Profile) measureCluster(ctx context.Context, t probe.Target) error {
	if len(t.Nodes) == 0 {
		return nil
	}
	t.Timeout = max(t.Timeout, probe.DefaultTimeout/2)
	v, nodes := o.latest(), eachNode(t)
	works := func(f probe.Feature) bool { return o.Features[f.Key(v)].State == probe.Works }
	links := make([]link, len(nodes))
	for i := range nodes {
		links[i] = link{ctx: ctx, from: nodes[i], to: nodes[(i+1)%len(nodes)], version: v, pause: o.ReconnectPause}
		if works(probe.QoS1) {
			links[i].qos = 1
		}
		delay, err := links[i].propagation()
		if err != nil {
			return err
		}
		o.Propagation = max(o.Propagation, delay)
	}
	if o.Settle = t.Settle; o.Settle == 0 {
		o.Settle = max(t.Timeout/20, 3*o.Propagation).Round(time.Millisecond)
	}
	var mu sync.Mutex
	var trials sync.WaitGroup
	for _, l := range links {
		l.settle = o.Settle
		try := func(f probe.Feature, applies bool, local func() bool) {
			trials.Go(func() {
				if applies && local() {
					mu.Lock()
					defer mu.Unlock()
					o.NodeLocal = append(o.NodeLocal, f)
				}
			})
			if t.Permits != nil { // side by side they could wait for each other's permits
				trials.Wait()
			}
		}
		try(probe.Retain, works(probe.Retain), l.retainsLocally)
		try(probe.Sessions, works(probe.Sessions), l.resumesLocally)
		try(probe.Sessions, true, l.takesOverLocally)
		try(probe.Shared, works(probe.Shared), l.sharesLocally)
	}
	trials.Wait()
	slices.Sort(o.NodeLocal)
	o.NodeLocal = slices.Compact(o.NodeLocal)
	return nil
}

func (l link) topic() string {
	return fmt.Sprintf("%s%s/profile/%dt", l.from.TopicRoot(), l.from.RunID, serial.Add(1))
}

// with connects a client to a node for the time of a function. That is not called if the node
// does not accept the client.
func (l link) with(node probe.Target, p wire.Connect, do func(*client)) {
	if c := admit(l.ctx, node, l.version, p); c != nil {
		defer c.leave()
		do(c)
	}
}

// both is with for an ordinary client on each node.
func (l link) both(do func(from, to *client)) {
	l.with(l.from, plainConnect(l.from), func(from *client) {
		l.with(l.to, plainConnect(l.to), func(to *client) { do(from, to) })
	})
}

func (l link) wait(d time.Duration) {
	select {
	case <-time.After(d):
	case <-l.ctx.Done():
	}
}

// propagation returns how long after its SUBACK a subscription brings a message from the other node.
func (l link) propagation() (longest time.Duration, err error) {
	const rounds = 3 // the first warms the nodes up
	from, to, patience := target.Mask(l.from.URL), target.Mask(l.to.URL), 5*l.from.Timeout
	err = fmt.Errorf("%s and %s do not both accept a client", from, to)
	l.both(func(pub, sub *client) {
		for round := range rounds {
			topic := l.topic()
			sub.subscribe(wire.Subscription{Filter: topic, QoS: l.qos})
			start, came := time.Now(), false
			for wait := 5 * time.Millisecond; !came; wait = min(2*wait, patience/40) {
				if time.Since(start) > patience || sub.closed() {
					err = fmt.Errorf("a message published at %s does not reach a subscriber at %s within %s: give --node only the nodes of one cluster", from, to, patience)
					return
				}
				pub.publish(wire.Publish{Topic: topic, QoS: l.qos, Payload: topic}, l.from.Timeout)
				_, came = sub.await(wait, carrying(topic))
			}
			if round > 0 {
				longest = max(longest, time.Since(start))
			}
		}
		err = nil
	})
	return longest, errors.Join(err, l.ctx.Err())
}

func (l link) retainsLocally() (local bool) {
	l.both(func(pub, sub *client) {
		message := wire.Publish{Topic: l.topic(), QoS: l.qos, Retain: true}
		defer pub.publish(message, l.from.Timeout)
		message.Payload = message.Topic
		pub.publish(message, l.from.Timeout)
		// Not later than the checks will ask: what takes longer is of no use to them.
		l.wait(l.settle)
		sub.subscribe(wire.Subscription{Filter: message.Topic, QoS: l.qos})
		_, came := sub.await(l.from.Timeout, carrying(message.Topic))
		local = !came
	})
	return local
}

func (l link) resumesLocally() (local bool) {
	clean, topic := plainConnect(l.from), l.topic()
	persistent := clean
	if persistent.CleanStart = false; l.version == wire.V5 {
		persistent.Properties = wire.Properties{{ID: wire.SessionExpiryInterval, Int: askedExpiry}}
	}
	l.with(l.from, persistent, func(c *client) { c.subscribe(wire.Subscription{Filter: topic, QoS: l.qos}) })
	l.wait(l.settle + l.pause)
	l.with(l.to, persistent, func(c *client) {
		l.wait(l.settle)
		l.with(l.from, plainConnect(l.from), func(pub *client) {
			pub.publish(wire.Publish{Topic: topic, QoS: l.qos, Payload: topic}, l.from.Timeout)
		})
		_, came := c.await(l.from.Timeout, carrying(topic))
		local = !came
	})
	// The Sessions are discarded after an interruption too.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(l.ctx), 2*(l.settle+l.pause)+cleanUpTime)
	defer cancel()
	l.ctx = ctx
	for _, node := range []probe.Target{l.to, l.from} {
		l.wait(l.settle + l.pause)
		l.with(node, clean, func(*client) {})
	}
	return local
}

func (l link) takesOverLocally() (local bool) {
	p := plainConnect(l.from)
	l.with(l.from, p, func(older *client) {
		l.wait(l.settle + l.pause)
		l.with(l.to, p, func(*client) {
			older.await(l.from.Timeout, ofType(wire.DISCONNECT))
			local = !older.closed()
		})
	})
	return local
}

// sharesLocally tells whether a group with a member on each node gets messages other than once.
func (l link) sharesLocally() (local bool) {
	l.both(func(one, other *client) {
		const messages = 4
		topic := l.topic()
		for _, member := range []*client{one, other} {
			member.subscribe(wire.Subscription{Filter: "$share/g/" + topic, QoS: l.qos})
		}
		l.wait(l.settle)
		for i := range messages {
			one.publish(wire.Publish{Topic: topic, QoS: l.qos, Payload: strconv.Itoa(i)}, l.from.Timeout)
		}
		l.wait(l.settle + l.from.Timeout/8)
		got := 0
		for _, r := range slices.Concat(one.conn.All(), other.conn.All()) {
			if carrying(topic)(r) {
				got++
			}
		}
		local = got != messages
	})
	return local
}
