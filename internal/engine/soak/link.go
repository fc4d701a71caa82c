package soak

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// link is one network connection of a client.
type link struct {
	*wire.Stream
	conn    *ledger.Conn
	connack wire.Connack
	opened  time.Duration

	in     chan [][]byte // closed at the end of the connection
	why    error         // it ended; set before in is closed
	unread [][]byte      // taken from in, and not processed yet
	closed chan struct{}
}

func (l *link) read() {
	defer close(l.in)
	for {
		packets, err := l.Read()
		if err != nil {
			l.why = err
			return
		}
		select {
		case l.in <- packets:
		case <-l.closed:
			return
		}
	}
}

// end closes the connection, and waits for its reader.
func (l *link) end(reset bool) {
	close(l.closed)
	l.Close(reset)
	for range l.in {
	}
}

// leave disconnects, and gives the broker some time to close the connection first: then it
// has freed the client's place.
func (l *link) leave(wait time.Duration) {
	defer l.end(false)
	l.Queue(wire.Disconnect{})
	if l.Flush(wait) != nil {
		return
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for open := true; open; {
		select {
		case _, open = <-l.in:
		case <-timer.C:
			return
		}
	}
}

// sessionExpiry is what a client asks for, in seconds.
const sessionExpiry = 1800

var (
	errUnreachable = errors.New("no connection")
	// errUnanswered tells that the broker may have accepted the CONNECT all the same.
	errUnanswered = errors.New("no CONNACK")
)

// handshake opens a connection to a node, and returns it if the broker accepts the client.
func (c *client) handshake(ctx context.Context, node int, clean bool) (*link, error) {
	r := c.run
	if !pause(ctx, time.Until(c.lastConnect.Add(r.Target.ReconnectPause))) {
		return nil, ctx.Err()
	}
	select {
	case r.handshakes <- struct{}{}:
		defer func() { <-r.handshakes }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	ctx, done, err := r.Target.Permits.Await(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	ctx, cancel := context.WithTimeout(ctx, r.patience/2)
	defer cancel()
	stream, err := wire.DialStream(ctx, r.nodes[node].Address(), c.version)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errUnreachable, err)
	}
	defer func() { c.lastConnect = time.Now() }()
	l := &link{Stream: stream, conn: &ledger.Conn{Client: c.name, Name: c.name, Version: c.version}, in: make(chan [][]byte, 1), closed: make(chan struct{})}
	if c.connections++; c.connections > 1 {
		l.conn.Name = fmt.Sprintf("%s #%d", c.name, c.connections)
	}
	go l.read()
	if err := c.greet(ctx, l, clean); err != nil {
		l.end(false)
		return nil, err
	}
	l.opened = r.now()
	return l, nil
}

func (c *client) greet(ctx context.Context, l *link, clean bool) error {
	opens := func(kind ledger.Kind, raw []byte) {
		c.cell.locked(func() { l.conn.Opening = append(l.conn.Opening, c.cell.event(l.conn, kind, raw)) })
	}
	opens(ledger.Sent, l.Queue(c.connectPacket(clean)))
	if err := l.Flush(c.run.patience); err != nil {
		return fmt.Errorf("%w: %w", errUnanswered, err)
	}
	var open bool
	select {
	case l.unread, open = <-l.in:
	case <-ctx.Done():
		return fmt.Errorf("%w in time", errUnanswered)
	}
	if !open {
		return fmt.Errorf("%w: %w", errUnanswered, l.why)
	}
	first, violations := l.Check(l.unread[0])
	l.unread = l.unread[1:]
	opens(ledger.Received, first.Raw)
	c.malformed(violations, l.conn.Opening)
	connack, ok := first.Packet.(wire.Connack)
	switch l.connack = connack; {
	case !ok:
		return fmt.Errorf("%w, but %s", errUnanswered, first.Type)
	case connack.Code != 0:
		return errors.New("CONNACK " + words.Code("CONNACK", connack.Code, c.version == wire.V5))
	}
	return nil
}

func (c *client) connectPacket(clean bool) wire.Connect {
	t := c.run.Target
	p := wire.Connect{ClientID: c.id, CleanStart: clean, KeepAlive: t.OrdinaryKeepAlive(c.version)}
	if t.Username != "" {
		p.Username = &t.Username
	}
	if len(t.Password) > 0 {
		p.Password = t.Password
	}
	if !clean {
		p.Properties = append(p.Properties, wire.Property{ID: wire.SessionExpiryInterval, Int: sessionExpiry})
	}
	if c.receiveMaximum > 0 {
		p.Properties = append(p.Properties, wire.Property{ID: wire.ReceiveMaximum, Int: c.receiveMaximum})
	}
	return p
}

// discard ends the client's Session on a node.
func (c *client) discard(ctx context.Context, node int) error {
	l, err := c.handshake(ctx, node, true)
	if err == nil {
		l.leave(c.run.moment())
	}
	return err
}
