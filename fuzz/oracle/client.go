package oracle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ErrNoConnection says that the broker takes no connection.
var ErrNoConnection = errors.New("the broker accepts no connection")

// ErrRefused says that the broker answers, and does not take the client, as one that
// is full.
var ErrRefused = errors.New("the broker refuses a client")

// Client is a client that keeps to the rules, to see whether the broker serves
// one: a fresh one each time, or a bystander that is there all along.
type Client struct {
	conn     *wire.Conn
	topic    string
	qos      byte // that the broker takes
	id       uint16
	patience time.Duration
}

// Join connects a client and subscribes to the topic of its name.
func Join(ctx context.Context, address wire.Address, login *play.Login, v wire.Version, name string, patience time.Duration) (*Client, error) {
	conn, _, err := play.Dial(ctx, address, wire.Options{Name: name, Version: v}, patience)
	if err != nil {
		return nil, ErrNoConnection
	}
	c := &Client{conn: conn, topic: address.TopicPrefix + name, qos: 2, patience: patience}
	_ = conn.Send(login.Into(wire.Connect{CleanStart: true, KeepAlive: 600, ClientID: address.IDPrefix + name}))
	got, err := c.await(wire.CONNACK)
	if ack, ok := got.Packet.(wire.Connack); ok && ack.Code != 0 {
		err = fmt.Errorf("%w with CONNACK 0x%02x", ErrRefused, ack.Code)
	} else if ok {
		c.qos = peer.MaximumQoS(ack)
	}
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	_ = conn.Send(wire.Subscribe{ID: peer.NextID(&c.id), Subscriptions: []wire.Subscription{{Filter: c.topic, QoS: c.qos}}})
	got, err = c.await(wire.SUBACK)
	if err != nil {
		_ = conn.Close()
		return nil, err
	}
	if ack, ok := got.Packet.(wire.Suback); ok && len(ack.Codes) == 1 {
		c.qos = min(c.qos, ack.Codes[0]) // in MQTT 3.1.1 nothing else tells what the broker takes
	}
	return c, nil
}

// RoundTrip publishes a message to the client itself, at QoS 2 where the broker
// takes that, and sees the exchange and a PINGREQ answered.
func (c *Client) RoundTrip() error {
	p := wire.Publish{Topic: c.topic, QoS: c.qos, Payload: c.topic}
	if c.qos > 0 {
		p.ID = peer.NextID(&c.id)
	}
	_ = c.conn.Send(p)
	switch c.qos {
	case 1:
		if _, err := c.await(wire.PUBACK); err != nil {
			return err
		}
	case 2:
		if _, err := c.await(wire.PUBREC); err != nil {
			return err
		}
		_ = c.conn.Send(wire.Ack{Type: wire.PUBREL, ID: p.ID})
		if _, err := c.await(wire.PUBCOMP); err != nil {
			return err
		}
	}
	return c.Ping()
}

// Ping sees a PINGREQ answered.
func (c *Client) Ping() error {
	_ = c.conn.Send(wire.Pingreq{})
	_, err := c.await(wire.PINGRESP)
	return err
}

// await waits for a packet of a kind, and acknowledges what is delivered
// meanwhile.
func (c *Client) await(kind wire.Type) (wire.Received, error) {
	deadline := time.Now().Add(c.patience)
	for {
		got, status := c.conn.Take(deadline, func(wire.Received) bool { return true })
		switch {
		case status == wire.Ended:
			return got, fmt.Errorf("the broker ends the connection of a client that waits for %s", kind)
		case status == wire.TimedOut:
			return got, fmt.Errorf("a client gets no %s within %s", kind, c.patience)
		}
		if ack, due := peer.Due(got.Packet); due {
			_ = c.conn.Send(ack)
		}
		if got.Type == kind {
			return got, nil
		}
	}
}

// Leave ends the connection.
func (c *Client) Leave() {
	_ = c.conn.Send(wire.Disconnect{})
	_ = c.conn.Close()
}

// Healthy makes a round trip on a fresh connection. The error says what went
// wrong.
func Healthy(ctx context.Context, address wire.Address, login *play.Login, v wire.Version, name string, patience time.Duration) error {
	c, err := Join(ctx, address, login, v, name, patience)
	if err == nil {
		err = c.RoundTrip()
		c.Leave()
	}
	if ctx.Err() != nil {
		return nil // what was broken off proves nothing
	}
	return err
}
