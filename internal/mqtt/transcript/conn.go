package transcript

import (
	"math"
	"slices"
	"sort"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What every server is taken to have room for. The specification names no such limits, and
// lets a server close the connection of a client that asks for too much.
const (
	ordinarySize    = 4096 // bytes of a packet
	ordinaryPackets = 100  // of a connection
	ordinaryFilters = 8    // of a Session
	ordinaryUnacked = 10   // deliveries, or messages of a client
)

// Conn is one Network Connection.
type Conn struct {
	wire.ConnInfo
	Index   int
	Server  *Server
	Session *Session
	// Before and Next are the connections with the same Client Identifier.
	Before, Next *Conn
	// Run is the first of the connections through which the Session surely went on.
	Run *Conn

	Connect  *wire.Connect // nil until one is sent
	Asked    Place         // CONNECT
	Connack  wire.Connack
	Answered Place // CONNACK
	Accepted Place // CONNACK, if it says success
	Will     *Message

	Sent       []Sent
	Requests   []*Request
	Messages   []*Message // without the will
	Deliveries []*Delivery
	Flights    []*Flight // that began on it

	// Doubt is where the client first violates a rule, or sends what a server may read as
	// it likes. From there on nothing is owed to it, and what it sends may take effect or not.
	Doubt Place
	// Invalid is the first packet that surely violates a rule. It is never before Doubt.
	Invalid Place
	// StrayAck is its first PUBACK or PUBCOMP for no delivery, and OtherDoubt its first
	// Doubt for another reason.
	StrayAck, OtherDoubt Place
	// Torn tells that the only reason for Doubt is that the client closed in the middle of a packet.
	Torn bool
	// Excuse is where it first sends a valid packet that a server may refuse by closing.
	Excuse Place
	// Garbled is the first packet of the server that cannot be read or answers nothing.
	Garbled Place
	// Premature is the flight whose PUBREL is that packet: it has had no PUBREC with success.
	Premature *Flight
	// Reopened is the first flight whose PUBREL came although the client had completed it on an
	// earlier connection, and ReopenedAt that PUBREL.
	Reopened   *Flight
	ReopenedAt Place

	Disconnected Place // DISCONNECT of the client
	Disconnect   wire.Disconnect
	Dismissed    Place // DISCONNECT of the server
	DismissCode  byte
	Cut          Place // the client closed, if only its half
	Dropped      Place // the client stopped reading too
	Ended        Place // the server closed

	waits, idleWaits   map[wire.Type]Wait
	runWaits           []Wait // the idle waits for PUBLISH, if this is the first of a Run
	pending            map[awaited][]*Request
	partial            []byte // of a packet that is not complete
	partialAt          Place
	aliases            map[uint32]topicAlias // of the client
	serverAliases      map[uint32]string
	publishing         int            // QoS 1 and 2 messages of the client that are in flight
	receiving          int            // those of them at QoS 2, for which the server needs room
	unreleased         []*Publication // in the order of their PUBREC
	unacked            int            // deliveries that the client has not completed
	lastAck, unblocked Place
	strayAcks          map[uint16]bool
}

// Sent is a packet of the client.
type Sent struct {
	At   Place
	Type wire.Type
	// Size is its length in bytes.
	Size int
}

// Request is a packet of the client that has to be answered.
type Request struct {
	Sent
	Nth      int   // in Conn.Sent
	Began    Place // its first byte
	Awaits   wire.Type
	ID       uint16
	Answered Place
	Answer   wire.Packet
	// Unacked is how many deliveries the client had not completed when it sent this.
	Unacked int
	// Publication is what a PUBLISH or PUBREL belongs to, and Repeat tells that the
	// PUBLISH is a retransmission.
	Publication *Publication
	Repeat      bool
	// Removes tells that an UNSUBSCRIBE may have a subscription to remove, and Removed has
	// for each of its filters the one that it surely has, or nil.
	Removes bool
	Removed []*Subscription
	// Subscriptions are those of a SUBSCRIBE.
	Subscriptions []*Subscription

	filters []*Filter
}

// Filters returns how many a SUBSCRIBE or UNSUBSCRIBE has.
func (r *Request) Filters() int { return len(r.filters) + len(r.Subscriptions) }

// Wait is a wait that ran out.
type Wait struct {
	On *Conn
	At Place
	// Since is the CONNACK, or the client's latest acknowledgement.
	Since Place
}

type awaited struct {
	kind wire.Type
	id   uint16
}

func newConn(index int, info wire.ConnInfo, s *Server) *Conn {
	c := &Conn{
		ConnInfo: info, Index: index, Server: s, Session: newSession(nil),
		Asked: Never, Answered: Never, Accepted: Never,
		Doubt: Never, Invalid: Never, StrayAck: Never, OtherDoubt: Never, Excuse: Never, Garbled: Never,
		Disconnected: Never, Dismissed: Never, Cut: Never, Dropped: Never, Ended: Never,
		waits: map[wire.Type]Wait{}, idleWaits: map[wire.Type]Wait{}, pending: map[awaited][]*Request{},
		aliases: map[uint32]topicAlias{}, serverAliases: map[uint32]string{}, strayAcks: map[uint16]bool{},
	}
	c.Run = c
	return c
}

func (c *Conn) noteConnack(at Place, r wire.Received) {
	p, ok := r.Packet.(wire.Connack)
	if !ok || c.Answered < Never {
		return
	}
	c.Connack, c.Answered = p, at
	if p.Code == 0 {
		c.Accepted, c.lastAck = at, at
	}
}

// V5 tells whether the connection speaks MQTT 5.0.
func (c *Conn) V5() bool { return c.Version == wire.V5 }

// Limit returns a number that the server announced in CONNACK.
func (c *Conn) Limit(id wire.PropertyID, otherwise uint32) uint32 {
	return c.Connack.Properties.Number(id, otherwise)
}

// PacketLimit returns the client's Maximum Packet Size.
func (c *Conn) PacketLimit() uint32 {
	if c.Connect == nil {
		return math.MaxUint32
	}
	return c.Connect.Properties.Number(wire.MaximumPacketSize, math.MaxUint32)
}

// Takes tells whether a packet of the size is within that limit.
func (c *Conn) Takes(size int) bool { return uint64(size) <= uint64(c.PacketLimit()) }

// Closing is the first place from which the connection may be over.
func (c *Conn) Closing() Place {
	at := min(c.Disconnected, c.Dismissed, c.Cut, c.Ended)
	if c.Next != nil {
		at = min(at, c.Next.Asked)
	}
	return at
}

// Owed tells whether the server owed the client its service at a place: the client was
// accepted, still there, and had kept to the rules.
func (c *Conn) Owed(at Place) bool {
	return c.Connect != nil && c.Accepted < Never && at < min(c.Closing(), c.Doubt, c.Garbled)
}

// Waited returns the client's last wait in vain for a packet of the type.
func (c *Conn) Waited(kind wire.Type) (Wait, bool) {
	w, ok := c.waits[kind]
	return w, ok
}

// WaitedIdle is Waited for waits in which the client had completed every delivery: a
// server may keep its window as small as 1.
func (c *Conn) WaitedIdle(kind wire.Type) (Wait, bool) {
	w, ok := c.idleWaits[kind]
	return w, ok
}

// IdleWaits returns the idle waits for PUBLISH before a place, on all connections of the Run.
func (c *Conn) IdleWaits(before Place) []Wait {
	list := c.Run.runWaits
	return list[:sort.Search(len(list), func(i int) bool { return list[i].At >= before })]
}

// RoundTrip returns the answer to the first request that was sent after a place, or Never.
func (c *Conn) RoundTrip(after Place) Place {
	if i := sort.Search(len(c.Requests), func(i int) bool { return c.Requests[i].At > after }); i < len(c.Requests) {
		return c.Requests[i].Answered
	}
	return Never
}

func (c *Conn) waited(at Place, kinds []wire.Type) {
	if at > min(c.Closing(), c.Doubt, c.Garbled) || len(c.partial) > 0 {
		return
	}
	for _, kind := range kinds {
		c.waits[kind] = Wait{c, at, c.lastAck}
		if c.unacked == 0 && c.Accepted < at {
			c.idleWaits[kind] = c.waits[kind]
			if kind == wire.PUBLISH {
				c.Run.runWaits = append(c.Run.runWaits, c.waits[kind])
			}
		}
	}
}

func (c *Conn) violate(at Place) {
	c.Invalid = min(c.Invalid, at)
	c.doubt(at)
}

func (c *Conn) doubt(at Place) {
	c.OtherDoubt = min(c.OtherDoubt, at)
	c.spreadDoubt(at)
}

func (c *Conn) spreadDoubt(at Place) {
	c.Doubt = min(c.Doubt, at)
	c.Session.Doubt = min(c.Session.Doubt, at)
	c.Server.Doubt = min(c.Server.Doubt, at)
}

func (c *Conn) excuse(at Place) { c.Excuse = min(c.Excuse, at) }

func (c *Conn) garble(at Place) {
	c.Garbled = min(c.Garbled, at)
	c.Session.Doubt = min(c.Session.Doubt, at)
}

func (c *Conn) request(at Place, sent, awaits wire.Type, id uint16) *Request {
	r := &Request{Sent: Sent{at, sent, c.Sent[len(c.Sent)-1].Size}, Nth: len(c.Sent) - 1, Began: c.partialAt, Awaits: awaits, ID: id, Answered: Never, Unacked: c.unacked}
	c.Requests = append(c.Requests, r)
	key := awaited{awaits, id}
	c.pending[key] = append(c.pending[key], r)
	return r
}

func (c *Conn) awaits(kind wire.Type, id uint16) bool { return len(c.pending[awaited{kind, id}]) > 0 }

// answer notes the answer to the oldest request that it fits, and returns that.
func (c *Conn) answer(at Place, kind wire.Type, id uint16, p wire.Packet) *Request {
	key := awaited{kind, id}
	list := c.pending[key]
	if len(list) == 0 {
		c.garble(at)
		return nil
	}
	if c.pending[key] = list[1:]; len(list) == 1 {
		delete(c.pending, key)
	}
	list[0].Answered, list[0].Answer = at, p
	return list[0]
}

// identifierInUse tells whether the client may not give the identifier to a new packet.
func (c *Conn) identifierInUse(id uint16) bool {
	if p := c.Session.publications[id]; p != nil && p.Over == Never && c.mayContinue(p.Conn) {
		return true
	}
	return slices.ContainsFunc([]wire.Type{wire.SUBACK, wire.UNSUBACK, wire.PUBACK, wire.PUBREC, wire.PUBCOMP}, func(kind wire.Type) bool {
		return c.awaits(kind, id)
	})
}

func (c *Conn) disconnect(at Place, p wire.Disconnect) {
	if c.Disconnected < Never {
		return
	}
	// [v5/3.14.2.2.2-session-expiry-raised-from-zero]
	if p.Properties.Number(wire.SessionExpiryInterval, 0) > 0 && (c.Connect == nil || c.Connect.Properties.Number(wire.SessionExpiryInterval, 0) == 0) {
		c.violate(at)
	}
	c.Disconnected, c.Disconnect = at, p
}
