package testserver

import (
	"math"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// How far Repeat runs ahead of the client's acknowledgements and of its echoes.
const (
	repeatWindow = 16
	repeatLead   = 256
)

// repetition is the state of one Repeat.
type repetition struct {
	message                    wire.Publish
	inFlight                   uint16 // the Packet Identifier of the client's unanswered message
	sent, acknowledged, echoed int
}

// Repeat sends a QoS 1 message again and again, each time as a new message, until the client has echoed it count
// times. One PUBLISH of the client stays unanswered meanwhile. The history leaves out these messages, their correct
// echoes and the acknowledgements, so it does not grow with the count.
//
// It returns early when the client stops responding, or with the first echo that has a wrong Packet Identifier, QoS
// or payload. The check must not go on after such an echo.
func (s *Server) Repeat(delivery, unanswered Event, count int) (echoed int, odd Event) {
	s.beforeSending()
	s.history.EarlierID = math.MaxUint16 // an acknowledgement may belong to a message that the history lacks
	s.Note("the server repeats the latest message and acknowledges its echoes; those packets are not shown")
	r := &repetition{message: Message(delivery), inFlight: ID(unanswered)}
	silence := time.NewTimer(2 * s.Timeout)
	defer silence.Stop()
	for r.echoed < count && s.Connected() {
		s.refill(r)
		select {
		case in := <-s.conn.Input():
			if in.End == nil && s.routine(r, in.Raw) {
				silence.Reset(2 * s.Timeout)
				continue
			}
			e := s.take(in)
			switch {
			case e.Type() != wire.PUBLISH || Carries(unanswered)(e):
				s.react(e)
			case s.IsEcho(e):
				return r.echoed, e
			default: // a message of the application's own
				s.answer(e, 0)
			}
		case <-silence.C:
			return r.echoed, Event{}
		case <-s.ctx.Done():
			s.interrupted()
		}
	}
	return r.echoed, Event{}
}

// refill sends as many messages as the client is ready for.
func (s *Server) refill(r *repetition) {
	for r.sent-r.acknowledged < s.Window(repeatWindow) && r.sent-r.echoed < repeatLead {
		r.message.ID = s.newID()
		r.sent++
		_ = s.conn.Write(r.message.Append(nil, s.Version)) // as in write
	}
}

// routine counts a PUBACK, or counts and answers a faultless echo. It tells whether the packet is one of the two.
func (s *Server) routine(r *repetition, raw []byte) bool {
	packet, err := wire.Parse(raw[0], wire.Body(raw), s.Version)
	if err != nil {
		return false
	}
	if ack, ok := packet.(wire.Ack); ok && ack.Type == wire.PUBACK && r.acknowledged < r.sent {
		r.acknowledged++
		return true
	}
	echo, ok := packet.(wire.Publish)
	if !ok || echo.QoS != 1 || echo.Payload != r.message.Payload || echo.ID == 0 || echo.ID == r.inFlight {
		return false
	}
	if !echo.Dup {
		r.echoed++
	}
	_ = s.conn.Write(wire.Ack{Type: wire.PUBACK, ID: echo.ID}.Append(nil, s.Version)) // as in write
	return true
}

// SendUnread sends QoS 0 messages, and reads nothing for a time, so that the client's writes block or fall short. It
// then reads until all messages are sent, or until a packet matches stop. The client's packets get no answer before
// Release.
func (s *Server) SendUnread(messages []wire.Publish, pause time.Duration, stop Match) (stopped bool) {
	s.beforeSending()
	// An answer would wait for the writer below, which waits for the client, which waits to be read.
	s.Hold(wire.PUBLISH, wire.PUBREL, wire.SUBSCRIBE, wire.UNSUBSCRIBE, wire.PINGREQ)
	var events []Event
	for _, m := range messages {
		events = append(events, s.recordSent(m, false))
	}
	began := s.Note("the server reads nothing for %s", pause)
	conn, done, broken := s.conn, make(chan struct{}), false
	go func() {
		defer close(done)
		for _, e := range events {
			if conn.Write(e.Raw) != nil {
				broken = true
				return
			}
		}
	}()
	time.Sleep(pause)
	for s.Connected() && !stopped {
		_, stopped = s.Await(began, s.pause(), stop)
		select {
		case <-done:
			if broken && s.Connected() {
				s.Cut() // the stream may end inside a packet
			}
			return stopped
		default:
		}
	}
	return stopped
}
