package testserver

import (
	"cmp"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// connection is the client's current connection.
type connection struct {
	*listener.Conn
	accepted bool
	deaf     bool // the server answers nothing more

	holding []wire.Type // the client's packets of these types get no answer yet
	held    []Event
	// The Packet Identifiers of the exchanges that the client has yet to continue.
	incoming, outgoing map[uint16]bool
}

func (s *Server) launch() {
	if s.program != nil {
		return
	}
	address := s.listener.Address()
	program, err := s.host.start(s.Command, Launch{s.Transport.URL(address), address, s.CAFile, s.Version, s.KeepAlive})
	if err != nil {
		s.End(record.Error, "cannot start the program: %v", err)
	}
	s.program = program
}

// refuse turns away a connection in another version, so that a client which has several may try the next.
func (s *Server) refuse(a arrival) {
	refusal := wire.Connack{Code: 0x01}.Append(nil, wire.V311)
	if a.level() == wire.V5 {
		refusal = wire.Connack{Code: 0x84}.Append(nil, wire.V5)
	}
	_ = a.conn.Write(refusal) // the connection ends either way
	a.conn.Close()
	s.peer.obstacle = fmt.Sprintf("a connection with %s was refused, since the check is for %s", versionName(a.level()),
		versionName(s.Version))
}

// Accept waits for the client's next connection, and returns its CONNECT, which has no answer yet.
func (s *Server) Accept() Event {
	wait, what := s.StartTimeout, "connect"
	if s.conns > 0 {
		wait, what = 5*s.Timeout+3*s.Profile.ReconnectDelay, "reconnect"
	}
	for deadline := time.Now().Add(wait); ; {
		a, ok := s.arrive(time.Until(deadline))
		switch {
		case !ok && s.exited():
			s.GiveUp("the client did not %s%s", what, s.obstacle())
		case !ok && s.conns == 0:
			s.hung(Event{}, "the client did not connect within %s%s", wait.Round(time.Second), s.obstacle())
		case !ok:
			s.GiveUp("the client did not %s within %s%s", what, wait.Round(time.Second), s.obstacle())
		case a.level() != 0 && a.level() != s.Version:
			s.refuse(a)
		default:
			return s.adopt(a)
		}
	}
}

// obstacle says, to follow a sentence, why the connections since the last CONNECT have come to nothing.
func (s *Server) obstacle() string {
	failed := s.listener.Accepted() - s.peer.accepted
	switch why := cmp.Or(s.peer.obstacle, s.listener.Problem()); {
	case failed == 0:
		return ""
	case why != "":
		return ": " + why
	case s.Device(): // its connection may be on its way
		return ""
	}
	return ": it opened a connection, but sent no whole packet"
}

// adopt makes a connection the current one, and returns its CONNECT.
func (s *Server) adopt(a arrival) Event {
	s.conns++
	s.provocation = provocation{}
	s.peer.accepted, s.peer.obstacle = s.listener.Accepted(), ""
	s.conn = &connection{Conn: a.conn, incoming: map[uint16]bool{}, outgoing: map[uint16]bool{}}
	s.opened = s.record(Event{Kind: clientjudge.Opened, WebSocket: a.conn.WebSocket, Subprotocols: a.conn.Subprotocols})
	first := s.take(a.first)
	connect, ok := first.Packet.(wire.Connect)
	if !ok {
		s.GiveUp("the client's first packet is not CONNECT")
	}
	s.asked = connect
	return first
}

// Asked returns the client's latest CONNECT.
func (s *Server) Asked() wire.Connect { return s.asked }

// Resumes tells whether the latest CONNECT finds a Session. The client may let one expire a little earlier than the
// server would.
func (s *Server) Resumes() bool {
	stored := time.Since(s.peer.left) < s.peer.expiry-time.Second
	return stored && !s.Asked().CleanStart && s.Asked().ClientID == s.peer.clientID
}

// Admit answers the CONNECT with success, and returns the CONNACK.
func (s *Server) Admit(present bool, properties ...wire.Property) Event {
	c := s.conn
	if len(properties) > 0 || !present && s.conns > 1 {
		s.Pause() // a client that does not wait for CONNACK shows that now, and is not bound by it at once
	}
	if !present {
		if s.subscribed() {
			s.peer.former = s.peer.subscriptions
		}
		s.peer.subscriptions = nil
	}
	s.peer.clientID, s.peer.expiry = s.asked.ClientID, clientjudge.Expiry(s.asked)
	if s.peer.clientID == "" && s.Version == wire.V5 {
		s.peer.clientID = "mqttcheck-" + s.token
		properties = append(properties, wire.Property{ID: wire.AssignedClientIdentifier, Str: s.peer.clientID})
	}
	if method, ok := s.asked.Properties.First(wire.AuthenticationMethod); ok {
		properties = append(properties, method) // [v5/MQTT-4.12.0-5]
	}
	connack := wire.Connack{Properties: properties}
	if present {
		connack.Flags = 1
	}
	e := s.Send(connack)
	c.accepted = true
	s.answerHeld()
	return e
}

// Ready waits until the client has subscribed, if it is going to, and has finished resuming its Session. An
// application that subscribes only once gets its former subscriptions back, as a server may assign them.
func (s *Server) Ready() {
	wait := 3 * s.Timeout
	if s.peer.former != nil {
		wait = s.Timeout
	}
	if s.Profile.Subscribes && !s.await(wait, s.subscribed) {
		s.NeedConnection()
		if s.peer.subscriptions = s.peer.former; !s.subscribed() {
			s.needResponse(s.lastSent, "SUBSCRIBE")
			s.GiveUp("the client did not subscribe")
		}
	}
	s.Pause()
}

func (s *Server) subscribed() bool { return len(s.peer.subscriptions) > 0 }

// Connect accepts the client as a broker would, and waits until it is ready. It returns the CONNACK.
func (s *Server) Connect(properties ...wire.Property) Event {
	s.Accept()
	connack := s.Admit(s.Resumes(), properties...)
	s.Ready()
	return connack
}

// Resume accepts a reconnection with Session Present 1, and returns the CONNACK. The client's packets of the held
// types get no answer.
func (s *Server) Resume(held []wire.Type, properties ...wire.Property) Event {
	connack := s.ResumeAtOnce(held, properties...)
	s.Pause()
	return connack
}

// ResumeAtOnce is Resume without the moment that the client gets after CONNACK.
func (s *Server) ResumeAtOnce(held []wire.Type, properties ...wire.Property) Event {
	s.acceptSession()
	s.Hold(held...)
	return s.Admit(true, properties...)
}

// Forget accepts a reconnection with Session Present 0, as a broker does that has lost the Session. It returns
// the CONNACK, after which the client may have closed the connection.
func (s *Server) Forget() Event {
	s.acceptSession()
	s.Note("the server has lost the Session")
	s.provocation.refusal = true
	connack := s.Admit(false)
	if s.Pause(); s.Profile.Subscribes {
		s.await(s.Timeout, s.subscribed)
	}
	return connack
}

func (s *Server) acceptSession() {
	if s.Accept(); !s.Resumes() {
		s.End(record.Unsupported, "the client does not resume its Session when it reconnects")
	}
}

// Connected tells whether the client has a connection.
func (s *Server) Connected() bool { return s.conn != nil }

// Cut closes the connection without a DISCONNECT.
func (s *Server) Cut() {
	s.NeedConnection()
	s.drop(clientjudge.ServerClosed, "the server closes the connection")
}

func (s *Server) drop(kind clientjudge.Kind, text string) {
	s.provocation.outage = s.provocation.outage || kind == clientjudge.ServerClosed
	s.conn.Close()
	s.conn, s.peer.left = nil, time.Now()
	s.closed = s.record(Event{Kind: kind, Text: text})
}
