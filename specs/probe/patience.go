package probe

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// lookRound is called when a wait has run out, before that accuses the broker:
// it makes a round trip on a new connection. A broker, or a machine between,
// that stands still for everybody for a moment has broken nothing: what came
// meanwhile counts as come, and where not even CONNACK comes the spec ends as
// inconclusive. How a broker fares that stays so is found out by the run, which
// asks for a sign of life.
func (c *Client) lookRound() {
	if !c.b.answers(c.url) {
		c.b.spec.unanswered.Store(c.b.tookPlainConnect())
		Inconclusive("%s: the wait timed out, and a new client got no CONNACK within %s either: the broker is not responding", c.name, c.b.Timeout)
	}
}

// answers tells whether the broker answers an ordinary CONNECT, in whatever way.
func (b *Broker) answers(url string) bool {
	c, err := b.greet(url, b.greeted(), b.ClientID())
	if err != nil {
		var late interface{ Timeout() bool } // net.Error
		return !errors.Is(err, context.DeadlineExceeded) && !(errors.As(err, &late) && late.Timeout())
	}
	_, came := c.conn.Find(func(r wire.Received) bool { return r.Type == wire.CONNACK })
	came = came || c.Gone()
	if !came {
		c.hangUp(0)
		return false
	}
	_ = c.conn.Send(wire.Disconnect{})
	c.hangUp(closeWait)
	return true
}

// greeted is a version in which the broker greets its clients: that of the spec,
// unless the spec speaks one that the broker does not offer, and may be silent to.
func (b *Broker) greeted() wire.Version {
	if offered, known := b.Offered[Prefix(b.Version)]; !known || offered {
		return b.Version
	}
	if b.V5() {
		return wire.V311
	}
	return wire.V5
}

// endsLate is awaitEnd's second look, when its wait has run out.
func (c *Client) endsLate() bool {
	c.lookRound()
	return c.awaitEnd(closeStep)
}

// quiet is greet that returns nil where it does not succeed.
func (b *Broker) quiet(url string, v wire.Version, id string) *Client {
	c, err := b.greet(url, v, id)
	if err != nil {
		return nil
	}
	return c
}

// greet connects with a clean session, in no spec's trace, and waits for CONNACK
// or the end. The error says that there is no connection to speak on.
func (b *Broker) greet(url string, v wire.Version, id string) (*Client, error) {
	view := b.In(v)
	c, err := view.dial(url, "aside", nil)
	if err != nil {
		return nil, err
	}
	p := view.ConnectPacket(ID(id))
	if b.Users != nil && b.Users.Username != "" && url == b.Variants["users"] {
		Credentials(b.Users.Username, b.Users.Password)(view, &p)
	}
	if err := c.conn.Send(p); err != nil {
		_ = c.conn.Close()
		return nil, err
	}
	c.take(b.Timeout, wire.CONNACK)
	return c, nil
}

// hugeFilter is the length in levels from which a Topic Filter has made brokers exit
// some seconds after they granted it, when they came to store it.
const hugeFilter = 1000

// aftermath returns Waits.Aftermath for the clients of a spec.
func (b *Broker) aftermath(clients []*Client) time.Duration {
	for _, c := range clients {
		if !slices.ContainsFunc(c.filters, func(f string) bool { return strings.Count(f, "/") >= hugeFilter }) {
			continue
		}
		_, granted := c.conn.Find(func(r wire.Received) bool {
			ack, ok := r.Packet.(wire.Suback)
			return ok && len(ack.Codes) > 0 && ack.Codes[0] < 0x80
		})
		if granted {
			return b.Seconds(7)
		}
	}
	return 0
}
