package server

import (
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// answerStream names the answers among which one keeps its place; without a name it
// is sent at once. Of a server only PUBREL has to come in the order of what it
// answers. [v311/MQTT-4.6.0-6]
func (s *Server) answerStream(p packet.Packet) string {
	if s.Policy.Answers != policy.AnswersFreely {
		return ""
	}
	switch p := p.(type) {
	case *packet.Ack:
		if p.Kind == packet.PUBREL {
			return "PUBREL"
		}
		return fmt.Sprintf("%d %d", p.Kind, p.ID)
	case *packet.Suback:
		return fmt.Sprintf("%d %d", packet.SUBACK, p.ID)
	case *packet.Unsuback:
		return fmt.Sprintf("%d %d", packet.UNSUBACK, p.ID)
	}
	return ""
}

// longForm writes out what the short form of an answer leaves out: the Reason Code, and
// but for odd Packet Identifiers the Property Length. [v5/3.4.2.1-puback-short-form]
func (s *Server) longForm(c *Conn, p packet.Packet, b []byte) []byte {
	if s.Policy.AnswerForms != policy.AnswerFormsLong || !c.IsV5() {
		return b
	}
	whole := 4 // bytes of a DISCONNECT without properties
	switch p := p.(type) {
	case *packet.Ack:
		whole = 6 - int(p.ID%2)
	case *packet.Disconnect:
	default:
		return b
	}
	if len(b) >= whole || c.MaxPacket > 0 && whole > int(c.MaxPacket) {
		return b
	}
	b = append(b, make([]byte, whole-len(b))...)
	b[1] = byte(whole - 2)
	return b
}

// specificCodes are the codes that say what no other can.
// [v5/3.14.2.1-disconnect-code-8e] [v5/4.11-server-reference]
var specificCodes = []packet.ReasonCode{packet.SessionTakenOver, packet.UseAnotherServer, packet.ServerMoved}

// generalize replaces the Reason Code of a failure by the one that stands for any.
func (s *Server) generalize(p packet.Packet) {
	var code *packet.ReasonCode
	switch p := p.(type) {
	case *packet.Connack:
		code = &p.Code
	case *packet.Disconnect:
		code = &p.Code
	case *packet.Ack:
		code = &p.Code
	}
	acknowledges := p.Type() != packet.PUBREL && p.Type() != packet.PUBCOMP // which have no such code
	if s.Policy.ReasonCodes == policy.ReasonCodesGeneral && code != nil && acknowledges && *code >= 0x80 &&
		!slices.Contains(specificCodes, *code) {
		*code = packet.UnspecifiedError
	}
}

// readingDelay is how long packets wait to be processed where PINGREQ does not wait
// for them: servers that answer it where they read, and have another thread process
// the rest, do so.
const readingDelay = 5 * time.Millisecond

// unread is a packet that is processed when it is due.
type unread struct {
	first byte
	body  []byte
	due   time.Time
}

// readsLater delays a packet, after those that wait; it reports whether it did.
func (s *Server) readsLater(c *Conn, first byte, body []byte) bool {
	if s.Policy.Pings != policy.PingsAtOnce || c.State != Established ||
		packet.Type(first>>4) == packet.PINGREQ && len(body) == 0 {
		return false
	}
	due := s.Now.Add(readingDelay)
	c.unread = append(c.unread, unread{first, body, due})
	if len(c.unread) == 1 {
		s.Timers.Set(TimerKey{Kind: readingTimer, Conn: c.ID}, due)
	}
	return true
}

// readDue processes what has waited long enough.
func (s *Server) readDue(c *Conn) {
	for len(c.unread) > 0 && !c.unread[0].due.After(s.Now) && !c.Ended {
		next := c.unread[0]
		c.unread = c.unread[1:]
		s.Process(c, next.first, next.body)
	}
	if len(c.unread) > 0 && !c.Ended {
		s.Timers.Set(TimerKey{Kind: readingTimer, Conn: c.ID}, c.unread[0].due)
	}
}

// catchUp processes what waits, ahead of the end of the connection.
func (s *Server) catchUp(c *Conn) {
	for i := range c.unread {
		c.unread[i].due = s.Now
	}
	s.readDue(c)
}

// reminderSeconds is how long a delivery waits for its acknowledgement where the
// policy has it retransmitted then, on the same connection.
const reminderSeconds = 1.7

// scheduleRetransmission starts the timer for what a client does not acknowledge, where the policy has one.
func (s *Server) scheduleRetransmission(c *Conn, d *Delivery) {
	reminds := s.Policy.Reminders == policy.Reminders311
	if c.IsV5() {
		reminds = s.faults.RetransmitsLive.For(d) // only on a new connection [v5/MQTT-4.4.0-1]
	}
	if !reminds || d.QoS == 0 || c.reminding {
		return
	}
	c.reminding = true
	s.Timers.Set(TimerKey{Kind: reminderTimer, Conn: c.ID}, s.Now.Add(s.Seconds(s.limits.RetransmitAfter)))
}

// retransmitUnacked retransmits what a client has not acknowledged, in the order in which
// it was first sent.
func (s *Server) retransmitUnacked(c *Conn) {
	c.reminding = false
	for _, d := range c.Session.Unacked {
		switch {
		case d.Finished || d.On != c:
			continue
		case d.Released > 0:
			s.Send(c, &packet.Ack{Kind: packet.PUBREL, ID: d.ID})
		case d.QoS == 2 && s.Policy.Overtaking != policy.OvertakingNever:
			// PUBREL could overtake it. [v311/MQTT-4.3.3-1]
		default:
			d.reminded = true // it must not overtake the first attempt
			s.transmit(c, d)
		}
		s.scheduleRetransmission(c, d)
	}
}
