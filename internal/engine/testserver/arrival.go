package testserver

import (
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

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

// hasClientID tells whether the connection begins with a CONNECT for a Client Identifier.
func (a arrival) hasClientID(id string) bool {
	if a.level() == 0 {
		return false
	}
	p, _ := wire.Parse(a.first.Raw[0], wire.Body(a.first.Raw), a.level())
	connect, ok := p.(wire.Connect)
	return ok && connect.ClientID == id
}

// setOpening keeps a new connection until its first packet is complete. It replaces an earlier such connection.
func (p *peerState) setOpening(conn *listener.Conn) {
	if p.opening != nil {
		p.opening.Close()
	}
	p.opening = conn
}

// firstInput delivers the first input of the opening connection, if there is such a connection.
func (p *peerState) firstInput() <-chan listener.Input {
	if p.opening == nil {
		return nil
	}
	return p.opening.Input()
}

// screen returns the opening connection with its first input, or closes a connection that no check can use.
func (s *Server) screen(first listener.Input) (a arrival, ok bool) {
	a = arrival{s.peer.opening, first}
	// Anybody can reach the address of a device. Only a CONNECT shows that an MQTT client has found it.
	mayBeStray := s.Device() && s.peer.accepted == 0
	switch {
	case first.End == listener.ErrTooLarge:
		s.peer.obstacle = "its first packet announces more than 4 MiB"
	case first.End == listener.ErrUnmasked:
		s.peer.obstacle = "it sent " + unmaskedFrame
	case first.End != nil && first.End != listener.ErrTextFrame && first.End != listener.ErrLength:
	case mayBeStray && len(first.Raw) > 0 && wire.Type(first.Raw[0]>>4) != wire.CONNECT:
		s.peer.obstacle = "a connection that did not begin with CONNECT was ignored"
	default:
		s.peer.opening = nil
		return a, true
	}
	s.peer.setOpening(nil)
	return arrival{}, false
}

const unmaskedFrame = "a WebSocket frame without a mask, which RFC 6455 forbids in section 5.1"

// arrive returns the next connection on which the client sends something. It starts the program if need be.
func (s *Server) arrive(wait time.Duration) (arrival, bool) {
	if waiting := s.peer.waiting; waiting != nil {
		s.peer.waiting = nil
		return *waiting, true
	}
	var timeUp, remind <-chan time.Time
	var exited <-chan struct{}
	if s.Device() {
		s.host.Awaiting("the client to connect" + s.obstacle())
		remind = time.Tick(time.Second)
	} else {
		s.launch()
		timeUp, exited = time.After(wait), s.program.Exited()
	}
	told, since := s.obstacle(), time.Now()
	defer s.peer.setOpening(nil)
	for {
		select {
		case conn := <-s.listener.Conns():
			s.peer.setOpening(conn)
		case first := <-s.peer.firstInput():
			if a, ok := s.screen(first); ok {
				return a, true
			}
		case <-remind:
			const patience = 15 * time.Second
			if now := s.obstacle(); now != told {
				told = now
				s.host.Awaiting("the client to connect" + now)
			} else if time.Since(since) >= patience {
				remind = nil
				s.host.Awaiting("the client to connect; it may be delaying its reconnect, but if it has exited, start it again")
			}
		case <-exited:
			s.awaitExit(0)
			exited = nil
			timeUp = time.After(s.pause()) // its last packets may still be on their way
		case <-timeUp:
			return arrival{}, false
		case <-s.ctx.Done():
			s.interrupted()
		}
	}
}

// furtherConns delivers the connections that a device opens while it still has one.
func (s *Server) furtherConns() <-chan *listener.Conn {
	if !s.Device() || s.peer.waiting != nil {
		return nil
	}
	return s.listener.Conns()
}

// takeOver keeps a further connection for the next Accept. If it is the same client's, the current connection ends:
// a device that sleeps or restarts does not close its connection.
func (s *Server) takeOver(first listener.Input) {
	a, ok := s.screen(first)
	if !ok {
		return
	}
	s.peer.waiting = &a
	if !a.hasClientID(s.asked.ClientID) {
		return
	}
	s.Pause() // the last packets of the current connection may still be on their way
	if s.Connected() {
		s.drop(clientjudge.ClientClosed, "the client has opened a new connection, which ends this one")
	}
}
