package server

import (
	"strings"
	"time"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// Message is an Application Message that the server has taken over.
type Message struct {
	Topic      string
	Payload    []byte // may be empty [v311/3.3.3-empty-payload]
	QoS        byte
	Retain     bool
	Dup        bool   // as the publisher sent it; no delivery depends on it
	Publisher  string // Client Identifier
	Properties packet.Properties
	Expiry     *uint32 // Message Expiry Interval in seconds; nil for none [v5/3.3.2.3.3-no-expiry]
	Arrived    time.Time
	Serial     uint64
	saved      *savedMark // nil unless the server is durable
}

// ForwardedProperties returns the properties that travel with a message unaltered. User
// Properties keep their order.
// [v5/MQTT-3.3.2-4] [v5/MQTT-3.3.2-15] [v5/MQTT-3.3.2-16] [v5/MQTT-3.3.2-17] [v5/MQTT-3.3.2-18]
// [v5/MQTT-3.3.2-20] [v5/4.10-request-response]
func ForwardedProperties(ps *packet.Properties) packet.Properties {
	return packet.Properties{
		PayloadFormatIndicator: ps.PayloadFormatIndicator,
		ContentType:            ps.ContentType,
		ResponseTopic:          ps.ResponseTopic,
		CorrelationData:        ps.CorrelationData,
		UserProperties:         ps.UserProperties,
	}
}

// waited is how long the server has had a message.
func (s *Server) waited(m *Message) time.Duration {
	if s.Policy.Clock == policy.ClockSeconds {
		return max(0, s.Now.Truncate(s.Config.Second).Sub(m.Arrived.Truncate(s.Config.Second)))
	}
	return max(0, s.Now.Sub(m.Arrived))
}

// Expired tells whether the Message Expiry Interval is over. A message with an
// interval of 0 is passed on at once or not at all.
// [v5/MQTT-3.3.2-5] [v5/3.3.2.3.3-expiry-zero]
func (s *Server) Expired(m *Message) bool {
	if m.Expiry == nil || !s.rules.ExpiresMessages {
		return false
	}
	waited := s.waited(m)
	if s.Policy.Clock == policy.ClockSeconds {
		return waited > s.Seconds(float64(*m.Expiry))
	}
	return waited > 0 && waited >= s.Seconds(float64(*m.Expiry))
}

// publish carries out a PUBLISH from a client.
func (s *Server) publish(c *Conn, p *packet.Publish) {
	if !s.ResolveAlias(c, p) || !s.WithinAnnounced(c, p) {
		return
	}
	s.received++
	se := c.Session
	m := &Message{
		Topic: s.rules.ReceivedTopic(p.Topic), Payload: p.Payload, QoS: p.QoS, Retain: p.Retain, Dup: p.Dup,
		Publisher: se.ID, Properties: s.rules.Forwarded(&p.Properties), Expiry: p.Properties.MessageExpiryInterval,
		Arrived: s.Now,
	}
	if s.DeniedPublish(se.User, p.Topic) {
		s.refusePublish(c, p)
		return
	}
	if c.IsV5() && s.misformatted(&p.Properties, p.Payload) {
		s.refuseFormat(c, p)
		return
	}
	if s.refusesSize(c, p) {
		return
	}
	if c.IsV5() && s.Policy.DollarTopics == policy.DollarTopicsRefused && strings.HasPrefix(p.Topic, "$") && p.QoS > 0 {
		s.Send(c, refusalOf(p, packet.TopicNameInvalid)) // [v5/3.4.2.1-puback-pubrec-code-90]
		return
	}
	if p.QoS == 1 && s.inUse(c, p.ID) { // at QoS 2 it is the open publication once more
		s.Send(c, refusalOf(p, packet.PacketIdentifierInUse)) // [v5/3.4.2.1-puback-pubrec-code-91]
		return
	}
	switch p.QoS {
	case 0: // no answer [v311/MQTT-3.3.4-1] [v5/MQTT-3.3.4-1]
		s.Route(m)
		if s.rules.AnswersQoS0 {
			s.Send(c, &packet.Ack{Kind: packet.PUBACK, ID: 1})
		}
	case 1:
		s.publishAtLeastOnce(c, p, m)
	default:
		s.publishExactlyOnce(c, p, m)
	}
}

// misformatted tells whether a payload is said to be UTF-8 and is not, for a
// server that checks it.
func (s *Server) misformatted(ps *packet.Properties, payload []byte) bool {
	format := ps.PayloadFormatIndicator
	return s.Policy.PayloadFormat != policy.PayloadFormatIgnored && format != nil && *format == 1 && !utf8.Valid(payload)
}

// refuseFormat answers a PUBLISH whose payload is not of the format that it is
// said to be. [v5/3.3.2.3.2-payload-format-check] [v5/3.3.2.3.2-utf8-payload]
func (s *Server) refuseFormat(c *Conn, p *packet.Publish) {
	if p.QoS == 0 || s.Policy.PayloadFormat == policy.PayloadFormatClose {
		s.Fail(c, packet.PayloadFormatInvalid, "the payload is not the UTF-8 that it is said to be")
		return
	}
	s.Send(c, refusalOf(p, packet.PayloadFormatInvalid))
}

// refusalOf refuses a PUBLISH at QoS 1 or 2, which ends its exchange. [v5/MQTT-4.3.3-9]
func refusalOf(p *packet.Publish, code packet.ReasonCode) *packet.Ack {
	kind := packet.PUBACK
	if p.QoS == 2 {
		kind = packet.PUBREC
	}
	return &packet.Ack{Kind: kind, ID: p.ID, Code: code}
}

// resultCode tells a publisher of MQTT 5.0 that nobody was there to get the
// message, where that is known. [v5/3.4.2.1-puback-pubrec-code-10]
func (s *Server) resultCode(c *Conn, takers int) packet.ReasonCode {
	if takers == 0 && !s.routesLater() && c.IsV5() && s.Policy.NoMatchingSubscribers == policy.NoMatchingSubscribersReport {
		return packet.NoMatchingSubscribers
	}
	return packet.Success
}

// ResolveAlias replaces a Topic Alias by its Topic Name.
// [v5/MQTT-3.3.2-7] [v5/MQTT-3.3.2-12] [v5/3.3.2.3.4-alias-set-and-use] [v5/3.3.2.3.4-alias-change]
func (s *Server) ResolveAlias(c *Conn, p *packet.Publish) bool {
	alias := p.Properties.TopicAlias
	if alias == nil {
		return true
	}
	if s.rules.RefusesAlias(*alias, s.Policy.TopicAliasMaximum) {
		// [v5/MQTT-3.3.2-8] [v5/MQTT-3.3.2-9] [v5/3.3.2.3.4-alias-zero] [v5/3.3.2.3.4-alias-above-maximum]
		s.Fail(c, packet.TopicAliasInvalid, "the Topic Alias is 0 or above the maximum")
		return false
	}
	if p.Topic != "" {
		if s.rules.NotesAlias(c, p) {
			c.AliasesIn[*alias] = p.Topic
		}
		return true
	}
	name, ok := c.AliasesIn[*alias]
	if !ok {
		name, ok = s.rules.UnknownAlias(*alias)
	}
	if !ok {
		// [v5/3.3.2.3.4-alias-unknown] [v5/3.3.2.1-empty-topic-no-alias]
		s.Fail(c, packet.ProtocolError, "the Topic Alias has no Topic Name yet")
		return false
	}
	p.Topic = name
	return true
}

// WithinAnnounced holds the client to what CONNACK said.
// [v5/MQTT-3.2.2-11] [v5/MQTT-3.2.2-14] [v5/3.2.2.3.4-publish-above-maximum-qos] [v5/3.2.2.3.5-publish-retain-not-available]
func (s *Server) WithinAnnounced(c *Conn, p *packet.Publish) bool {
	if !c.IsV5() {
		return true // not known to MQTT 3.1.1
	}
	if int(p.QoS) > s.Policy.MaximumQoS && s.rules.EnforcesMaximumQoS {
		s.Fail(c, packet.QoSNotSupported, "the QoS is above the Maximum QoS")
		return false
	}
	if p.Retain && !s.Policy.Retain && s.rules.EnforcesRetainAvailable {
		s.Fail(c, packet.RetainNotSupported, "retained messages are not available")
		return false
	}
	return true
}

// DeniedPublish tells whether a user may not publish to a topic.
// [v311/4.7.3-selective-authorization]
func (s *Server) DeniedPublish(u *User, name string) bool {
	return u != nil && MatchesAny(u.DeniedPublish, name) && s.rules.EnforcesPermissions
}

// deniedTopic tells whether a user may not receive a topic, or subscribe to a filter.
func (s *Server) deniedTopic(u *User, name string) bool {
	return u != nil && MatchesAny(u.DeniedSubscribe, name) && s.rules.EnforcesPermissions && s.rules.EnforcesReading
}

func MatchesAny(filters []string, name string) bool {
	for _, f := range filters {
		if f == name || topic.Match(f, name) {
			return true
		}
	}
	return false
}

// refusePublish answers a PUBLISH that is not authorized: MQTT 3.1.1 knows no
// refusal but acknowledging as usual, or closing.
// [v311/MQTT-3.3.5-2] [v5/3.4.2.1-puback-pubrec-code-87] [v5/MQTT-3.4.2-1] [v5/MQTT-3.5.2-1]
func (s *Server) refusePublish(c *Conn, p *packet.Publish) {
	if s.Policy.DeniedPublish == policy.DeniedPublishClose {
		s.Fail(c, packet.NotAuthorized, "this may not be published")
		return
	}
	if !s.rules.AcknowledgesDenied || p.QoS == 0 {
		return
	}
	code := packet.NotAuthorized
	if !c.IsV5() {
		code = packet.Success
		if p.QoS == 2 {
			c.Session.await(p.ID, nil)
		}
	}
	s.Send(c, refusalOf(p, code))
}

// Route takes a message over: it updates the retained message of the topic
// and adds the message to every Session with a matching subscription. It
// returns how many get it. [v311/MQTT-4.5.0-1] [v5/MQTT-4.5.0-1]
func (s *Server) Route(m *Message) (takers int) {
	s.serial++
	m.Serial = s.serial
	if !s.rules.Accepts(m) || m.Publisher != "" && s.reserved(m.Topic) {
		return 0
	}
	if s.routesLater() && m.Publisher != "" {
		s.ForwardLater(m)
		return 0
	}
	s.updateRetained(m)
	if !s.rules.PassesOn(s, m) {
		return 0
	}
	return s.DeliverAll(m)
}

// routingDelay is how long a message waits before it is passed on where the policy
// acknowledges it early, and as long again before it is retained: servers that route
// and store by other threads, or on other nodes, do so.
const routingDelay = 5 * time.Millisecond

// routesLater tells whether messages of clients are passed on behind their
// acknowledgement. A durable server does not: what it has acknowledged outlives the
// process.
func (s *Server) routesLater() bool {
	return s.Policy.Acknowledges == policy.AcknowledgesEarly && s.ledger == nil
}

// routed is a message that is passed on when it is due, or retained.
type routed struct {
	message *Message
	due     time.Time
	passed  bool // on
}

// ForwardLater has a message passed on when the delay is over, behind those of its
// publisher that wait. [v311/MQTT-4.6.0-6] [v5/MQTT-4.6.0-6]
func (s *Server) ForwardLater(m *Message) {
	due := s.Now.Add(s.rules.RoutingDelay)
	s.early[m.Publisher] = append(s.early[m.Publisher], routed{message: m, due: due})
	if len(s.early[m.Publisher]) == 1 {
		s.Timers.Set(TimerKey{Kind: routingTimer, ID: m.Publisher}, due)
	}
}

// forwardDue passes the messages of a publisher on that have waited long enough, and
// retains those that were passed on as long ago.
func (s *Server) forwardDue(publisher string) {
	waiting := s.early[publisher]
	for len(waiting) > 0 && !waiting[0].due.After(s.Now) {
		r := waiting[0]
		waiting = waiting[1:]
		if r.passed {
			s.updateRetained(r.message)
			continue
		}
		if s.rules.PassesOn(s, r.message) {
			s.DeliverAll(r.message)
		}
		// All wait equally long, so that this one is the last.
		waiting = append(waiting, routed{message: r.message, due: s.Now.Add(s.rules.RoutingDelay), passed: true})
	}
	if len(waiting) == 0 {
		delete(s.early, publisher)
		return
	}
	s.early[publisher] = waiting
	s.Timers.Set(TimerKey{Kind: routingTimer, ID: publisher}, waiting[0].due)
}

// reserved tells whether clients may not exchange messages on a topic: by policy
// none, the topics of the server, or all that begin with $.
// [v311/4.7.2-dollar-exchange] [v5/4.7.2-dollar-exchange]
func (s *Server) reserved(name string) bool {
	switch s.Policy.DollarTopics {
	case policy.DollarTopicsOpen:
		return false
	case policy.DollarTopicsReserved, policy.DollarTopicsRefused:
		return strings.HasPrefix(name, "$")
	}
	return strings.HasPrefix(name, "$SYS/")
}
