package scriptrun

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// whyNotRequired says why the specification does not require the packet of a failed must. It returns "" if the
// packet is required, or if that is not known.
func (p *played) whyNotRequired(w play.Wait) string {
	st, c := p.Script[w.Step], p.connAt(w.Step)
	if st.Op != script.Must || c == nil || st.Want.Type == fields.Close || st.Want.Type == wire.DISCONNECT {
		return ""
	}
	if _, wrongFields := p.nearMiss(w); wrongFields && (st.Want.Type != wire.PUBLISH || st.Want.Fields.Has("payload")) {
		return ""
	}
	switch {
	case c.Doubt < transcript.Never && st.Want.Type != wire.CONNACK:
		return fmt.Sprintf("%s violates the specification in line %d, so the broker need not serve it", c.Name, p.lineAt(c.Doubt))
	case c.Disconnected < transcript.Never:
		return fmt.Sprintf("%s has sent DISCONNECT in line %d", c.Name, p.lineAt(c.Disconnected))
	case st.Want.Type == wire.PUBLISH:
		return p.whyNoMessage(c, *st.Want)
	case st.Want.Type == wire.PUBREL || st.Want.Type == wire.AUTH:
		return ""
	}
	unanswered := func(r *transcript.Request) bool { return r.Awaits == st.Want.Type && r.Answered == transcript.Never }
	if slices.ContainsFunc(c.Requests, unanswered) {
		return ""
	}
	return fmt.Sprintf("%s has sent no request that still awaits a %s", c.Name, st.Want.Type)
}

// whyNoMessage is whyNotRequired for a PUBLISH. It gives the reason for the last message that could match, if
// there is a reason for each of them.
func (p *played) whyNoMessage(c *transcript.Conn, want fields.Pattern) (why string) {
	has := func(name, value string) bool {
		return !want.Fields.Has(name) || strings.HasSuffix(value, strings.ReplaceAll(want.Fields.Get(name), fields.Run, p.Run))
	}
	why = "the script has published no such message before this line"
	for _, m := range p.read.Messages {
		if !has("payload", m.Payload) || !has("topic", m.Topic.Name) {
			continue
		}
		if why = p.whyNotDelivered(m, c); why == "" {
			return ""
		}
	}
	return why
}

// whyNotDelivered says why a message need not arrive on a connection, or returns "".
func (p *played) whyNotDelivered(m *transcript.Message, c *transcript.Conn) string {
	publisher := m.Conn
	line := func() int { return p.lineAt(m.At) }
	switch {
	case m.Doubtful():
		return fmt.Sprintf("the broker need not accept the message of line %d: %s was refused, or has violated the specification", line(), publisher.Name)
	case m.Will && publisher.Disconnected < transcript.Never && publisher.Disconnect.Code == 0:
		return fmt.Sprintf("the DISCONNECT of line %d deletes the will", p.lineAt(publisher.Disconnected))
	case m.Will && publisher.Closing() >= p.end:
		return fmt.Sprintf("%s is still connected, so its will is not due", publisher.Name)
	case isRefused(m):
		return fmt.Sprintf("the broker has refused the message of line %d", line())
	case isUnreleased(m):
		return fmt.Sprintf("a broker may hold back the QoS 2 message of line %d until PUBREL: add \"%s > PUBREL\" after the PUBREC", line(), publisher.Name)
	}
	if why := p.whyNotSubscribed(m, c); why != "" {
		return why
	}
	if m.Packet.QoS == 0 {
		return fmt.Sprintf("the message of line %d has QoS 0, so the broker may lose it", line())
	}
	return ""
}

// whyNotSubscribed says why no subscription of a connection's Session obliges the broker to send a message, or returns "".
func (p *played) whyNotSubscribed(m *transcript.Message, c *transcript.Conn) (why string) {
	why = fmt.Sprintf("%s has no subscription that matches the topic of line %d", c.Name, p.lineAt(m.At))
	if before := c.Session.Before; before != nil && len(m.Topic.Filters(before)) > 0 {
		why = fmt.Sprintf("the CONNECT of line %d discards the Session: set clean-start=0", p.lineAt(c.Session.Conns[0].Asked))
	}
	for _, f := range m.Topic.Filters(c.Session) {
		for _, s := range f.History() {
			if why = p.whyNotBy(s, m, c); why == "" {
				return ""
			}
		}
	}
	return why
}

// whyNotBy is whyNotSubscribed for one subscription.
func (p *played) whyNotBy(s *transcript.Subscription, m *transcript.Message, c *transcript.Conn) string {
	line := p.lineAt(s.Asked)
	lifetime, _ := s.Conn.Lifetime()
	switch {
	case s.Refused:
		return fmt.Sprintf("the broker has refused the subscription of line %d", line)
	case s.Conn != c && lifetime == 0:
		remedy := "set clean-start=0"
		if s.Conn.V5() {
			remedy = "add session-expiry-interval"
		}
		return fmt.Sprintf("the Session of line %d ends with its connection, and the subscription with it: %s", p.lineAt(s.Conn.Asked), remedy)
	case m.Will:
		return ""
	case s.Granted > m.At && !m.Packet.Retain:
		return fmt.Sprintf("line %d publishes before the SUBACK for line %d has arrived: wait for that SUBACK first", p.lineAt(m.At), line)
	case s.Unsubscribed && s.Ending < m.At:
		return fmt.Sprintf("line %d has removed the subscription", p.lineAt(s.Ending))
	case s.NoLocal && m.Conn.ClientID() == c.ClientID():
		return fmt.Sprintf("the subscription of line %d has No Local", line)
	case s.QoS == 0:
		return fmt.Sprintf("the subscription of line %d has QoS 0, so the broker may lose its messages", line)
	}
	return ""
}

// requestOf returns the PUBLISH of a message at QoS 1 or 2, or nil.
func requestOf(m *transcript.Message) *transcript.Request {
	requests := m.Conn.Requests
	i, found := slices.BinarySearchFunc(requests, m.At, func(r *transcript.Request, at transcript.Place) int { return int(r.At - at) })
	if !found || requests[i].Publication == nil {
		return nil
	}
	return requests[i]
}

// isUnreleased tells whether a message at QoS 2 still awaits the PUBREL of its publisher.
func isUnreleased(m *transcript.Message) bool {
	r := requestOf(m)
	return r != nil && m.Packet.QoS == 2 && r.Publication.Released == transcript.Never
}

// isRefused tells whether the broker has answered a message with a Reason Code that reports a failure.
func isRefused(m *transcript.Message) bool {
	r := requestOf(m)
	if r == nil {
		return false
	}
	ack, _ := r.Answer.(wire.Ack)
	return ack.Code >= 0x80
}
