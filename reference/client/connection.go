package client

import (
	"context"
	"errors"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// An ending says why a connection ends.
type ending int

const (
	stillOpen        ending = iota
	lost                    // the server closed it, or the network failed
	refused                 // CONNACK had an error code
	serverDisconnect        // the server sent DISCONNECT
	ownDisconnect           // the client sent DISCONNECT
	ownClose                // the client closes without DISCONNECT
)

// A connection is one Network Connection with the state that ends with it.
type connection struct {
	*client
	link   *link
	input  chan []byte // closed when the link has ended
	buffer []byte      // the bytes that have arrived and are not yet processed
	end    ending

	clean       bool // CONNECT asked for a new Session
	established bool // the server has accepted the connection
	transient   bool // the Session ends with this connection
	limits      limits

	requests        []packet.Packet // SUBSCRIBE and UNSUBSCRIBE that wait for their answers
	incomingAliases map[uint16]string
	outgoingAliases map[string]uint16
	unreleased      map[uint16]bool // QoS 2 messages of this connection that wait for PUBREL

	keepAlive time.Duration
	lastSent  time.Time
	pingSent  time.Time // of the oldest unanswered PINGREQ, or zero
	tasks     []task
}

func newConnection(cl *client, l *link) *connection {
	cl.connections++
	return &connection{
		client:    cl,
		link:      l,
		input:     make(chan []byte),
		clean:     cl.startClean || cl.policy.alwaysClean,
		limits:    limitsBeforeConnack(cl.version),
		keepAlive: time.Duration(cl.keepAliveSeconds) * time.Second,
		// Aliases begin anew with each connection. [v5/MQTT-3.3.2-7]
		incomingAliases: map[uint16]string{},
		outgoingAliases: map[string]uint16{},
		unreleased:      map[uint16]bool{},
	}
}

// run serves the connection until it ends, and closes it.
func (c *connection) run(ctx context.Context) {
	defer context.AfterFunc(ctx, c.link.hurry)()
	go c.readAll()
	c.faults.opened.call(c)
	c.connect()
	for c.end == stillOpen {
		c.step(ctx)
	}
	c.faults.closing.call(c)
	c.link.close() // [v5/MQTT-3.14.4-2] [v311/MQTT-3.14.4-1]
	c.awaitEndOfInput()
	c.session.suspend(c.transient)
}

// step waits for one event and handles it.
func (c *connection) step(ctx context.Context) {
	var due <-chan time.Time
	next, scheduled := c.nextTask()
	if scheduled {
		timer := time.NewTimer(time.Until(next.due))
		defer timer.Stop()
		due = timer.C
	}
	select {
	case <-ctx.Done():
		c.leave(packet.NormalDisconnection)
	case <-due:
		next.do()
	case data, open := <-c.input:
		if !open {
			c.end = lost
			return
		}
		c.consume(data)
	}
}

// readAll runs in a goroutine of its own, and touches only the link and the channel.
func (c *connection) readAll() {
	defer close(c.input)
	for {
		data, err := c.link.read()
		if err != nil {
			return
		}
		c.input <- data
	}
}

func (c *connection) awaitEndOfInput() {
	for range c.input {
	}
}

// consume handles the packets that data completes, wherever the stream was split or joined.
// [v5/2.1.4-split-and-joined-packets] [v5/MQTT-6.0.0-2] [v311/MQTT-6.0.0-2]
func (c *connection) consume(data []byte) {
	c.buffer = append(c.buffer, data...)
	c.faults.read.call(c)
	for c.end == stillOpen {
		first, body, size, err := packet.SplitFrame(c.buffer, c.version, nil)
		if err != nil {
			c.fail(packet.MalformedPacket)
		}
		if size == 0 {
			return
		}
		c.buffer = c.buffer[size:]
		c.decode(first, body)
	}
}

// decode handles one packet, or closes the connection if the packet breaks a rule of format.
// [v311/MQTT-1.5.3-1] [v311/MQTT-1.5.3-2] [v311/MQTT-2.2.2-2] [v311/MQTT-3.3.1-4] [v5/MQTT-3.14.1-1]
// [v5/MQTT-3.15.1-1]
func (c *connection) decode(first byte, body []byte) {
	kind := packet.Type(first >> 4)
	decoder := packet.Decoder{Version: c.version, From: packet.FromServer, Tolerate: c.faults.tolerance(c, kind)}
	p, err := decoder.Decode(first, body)
	var broken *packet.Error
	switch {
	case !errors.As(err, &broken):
		c.handle(p)
	case c.faults.skips[broken.Rule]:
	case kind == packet.AUTH && c.v5():
		c.leave(broken.Code) // here DISCONNECT is optional [section 4.13.1 of MQTT 5.0]
	default:
		c.fail(broken.Code)
	}
}

func (c *connection) handle(p packet.Packet) {
	if isConnack := p.Type() == packet.CONNACK; isConnack == c.established {
		c.fail(packet.ProtocolError) // CONNACK comes first, and once [v5/MQTT-3.2.0-1] [v5/MQTT-3.2.0-2]
		return
	}
	if publish, ok := p.(*packet.Publish); ok && !c.resolveAlias(publish) {
		return
	}
	if !c.faults.incoming.pass(c, p) {
		return
	}
	// No answer waits for the send quota. [v5/MQTT-3.3.4-8] [v5/MQTT-4.9.0-3]
	switch p := p.(type) {
	case *packet.Connack:
		c.onConnack(p)
	case *packet.Publish:
		c.onPublish(p)
	case *packet.Ack:
		if p.Kind == packet.PUBREL {
			c.onPubrel(p)
		} else {
			c.onAcknowledgement(p)
		}
	case *packet.Suback:
		c.onSuback(p)
	case *packet.Unsuback:
		c.onUnsuback(p)
	case *packet.Pingresp:
		c.pingSent = time.Time{}
	case *packet.Disconnect:
		c.end = serverDisconnect // [v5/MQTT-4.13.2-1] [v5/3.14.4-receiver-closes]
	case *packet.Auth:
		c.leave(packet.ProtocolError) // CONNECT named no method [v5/3.15-auth-without-method]
	}
}

// fail ends the connection because the server has violated the protocol. [v311/MQTT-4.8.0-1]
// [section 4.13.1 of MQTT 5.0]
func (c *connection) fail(code packet.ReasonCode) {
	c.finish(code, c.v5() || c.policy.disconnectOnEveryViolation)
}

// leave ends the connection where the specification does not ask for DISCONNECT.
func (c *connection) leave(code packet.ReasonCode) { c.finish(code, c.policy.disconnectOnLeaving) }

func (c *connection) finish(code packet.ReasonCode, withDisconnect bool) {
	if !withDisconnect {
		c.end = ownClose
		return
	}
	p := &packet.Disconnect{Code: code}
	c.explain(p, &p.Properties)
	c.send(p)
	c.end = ownDisconnect
}
