package soak

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// role is what a client does: publish or subscribe. Its methods run under the lock of the cell.
type role interface {
	// forget drops what rests on the Session, and reports whether the Session has to be discarded.
	forget() bool
	// subscription returns the SUBSCRIBE with which a Session begins.
	subscription() wire.Subscribe
	// resume begins a connection, and suspend ends it.
	resume()
	suspend()
	// handle processes a packet of the broker.
	handle(r wire.Received, e ledger.Event)
	// pump sends what may be sent.
	pump()
	// steady reports whether a fault may strike now, and targets at which packets.
	steady() bool
	targets() []wire.Type
}

// client is an MQTT client that keeps to the specification across all faults. One goroutine runs it.
type client struct {
	run            *run
	cell           *cell
	role           role
	name, id       string
	version        wire.Version
	persistent     bool
	receiveMaximum uint32 // 0 announces none
	random         *rand.Rand

	wake   chan struct{}
	nudged atomic.Bool // the watch wants it to reconnect
	// served is when the broker last answered a PINGREQ on a connection that was not new, and 0
	// while the client is offline.
	served atomic.Int64

	session
	node        int
	link        *link
	displaced   *link // the connection that the next one takes over
	connections int
	lastConnect time.Time
	pinged      time.Duration // when the PINGREQ was sent that is not answered, or 0
	latest      [16]ledger.Event
	events      int
	next        strike
	muted       bool // what it sends is lost in a cut
}

func (c *client) poke() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// live runs the client until ctx ends.
func (c *client) live(ctx context.Context) {
	c.draw(false)
	for c.connect(ctx) {
		c.run.online.Add(1)
		offline := c.serve(ctx)
		c.run.online.Add(-1)
		c.served.Store(0)
		c.pinged = 0
		c.cell.locked(c.role.suspend)
		pause(ctx, offline)
	}
	if c.displaced != nil {
		c.displaced.end(false)
	}
}

var (
	errNudged   = errors.New("the client closed the connection, to resume its Session once more")
	errSilent   = errors.New("the client closed the connection: PINGREQ is not answered")
	errRestored = errors.New("the client closed the connection: a node was killed")
)

// endingOf tells which side has ended a connection.
func endingOf(err error) wire.NoteKind {
	if slices.Contains([]error{errNudged, errSilent, errRestored, errSpoilt}, err) {
		return wire.NoteClientClose
	}
	return wire.NoteServerClose
}

// serve processes a connection until it ends, and returns how long to stay offline.
func (c *client) serve(ctx context.Context) time.Duration {
	r, l := c.run, c.link
	granted := time.Duration(l.connack.Properties.Number(wire.ServerKeepAlive, uint32(r.Target.OrdinaryKeepAlive(c.version)))) * time.Second
	period := r.patience / 10
	if granted > 0 {
		period = min(period, granted/3)
	}
	ticker := time.NewTicker(period)
	defer ticker.Stop()
	for {
		faultDue := c.process()
		err := l.Flush(r.patience)
		if err == nil && faultDue {
			if offline, ended := c.inflict(ctx); ended {
				return offline
			}
			continue
		}
		if err == nil {
			err = c.await(ctx, ticker.C)
		}
		if ctx.Err() != nil {
			l.leave(r.moment())
			return 0
		}
		if err != nil {
			c.ended("", endingOf(err), err.Error())
			l.end(false)
			if err == errNudged || err == errRestored {
				return 0
			}
			c.dropped(err)
			return firstBackoff
		}
	}
}

// await waits until there is something to do. The error says why the connection has to end.
func (c *client) await(ctx context.Context, tick <-chan time.Time) error {
	var open bool
	select {
	case c.link.unread, open = <-c.link.in:
		if !open {
			return c.link.why
		}
	case <-c.wake:
		if c.nudged.Swap(false) {
			return errNudged
		}
		if c.kills != c.run.kills.Load() {
			return errRestored
		}
	case <-tick:
		if c.pinged > 0 && c.run.now()-c.pinged > c.run.patience && len(c.link.in) == 0 {
			return errSilent
		}
		c.cell.locked(c.ping)
	case <-ctx.Done():
	}
	return nil
}

// process handles the packets that have arrived, up to one at which a fault is due.
func (c *client) process() (faultDue bool) {
	c.cell.lock()
	defer c.cell.unlock()
	for len(c.link.unread) > 0 {
		if c.strikes(wire.Type(c.link.unread[0][0] >> 4)) {
			return true
		}
		c.receive()
	}
	c.role.pump()
	return false
}

// receive handles the next packet.
func (c *client) receive() {
	l := c.link
	r, violations := l.Check(l.unread[0])
	l.unread = l.unread[1:]
	e := c.remember(ledger.Received, r.Raw)
	if len(violations) > 0 {
		c.malformed(violations, append(c.before(r), e))
	}
	switch r.Type {
	case wire.PINGRESP:
		if c.pinged = 0; e.At-l.opened >= c.run.patience/4 {
			c.served.Store(int64(e.At))
		}
	case wire.DISCONNECT:
		c.cell.ledger.Happened(e)
	}
	c.role.handle(r, e)
}

// before returns the events that can explain why a packet is invalid.
func (c *client) before(r wire.Received) (events []ledger.Event) {
	sub, subscribes := c.role.(*subscriber)
	if p, ok := r.Packet.(wire.Publish); ok && subscribes {
		events = c.cell.ledger.InFlight(sub.seat, c.link.conn, p)
	}
	return append(events, c.latest[:]...)
}

func (c *client) remember(kind ledger.Kind, raw []byte) ledger.Event {
	e := c.cell.event(c.link.conn, kind, raw)
	c.latest[c.events%len(c.latest)] = e
	c.events++
	return e
}

// send queues a packet, and returns its event. In a cut the first packet is lost, or only its
// beginning is written, and all others are lost.
func (c *client) send(p wire.Packet) ledger.Event {
	if c.muted {
		if c.next.point != withinAnswer {
			return ledger.Event{}
		}
		raw := p.Append(nil, c.version)
		p, c.next.point = wire.Raw(raw[:len(raw)/2]), beforeAnswer
	}
	return c.remember(ledger.Sent, c.link.Queue(p))
}

// answer acknowledges a packet of the broker, which belongs to a message or to none.
func (c *client) answer(id ledger.ID, t wire.Type, packetID uint16) {
	c.cell.ledger.Record(id, c.send(wire.Ack{Type: t, ID: packetID}))
}

// acknowledge answers a PUBLISH or PUBREL, also one that the client has no use for [v5/MQTT-4.5.0-2].
func (c *client) acknowledge(id ledger.ID, p wire.Packet) {
	switch p := p.(type) {
	case wire.Publish:
		if p.QoS == 1 {
			c.answer(id, wire.PUBACK, p.ID)
		} else if p.QoS == 2 {
			c.answer(id, wire.PUBREC, p.ID)
		}
	case wire.Ack:
		if p.Type == wire.PUBREL {
			c.answer(id, wire.PUBCOMP, p.ID)
		}
	}
}

// ping sends a PINGREQ unless one is unanswered.
func (c *client) ping() {
	if c.pinged == 0 {
		c.pinged = c.send(wire.Pingreq{}).At
	}
}

// ended records why the connection ends.
func (c *client) ended(fault Fault, kind wire.NoteKind, text string) {
	c.cell.locked(func() {
		c.left = c.cell.happened(c.link.conn, fault, text)
		c.link.conn.End = c.left
		c.link.conn.Ending = kind
	})
}
