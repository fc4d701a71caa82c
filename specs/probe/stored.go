package probe

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// stored is a session, or a will, that the broker may keep when its connection
// has ended.
type stored struct {
	url, id string
	version wire.Version
}

// place is a Topic Name at one of the brokers.
type place struct {
	url, topic string
	version    wire.Version
}

// retention is a message or will with RETAIN that a client has sent.
type retention struct {
	by    *Client
	id    uint16 // of a PUBLISH at QoS 1 or 2
	empty bool   // it has no payload, and removes what is retained
}

// note remembers what has to be taken away from the broker afterwards, and what the
// client asks for.
func (c *Client) note(p wire.Packet) {
	c.gate(p)
	c.propagate(p)
	if startsTimer(p) {
		c.b.spec.timed.Store(true)
	}
	c.b.spec.enter()
	defer c.b.spec.mu.Unlock()
	switch p := p.(type) {
	case wire.Connect:
		c.connect = p
		if p.Will != nil {
			c.b.spec.payloads.Store(string(p.Will.Payload), true)
		}
		if outlasts(c.b.Version, p) {
			c.noteSession(p.ClientID)
		}
		if p.Will != nil && p.Will.Retain && p.Will.Topic != "" {
			c.noteRetained(p.Will.Topic, retention{by: c, empty: len(p.Will.Payload) == 0})
		}
	case wire.Publish:
		c.b.spec.payloads.Store(p.Payload, true)
		c.noteRetain(p)
	case wire.Subscribe:
		for _, s := range p.Subscriptions {
			c.filters = append(c.filters, s.Filter)
		}
	case wire.Disconnect:
		if e, ok := p.Properties.First(wire.SessionExpiryInterval); ok && e.Int > 0 {
			c.noteSession(c.connect.ClientID)
		}
	}
}

func (c *Client) noteSession(id string) {
	if id != "" {
		at := stored{url: c.url, id: id, version: c.b.Version}
		if slices.Contains(c.b.NodeLocal, Sessions) {
			at.url = c.nodeURL()
		} else if c.node > 0 {
			at.url = c.b.Nodes[0]
		}
		c.b.spec.sessions[at] = append(c.b.spec.sessions[at], c)
	}
}

// noteRetained notes a message to be cleared. A $SYS topic that the spec has not made
// up is the server's own: a spec that writes there puts its message back itself.
func (c *Client) noteRetained(topic string, r retention) {
	if strings.HasPrefix(topic, "$SYS/") && !strings.Contains(topic, c.b.topics) {
		return
	}
	at := place{url: c.nodeURL(), topic: topic, version: c.b.Version}
	c.b.spec.retained[at] = append(c.b.spec.retained[at], r)
}

// noteRetain follows the Topic Aliases, under which a message may be retained.
func (c *Client) noteRetain(p wire.Publish) {
	topic := p.Topic
	if alias, ok := p.Properties.First(wire.TopicAlias); ok {
		topic = c.aliases.Resolve(alias.Int, topic)
	}
	if p.Retain && topic != "" {
		r := retention{by: c, empty: p.Payload == ""}
		if p.QoS > 0 {
			r.id = p.ID
		}
		c.noteRetained(topic, r)
	}
}

// noteBytes is note for what is sent as bytes: a broker may take what the
// tester meant to be broken.
func (c *Client) noteBytes(frames [][]byte) {
	for _, f := range frames {
		// Surplus bytes behind its fields are no reason to overlook a packet.
		if p, _ := wire.Parse(f[0], wire.Body(f), c.b.Version); p != nil {
			c.note(p)
		} else {
			c.step(true, true)
		}
	}
}

// outlasts tells whether the broker may keep something of a CONNECT when its connection
// has ended. Some keep the Session for as long as the will is delayed, whatever its expiry.
// A will that is retained is published at the latest when the clean-up takes the Session
// over, and so not after its topic was cleared.
func outlasts(v wire.Version, p wire.Connect) bool {
	if w := p.Will; w != nil && (w.Retain || w.Properties.Number(wire.WillDelayInterval, 0) > 0) {
		return true
	}
	if v != wire.V5 {
		return !p.CleanStart
	}
	e, ok := p.Properties.First(wire.SessionExpiryInterval)
	return ok && e.Int > 0
}

// noteAssigned notes the Session of a client whose Client Identifier the server
// has made.
func (c *Client) noteAssigned() {
	c.paceAssigned()
	if c.connect.ClientID != "" || !outlasts(c.b.Version, c.connect) {
		return
	}
	c.b.spec.mu.Lock()
	defer c.b.spec.mu.Unlock()
	// A server may have sent more than one.
	for _, r := range c.conn.All() {
		if id, assigned := peer.AssignedID(r.Packet); assigned {
			c.noteSession(id)
		}
	}
}

// fate is what the broker has shown of a retained message.
type fate int

const (
	refused  fate = iota // or there was nothing to store
	unknown              // no acknowledgement was due, or none came
	accepted             // by an acknowledgement
)

func (r retention) fate() fate {
	if r.empty || !r.by.served() {
		return refused
	}
	f := unknown
	for _, got := range r.by.conn.All() {
		ack, ok := got.Packet.(wire.Ack)
		switch {
		case !ok || ack.ID != r.id || ack.Type != wire.PUBACK && ack.Type != wire.PUBREC:
		case ack.Code < 0x80:
			return accepted
		default:
			f = refused
		}
	}
	return f
}

// fateOf returns the fate of the one among messages that is most likely to be stored.
func fateOf(list []retention) fate {
	f := refused
	for _, r := range list {
		f = max(f, r.fate())
	}
	return f
}
