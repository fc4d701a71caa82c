// Package transcript restates a wire.History in the terms of the protocol: Sessions,
// requests with their answers, subscriptions, messages and deliveries. It judges nothing
// that a server does. It is read in one pass, and indexed for specs/judge.
//
// What a client sends takes effect at some time after it was sent. So most things have
// two places: from the first on they may hold, and from the second on they surely do.
package transcript

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Place is the index of a step in Transcript.Steps. The server reads a packet after its
// place and has sent one before its place, by any amount of time.
type Place int

// Never is the place of what did not happen.
const Never Place = math.MaxInt

// Transcript is a history in the terms of the protocol. Its lists are in the order of
// the history.
type Transcript struct {
	Steps         []wire.Step
	Conns         []*Conn
	Subscriptions []*Subscription
	Messages      []*Message
	Deliveries    []*Delivery
	// Restarted is the first restart of a server, and Failed the first that may have damaged
	// the state of the Sessions that are left.
	Restarted, Failed Place

	servers map[string]*Server
	late    []lateStep
}

// Server is what connections to the same broker have in common.
type Server struct {
	Name string
	// Doubt is the first Doubt of its connections.
	Doubt Place
	// Unread is the first PUBLISH or CONNECT that cannot be decoded. A lenient server may
	// make a message of it that looks like any other.
	Unread Place

	clients  map[string]*Conn // the latest connection of each Client Identifier
	topics   map[string]*Topic
	payloads map[string]*Message // the first with each payload
	filters  node
}

// Read makes a transcript. Connections whose URLs have the same server name reach the
// same broker.
func Read(h wire.History, serverName func(url string) string) *Transcript {
	t := read(h, serverName)
	if len(t.late) > 0 {
		h.Steps = t.inServerOrder()
		t = read(h, serverName)
	}
	return t
}

func read(h wire.History, serverName func(url string) string) *Transcript {
	t := &Transcript{Steps: h.Steps, Restarted: Never, Failed: Never, servers: map[string]*Server{}}
	for i, info := range h.Conns {
		t.Conns = append(t.Conns, newConn(i, info, t.server(serverName(info.URL))))
	}
	// A CONNACK also decides about what the client sent without waiting for it.
	for i, s := range h.Steps {
		if c := t.conn(s); c != nil && s.Kind == wire.StepReceived {
			c.noteConnack(Place(i), s.Packet)
		}
	}
	for i, s := range h.Steps {
		if s.Kind == wire.StepRestarted {
			if t.Restarted = min(t.Restarted, Place(i)); !s.Durable {
				t.Failed = min(t.Failed, Place(i))
			}
		} else if c := t.conn(s); c != nil {
			t.step(c, Place(i), s)
		}
	}
	for _, c := range t.Conns {
		if len(c.partial) > 0 {
			c.Torn = c.Doubt == Never && c.Cut < c.Ended
			c.doubt(c.partialAt)
		}
	}
	for _, s := range t.servers {
		s.index()
	}
	return t
}

func (t *Transcript) server(name string) *Server {
	if t.servers[name] == nil {
		t.servers[name] = &Server{
			Name: name, Doubt: Never, Unread: Never,
			clients: map[string]*Conn{}, topics: map[string]*Topic{}, payloads: map[string]*Message{},
		}
	}
	return t.servers[name]
}

func (t *Transcript) conn(s wire.Step) *Conn {
	if s.Conn < 0 || s.Conn >= len(t.Conns) {
		return nil
	}
	return t.Conns[s.Conn]
}

func (t *Transcript) step(c *Conn, at Place, s wire.Step) {
	switch s.Kind {
	case wire.StepSent:
		if s.Misframed {
			c.doubt(at)
			c.Server.Unread = min(c.Server.Unread, at)
		}
		t.sent(c, at, s.Bytes)
	case wire.StepStalled:
		c.excuse(at)
		c.Session.Stalled = true
	case wire.StepReceived:
		t.received(c, at, s.Packet)
	case wire.StepWaited:
		c.waited(at, s.Awaited)
	case wire.StepHalfClosed:
		c.Cut = min(c.Cut, at)
	case wire.StepCut:
		c.Cut, c.Dropped = min(c.Cut, at), min(c.Dropped, at)
	case wire.StepEnded:
		c.Ended = min(c.Ended, at)
	}
}

// Elapsed returns the time from one place to another. Neither may be Never.
func (t *Transcript) Elapsed(from, to Place) time.Duration { return t.Steps[to].At - t.Steps[from].At }

// sent takes what was written apart into packets.
func (t *Transcript) sent(c *Conn, at Place, b []byte) {
	if len(c.partial) == 0 {
		c.partialAt = at
	} else {
		b = append(c.partial, b...)
	}
	whole := false
	for {
		size, ok := wire.FrameSize(b)
		if !ok || size > len(b) {
			break
		}
		t.packet(c, at, b[:size])
		b, c.partialAt, whole = b[size:], at, true
	}
	if whole || len(c.partial) == 0 {
		b = b[:len(b):len(b)] // it may be the history's own memory
	}
	c.partial = b
}

// packet notes one packet of a client.
func (t *Transcript) packet(c *Conn, at Place, raw []byte) {
	p, legal := parse(raw, c.Version)
	_, connect := p.(wire.Connect)
	misplaced := connect != (len(c.Sent) == 0) || c.Disconnected < Never
	tooLarge := uint64(len(raw)) > uint64(c.Limit(wire.MaximumPacketSize, math.MaxUint32))
	switch {
	case misplaced || tooLarge || !legal && !c.onlyUnusual(p, raw):
		c.violate(at)
	case !legal:
		c.doubt(at)
	}
	c.Sent = append(c.Sent, Sent{At: at, Type: wire.Type(raw[0] >> 4), Size: len(raw)})
	if len(raw) > ordinarySize || len(c.Sent) > ordinaryPackets {
		c.excuse(at)
	}
	switch p := p.(type) {
	case wire.Connect:
		t.connect(c, at, p)
	case wire.Publish:
		t.publish(c, at, p, len(raw))
	case wire.Ack:
		if p.Type == wire.PUBREL {
			c.release(at, p)
		} else {
			c.acknowledge(at, p)
		}
	case wire.Subscribe:
		t.subscribe(c, at, p)
	case wire.Unsubscribe:
		c.unsubscribe(at, p)
	case wire.Pingreq:
		c.request(at, wire.PINGREQ, wire.PINGRESP, 0)
	case wire.Disconnect:
		c.disconnect(at, p)
	case wire.Frame:
		if p.Type == wire.PUBLISH || p.Type == wire.CONNECT {
			c.Server.Unread = min(c.Server.Unread, at)
		}
	}
}

// received notes one packet of a server.
func (t *Transcript) received(c *Conn, at Place, r wire.Received) {
	if r.Err != nil {
		c.garble(at)
		return
	}
	switch p := r.Packet.(type) {
	case wire.Connack:
		c.answer(at, wire.CONNACK, 0, p)
	case wire.Publish:
		t.deliver(c, at, p)
	case wire.Ack:
		if p.Type == wire.PUBREL {
			t.released(c, at, p)
		} else {
			c.acknowledged(at, p)
		}
	case wire.Suback:
		if q := c.answer(at, wire.SUBACK, p.ID, p); q != nil {
			c.subscribed(q, p.Codes)
		}
	case wire.Unsuback:
		if q := c.answer(at, wire.UNSUBACK, p.ID, p); q != nil {
			c.unsubscribed(q, p.Codes)
		}
	case wire.Pingresp:
		c.answer(at, wire.PINGRESP, 0, p)
	case wire.Disconnect:
		if c.Dismissed == Never {
			c.Dismissed, c.DismissCode = at, p.Code
		}
	default:
		c.garble(at)
	}
}
