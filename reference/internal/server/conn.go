package server

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connState tells how far a connection has come.
type connState byte

// The states of a connection.
const (
	AwaitingConnect connState = iota // no CONNECT yet
	Authenticating                   // CONNECT came, AUTH packets go to and fro
	Established                      // CONNACK with success was sent
	Refused                          // CONNECT was turned down: nothing is acted on
)

// Ending tells why a connection ended: that decides over the will.
type Ending byte

// The ways in which a connection ends.
const (
	Dropped      Ending = iota // the network connection broke or was closed
	Disconnected               // DISCONNECT 0x00
	WillAsked                  // DISCONNECT with another code
	Failed                     // the client broke a rule
	TimedOut                   // the Keep Alive ran out
	TakenOver                  // the Client Identifier connected again
	Stopping                   // the server goes away
)

// Conn is one network connection. What it holds ends with it.
type Conn struct {
	ID      ConnID
	Address string // of the listener
	entropy [16]byte
	State   connState
	Ended   bool // nothing more is read or sent
	Buf     []byte
	Version packet.Version
	Session *Session
	user    *User

	Will             *Will
	KeepAlive        time.Duration // one and a half Keep Alive; 0 for none
	Quota            int           // QoS 1 and 2 deliveries that may be in flight
	InFlight         int           // of them, those that are
	lastShared       *Delivery     // at QoS 0, by a share
	Incoming         map[uint16]bool
	MaxPacket        uint32          // 0 for no limit
	slow             bool            // the client reads slowly
	retainedQueue    []*Delivery     // retained messages at QoS 0 that wait for that
	resuming         bool            // what the Session holds is being looked up
	second           time.Time       // in which packets are counted
	processed        int             // of them
	awaitingRetained []*Subscription // whose retained messages are looked up later

	// The Topic Aliases of both directions. [v5/MQTT-3.3.2-7] [v5/3.3.2.3.4-alias-directions-independent]
	AliasMax   uint16
	AliasesIn  map[uint16]string
	AliasesOut map[string]uint16

	ProblemInfo bool
	Method      string          // Authentication Method, "" for none
	Exchange    exchange        // of an enhanced authentication that is not finished, or nil
	proof       []byte          // the server's last data of an exchange
	Connect     *packet.Connect // while authenticating
	assigned    *string         // Client Identifier that the server made, or nil
	Expiry      uint32          // Session Expiry Interval of the CONNECT

	// What policies delay.
	unread    []unread // packets that are to be processed
	requests  []packet.Packet
	rest      func() // what ends the connection, for an error
	overdue   bool   // and its time has come
	reminding bool   // a timer runs for what is not acknowledged
	leaving   bool   // the connection has ended, and nothing has followed from it yet
	left      Ending // why

	backlog       []*Delivery     // what the resumed Session held and has not sent yet
	BacklogTopics map[string]bool // on which new messages wait for that
	slowQoS0      []slowDelivery
}

// open makes the state of a new connection.
func (s *Server) open(ev Opened) {
	c := &Conn{
		ID: ev.Conn, Address: ev.Listener, entropy: ev.Entropy, ProblemInfo: true, Incoming: map[uint16]bool{},
		AliasesIn: map[uint16]string{}, AliasesOut: map[string]uint16{},
	}
	s.Conns[ev.Conn] = c
	if s.Policy.ConnectTimeout > 0 {
		s.Timers.Set(TimerKey{Kind: ConnectTimer, Conn: c.ID}, s.Now.Add(s.Seconds(float64(s.Policy.ConnectTimeout))))
	}
}

// WireVersion is the version in which packets for the client are written.
func (c *Conn) WireVersion() packet.Version {
	if c.Version == packet.V5 {
		return packet.V5
	}
	return packet.V311
}

// IsV5 tells whether the client speaks MQTT 5.0.
func (c *Conn) IsV5() bool { return c.Version == packet.V5 }

// Receive splits bytes into packets and processes them.
func (s *Server) Receive(c *Conn, b []byte) {
	if c.Ended || s.faults.Bytes.For(s, c, b) {
		return
	}
	c.Buf = append(c.Buf, b...)
	for !c.Ended {
		first, body, size, err := packet.SplitFrame(c.Buf, c.WireVersion(), s.Tolerate)
		if err != nil {
			s.catchUp(c)
			s.failWith(c, err) // [v311/MQTT-4.8.0-1] [v5/MQTT-4.13.1-1]
			break
		}
		// The size is checked as soon as the length is known: no buffer grows
		// beyond it. [v5/3.2.2.3.6-packet-too-large]
		if frameSize(c.Buf) > s.sizeLimit(c) {
			s.Fail(c, packet.PacketTooLarge, "the packet is larger than this server takes")
			break
		}
		if size == 0 || s.throttles(c) {
			return
		}
		c.Buf = c.Buf[size:]
		c.processed++
		if !s.readsLater(c, first, body) {
			s.Process(c, first, body)
		}
	}
	c.Buf = nil
}

// sizeLimit is the size of the largest packet that is taken at this moment.
func (s *Server) sizeLimit(c *Conn) int {
	switch {
	case c.State == AwaitingConnect:
		return s.limits.Connect
	case c.IsV5():
		return s.limits.Packet5
	}
	return s.limits.Packet311
}

// frameSize is the size of the packet that b begins with, 0 while unknown.
func frameSize(b []byte) int {
	n := 0
	for i := 1; i < len(b) && i < 5; i++ {
		n |= int(b[i]&0x7f) << (7 * (i - 1))
		if b[i]&0x80 == 0 {
			return 1 + i + n
		}
	}
	return 0
}

// Process decodes and processes one packet.
func (s *Server) Process(c *Conn, first byte, body []byte) {
	kind := packet.Type(first >> 4)
	if c.State == Refused || c.rest != nil {
		return // [v311/MQTT-3.1.4-5] [v5/MQTT-3.1.4-6]
	}
	if s.faults.Frame.For(s, c, first, body) {
		return
	}
	if c.State == AwaitingConnect && kind != packet.CONNECT {
		s.Close(c, Failed) // [v311/MQTT-3.1.0-1] [v5/MQTT-3.1.0-1]
		return
	}
	d := packet.Decoder{Version: c.WireVersion(), From: packet.FromClient, Tolerate: s.Tolerate}
	p, err := d.Decode(first, body)
	switch {
	case kind == packet.CONNECT:
		s.connectPacket(c, p, err)
	case err != nil:
		s.answerEmptySubscribe(c, body, err)
		s.failWith(c, err)
	case p == nil: // a defect tolerates a type of packet that does not exist
		s.Touch(c)
	default:
		s.Touch(c)
		if p = s.faults.Incoming.Of(s, c, p); p != nil {
			s.Dispatch(c, p)
		}
	}
}

// Dispatch processes any packet but CONNECT.
func (s *Server) Dispatch(c *Conn, p packet.Packet) {
	if c.State == Authenticating {
		s.duringAuthentication(c, p)
		return
	}
	switch p := p.(type) {
	case *packet.Publish:
		s.publish(c, p)
	case *packet.Ack:
		s.acknowledge(c, p)
	case *packet.Subscribe, *packet.Unsubscribe:
		s.request(c, p)
	case *packet.Pingreq:
		s.Send(c, &packet.Pingresp{}) // [v311/MQTT-3.12.4-1] [v5/MQTT-3.12.4-1]
	case *packet.Disconnect:
		s.disconnect(c, p)
	case *packet.Auth:
		s.reauthenticate(c, p)
	default:
		// CONNACK, SUBACK, UNSUBACK and PINGRESP never flow to a server.
		// [v311/2.2.1-server-only-types] [v5/2.1.2-connack-from-client]
		s.Fail(c, packet.ProtocolError, "a client does not send this packet")
	}
}

// failWith ends a connection for a packet that does not decode.
func (s *Server) failWith(c *Conn, err error) {
	var broken *packet.Error
	if !errors.As(err, &broken) {
		broken = &packet.Error{Code: packet.MalformedPacket, Text: "the packet is malformed"}
	}
	if !s.faults.Malformed.For(s, c, broken) {
		s.Fail(c, broken.Code, broken.Text)
	}
}

// Fail ends a connection on which the client broke a rule: in MQTT 5.0 with a
// DISCONNECT that says why. Nothing else is touched by it.
// [v311/MQTT-4.8.0-1] [v311/MQTT-4.8.0-2] [v5/MQTT-4.13.1-1] [v5/MQTT-4.13.2-1]
// [v5/4.13.1-disconnect-with-code] [v5/4.13.1-other-sessions-unharmed]
func (s *Server) Fail(c *Conn, code packet.ReasonCode, text string) {
	if s.faults.SurvivesError.For(c, code) || s.delayClose(c, func() { s.Fail(c, code, text) }) {
		return
	}
	s.SendDisconnect(c, code, text)
	s.Close(c, Failed)
}

// SendDisconnect sends DISCONNECT, which only MQTT 5.0 allows a server, and only after a
// success CONNACK. It has no Session Expiry Interval. The close follows, and
// nothing is sent between. [v5/MQTT-3.14.0-1] [v5/MQTT-3.14.2-2] [v5/MQTT-3.14.4-1] [v5/MQTT-3.14.4-2]
func (s *Server) SendDisconnect(c *Conn, code packet.ReasonCode, text string) {
	if !c.IsV5() || c.State != Established || s.Policy.Disconnects == policy.DisconnectsNever {
		return
	}
	properties := packet.Properties{ReasonString: &text, ServerReference: serverReference(code)}
	s.Send(c, &packet.Disconnect{Code: code, Properties: properties}) // [v5/MQTT-3.14.2-1]
}

// Close asks for the end of the connection and does what follows.
func (s *Server) Close(c *Conn, why Ending) {
	if c.Ended || why == Failed && s.delayClose(c, func() { s.Close(c, why) }) {
		return
	}
	s.end(c, why)
	if !s.faults.LeavesOpen.For(why) {
		s.out = append(s.out, Close{Conn: c.ID})
	}
}

// suspend ends a connection and leaves what follows from that, the will above
// all, to the server that is restored.
// [v311/3.1.2.5-will-after-restart] [v5/3.1.2.5-will-after-restart]
func (s *Server) suspend(c *Conn) {
	if !c.Ended {
		c.Ended = true
		s.Timers.Stop(TimerKey{Kind: ConnectTimer, Conn: c.ID})
		s.Timers.Stop(TimerKey{Kind: KeepAliveTimer, Conn: c.ID})
		s.out = append(s.out, Close{Conn: c.ID})
	}
}

// shutDown disconnects everybody.
func (s *Server) shutDown() {
	for _, id := range slices.Sorted(maps.Keys(s.Conns)) {
		c := s.Conns[id]
		if s.Policy.ServerReference == policy.ServerReferenceShutdown {
			// [v5/4.11-server-reference] [v5/3.14.2.1-disconnect-code-9d]
			s.SendDisconnect(c, packet.ServerMoved, "the server has moved")
		} else {
			s.SendDisconnect(c, packet.ServerShuttingDown, "the server shuts down")
		}
		if s.ledger != nil {
			s.suspend(c)
			continue
		}
		s.Close(c, Stopping)
	}
}
