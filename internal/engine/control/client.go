package control

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// client is an accepted connection with a clean Session.
type client struct {
	conn      *wire.Conn
	topic     string
	qos       byte // the highest that it may use
	wait      time.Duration
	keepAlive time.Duration
	deadline  time.Time
	release   func() bool
	gentle    bool // it never resets its connection
	limited   bool // the run has a limit on connections
}

// clients numbers the clients: each has a Client Identifier of its own, since a broker
// may limit how often one connects.
var clients atomic.Int64

// connect sends a plain CONNECT. wait bounds all that the client does.
func connect(ctx context.Context, t probe.Target, v wire.Version, wait time.Duration) (*client, *supervisor.Fault) {
	n := clients.Add(1)
	wait = wait.Round(100 * time.Millisecond) // it is shown
	c := &client{topic: fmt.Sprintf("%s%s/c%d", t.TopicRoot(), t.RunID, n), qos: 1, wait: wait, deadline: time.Now().Add(wait)}
	c.gentle = t.Rules.Safe
	c.limited = t.Permits != nil
	dialing, cancel := context.WithDeadline(ctx, c.deadline)
	defer cancel()
	conn, err := wire.Dial(dialing, t.Address(), wire.Options{Name: "control", Version: v, Guard: t.Guard(v)})
	if err != nil {
		return nil, unreachable(err, wait)
	}
	c.conn, c.release = conn, context.AfterFunc(ctx, func() { _ = conn.Close() })

	id := fmt.Sprintf("%s%sxc%d", t.IDRoot(), t.RunID, n)
	_ = conn.Send(peer.Connect(id, t.OrdinaryKeepAlive(v), t.Username, t.Password)) // the read tells
	r, status := conn.Take(c.deadline, func(r wire.Received) bool { return r.Type == wire.CONNACK })
	var fault *supervisor.Fault
	switch {
	case status == wire.TimedOut:
		fault = &supervisor.Fault{State: supervisor.Stalled, Seen: fmt.Sprintf("no CONNACK within %s", wait)}
	case status == wire.Ended:
		fault = &supervisor.Fault{State: supervisor.Closing, Seen: "the connection is closed without CONNACK"}
	default: // whatever else is wrong with the CONNACK is for the checks
		if code, _ := peer.ConnackCode(r); code != 0 {
			fault = &supervisor.Fault{State: supervisor.Refusing, Seen: fmt.Sprintf("CONNACK refuses the client with code 0x%02x", code)}
		}
	}
	if fault != nil {
		c.close()
		return nil, fault
	}
	c.keepAlive = time.Duration(t.OrdinaryKeepAlive(v)) * time.Second
	if ack, ok := r.Packet.(wire.Connack); ok {
		for _, p := range ack.Properties {
			if p.ID == wire.ServerKeepAlive && p.Int > 0 {
				c.keepAlive = time.Duration(p.Int) * time.Second
			}
		}
		c.qos = min(c.qos, peer.MaximumQoS(ack))
	}
	return c, nil
}

// unreachable tells why there is no connection. It leaves the error's text out, which
// may hold the credentials of a URL.
func unreachable(err error, wait time.Duration) *supervisor.Fault {
	var late net.Error
	switch {
	case sockerr.Exhausted(err):
		return &supervisor.Fault{State: supervisor.Untested, Seen: "this machine is out of ports or file descriptors"}
	case sockerr.Refused(err):
		return &supervisor.Fault{State: supervisor.Dead, Seen: "the connection is refused"}
	case errors.As(err, &late) && late.Timeout():
		return &supervisor.Fault{State: supervisor.Stalled, Seen: fmt.Sprintf("no connection within %s", wait)}
	}
	return &supervisor.Fault{State: supervisor.Closing, Seen: "no connection can be opened"}
}

// echo has the client send itself a message: at QoS 0, which a loaded server may drop,
// and also at QoS 1 where that is granted. With repeat it sends more while none comes: a
// subscription may take effect late.
func (c *client) echo(repeat bool) *supervisor.Fault {
	_ = c.conn.Send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: c.topic, QoS: c.qos}}})
	r, fault := c.await("SUBACK", func(r wire.Received) bool { return r.Type == wire.SUBACK })
	if fault != nil {
		return fault
	}
	ack, _ := r.Packet.(wire.Suback)
	if len(ack.Codes) > 0 && ack.Codes[0] >= 0x80 {
		return c.unserved(fmt.Sprintf("SUBACK refuses the subscription with code 0x%02x", ack.Codes[0]))
	}
	messages := []wire.Packet{wire.Publish{Topic: c.topic, Payload: "control"}}
	if c.qos > 0 && len(ack.Codes) > 0 && ack.Codes[0] > 0 {
		messages = append(messages, wire.Publish{Topic: c.topic, QoS: 1, ID: 2, Payload: "control"})
	}
	_ = c.conn.Send(messages...)
	own := func(r wire.Received) bool { return r.Type == wire.PUBLISH && r.Topic == c.topic }
	for pause := c.wait / 32; repeat && pause > 0 && pause < time.Until(c.deadline); pause *= 2 {
		if _, status := c.conn.Take(time.Now().Add(pause), own); status == wire.Got {
			return nil
		}
		_ = c.conn.Send(messages[0])
	}
	_, fault = c.await("delivery of the client's own message", own)
	return fault
}

func (c *client) await(what string, match func(wire.Received) bool) (wire.Received, *supervisor.Fault) {
	r, status := c.conn.Take(c.deadline, match)
	switch status {
	case wire.TimedOut:
		return r, c.unserved(fmt.Sprintf("no %s within %s", what, c.wait))
	case wire.Ended:
		return r, c.unserved("the connection is closed before the " + what)
	}
	return r, nil
}

// unserved is the fault of an accepted client. A broker that names a limit is only full.
func (c *client) unserved(seen string) *supervisor.Fault {
	for _, r := range c.conn.All() {
		if codes := wire.Codes(r.Packet); len(codes) > 0 && peer.AtLimit(codes[0]) {
			return &supervisor.Fault{State: supervisor.Refusing, Seen: fmt.Sprintf("%s names a limit with code 0x%02x", r.Type, codes[0])}
		}
	}
	return &supervisor.Fault{State: supervisor.NotRouting, Seen: seen}
}

// closeWait is how long the broker is given to close the connection after DISCONNECT.
const closeWait = 50 * time.Millisecond

// leave ends the connection in the background. The side that sends FIN first keeps its port for a minute, so the
// broker is left to do that, and gets a reset if it does not.
func (c *client) leave() {
	_ = c.conn.Send(wire.Disconnect{})
	if c.limited {
		c.close() // under permits every close waits for the broker
		return
	}
	c.release()
	if c.gentle { // brokers log a reset as an error, and a close before the last packet is read is one
		_ = c.conn.CloseWrite()
		time.AfterFunc(time.Second, c.close)
		return
	}
	time.AfterFunc(closeWait, func() { _ = c.conn.Reset() })
}

func (c *client) close() {
	c.release()
	_ = c.conn.Close()
}
