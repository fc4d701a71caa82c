package probe

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Client is one network connection to the broker.
type Client struct {
	b     *Broker
	name  string
	url   string
	node  int // of a cluster, from 1; it stands in for url
	conn  *wire.Conn
	guard wire.Guard // of conn, or nil

	connect   wire.Connect // as sent
	plain     bool         // and is that of an ordinary client
	accepted  bool         // a CONNACK with code 0 came
	resumed   bool         // and it said Session Present
	second    wire.Connect // for a broker that answers nothing
	pushed    bool         // and was sent
	ended     bool         // the tester ended the connection
	tail      peer.Tail    // what was sent of a packet that is not complete
	nextID    uint16
	asides    uint16          // subscriptions made for sentinels
	missed    *Answer         // its latest wait, if that brought nothing
	sentinels []uint16        // Packet Identifiers of those that it has published
	unheard   bool            // no PINGRESP came since it published at QoS 1 or 2
	filters   []string        // asked for, granted or not
	granted   map[string]byte // by Topic Filter
	aliases   peer.Aliases
}

// Name returns the name that the client has in traces.
func (c *Client) Name() string { return c.name }

// ID returns the Client Identifier that the client sent.
func (c *Client) ID() string { return c.connect.ClientID }

// Granted returns the QoS that the broker granted for a filter.
func (c *Client) Granted(filter string) byte { return c.granted[filter] }

// Send writes packets, all in one write, and waits for no answer. A write
// that fails because the broker has closed is no fault: what follows shows it.
// A packet that asks for what the broker said in CONNACK that it does not offer
// ends the spec as unsupported; a spec that is about such packets sends them
// with Force. A will falls back to QoS 0 like a message of Publish.
func (c *Client) Send(packets ...wire.Packet) {
	packets = slices.Clone(packets)
	for i, p := range packets {
		packets[i] = c.b.withOfferedWill(p)
		c.honour(packets[i])
	}
	c.Force(packets...)
}

// Force is Send also for what the broker said that it does not offer.
func (c *Client) Force(packets ...wire.Packet) {
	all := wire.Bytes(c.b.Version, packets...)
	c.vet(all, nil)
	for _, p := range packets {
		c.note(p)
	}
	c.tail.Follow(all)
	_ = c.conn.Send(packets...)
}

// SendBytes writes bytes as they are.
func (c *Client) SendBytes(raw ...[]byte) {
	var all []byte
	for _, r := range raw {
		all = append(all, r...)
	}
	c.requireQoSOf(all)
	c.vet(all, nil)
	c.noteBytes(c.tail.Follow(all))
	_ = c.conn.SendBytes(all)
}

// SendSplit writes the bytes n at a time.
func (c *Client) SendSplit(raw []byte, n int) {
	c.vet(raw, nil)
	c.noteBytes(c.tail.Follow(raw))
	_ = c.conn.SendSplit(raw, n)
}

// NextID returns a Packet Identifier that the client has not used yet.
func (c *Client) NextID() uint16 { return peer.NextID(&c.nextID) }

// Connack waits for the CONNACK that the set-up needs.
func (c *Client) Connack() wire.Connack {
	return need[wire.Connack](c, wire.CONNACK)
}

// Subscribe subscribes and waits until the filter is granted at that QoS. A
// refusal or a lower grant is permitted: the spec ends as unsupported. On a broker that grants
// only QoS 0, that will do for QoS 1 unless the check requires QoS1 or QoS2.
func (c *Client) Subscribe(filter string, qos byte) *Client {
	c.SubscribeWith(wire.Subscribe{Subscriptions: []wire.Subscription{{Filter: filter, QoS: qos}}})
	return c
}

// SubscribeWith sends the SUBSCRIBE, with a Packet Identifier if it has none,
// and waits until every filter is granted as asked.
func (c *Client) SubscribeWith(p wire.Subscribe) wire.Suback {
	return c.subscribe(p, false)
}

// identifierInUse is the code of a SUBACK that refuses no filter but the Packet
// Identifier. [v5/3.9.3-suback-code-91]
const identifierInUse = 0x91

// subscribe is SubscribeWith; a lower grant will do where that is said.
func (c *Client) subscribe(p wire.Subscribe, lower bool) wire.Suback {
	if p.ID == 0 {
		p.ID = c.NextID()
	}
	c.grantable(p, lower)
	c.Send(p)
	ack := need[wire.Suback](c, wire.SUBACK)
	if len(ack.Codes) != len(p.Subscriptions) {
		Inconclusive("%s: SUBACK has %d codes for %d filters", c.name, len(ack.Codes), len(p.Subscriptions))
	}
	for i, code := range ack.Codes {
		s := p.Subscriptions[i]
		if code == identifierInUse {
			Inconclusive("%s: the broker refused the filter %q as if Packet Identifier %d were in use", c.name, s.Filter, p.ID)
		}
		if code >= 0x80 {
			Unsupported("the broker refused the filter %q with SUBACK code 0x%02x", s.Filter, code)
		}
		if code < s.QoS && !lower && !c.b.fallBack(s.QoS) {
			Unsupported("the broker granted QoS %d where QoS %d was asked for (filter %q)", code, s.QoS, s.Filter)
		}
		c.granted[s.Filter] = code
	}
	return ack
}

// Unsubscribe unsubscribes and waits for the UNSUBACK.
func (c *Client) Unsubscribe(filters ...string) wire.Unsuback {
	c.Send(wire.Unsubscribe{ID: c.NextID(), Filters: filters})
	ack := need[wire.Unsuback](c, wire.UNSUBACK)
	if slices.ContainsFunc(ack.Codes, func(code byte) bool { return code >= 0x80 }) {
		Unsupported("%s: the broker refuses to end a subscription: %s", c.name, ack)
	}
	return ack
}

// Publish publishes and completes the exchange that the QoS asks for. A
// Packet Identifier is chosen if there is none. On a broker without QoS 1, such a message
// is sent at QoS 0 unless the check requires QoS1 or QoS2, or has set its identifier or DUP.
func (c *Client) Publish(p wire.Publish) {
	if p.ID == 0 && !p.Dup && c.b.sendsAtQoS0(p.QoS, p.Retain) {
		p.QoS = 0
		c.Send(p)
		c.Ping() // in place of PUBACK
		return
	}
	if p.QoS > 0 && p.ID == 0 {
		p.ID = c.NextID()
	}
	c.Send(p)
	c.unheard = c.unheard || p.QoS > 0
	switch p.QoS {
	case 1:
		c.acknowledged(wire.PUBACK, p.ID)
	case 2:
		c.acknowledged(wire.PUBREC, p.ID)
		c.Send(wire.Ack{Type: wire.PUBREL, ID: p.ID})
		c.acknowledged(wire.PUBCOMP, p.ID)
	}
}

// acknowledged waits for an acknowledgement of success; another identifier, or
// a refusal by code, ends the spec.
func (c *Client) acknowledged(t wire.Type, id uint16) {
	ack := need[wire.Ack](c, t)
	if ack.ID != id {
		Inconclusive("%s: %s has Packet Identifier %d, not %d", c.name, t, ack.ID, id)
	}
	if ack.Code >= 0x80 {
		Inconclusive("%s: the broker refused the message: %s with code 0x%02x", c.name, t, ack.Code)
	}
}

// Ping makes a round trip that the set-up needs: the broker has handled all
// that the client sent before.
func (c *Client) Ping() {
	c.Send(wire.Pingreq{})
	need[wire.Pingresp](c, wire.PINGRESP)
	c.unheard = false
}

// LetPassOn gives a server that acknowledges a message before it looks up who gets it a
// round trip, of at most wait, in which to do so: what another client sends would overtake
// the message. It demands no answer: that is the matter of other checks.
func (c *Client) LetPassOn(wait time.Duration) {
	c.Send(wire.Pingreq{})
	c.Within(wait, wire.PINGRESP)
}

// passedOn is LetPassOn for each client that has published: one that resumes its
// Session at that very moment may miss the message, or get it twice.
func (s *spec) passedOn() {
	s.enter()
	clients := slices.Clone(s.clients)
	s.mu.Unlock()
	for _, c := range clients {
		if c.unheard && c.listened() && !c.b.Unseen[wire.PINGRESP.String()] {
			c.LetPassOn(c.b.Timeout)
		}
		c.unheard = false
	}
}

// Disconnect sends DISCONNECT and ends the network connection.
func (c *Client) Disconnect() { c.DisconnectWith(wire.Disconnect{}) }

// DisconnectWith is Disconnect with a packet of the caller. The server may leave it
// to the client to close the connection (3.14.4), and is given an eighth of the
// timeout to do so itself.
func (c *Client) DisconnectWith(p wire.Disconnect) {
	c.Send(p)
	c.ended = true
	if !c.awaitEnd(c.b.Timeout / 8) {
		_ = c.conn.CloseWrite()
		c.awaitEnd(c.b.Timeout)
	}
	_ = c.conn.Close()
}

// Drop ends the network connection without a DISCONNECT and waits a moment
// until the broker has noticed as far as can be told from outside.
func (c *Client) Drop() {
	c.step(true, true)
	c.ended = true
	_ = c.conn.CloseWrite()
	c.awaitEnd(150 * time.Millisecond)
	_ = c.conn.Close()
}

// Reset ends the network connection with a reset (RST).
func (c *Client) Reset() {
	c.step(true, true)
	c.ended = true
	_ = c.conn.Reset()
}

// CloseWrite ends the sending half of the connection (FIN); the client still reads.
func (c *Client) CloseWrite() {
	c.step(true, true)
	_ = c.conn.CloseWrite()
}

func (c *Client) awaitEnd(wait time.Duration) bool {
	timer := time.NewTimer(wait)
	defer timer.Stop()
	select {
	case <-c.conn.Done():
		return true
	case <-timer.C:
		return c.Gone()
	}
}

// listened tells whether the broker still takes packets from the client.
func (c *Client) listened() bool {
	return !c.Gone() && !c.ended && c.accepted && len(c.tail) == 0
}

// startDrain asks for a sign that the broker has nothing more to send.
func (c *Client) startDrain() {
	if c.listened() {
		_ = c.conn.Send(wire.Pingreq{})
	}
}

func (c *Client) finishDrain(deadline time.Time) {
	if c.listened() {
		c.conn.Take(deadline, func(r wire.Received) bool { return r.Type == wire.PINGRESP })
	}
}

// GoneAt returns when the connection ended, if it has.
func (c *Client) GoneAt() (at time.Time, gone bool) {
	gone, _, at = c.conn.Ended()
	return at, gone
}

// Gone tells whether the connection has ended.
func (c *Client) Gone() bool {
	_, gone := c.GoneAt()
	return gone
}

// Partial returns how many bytes the broker has sent of a packet that is not
// complete.
func (c *Client) Partial() int { return c.conn.Partial() }
