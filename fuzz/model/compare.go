package model

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Compare returns in what two brokers acted otherwise in the same conversation,
// leaving out what the specification leaves to a server: how much is granted,
// how many copies of a message overlapping subscriptions bring, who of a share
// gets one, what is kept for a client that is away at QoS 0, and when a will
// comes. A difference is a question: the model has nothing against either.
func Compare(one, other *play.Log, prefix string) []Finding {
	if len(one.Conns) != len(other.Conns) {
		return nil
	}
	d := &difference{a: conversation{one, read(one)}, b: conversation{other, read(other)}, prefix: one.TopicPrefix + prefix}
	for i := range one.Conns {
		d.connection(d.a.Conns[i], d.b.Conns[i])
	}
	return d.found
}

type conn = transcript.Conn

const never = transcript.Never

// conversation is a log with its transcript.
type conversation struct {
	log *play.Log
	*transcript.Transcript
}

// difference collects the differences between two conversations.
type difference struct {
	a, b   conversation
	prefix string
	found  findings
}

func (d *difference) find(c *conn, at transcript.Place, key, format string, args ...any) {
	d.found.add(c.Name, Finding{Key: key, Text: fmt.Sprintf(format, args...), Step: d.a.log.Events[at].Step})
}

// connection compares x of the first conversation with y of the second.
func (d *difference) connection(x, y *conn) {
	if x.Connect == nil || y.Connect == nil || racing(x) || racing(y) {
		return
	}
	if (x.Accepted < never) != (y.Accepted < never) {
		d.acceptance(x, y)
		return
	}
	switch {
	case x.Accepted == never:
	case x.Doubt < never || y.Doubt < never:
		if first := d.a.breach(x); first != "" && d.oneEnds(x, y) && x.Disconnected == never {
			d.find(x, 0, "reaction-"+first, "after a breach of the rules in %s the connection is %s by one broker, and %s by the other", strings.ToUpper(first), ending(x), ending(y))
		}
	case x.Connack.SessionPresent() != y.Connack.SessionPresent() && !tainted(x, y) && lasting(x) && lasting(y):
		d.find(x, x.Accepted, "session-present", "Session Present is %v at one broker and %v at the other", x.Connack.SessionPresent(), y.Connack.SessionPresent())
	case closed(x) != closed(y):
		if d.oneEnds(x, y) {
			d.find(x, 0, "closed", "the connection is %s by one broker, and %s by the other", ending(x), ending(y))
		}
	default:
		d.answers(x, y)
		d.messages(x, y)
	}
}

// acceptance judges a CONNECT that only one broker has accepted.
func (d *difference) acceptance(x, y *conn) {
	if x.Accepted == never && !turnedDown(x) || y.Accepted == never && !turnedDown(y) {
		return // the player did not wait for the answer
	}
	if free(x.Connack.Code) || free(y.Connack.Code) {
		return
	}
	if x.Doubt == never && y.Doubt == never && x.Connect.ClientID != "" {
		d.find(x, 0, "connack", "CONNECT is accepted by one broker and refused by the other: %s, %s", accepted(x), accepted(y))
	} else if first := d.a.breach(x); first != "" {
		d.find(x, 0, "accepts-"+first, "a CONNECT that breaks the rules is accepted by one broker only: %s, %s", accepted(x), accepted(y))
	}
}

// racing tells whether the order of the CONNECT packets of a client is open.
func racing(c *conn) bool {
	for x := c; x.Before != nil; x = x.Before {
		if x.Before.Answered > x.Asked {
			return true
		}
	}
	return c.Next != nil && c.Answered > c.Next.Asked
}

// tainted tells whether some client of either conversation has broken the rules.
func tainted(x, y *conn) bool { return min(x.Server.Doubt, y.Server.Doubt) < never }

// oneEnds tells whether one broker surely ended a connection and the other surely kept
// it. Where the client closes, the broker may have been about to.
func (d *difference) oneEnds(x, y *conn) bool {
	return closed(x) && !closed(y) && d.b.lastFence(y) < never || closed(y) && !closed(x) && d.a.lastFence(x) < never
}

// lastFence returns the last answer that a connection got at the end of the script, or never.
func (v conversation) lastFence(c *conn) transcript.Place {
	for i, e := range slices.Backward(v.log.Events) {
		if e.Step < len(v.log.Script) {
			break
		}
		if e.Kind == play.Fenced && e.Conn == c.Index {
			return transcript.Place(i)
		}
	}
	return never
}

// turnedDown tells whether the broker did not take the CONNECT.
func turnedDown(c *conn) bool { return c.Answered < never || closed(c) }

func accepted(c *conn) string {
	if c.Accepted < never {
		return "accepted"
	}
	if c.Answered < never {
		return fmt.Sprintf("CONNACK 0x%02x", c.Connack.Code)
	}
	return "no CONNACK"
}

// closed tells whether the broker ended the connection before the player did.
func closed(c *conn) bool { return c.Ended < c.Cut }

func ending(c *conn) string {
	if closed(c) {
		return "ended"
	}
	return "kept"
}

// breach names the type of the first packet of a client that breaks the rules.
func (v conversation) breach(c *conn) string {
	if c.Doubt == never || len(v.Steps[c.Doubt].Bytes) == 0 {
		return ""
	}
	return strings.ToLower(wire.Type(v.Steps[c.Doubt].Bytes[0] >> 4).String())
}

// lasting tells whether a Session that c may go on with lasts: a server may replace the
// time that was asked for.
func lasting(c *conn) bool {
	if c.Before == nil {
		return true
	}
	least, _ := c.Before.Lifetime()
	return least >= 60
}

// free tells whether a code says that a server makes use of a freedom: it has a limit,
// lacks a feature, or has its own idea of who may do what.
func free(code byte) bool { return bytes.IndexByte([]byte{0x83, 0x87, 0x97, 0x9a, 0x9b}, code) >= 0 }

// answers compares the answers to requests: granted or refused.
func (d *difference) answers(x, y *conn) {
	if len(x.Requests) != len(y.Requests) {
		return
	}
	for i, r := range x.Requests {
		q := y.Requests[i]
		if r.Awaits != q.Awaits || r.Answered == never || q.Answered == never {
			continue
		}
		if one, other := refusals(r.Answer), refusals(q.Answer); one != other && !strings.Contains(one+other, "?") {
			kind := strings.ToLower(r.Awaits.String())
			d.find(x, r.Answered, kind, "%s of one broker refuses %q, that of the other %q (each 1 is a refusal)", r.Awaits, one, other)
		}
	}
}

// refusals writes 1 for each thing that an answer refuses, ? where a server is free to,
// and 0 for the others.
func refusals(p wire.Packet) string {
	bit := func(code byte) string {
		switch {
		case free(code):
			return "?"
		case code >= 0x80:
			return "1"
		}
		return "0"
	}
	switch p := p.(type) {
	case wire.Ack:
		return bit(p.Code)
	case wire.Suback:
		text := ""
		for _, code := range p.Codes {
			text += bit(code)
		}
		return text
	case wire.Unsuback:
		text := ""
		for _, code := range p.Codes {
			text += bit(code)
		}
		return text
	}
	return ""
}

// messages compares which messages came, where both brokers granted the same and
// could not choose.
func (d *difference) messages(x, y *conn) {
	if tainted(x, y) || d.a.holds(x) || !d.plainGrants(x, y) || len(d.a.Messages) != len(d.b.Messages) {
		return
	}
	for i, m := range d.a.Messages {
		n := d.b.Messages[i]
		if m.Will || m.Packet.QoS == 0 || m.Expires() || len(m.Messages) > 1 || !strings.HasPrefix(m.Topic.Name, d.prefix+"/") ||
			m.Topic.Name != n.Topic.Name || m.Payload != n.Payload || !d.a.certain(x, m) || !d.b.certain(y, n) {
			continue
		}
		if one, other := x.Session.Received(m.Content) != nil, y.Session.Received(n.Content) != nil; one != other {
			d.find(x, m.Taken, "message", "a message on %q at QoS %d is delivered by one broker only (at the first: %v)", m.Topic.Name, m.Packet.QoS, one)
		}
	}
}

// holds tells whether some connection of the client acknowledges nothing.
func (v conversation) holds(c *conn) bool {
	return slices.ContainsFunc(v.log.Script, func(st script.Step) bool {
		return st.Op == script.Hold && st.Client == v.log.Conns[c.Index].Client
	})
}

// certain tells whether it is sure what a client got of a message: the message was
// dealt with before the last fence of the client, and no subscription of the client
// that matches it was being made meanwhile. A retained message may be another one
// when a later subscription looks for it. An earlier connection may have ended before it came.
func (v conversation) certain(c *conn, m *transcript.Message) bool {
	if fence := v.lastFence(c); fence == never || m.Taken > fence || m.At < c.Accepted && !c.Resumed() {
		return false
	}
	subs, ok := transcript.During(m.Topic.Filters(c.Session), 0, never)
	return ok && !slices.ContainsFunc(subs, func(s *transcript.Subscription) bool {
		return (m.Packet.Retain || s.Asked < m.Taken) && s.Granted > m.At || s.Conn.Run != c.Run
	})
}

// plainGrants tells whether the subscriptions of the client are the same at both
// brokers, at QoS 1 or 2, and none of them is shared.
func (d *difference) plainGrants(x, y *conn) bool {
	if len(d.a.Subscriptions) != len(d.b.Subscriptions) {
		return false
	}
	for i, s := range d.a.Subscriptions {
		t := d.b.Subscriptions[i]
		if s.Conn.Session != x.Session && t.Conn.Session != y.Session {
			continue
		}
		if s.Of.Shared || s.QoS == 0 || t.QoS == 0 || s.Granted == never || t.Granted == never || s.Ending < never {
			return false
		}
	}
	return x.Connect.Properties.Number(wire.MaximumPacketSize, 0) == 0
}
