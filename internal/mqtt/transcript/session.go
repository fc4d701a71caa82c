package transcript

import (
	"math"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Session is the state of a client from one accepted Clean Start to the next. It may have
// ended in between: Conn.Run tells where it surely has not.
type Session struct {
	// Before is the Session that this one has discarded.
	Before *Session
	Conns  []*Conn
	// Doubt is the place from which the state is not known.
	Doubt Place
	// Stalled tells that the client has stopped reading at some time.
	Stalled bool

	filters      map[string]*Filter
	wildcards    bool
	flights      map[uint16]*Flight      // the latest with each identifier
	publications map[uint16]*Publication // the same for what the client sends
	received     map[*Content]*Delivery  // the latest of each
	changing     int                     // SUBSCRIBE and UNSUBSCRIBE packets without an answer
}

func newSession(before *Session) *Session {
	return &Session{
		Before: before, Doubt: Never,
		filters: map[string]*Filter{}, flights: map[uint16]*Flight{}, publications: map[uint16]*Publication{}, received: map[*Content]*Delivery{},
	}
}

// Received returns the Session's last delivery of a content, or nil.
func (s *Session) Received(c *Content) *Delivery { return s.received[c] }

// Delivered returns how many different contents the Session has got.
func (s *Session) Delivered() int { return len(s.received) }

// HasFilters tells whether the client has subscribed or unsubscribed.
func (s *Session) HasFilters() bool { return len(s.filters) > 0 }

// OnlyExactFilters tells whether every filter of the Session is a plain Topic Name.
func (s *Session) OnlyExactFilters() bool { return !s.wildcards }

func (t *Transcript) connect(c *Conn, at Place, p wire.Connect) {
	if c.Connect != nil {
		return
	}
	c.Connect, c.Asked = &p, at
	c.request(at, wire.CONNECT, wire.CONNACK, 0)
	c.join(at)
	c.Session.Conns = append(c.Session.Conns, c)
	if c.Accepted == Never || c.Accepted < at || c.Doubt < Never {
		c.Session.Doubt = min(c.Session.Doubt, at)
	}
	if w := p.Will; w != nil {
		c.Will = t.message(c, at, wire.Publish{Topic: w.Topic, Payload: string(w.Payload), QoS: w.QoS, Retain: w.Retain, Properties: w.Properties})
		c.Will.Will = true
		c.Will.Size = len(wire.Bytes(c.Version, c.Will.Packet))
	}
}

// ClientID returns the Client Identifier, also one that the server has assigned.
func (c *Conn) ClientID() string {
	if c.Connect != nil && c.Connect.ClientID != "" {
		return c.Connect.ClientID
	}
	assigned, _ := c.Connack.Properties.First(wire.AssignedClientIdentifier)
	return assigned.Str
}

// join links a connection to the one before it with the same Client Identifier.
func (c *Conn) join(at Place) {
	id := c.ClientID()
	if id == "" {
		return
	}
	old := c.Server.clients[id]
	c.Server.clients[id] = c
	if old == nil {
		return
	}
	c.Before, old.Next = old, c
	// A CONNECT or SUBSCRIBE that has no answer yet may take effect at any time.
	racing := old.Answered > at || old.Session.changing > 0 || old.Doubt < Never && old.Ended > at || c.Connect.ClientID == ""
	if c.Connect.CleanStart && c.Accepted < Never && c.Doubt == Never && !racing && old.Session.Doubt == Never {
		c.Session.Before = old.Session
		return
	}
	c.Session = old.Session
	if racing {
		c.Session.Doubt = min(c.Session.Doubt, at)
	}
	if c.Resumed() && old.Accepted < Never && old.Version == c.Version {
		c.Run = old.Run
	}
}

// Resumed tells whether the server says that it goes on with a Session.
func (c *Conn) Resumed() bool {
	return c.Connect != nil && c.Accepted < Never && !c.Connect.CleanStart && c.Connack.SessionPresent()
}

// mayContinue tells whether state of an earlier connection of the Session may still be there.
func (c *Conn) mayContinue(earlier *Conn) bool {
	return c.Run == earlier.Run || c.Accepted == Never || c.Connack.SessionPresent()
}

// Lifetime returns for how many seconds the Session outlives the connection, at least
// and at most: a DISCONNECT that changes that may not have been read.
func (c *Conn) Lifetime() (least, most uint32) {
	switch {
	case c.Connect == nil, !c.V5() && c.Connect.CleanStart:
		return 0, 0
	case !c.V5():
		return math.MaxUint32, math.MaxUint32
	}
	granted := c.Limit(wire.SessionExpiryInterval, c.Connect.Properties.Number(wire.SessionExpiryInterval, 0))
	changed := c.Disconnect.Properties.Number(wire.SessionExpiryInterval, granted)
	return min(granted, changed), max(granted, changed)
}

// Lasted tells whether the server surely had the connection at a place. A close of the
// server may be read late, or not at all.
func (c *Conn) Lasted(at Place) bool { return at < c.Closing() && at < c.LastServed() }

// LastServed returns the sending of the last request that the server has answered: it
// still had the connection after that.
func (c *Conn) LastServed() Place {
	for i := len(c.Requests) - 1; i >= 0; i-- {
		if c.Requests[i].Answered < Never {
			return c.Requests[i].At
		}
	}
	return c.Asked
}
