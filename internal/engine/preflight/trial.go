package preflight

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A trial is one run of an experiment. It has at most two connections at a time that it
// cannot do without.
type trial struct {
	*survey
	version wire.Version
	second  bool // the first trial did not show that the feature works: try another way
	alone   bool // no other trial is running

	permits    *permit.Pool // its share of those of the target
	clients    []*client
	turnedAway bool

	trace    *wire.Trace
	roles    map[string]int // how many connections have had each role
	evidence *record.Trial  // of the latest fault, if the trace proves it
}

// trialPermits are enough for the most connections that a trial has at a time.
var trialPermits = permit.Size{Connections: 1 + nodes, Rate: 1 + nodes}

// perform runs a trial with permits of its own. It shows nothing if the limits of the run have
// kept one of its packets back.
func (t *trial) perform(try func(*trial) probe.Support) probe.Support {
	t.trace, t.roles = wire.NewPrivateTrace(t.target.Privacy()), map[string]int{}
	var err error
	if t.permits, err = t.target.Permits.Split(t.ctx, trialPermits); err != nil {
		return notAccepted
	}
	defer t.target.Permits.Join(t.permits)
	defer t.end()
	support := try(t)
	for _, c := range t.clients {
		if r := c.refusal.Load(); r != nil && support.State != probe.Works {
			return unknown("%s", r.Reason)
		}
	}
	return support
}

// admit connects under the permits of the trial.
func (t *trial) admit(name string, p wire.Connect) *client {
	own := t.target
	own.Permits = t.permits
	return admitWith(t.ctx, own, wire.Options{Name: name, Version: t.version, Trace: t.trace}, p)
}

// name returns the name of the next connection with a role: "sub", then "sub #2".
func (t *trial) name(role string) string {
	if t.roles[role]++; t.roles[role] > 1 {
		return fmt.Sprintf("%s #%d", role, t.roles[role])
	}
	return role
}

func works() probe.Support { return probe.Support{State: probe.Works} }

func worksBut(format string, args ...any) probe.Support {
	return probe.Support{State: probe.Works, Seen: fmt.Sprintf(format, args...)}
}

func absent(format string, args ...any) probe.Support {
	return probe.Support{State: probe.Absent, Seen: fmt.Sprintf(format, args...)}
}

func unknown(format string, args ...any) probe.Support {
	return probe.Support{State: probe.Unknown, Seen: fmt.Sprintf(format, args...)}
}

// The trials that did not get as far as their feature.
var (
	notAccepted  = unknown("the broker does not accept the CONNECT")
	notGranted   = unknown("a subscription is not granted")
	disconnected = unknown("the broker disconnects the client")
	notDelivered = unknown("an ordinary message is not delivered")
)

func (t *trial) is5() bool { return t.version == wire.V5 }

// key returns the statement of the version.
func (t *trial) key(in311, in5 string) string {
	if t.is5() {
		return in5
	}
	return in311
}

// topic returns a Topic Name that nobody else uses. None is the beginning of another.
func (t *trial) topic() string {
	return fmt.Sprintf("%s%s/profile/%dt", t.target.TopicRoot(), t.target.RunID, serial.Add(1))
}

// reliableQoS returns 1 where that QoS works, and else 0.
func (t *trial) reliableQoS() (qos byte) {
	t.note(func() {
		key := probe.QoS1.Key(t.version)
		if _, lacking := t.profile.Lacks[key]; !lacking && t.profile.Features[key].State == probe.Works {
			qos = 1
		}
	})
	return qos
}

// qos returns the QoS for ordinary messages. A second trial takes 0 where that works.
func (t *trial) qos() byte {
	qos := t.reliableQoS()
	t.note(func() {
		if t.second && t.profile.Features[qos0.Key(t.version)] == works() {
			qos = 0
		}
	})
	return qos
}

// connect returns an accepted client, or nil. A trial that is alone asks again for a
// while: the broker may not have noticed yet that other connections have ended.
func (t *trial) connect(role string, options ...func(*wire.Connect)) *client {
	deadline := time.Now().Add(t.target.Timeout)
	for pause := max(20*time.Millisecond, t.target.ReconnectGap); ; pause *= 2 {
		if c := t.connectOnce(role, options...); c != nil {
			return c
		}
		if !t.alone || time.Until(deadline) < pause || !t.pause(pause) {
			t.turnedAway = true
			return nil
		}
	}
}

func (t *trial) connectOnce(role string, options ...func(*wire.Connect)) *client {
	if !t.permits.Fits(1) {
		return nil
	}
	p := plainConnect(t.target)
	for _, o := range options {
		o(&p)
	}
	t.dialing.RLock()
	defer t.dialing.RUnlock()
	c := t.admit(t.name(role), p)
	if c != nil {
		t.clients = append(t.clients, c)
	}
	return c
}

// pair returns two clients; false if the broker does not accept both.
func (t *trial) pair() (sub, pub *client, ok bool) {
	if sub = t.connect("sub"); sub != nil {
		pub = t.connect("pub")
	}
	return sub, pub, pub != nil
}

// consecutive opens n connections with no other between them, so that a load balancer
// spreads them over its nodes. It returns those that are accepted.
func (t *trial) consecutive(n int) []*client {
	t.dialing.Lock()
	defer t.dialing.Unlock()
	for !t.permits.Fits(n) {
		n--
	}
	clients := make([]*client, n)
	var wg sync.WaitGroup
	for i := range n {
		name := t.name("sub")
		wg.Go(func() { clients[i] = t.admit(name, plainConnect(t.target)) })
	}
	wg.Wait()
	clients = slices.DeleteFunc(clients, func(c *client) bool { return c == nil })
	t.clients = append(t.clients, clients...)
	return clients
}

// end closes the connections of the trial.
func (t *trial) end() {
	var wg sync.WaitGroup
	for _, c := range t.clients {
		wg.Go(c.leave)
	}
	wg.Wait()
}

// pause waits; false if the preflight was interrupted.
func (t *trial) pause(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-t.ctx.Done():
		return false
	}
}

// glance is the wait for what a trial can do without, and between repetitions.
func (t *trial) glance() time.Duration { return t.target.Timeout / 8 }

// grace is the last wait for a packet that is overdue. The first trial is the evidence, so it
// waits as long as a check does in its second run.
func (t *trial) grace() time.Duration {
	if t.second {
		return t.glance()
	}
	return 2 * t.target.Timeout
}

// subscribe is that of the client, with the time that a cluster is given to spread it.
func (t *trial) subscribe(c *client, s wire.Subscription, properties ...wire.Property) (code byte, answered bool) {
	code, answered = c.subscribe(s, properties...)
	t.pause(t.target.Settle)
	return code, answered
}

// repeat does something a few times within a timeout, until a client has got a packet:
// a subscription may take effect late, and a message at QoS 0 may be lost.
func (t *trial) repeat(do func(), c *client, match func(wire.Received) bool) (wire.Received, bool) {
	for _, glances := range []time.Duration{1, 2, 5} {
		do()
		if r, came := c.await(glances*t.glance(), match); came {
			return r, true
		}
	}
	return wire.Received{}, false
}

// deliver publishes a message until the subscriber has it. Its payload is its topic
// unless it has one.
func (t *trial) deliver(pub, sub *client, p wire.Publish) (wire.Received, bool) {
	if p.Payload == "" {
		p.Payload = p.Topic
	}
	return t.repeat(func() { pub.publish(p, t.glance()) }, sub, carrying(p.Payload))
}

// control tells whether an ordinary message goes from one client to another. Only then
// does it mean something that another message has not.
func (t *trial) control(pub, sub *client) bool {
	topic := t.topic()
	t.subscribe(sub, wire.Subscription{Filter: topic, QoS: t.qos()})
	_, came := t.deliver(pub, sub, wire.Publish{Topic: topic, QoS: t.qos()})
	return came
}

// lacks tells whether a client has still not got a message after a control message.
func (t *trial) lacks(pub, sub *client, payload string) bool {
	if !t.control(pub, sub) {
		return false
	}
	_, late := sub.await(t.grace(), carrying(payload))
	return !late && !sub.closed()
}

// retainedTopic returns a topic that the clean-up clears.
func (t *trial) retainedTopic() string {
	topic := t.topic()
	t.note(func() { t.retained[t.version] = append(t.retained[t.version], topic) })
	return topic
}

// clearRetained deletes retained messages, in each node where they are local to one.
func (t *trial) clearRetained(topics []string) {
	var clients []*client
	if t.profile.Features[probe.Retain.Key(t.version)].State != probe.Works {
		clients = t.consecutive(nodes)
	}
	if len(clients) == 0 {
		if c := t.connect("client"); c != nil {
			clients = append(clients, c)
		}
	}
	for _, c := range clients {
		for _, topic := range topics {
			c.publish(wire.Publish{Topic: topic, QoS: t.qos(), Retain: true}, t.glance())
		}
		c.ping(t.glance())
	}
}
