package probe

import (
	"errors"
	"fmt"
	"sync"
	"text/template"
	"time"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/gcustom"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// closeStep is how long a broker may take to close before a PINGREQ asks it whether it
// means to, and closeRest how long after its answer: some answer a PINGREQ ahead of what
// came before it.
const (
	closeStep = 150 * time.Millisecond
	closeRest = 500 * time.Millisecond
)

// No statement says how soon a connection has to end, and some brokers are late on
// purpose, so that clients do not all come back at once. One that answers nothing any
// more is given so many timeouts; and more where it never has, since it may wait for the
// rest of a CONNECT until its time for one is over.
const (
	endsServed   = 3
	endsUnserved = 18
)

// worded is a matcher that can say what it asks for.
type worded struct {
	types.GomegaMatcher
	words string
	ends  bool // it asks for the end of a connection
}

// Matcher returns a matcher for values of which something is true. words say what it asks
// for, such as "a Topic Alias", and stand in the report where it fails.
func Matcher[T any](words string, is func(T) bool) types.GomegaMatcher { return wordedAs(words, is) }

func wordedAs[T any](words string, is func(T) bool) worded {
	m := gcustom.MakeMatcher(func(v T) (bool, error) { return is(v), nil })
	return worded{GomegaMatcher: m.WithPrecompiledTemplate(plainMessage, words), words: words}
}

// plainMessage is for matchers that are used outside a check.
var plainMessage = template.Must(gcustom.ParseTemplate("Expected\n{{.FormattedActual}}\n{{.To}} be {{.Data}}"))

func ending(is func(*Client) bool) worded {
	m := wordedAs("a connection that the broker closes", is)
	m.ends = true
	return m
}

// BeClosed succeeds for a Client whose network connection the broker ends; a
// reset counts. A broker that still answers a PINGREQ has not closed.
func BeClosed() types.GomegaMatcher {
	return ending(func(c *Client) bool { return len(StillOpen(c)) == 0 })
}

// State tells in words whether the connection is open.
func (c *Client) State() string {
	if ended, why, _ := c.conn.Ended(); ended {
		return fmt.Sprintf("was ended (%v)", why)
	}
	return "stayed open"
}

// GomegaString is how a Client is shown in a failure. Gomega would else walk
// through all its fields, while the reader of its connection still fills them.
func (c *Client) GomegaString() string { return c.name + " " + c.State() }

// closes waits until the broker has ended the connection or shown that it
// will not.
func (c *Client) closes() bool {
	for start := time.Now(); !c.served(); {
		if c.awaitEnd(min(closeStep, c.b.Timeout)) {
			return !c.thrown()
		}
		most := time.Duration(endsServed)
		if len(c.conn.All()) == 0 {
			most = endsUnserved
		}
		if !c.pushed && !c.b.Rules.Safe && len(c.tail) == 0 && most == endsUnserved && time.Since(start) > c.b.Timeout {
			c.pushed = true
			// A broker that threw the first packet away accepts this one.
			_ = c.conn.Send(c.second, c.filler())
		}
		if time.Since(start) > max(c.b.Timeout, min(most*c.b.Timeout, time.Until(c.b.spec.deadline()))) {
			return false
		}
	}
	if c.thrown() {
		return false
	}
	if len(c.tail) > 0 {
		return c.awaitEnd(endsServed * c.b.Timeout)
	}
	if c.awaitEnd(min(closeStep, c.b.Timeout)) {
		return true
	}
	_ = c.conn.Send(wire.Pingreq{})
	_, status := c.conn.Take(time.Now().Add(c.b.Timeout), func(r wire.Received) bool { return r.Type == wire.PINGRESP })
	if status == wire.TimedOut {
		_ = c.conn.Send(c.filler())
		_, status = c.conn.Take(time.Now().Add((endsServed-1)*c.b.Timeout), func(r wire.Received) bool { return r.Type == wire.PINGRESP })
	}
	if status == wire.Ended {
		return true
	}
	return c.awaitEnd(max(min(closeRest, c.b.Timeout), c.b.Timeout/4))
}

// thrown tells whether the broker threw the first packet away: it has accepted the second.
func (c *Client) thrown() bool { return c.pushed && c.served() }

// served tells whether a CONNACK of success has come, read or not.
func (c *Client) served() bool {
	_, came := c.conn.Find(func(r wire.Received) bool {
		ack, ok := r.Packet.(wire.Connack)
		return ok && ack.Code == 0
	})
	return came
}

// StillOpen returns the clients whose network connection the broker does not
// end: each is judged as BeClosed does, all at the same time. A connection that a client
// gave up, since it was sent too much, shows nothing.
func StillOpen(clients ...*Client) []*Client {
	for _, c := range clients {
		c.second = c.b.ConnectPacket()
	}
	began := time.Now()
	open := those(clients, func(c *Client) bool { return !c.closes() })
	if len(open) > 0 {
		open[0].lookRound()
		open = those(open, func(c *Client) bool { return c.thrown() || !c.awaitEnd(closeStep) })
	}
	for _, c := range clients {
		if _, why, _ := c.conn.Ended(); errors.Is(why, wire.ErrTooMuch) {
			Inconclusive("%s: %v", c.name, why)
		}
		if at, gone := c.GoneAt(); gone {
			c.b.spec.took("the close", at.Sub(began))
		}
	}
	if len(open) > 0 {
		open[0].b.spec.noteRead(read{client: open[0], open: true})
	}
	return open
}

// those returns the clients of which something is true, asked all at the same time.
func those(clients []*Client, is func(*Client) bool) []*Client {
	found := make([]bool, len(clients))
	var wg sync.WaitGroup
	for i, c := range clients {
		wg.Go(func() { found[i] = is(c) })
	}
	wg.Wait()
	var list []*Client
	for i, c := range clients {
		if found[i] {
			list = append(list, c)
		}
	}
	return list
}

// BeAlive succeeds for a Client that the broker still answers.
func BeAlive() types.GomegaMatcher {
	return Matcher("a connection on which PINGREQ is answered", func(c *Client) bool {
		c.Send(wire.Pingreq{})
		return c.Answer(wire.PINGRESP).Came
	})
}

// BeA succeeds for an Answer that is a packet of the type.
func BeA(kind wire.Type) types.GomegaMatcher {
	return Matcher("a packet of type "+kind.String(), func(a Answer) bool { return a.Came && a.Type == kind })
}

// packetMatcher is BePacket.
type packetMatcher struct {
	types.GomegaMatcher
	packet types.GomegaMatcher
}

// BePacket succeeds for an Answer whose packet satisfies the matcher.
func BePacket(m types.GomegaMatcher) types.GomegaMatcher {
	came := Matcher("a packet", func(a Answer) bool { return a.Came })
	return packetMatcher{gomega.And(came, gomega.WithTransform(func(a Answer) wire.Packet { return a.Packet }, m)), m}
}

// BeSuccess succeeds for an Answer that is a CONNACK of success. What does not parse as
// one, such as a refusal in the format of the other version, is none.
func BeSuccess() types.GomegaMatcher {
	return Matcher("a CONNACK with code 0x00", func(a Answer) bool {
		ack, ok := a.Packet.(wire.Connack)
		return a.Came && ok && ack.Code == 0
	})
}

// BeEnded succeeds for a Client whose connection has ended, or ends within the
// wait, without asking the broker by a PINGREQ.
func BeEnded(wait time.Duration) types.GomegaMatcher {
	return ending(func(c *Client) bool { return c.awaitEnd(wait) || c.endsLate() })
}
