package preflight

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// client is an accepted connection of the preflight. It acknowledges all that it gets and
// judges nothing: a packet counts whatever is wrong with its form.
type client struct {
	name    string // in the trace
	conn    *wire.Conn
	connack wire.Connack
	timeout time.Duration // for an answer
	lastID  uint16
	release func() bool
	refusal atomic.Pointer[guard.Refusal] // of a packet that the limits of the run kept back
}

// serial numbers the Client Identifiers and topics of the preflight.
var serial atomic.Uint32

// newID returns a Client Identifier that the broker has not seen: some refuse one that
// comes back too soon.
func newID(t probe.Target) string { return fmt.Sprintf("%s%sp%d", t.IDRoot(), t.RunID, serial.Add(1)) }

// plainConnect returns the CONNECT of an ordinary client.
func plainConnect(t probe.Target) wire.Connect {
	return peer.Connect(newID(t), t.OrdinaryKeepAlive(wire.V311), t.Username, t.Password)
}

// admit returns a client that the broker has accepted, or nil. At the end of ctx it
// disconnects, and waits for the close: what it has sent must not overtake the clean-up.
func admit(ctx context.Context, t probe.Target, v wire.Version, p wire.Connect) *client {
	return admitWith(ctx, t, wire.Options{Name: "preflight", Version: v}, p)
}

// dial opens a connection within a time. Waits for a permit or for a free port do not count.
func dial(ctx context.Context, t probe.Target, o wire.Options, wait time.Duration) (conn *wire.Conn, err error) {
	_, err = sockerr.Outlast(ctx, func() error {
		dialing, done, err := t.Permits.Await(ctx)
		if err != nil {
			return err
		}
		defer done()
		dialing, cancel := context.WithTimeout(dialing, wait)
		defer cancel()
		conn, err = wire.Dial(dialing, t.Address(), o)
		return err
	})
	return conn, err
}

// admitWith is admit for a connection with a name and a trace.
func admitWith(ctx context.Context, t probe.Target, o wire.Options, p wire.Connect) *client {
	wait := max(t.Timeout, probe.DefaultTimeout)
	o.MaxPacket, o.WriteTimeout, o.Guard = replyLimit, wait, t.Guard(o.Version)
	conn, err := dial(ctx, t, o, wait)
	if err != nil {
		return nil
	}
	c := &client{name: o.Name, conn: conn, timeout: t.Timeout}
	c.send(p)
	c.release = context.AfterFunc(ctx, func() {
		c.send(wire.Disconnect{})
		c.awaitClose(min(wait, cleanUpTime) / 2)
	})
	r, came := c.await(wait, ofType(wire.CONNACK))
	c.connack, _ = r.Packet.(wire.Connack)
	if !came || !succeeds(r) {
		c.close()
		return nil
	}
	go c.acknowledge()
	return c
}

// succeeds tells whether a CONNACK has the code 0, whatever else is wrong with it.
func succeeds(connack wire.Received) bool {
	code, ok := peer.ConnackCode(connack)
	return ok && code == 0
}

// acknowledge carries on each flow of the broker until the connection ends.
func (c *client) acknowledge() {
	for n := 0; ; {
		list, arrived := c.conn.From(n)
		n += len(list)
		for _, r := range list {
			if ack, due := peer.Due(r.Packet); due {
				c.send(ack)
			}
		}
		select {
		case <-arrived:
		case <-c.conn.Done():
			return
		}
	}
}

// send writes packets. That a write fails shows in what does not come.
func (c *client) send(packets ...wire.Packet) {
	if r := (*guard.Refusal)(nil); errors.As(c.conn.Send(packets...), &r) {
		c.refusal.Store(r)
	}
}

func (c *client) await(wait time.Duration, match func(wire.Received) bool) (wire.Received, bool) {
	r, status := c.conn.Take(time.Now().Add(wait), match)
	return r, status == wire.Got
}

func ofType(kind wire.Type) func(wire.Received) bool {
	return func(r wire.Received) bool { return r.Type == kind }
}

// carrying matches a message with a text anywhere in it.
func carrying(text string) func(wire.Received) bool {
	return func(r wire.Received) bool { return r.Type == wire.PUBLISH && bytes.Contains(r.Raw, []byte(text)) }
}

// retainedCopy matches the first attempt to deliver such a message with RETAIN 1.
func retainedCopy(text string) func(wire.Received) bool {
	return func(r wire.Received) bool { return carrying(text)(r) && r.Flags&(retain|dup) == retain }
}

func (c *client) nextID() uint16 { return peer.NextID(&c.lastID) }

// subscribe returns the code of the SUBACK, and whether one came.
func (c *client) subscribe(s wire.Subscription, properties ...wire.Property) (code byte, answered bool) {
	c.send(wire.Subscribe{ID: c.nextID(), Properties: properties, Subscriptions: []wire.Subscription{s}})
	r, came := c.await(c.timeout, ofType(wire.SUBACK))
	if codes := wire.Codes(r.Packet); len(codes) > 0 {
		code = codes[0]
	}
	return code, came
}

// publish returns the PUBACK or PUBREC, if one comes within the wait, and completes the flow.
func (c *client) publish(p wire.Publish, wait time.Duration) (ack wire.Received, answered bool) {
	if p.QoS == 0 {
		c.send(p)
		return ack, false
	}
	p.ID = c.nextID()
	c.send(p)
	ack, answered = c.await(wait, acknowledges)
	if ack.Type == wire.PUBREC && !refuses(ack) {
		c.send(wire.Ack{Type: wire.PUBREL, ID: p.ID})
	}
	return ack, answered
}

func acknowledges(r wire.Received) bool { return r.Type == wire.PUBACK || r.Type == wire.PUBREC }

// refuses tells whether a packet has a Reason Code of failure.
func refuses(r wire.Received) bool {
	codes := wire.Codes(r.Packet)
	return len(codes) > 0 && codes[0] >= 0x80
}

// ping gives the broker a round trip in which to handle what was sent before.
func (c *client) ping(wait time.Duration) bool {
	c.send(wire.Pingreq{})
	_, came := c.await(wait, ofType(wire.PINGRESP))
	return came
}

// closed tells whether the connection has ended, or the broker has said that it will.
func (c *client) closed() bool {
	ended, _, _ := c.conn.Ended()
	_, told := c.conn.Find(ofType(wire.DISCONNECT))
	return ended || told
}

// overloaded tells whether the broker has ended the connection for a reason of its own.
func (c *client) overloaded() bool {
	r, _ := c.conn.Find(ofType(wire.DISCONNECT))
	codes := wire.Codes(r.Packet)
	return len(codes) > 0 && peer.Sheds(codes[0]) || c.unauthorized()
}

// unauthorized tells whether the broker has disconnected the client as not authorized.
func (c *client) unauthorized() bool {
	r, _ := c.conn.Find(ofType(wire.DISCONNECT))
	return bytes.HasPrefix(wire.Codes(r.Packet), []byte{0x87})
}

// leave disconnects and waits a moment for the close, so that the next client does not
// find the broker full.
func (c *client) leave() {
	c.send(wire.Disconnect{})
	c.drop()
}

// drop ends the connection without DISCONNECT.
func (c *client) drop() {
	c.awaitClose(c.timeout / 8)
	c.release()
}

// awaitClose ends the client's half of the connection, and after a wait for the broker's all of it.
func (c *client) awaitClose(wait time.Duration) {
	_ = c.conn.CloseWrite()
	c.await(wait, func(wire.Received) bool { return false })
	_ = c.conn.Close()
}

func (c *client) close() {
	c.release()
	_ = c.conn.Close()
}
