package testserver

import (
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What one check accepts of a client.
const (
	maxEvents = 10_000
	maxBytes  = 8 << 20
	// fieldWeight is how much more a byte counts outside a payload: a decoded property or filter is far larger.
	fieldWeight = 16
)

// await records and answers the client's packets until a condition holds, and tells whether it does. It stops when
// the time is up or the connection has ended.
func (s *Server) await(wait time.Duration, holds func() bool) bool {
	timeUp := time.NewTimer(wait)
	defer timeUp.Stop()
	for !holds() && s.Connected() {
		select {
		case in := <-s.conn.Input():
			s.react(s.take(in))
		case conn := <-s.furtherConns():
			s.peer.setOpening(conn)
		case first := <-s.peer.firstInput():
			s.takeOver(first)
		case <-timeUp.C:
			s.catchUp()
			return holds()
		case <-s.ctx.Done():
			s.interrupted()
		}
	}
	return holds()
}

// catchUp takes the packets that have arrived already.
func (s *Server) catchUp() {
	for s.Connected() && len(s.conn.Input()) > 0 {
		s.react(s.take(<-s.conn.Input()))
	}
}

// Await returns the first packet after an event that matches.
func (s *Server) Await(after Event, wait time.Duration, match Match) (found Event, ok bool) {
	ok = s.await(wait, func() bool {
		if list := s.Sent(after, match); len(list) > 0 {
			found = list[0]
		}
		after = s.Latest()
		return found.ID != 0
	})
	return found, ok
}

// Watch records and answers the client's packets for a time.
func (s *Server) Watch(d time.Duration) { s.await(d, func() bool { return false }) }

// Pause gives the client a moment for what it does by itself. No missing packet is concluded from it.
func (s *Server) Pause() { s.Watch(s.pause()) }

func (s *Server) pause() time.Duration { return s.Timeout / 10 }

// take records one input. It ends the check if the input cannot be answered.
func (s *Server) take(in listener.Input) Event {
	switch {
	case in.End == listener.ErrTooLarge:
		s.flooded("it announced a packet of more than 4 MiB")
	case in.End == listener.ErrTextFrame:
		s.record(Event{Kind: clientjudge.TextFrame, Text: "the client sends a WebSocket text frame"})
		s.reject("a WebSocket text frame")
	case in.End == listener.ErrUnmasked:
		s.reject(unmaskedFrame)
	case in.End == listener.ErrLength:
		s.record(Event{Kind: clientjudge.FromClient, Raw: in.Raw, Err: in.End})
		s.reject("a malformed packet")
	case in.End != nil:
		s.drop(clientjudge.ClientClosed, closeNote(in))
		return s.Latest()
	}
	p, err := wire.Parse(in.Raw[0], wire.Body(in.Raw), s.Version)
	e := Event{Kind: clientjudge.FromClient, Raw: in.Raw, Packet: p, Err: err}
	payload := len(Message(e).Payload)
	if s.bytes += payload + fieldWeight*(len(in.Raw)-payload); s.bytes > maxBytes || len(s.history.Events) > maxEvents {
		s.flooded(fmt.Sprintf("one check accepts up to %d packets and %d MiB", maxEvents, maxBytes>>20))
	}
	e = s.record(e)
	s.peer.learnSecrets(p)
	if malformed := err != nil || Message(e).QoS == 3; malformed && s.provocation.invalid {
		s.conn.deaf = true // it may be the echo of the server's own, and the check waits for a close
	} else if malformed {
		s.reject("a malformed " + e.Type().String())
	}
	return e
}

func closeNote(in listener.Input) string {
	text := "the client closed the connection"
	if !errors.Is(in.End, io.EOF) && !errors.Is(in.End, io.ErrClosedPipe) {
		text = "the client closed or reset the connection"
	}
	if len(in.Raw) > 0 {
		text += fmt.Sprintf(" after %d bytes of a packet", len(in.Raw))
	}
	return text
}

func (s *Server) reject(what string) {
	s.Cut()
	s.GiveUp("the client sent %s", what)
}

// react answers a packet, or holds the answer back.
func (s *Server) react(e Event) {
	switch c := s.conn; {
	case c == nil:
	case e.Type() == wire.DISCONNECT:
		c.deaf = true
		if expiry, ok := wire.PropertiesOf(e.Packet).First(wire.SessionExpiryInterval); ok {
			s.peer.expiry = time.Duration(expiry.Int) * time.Second
		}
		if s.Watch(s.Timeout); s.Connected() {
			s.drop(clientjudge.LeftOpen, "the server closes the connection")
		}
	case c.deaf:
	case !c.accepted || slices.Contains(c.holding, e.Type()):
		if c.held = append(c.held, e); e.Type() == wire.PUBREC {
			delete(c.incoming, ID(e))
		} else if e.Type() == wire.PUBREL {
			delete(c.outgoing, ID(e))
		}
	default:
		s.answer(e, 0)
	}
}

// answer sends what a broker would, with a Reason Code for a PUBLISH.
func (s *Server) answer(e Event, code byte) {
	c := s.conn
	switch p := e.Packet.(type) {
	case wire.Publish:
		if p.QoS > 0 {
			s.write(wire.Ack{Type: AckOf(p.QoS), ID: p.ID, Code: code})
		}
		if p.QoS == 2 && code < 0x80 {
			c.outgoing[p.ID] = true
		}
	case wire.Ack:
		s.continueExchange(p)
	case wire.Subscribe:
		suback := wire.Suback{ID: p.ID}
		for _, subscription := range p.Subscriptions {
			subscription.QoS = min(subscription.QoS, 2)
			s.peer.unsubscribe(subscription.Filter)
			s.peer.subscriptions = append(s.peer.subscriptions, subscription)
			suback.Codes = append(suback.Codes, subscription.QoS)
		}
		s.write(suback)
	case wire.Unsubscribe:
		for _, filter := range p.Filters {
			s.peer.unsubscribe(filter)
		}
		s.write(wire.Unsuback{ID: p.ID, Codes: make([]byte, len(p.Filters))})
	case wire.Pingreq:
		s.write(wire.Pingresp{})
	}
}

func (s *Server) continueExchange(p wire.Ack) {
	switch {
	case p.Type == wire.PUBREL:
		delete(s.conn.outgoing, p.ID)
		s.write(wire.Ack{Type: wire.PUBCOMP, ID: p.ID})
	case p.Type == wire.PUBREC && p.Code < 0x80:
		s.conn.incoming[p.ID] = true
		s.write(wire.Ack{Type: wire.PUBREL, ID: p.ID})
	default:
		delete(s.conn.incoming, p.ID)
	}
}

// AckOf returns the type of the packet that answers a PUBLISH at QoS 1 or 2.
func AckOf(qos byte) wire.Type {
	if qos == 2 {
		return wire.PUBREC
	}
	return wire.PUBACK
}

func (p *peerState) unsubscribe(filter string) {
	const most = 100 // that are remembered
	p.subscriptions = slices.DeleteFunc(p.subscriptions, func(s wire.Subscription) bool { return s.Filter == filter })
	p.subscriptions = p.subscriptions[:min(len(p.subscriptions), most)]
}

// Hold withholds the answers to the client's packets of some types, until Release or the end of the connection.
func (s *Server) Hold(types ...wire.Type) {
	s.NeedConnection()
	s.conn.holding = types
	s.provocation.outage = len(types) > 0
}

// Release sends the answers that were withheld, and withholds no more.
func (s *Server) Release() {
	if s.Connected() {
		s.conn.holding = nil
		s.answerHeld()
	}
}

func (s *Server) answerHeld() {
	if !s.Connected() {
		return
	}
	held := s.conn.held
	s.conn.held = nil
	for _, e := range held {
		s.react(e)
	}
}

// Answer sends the withheld answer to one packet, with a Reason Code for a PUBLISH, and returns it.
func (s *Server) Answer(e Event, code byte) Event {
	s.NeedConnection()
	s.conn.held = slices.DeleteFunc(s.conn.held, func(held Event) bool { return held.ID == e.ID })
	s.provocation.refusal = s.provocation.refusal || code >= 0x80
	s.answer(e, code)
	return s.Latest()
}

// Settle waits until the client has continued each exchange as far as the server lets it, and a moment longer.
func (s *Server) Settle() {
	s.Pause()
	if !s.idle() && s.await(s.Timeout, s.idle) {
		s.Pause()
	}
}

// idle tells whether each exchange on the connection is complete or waits for the server.
func (s *Server) idle() bool { return s.Connected() && len(s.conn.incoming)+len(s.conn.outgoing) == 0 }
