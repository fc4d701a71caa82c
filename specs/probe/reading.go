package probe

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Answer is what came of waiting for a packet: the packet, the end of the
// connection, or nothing.
type Answer struct {
	wire.Received
	Came   bool // a packet of the kind that was waited for
	Closed bool // the broker ended the connection first
	waited time.Duration
	total  time.Duration // waited, with the waits in vain for the same packet just before
	full   bool          // the wait was all that the broker is due
	client *Client
	kinds  []wire.Type
}

// answer is what came of a wait. One that brought nothing enters the history.
func (c *Client) answer(got wire.Received, status wire.Status, wait time.Duration, full bool, kinds []wire.Type) Answer {
	a := Answer{Received: got, Came: status == wire.Got, Closed: status == wire.Ended, waited: wait, full: full, client: c, kinds: kinds}
	if status == wire.TimedOut && wait > 0 {
		c.conn.Waited(wait, kinds...)
	}
	if a.Came {
		c.missed = nil
	} else {
		if before := c.missed; before != nil && slices.Equal(before.kinds, kinds) { // the same wait goes on
			a.total = before.total
		}
		a.total += wait
		c.missed = &a
		c.b.spec.noteRead(read{client: c, missed: &a})
	}
	return a
}

// GomegaString is how an Answer is shown in a failure.
func (a Answer) GomegaString() string {
	switch {
	case a.Came:
		return fmt.Sprint(a.Packet)
	case a.Closed:
		return "the broker closed the connection"
	default:
		return fmt.Sprintf("no %s arrived within %s", cmp.Or(kindNames(a.kinds), "such packet"), max(a.total, a.waited).Round(time.Millisecond))
	}
}

// Publish returns the message that came. One that cannot be read is judged by the
// standing checks, and leaves the spec inconclusive.
func (a Answer) Publish() wire.Publish {
	return readable[wire.Publish](a)
}

// Ack is Publish for PUBACK, PUBREC, PUBREL and PUBCOMP.
func (a Answer) Ack() wire.Ack {
	return readable[wire.Ack](a)
}

func readable[P wire.Packet](a Answer) P {
	p, ok := a.Packet.(P)
	if !ok {
		Inconclusive("the check needs a packet that can be decoded, but %s", a.GomegaString())
	}
	return p
}

// Answer waits for the next packet of one of the kinds, leaving all others for
// later reads. It asserts nothing: judge it with BeA, Came or its fields.
func (c *Client) Answer(kinds ...wire.Type) Answer {
	return c.AnswerWhere(func(r wire.Received) bool { return true }, kinds...)
}

// AnswerWhere is Answer for packets that also satisfy a condition.
func (c *Client) AnswerWhere(match func(wire.Received) bool, kinds ...wire.Type) Answer {
	c.b.spec.overdue()
	wait := c.b.Timeout
	short := !slices.ContainsFunc(kinds, func(k wire.Type) bool { return !c.b.Unseen[k.String()] })
	if short {
		wait = min(wait, unseenTimeout)
	}
	wanted := func(r wire.Received) bool { return slices.Contains(kinds, r.Type) && match(r) }
	began := time.Now()
	got, status := c.next(began.Add(wait), wanted)
	if status == wire.TimedOut && !short {
		if c.plain && c.b.tookPlainConnect() && !c.served() && slices.Contains(kinds, wire.CONNACK) {
			c.b.spec.unanswered.Store(true)
		}
		c.lookRound()
		got, status = c.waitOn(wanted, kinds)
		wait = time.Since(began)
	}
	if status == wire.Got && !c.heldBack(got.Type) {
		c.b.spec.took(got.Type.String(), got.At.Sub(began)) // lookRound may have waited for a permit since
	}
	if status == wire.TimedOut {
		c.b.spec.expire(kinds)
		if short {
			Inconclusive("%s: no %s arrived, and the broker has sent none in the whole run", c.name, kindNames(kinds))
		}
	}
	if ack, ok := got.Packet.(wire.Connack); ok && status == wire.Got {
		c.accepted = c.accepted || ack.Code == 0
		c.resumed = c.resumed || ack.Code == 0 && ack.SessionPresent()
	}
	if status == wire.Ended && !c.accepted && slices.Contains(kinds, wire.CONNACK) {
		c.b.spec.turnAway(false) // not every server that has no room says so
	}
	if got.Type == wire.SUBACK || got.Type == wire.UNSUBACK {
		c.settle() // other nodes learn of it behind that
	}
	return c.answer(got, status, wait, true, kinds)
}

// extensions is how often a wait is extended while other packets of the check arrive.
const extensions = 3

// waitOn goes on with a wait whose timeout is over, for as long as the packet may take,
// and longer while the broker is still working through what the check has sent. A wait for
// which the spec has no time left proves nothing.
func (c *Client) waitOn(wanted func(wire.Received) bool, kinds []wire.Type) (got wire.Received, status wire.Status) {
	more := specBudget
	for _, k := range kinds {
		more = min(more, c.leisure(k))
	}
	deadline, limit := time.Now().Add(more), c.b.spec.deadline()
	for range 1 + extensions {
		if deadline.After(limit) {
			if got, status = c.next(limit, wanted); status == wire.TimedOut {
				c.b.spec.overdue()
			}
			break
		}
		got, status = c.next(deadline, wanted)
		if deadline = c.lastArrival().Add(c.b.Timeout); status != wire.TimedOut || deadline.Before(time.Now()) {
			break
		}
	}
	return got, status
}

// lastArrival is when the broker last sent the spec something new of its own.
func (c *Client) lastArrival() time.Time {
	for _, step := range slices.Backward(c.b.spec.trace.History().Steps) {
		if r := step.Packet; step.Kind == wire.StepReceived && r.Type != wire.PINGRESP && !r.Again && !c.unasked(r) {
			return r.At
		}
	}
	return time.Time{}
}

// heldBack tells whether a packet is one that the broker is known to send late.
func (c *Client) heldBack(k wire.Type) bool {
	return c.b.ResumeDelay > 0 && c.resumed && (k == wire.PUBLISH || k == wire.PUBREL) || c.b.QoS0Delay > 0 && k == wire.PUBLISH
}

// leisure is how much longer than the timeout a packet may take.
func (c *Client) leisure(k wire.Type) time.Duration {
	switch {
	case k == wire.CONNACK: // some refuse late on purpose
		return 2 * c.b.Timeout
	case c.resumed && (k == wire.PUBLISH || k == wire.PUBREL): // some look only now and then for what waits
		return 2*c.b.Timeout + c.b.ResumeDelay + c.b.QoS0Delay
	case k == wire.PUBLISH && c.b.QoS0Delay > 0:
		return c.b.QoS0Delay
	case k >= wire.PUBACK && k <= wire.PUBCOMP: // the disk may be busy
		return c.b.Timeout
	}
	return c.b.Timeout / 8 // what stood still for everybody comes to the new client of lookRound first
}

// Within is Answer with a wait of its own, for packets that only time brings
// or that need not come; when it expires nothing is counted against the broker.
func (c *Client) Within(wait time.Duration, kinds ...wire.Type) Answer {
	return c.WithinWhere(wait, func(wire.Received) bool { return true }, kinds...)
}

// WithinWhere is Within for packets that also satisfy a condition.
func (c *Client) WithinWhere(wait time.Duration, match func(wire.Received) bool, kinds ...wire.Type) Answer {
	c.b.spec.overdue()
	got, status := c.next(time.Now().Add(wait), func(r wire.Received) bool { return slices.Contains(kinds, r.Type) && match(r) })
	return c.answer(got, status, wait, false, kinds)
}

// Peek waits for the first packet of a kind and leaves it to be read. It returns nil if
// the wait or the connection ends first.
func (c *Client) Peek(wait time.Duration, kind wire.Type) wire.Packet {
	expired := time.After(wait)
	for seen, over := 0, false; ; {
		list, arrived := c.conn.From(seen)
		seen += len(list)
		if i := slices.IndexFunc(list, func(r wire.Received) bool { return r.Type == kind }); i >= 0 {
			return list[i].Packet
		} else if over {
			return nil
		}
		select {
		case <-arrived:
		case <-c.conn.Done():
			over = true
		case <-expired:
			over = true
		}
	}
}

// take is Within for connections that belong to no spec.
func (c *Client) take(wait time.Duration, kind wire.Type) {
	c.conn.Take(time.Now().Add(wait), func(r wire.Received) bool { return r.Type == kind })
}

// need waits for a packet that the set-up needs.
func need[P wire.Packet](c *Client, kind wire.Type) P {
	return readable[P](c.Awaits(kind))
}

// Awaits waits for a packet that the set-up needs.
func (c *Client) Awaits(kind wire.Type) Answer {
	a := c.Answer(kind)
	if !a.Came {
		Inconclusive("%s: the set-up needs %s, but %s", c.name, kind, a.GomegaString())
	}
	return a
}

// Delivery waits for the next message and acknowledges it as its QoS asks.
func (c *Client) Delivery() wire.Publish {
	p := need[wire.Publish](c, wire.PUBLISH)
	c.Acknowledge(p)
	return p
}

// Unacknowledged waits for the next message and leaves it open, which rules out a fallback to QoS 0.
func (c *Client) Unacknowledged() wire.Publish {
	c.b.spec.declare(QoS1)
	return need[wire.Publish](c, wire.PUBLISH)
}

// Arrival is Answer for the next message, which it acknowledges if it came.
func (c *Client) Arrival() Answer {
	a := c.Answer(wire.PUBLISH)
	if p, ok := a.Packet.(wire.Publish); a.Came && ok {
		c.Acknowledge(p)
	}
	return a
}

// Acknowledge completes the exchange of a message that was delivered.
func (c *Client) Acknowledge(p wire.Publish) {
	switch p.QoS {
	case 1:
		c.Send(wire.Ack{Type: wire.PUBACK, ID: p.ID})
	case 2:
		c.Send(wire.Ack{Type: wire.PUBREC, ID: p.ID})
		rel := c.AnswerWhere(func(r wire.Received) bool {
			a, ok := r.Packet.(wire.Ack)
			return ok && a.ID == p.ID
		}, wire.PUBREL)
		if !rel.Came {
			Inconclusive("%s: the set-up needs PUBREL, but %s", c.name, rel.GomegaString())
		}
		c.Send(wire.Ack{Type: wire.PUBCOMP, ID: p.ID})
	}
}

// DeliveredBefore returns the messages that the client gets before the
// sentinel does. To show that nothing was delivered, let the publisher send a
// sentinel after the message that must not arrive and expect an empty list: no
// waiting, and no false pass on a slow broker. A sentinel that does not come
// leaves the spec inconclusive.
func (c *Client) DeliveredBefore(s Sentinel) []wire.Publish {
	s.send()
	c.settle()
	before := []wire.Publish{}
	for {
		a := c.Answer(wire.PUBLISH)
		p, ok := a.Packet.(wire.Publish)
		if !a.Came || !ok {
			Inconclusive("%s: the sentinel message did not arrive: %s", c.name, a.GomegaString())
		}
		c.Acknowledge(p)
		if p.Payload == s.payload {
			break
		}
		before = append(before, p)
	}
	if s.aside {
		c.Ping()
		for _, p := range c.Pending() {
			before = append(before, p)
			c.Acknowledge(p)
		}
	}
	return slices.DeleteFunc(before, stoodAside)
}

// stoodAside tells whether a message is a sentinel on a topic of its own. It is never a
// delivery to judge: it may come twice where QoS 0 was granted (3.8.4), and again on the
// next connection where the server has not dealt with its PUBACK.
func stoodAside(p wire.Publish) bool { return strings.HasSuffix(p.Topic, "/"+sentinelLevel) }

// Pending takes the messages that have already arrived.
func (c *Client) Pending() []wire.Publish {
	got := []wire.Publish{}
	for {
		r, status := c.next(time.Now(), func(r wire.Received) bool { return r.Type == wire.PUBLISH })
		if status != wire.Got {
			return got
		}
		if p, ok := r.Packet.(wire.Publish); ok {
			got = append(got, p)
		}
	}
}

// BeforePing makes a PINGREQ round trip and returns every packet that came
// before the PINGRESP: what the broker had to say to what was sent before. On
// a connection that ends instead it returns what came before the end.
func (c *Client) BeforePing() []wire.Received {
	c.Send(wire.Pingreq{})
	c.settle()
	a := c.Answer(wire.PINGRESP)
	if !a.Came && !a.Closed { // a connection may end late
		a = c.Within((endsServed-1)*c.b.Timeout, wire.PINGRESP)
	}
	if !a.Came && !a.Closed {
		Inconclusive("%s: no PINGRESP within %s", c.name, a.waited)
	}
	before := []wire.Received{}
	for {
		r, status := c.next(time.Now(), func(r wire.Received) bool { return a.Closed || r.Seq < a.Seq })
		if status != wire.Got {
			return before
		}
		before = append(before, r)
	}
}

// History returns every packet that the broker has sent on the connection, but for
// those that are Unasked.
func (c *Client) History() []wire.Received {
	return c.lookedAt(slices.DeleteFunc(c.conn.All(), c.unasked))
}

// lookedAt notes packets that the check reads without taking them.
func (c *Client) lookedAt(packets []wire.Received) []wire.Received {
	for _, r := range packets {
		c.b.spec.noteRead(read{client: c, packet: r})
	}
	return packets
}

func (c *Client) settle() {
	if c.b.Settle > 0 && c.node == 0 { // else Client.propagate has waited
		timer := time.NewTimer(c.b.Settle)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-c.conn.Done():
		}
	}
}

// Sentinel marks a point in the stream of messages.
type Sentinel struct {
	send    func()
	payload string
	aside   bool // on another topic than the message under test
}

// Sentinel prepares a message that c will publish after everything before it:
// on the same topic, at the same QoS and on a non-shared subscription it
// arrives last [v5/MQTT-4.6.0-5] [v311/MQTT-4.6.0-6].
func (c *Client) Sentinel(topic string, qos byte) Sentinel {
	*c.b.count++ // clients of one name have different ones
	payload := fmt.Sprintf("%s%s-%d", sentinelPayload, c.name, *c.b.count)
	return Sentinel{payload: payload, send: func() {
		c.Publish(wire.Publish{Topic: topic, QoS: qos, Payload: payload})
		if qos > 0 {
			c.sentinels = append(c.sentinels, c.nextID)
		}
	}}
}

// asideIdentifiers is above the Packet Identifiers that deliveries to the client
// commonly have: some brokers refuse a SUBSCRIBE that has the identifier of one.
const asideIdentifiers = 60000

// sentinelPayload begins the payload of each sentinel.
const sentinelPayload = "sentinel-"

// sentinelLevel ends the topics that only sentinels have.
const sentinelLevel = "sentinel"

// SentinelAside prepares a sentinel for where the rule under test would stop
// one on the same topic: it goes to a further subscription of the receiver on
// a topic of its own, at QoS 1 where the broker has that, followed by a PINGREQ
// round trip. That is sound on a broker of one node; Settle gives several nodes
// time.
func (c *Client) SentinelAside(receiver *Client) Sentinel {
	topic := c.b.Topic(sentinelLevel)
	receiver.asides++
	id := asideIdentifiers + receiver.asides
	receiver.subscribe(wire.Subscribe{ID: id, Subscriptions: []wire.Subscription{{Filter: topic, QoS: 1}}}, true)
	s := c.Sentinel(topic, min(1, c.MaximumQoS()))
	s.aside = true
	return s
}
