package probe

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// next takes the next packet that matches, but for those that a client has to bear
// with: they are no answer to anything that a spec does.
func (c *Client) next(deadline time.Time, match func(wire.Received) bool) (wire.Received, wire.Status) {
	for {
		r, status := c.conn.Take(deadline, func(r wire.Received) bool {
			return c.owes(r) || !r.Again && !c.unasked(r) && match(r)
		})
		if status != wire.Got || !c.owes(r) {
			if p, ok := r.Packet.(wire.Publish); ok && p.QoS == 2 {
				c.b.spec.borne.Delete(c.exchange(p.ID)) // the identifier is that of this one now
			}
			if status == wire.Got {
				c.b.spec.noteRead(read{client: c, packet: r})
			}
			return r, status
		}
		c.bear(r)
		c.b.spec.overdue()
	}
}

// owes tells whether a packet belongs to a delivery that the spec knows nothing of, and
// has an answer: a client acknowledges all that it gets [MQTT-4.5.0-2], and a server may
// have one delivery open at a time. A client in the middle of a packet cannot.
func (c *Client) owes(r wire.Received) bool {
	if len(c.tail) > 0 {
		return false
	}
	switch p := r.Packet.(type) {
	case wire.Publish:
		return p.QoS > 0 && c.unasked(r)
	case wire.Ack:
		return p.Type == wire.PUBREL && c.b.spec.borne.has(c.exchange(p.ID))
	}
	return false
}

// bear carries on a delivery that the spec knows nothing of.
func (c *Client) bear(r wire.Received) {
	switch p := r.Packet.(type) {
	case wire.Publish:
		answer := wire.Ack{Type: wire.PUBACK, ID: p.ID}
		if p.QoS == 2 {
			answer.Type = wire.PUBREC
			c.b.spec.borne.Store(c.exchange(p.ID), true)
		}
		c.Force(answer)
	case wire.Ack:
		c.Force(wire.Ack{Type: wire.PUBCOMP, ID: p.ID})
	}
}

// borne holds the deliveries at QoS 2 that the spec knows nothing of, for which PUBREC was
// sent. They belong to the Session.
type borne struct{ sync.Map }

func (b *borne) has(e exchange) bool {
	_, ok := b.Load(e)
	return ok
}

type exchange struct {
	client string // Client Identifier
	packet uint16 // Packet Identifier
}

func (c *Client) exchange(id uint16) exchange { return exchange{cmp.Or(c.ID(), c.name), id} }

// unasked tells whether a packet is a message that is not the spec's own: a server
// may subscribe its clients to topics of its own, or to those of others (4.5), and a faulty
// one delivers what other checks publish. One that begins with $ is left to the specs whose
// clients ask for such topics, or for all. One without a topic is known by its payload, and so is
// a placeholder.
func (c *Client) unasked(r wire.Received) bool {
	if r.Type != wire.PUBLISH {
		return false
	}
	if r.Topic == "" || isPlaceholder(r) {
		p, readable := r.Packet.(wire.Publish)
		_, own := c.b.spec.payloads.Load(p.Payload)
		if invented := readable && !own; invented || r.Topic == "" {
			return invented
		}
	}
	if p, _ := r.Packet.(wire.Publish); strings.HasPrefix(p.Payload, c.b.topics) { // it is unique, whatever its topic
		_, own := c.b.spec.payloads.Load(p.Payload)
		if own {
			return false
		}
	}
	if _, number, ours := strings.Cut(r.Topic, c.b.topics); ours {
		return c.b.spec.earlier.has(number)
	}
	return !slices.ContainsFunc(c.filters, func(filter string) bool {
		return filter == r.Topic || strings.HasPrefix(filter, "$share/") && strings.HasSuffix(filter, "/"+r.Topic) ||
			r.Topic[0] == '$' && filter != "" && strings.ContainsAny(filter[:1], "$#+")
	})
}

// isPlaceholder tells whether a message is empty and has RETAIN 1. Some brokers send one to a new
// subscription for a topic that has no value yet. That is for the checks that delete a retained
// message to judge: any other would take it for its own message, or for a will.
func isPlaceholder(r wire.Received) bool {
	p, _ := r.Packet.(wire.Publish)
	return p.Retain && p.Payload == ""
}

// span is the numbers after one, up to another.
type span struct{ after, upTo int }

// has tells whether the first level of a topic is a number of the span.
func (s span) has(topic string) bool {
	level, _, _ := strings.Cut(topic, "/")
	n, err := strconv.Atoi(level)
	return err == nil && s.after < n && n <= s.upTo
}

// Unasked returns the messages that are not the spec's own.
func (c *Client) Unasked() []wire.Received {
	return c.lookedAt(slices.DeleteFunc(c.conn.All(), func(r wire.Received) bool { return !c.unasked(r) }))
}

// Repetition waits for a message that the client has got on this connection already,
// which all other reads leave out.
func (c *Client) Repetition(wait time.Duration) Answer {
	got, status := c.conn.Take(time.Now().Add(wait), func(r wire.Received) bool { return r.Again })
	return Answer{Received: got, Came: status == wire.Got, Closed: status == wire.Ended, waited: wait, client: c, kinds: []wire.Type{wire.PUBLISH}}
}
