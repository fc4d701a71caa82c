package testserver

import (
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
	deaf     bool // the server has refused or ended the connection, and answers nothing more

	holding []wire.Type // the client's packets of these types get no answer yet
	held    []Event
	// The Packet Identifiers of the exchanges that the client has yet to continue.
	incoming, outgoing map[uint16]bool
}

// arrival is a connection with its first input.
type arrival struct {
	conn  *listener.Conn
	first listener.Input
}

// level returns the Protocol Level that a CONNECT asks for, or 0.
func (a arrival) level() wire.Version {
	if len(a.first.Raw) == 0 || a.first.End != nil || wire.Type(a.first.Raw[0]>>4) != wire.CONNECT {
		return 0
	}
	body := wire.Body(a.first.Raw)
	if len(body) < 2 {
		return 0
	}
	if at := 2 + int(body[0])<<8 + int(body[1]); at < len(body) {
		return wire.Version(body[at])
	}
	return 0
}

// arrive returns the next connection on which the client sends something. It starts the program if need be.
func (s *Server) arrive(wait time.Duration) (a arrival, ok bool) {
	if waiting := s.peer.waiting; waiting != nil {
		s.peer.waiting = nil
		return *waiting, true
	}
	var timeUp <-chan time.Time
	var exited <-chan struct{}
	if s.Device() {
		s.host.Awaiting("the client to connect")
	} else {
		s.launch()
		timeUp, exited = time.After(wait), s.program.Exited()
	}
	var input <-chan listener.Input
	defer func() {
		if !ok && a.conn != nil {
			a.conn.Close()
		}
	}()
	for {
		select {
		case conn := <-s.listener.Conns():
			if a.conn != nil { // it has sent no whole packet
				a.conn.Close()
			}
			a.conn, input = conn, conn.Input()
		case a.first = <-input:
			if a.first.End == nil || a.first.End == listener.ErrTextFrame || a.first.End == listener.ErrLength {
				return a, true
			}
			input = nil
		case <-exited:
			if exited, timeUp = nil, time.After(s.pause()); !s.exited { // its last packets may still be on their way
				s.recordExit()
			}
		case <-timeUp:
			return a, false
		case <-s.ctx.Done():
			s.interrupted()
		}
	}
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
func (a arrival) refuse() {
	refusal := wire.Connack{Code: 0x01}.Append(nil, wire.V311)
	if a.level() == wire.V5 {
		refusal = wire.Connack{Code: 0x84}.Append(nil, wire.V5)
	}
	_ = a.conn.Write(refusal) // the connection ends either way
	a.conn.Close()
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
		case !ok && s.exited:
			s.GiveUp("the client did not %s%s", what, s.listenerSays())
		case !ok:
			s.GiveUp("the client did not %s within %s%s", what, wait.Round(time.Second), s.listenerSays())
		case a.level() != 0 && a.level() != s.Version:
			a.refuse()
		default:
			return s.adopt(a)
		}
	}
}

func (s *Server) listenerSays() string {
	if problem := s.listener.Problem(); problem != "" {
		return ": " + problem
	}
	return ""
}

// adopt makes a connection the current one, and returns its CONNECT.
func (s *Server) adopt(a arrival) Event {
	s.conns++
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

// Resumes tells whether the CONNECT of the current connection finds a Session.
func (s *Server) Resumes() bool {
	return s.peer.stored && !s.Asked().CleanStart && s.Asked().ClientID == s.peer.clientID
}

// Admit answers the CONNECT with success, and returns the CONNACK.
func (s *Server) Admit(present bool, properties ...wire.Property) Event {
	c := s.conn
	if len(properties) > 0 || !present && s.conns > 1 {
		s.Pause() // a client that does not wait for CONNACK shows that now, and is not bound by it at once
	}
	if !present {
		s.peer.subscriptions = nil
	}
	s.peer.clientID, s.peer.stored = s.asked.ClientID, clientjudge.Persistent(s.asked)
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

// Ready waits until the client has subscribed, if it is going to, and has finished resuming its Session.
func (s *Server) Ready() {
	if s.Profile.Subscribes && !s.await(3*s.Timeout, s.subscribed) {
		s.NeedConnection()
		s.GiveUp("the client did not subscribe")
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
	s.acceptSession()
	s.Hold(held...)
	connack := s.Admit(true, properties...)
	s.Pause()
	return connack
}

// Forget accepts a reconnection with Session Present 0, as a broker does that has lost the Session. It returns
// the CONNACK, after which the client may have closed the connection.
func (s *Server) Forget() Event {
	s.acceptSession()
	s.Note("the server has lost the Session")
	connack := s.Admit(false)
	s.await(s.Timeout, s.subscribed)
	s.Pause()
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
	s.conn.Close()
	s.conn = nil
	s.record(Event{Kind: kind, Text: text})
}
