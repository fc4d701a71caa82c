package server

import (
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// admits tells whether the server accepts a PUBLISH. One that it does not has been refused.
func (s *Server) admits(c *Conn, p *packet.Publish) bool {
	switch {
	case s.DeniedPublish(c.Session.User, p.Topic):
		s.refusePublish(c, p)
	case c.IsV5() && s.misformatted(&p.Properties, p.Payload):
		s.refuseFormat(c, p)
	case s.refusesSize(c, p):
	case c.IsV5() && s.Policy.DollarTopics == policy.DollarTopicsRefused && strings.HasPrefix(p.Topic, "$") && p.QoS > 0:
		s.Send(c, refusalOf(p, packet.TopicNameInvalid)) // [v5/3.4.2.1-puback-pubrec-code-90]
	case p.QoS == 1 && s.inUse(c, p.ID): // at QoS 2 it is a duplicate of the publication in flight
		s.Send(c, refusalOf(p, packet.PacketIdentifierInUse)) // [v5/3.4.2.1-puback-pubrec-code-91]
	default:
		return true
	}
	return false
}

// ResolveAlias replaces a Topic Alias by its Topic Name.
// [v5/MQTT-3.3.2-7] [v5/MQTT-3.3.2-12] [v5/3.3.2.3.4-alias-set-and-use] [v5/3.3.2.3.4-alias-change]
func (s *Server) ResolveAlias(c *Conn, p *packet.Publish) bool {
	alias := p.Properties.TopicAlias
	if alias == nil {
		return true
	}
	most := s.Policy.TopicAliasMaximum
	if s.faults.RefusesAlias.Of(*alias, most, *alias == 0 || int(*alias) > most) {
		// [v5/MQTT-3.3.2-8] [v5/MQTT-3.3.2-9] [v5/3.3.2.3.4-alias-zero] [v5/3.3.2.3.4-alias-above-maximum]
		s.Fail(c, packet.TopicAliasInvalid, "the Topic Alias is 0 or above the maximum")
		return false
	}
	if p.Topic != "" {
		if !s.faults.IgnoresAlias.For(c, p) {
			c.AliasesIn[*alias] = p.Topic
		}
		return true
	}
	name, ok := c.AliasesIn[*alias]
	if !ok && s.faults.UnknownAlias.For(p) {
		return true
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
// [v5/MQTT-3.2.2-11] [v5/MQTT-3.2.2-14]
// [v5/3.2.2.3.4-publish-above-maximum-qos] [v5/3.2.2.3.5-publish-retain-not-available]
func (s *Server) WithinAnnounced(c *Conn, p *packet.Publish) bool {
	if !c.IsV5() {
		return true // not known to MQTT 3.1.1
	}
	if int(p.QoS) > s.Policy.MaximumQoS && !s.faults.IgnoresMaximumQoS {
		s.Fail(c, packet.QoSNotSupported, "the QoS is above the Maximum QoS")
		return false
	}
	if p.Retain && !s.Policy.Retain && !s.faults.IgnoresRetainAvailable {
		s.Fail(c, packet.RetainNotSupported, "retained messages are not available")
		return false
	}
	return true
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

// DeniedPublish tells whether a user may not publish to a topic.
// [v311/4.7.3-selective-authorization]
func (s *Server) DeniedPublish(u *User, name string) bool {
	return u != nil && MatchesAny(u.DeniedPublish, name) && !s.faults.IgnoresPermissions
}

// deniedTopic tells whether a user may not receive a topic, or subscribe to a filter.
func (s *Server) deniedTopic(u *User, name string) bool {
	denied := u != nil && MatchesAny(u.DeniedSubscribe, name)
	return denied && !s.faults.IgnoresPermissions && !s.faults.IgnoresReadPermissions
}

// withholds tells whether a message on a topic is kept from a user, whichever filter matches it.
func (s *Server) withholds(u *User, name string) bool {
	return s.deniedTopic(u, name) && !s.faults.DeliversDenied
}

// refusePublish answers a PUBLISH that is not authorized: MQTT 3.1.1 knows no
// refusal but acknowledging as usual, or closing.
// [v311/MQTT-3.3.5-2] [v5/3.4.2.1-puback-pubrec-code-87] [v5/MQTT-3.4.2-1] [v5/MQTT-3.5.2-1]
func (s *Server) refusePublish(c *Conn, p *packet.Publish) {
	if s.Policy.DeniedPublish == policy.DeniedPublishClose {
		s.Fail(c, packet.NotAuthorized, "this may not be published")
		return
	}
	if p.QoS == 0 || s.faults.OmitsDeniedAck {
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

// refusalOf refuses a PUBLISH at QoS 1 or 2, which ends its exchange. [v5/MQTT-4.3.3-9]
func refusalOf(p *packet.Publish, code packet.ReasonCode) *packet.Ack {
	kind := packet.PUBACK
	if p.QoS == 2 {
		kind = packet.PUBREC
	}
	return &packet.Ack{Kind: kind, ID: p.ID, Code: code}
}

// MatchesAny tells whether one of the filters is a name, or matches it.
func MatchesAny(filters []string, name string) bool {
	for _, f := range filters {
		if f == name || topic.Match(f, name) {
			return true
		}
	}
	return false
}

// refusesSize answers a PUBLISH whose topic or payload is longer than the server takes;
// it reports whether it did.
func (s *Server) refusesSize(c *Conn, p *packet.Publish) bool {
	var code packet.ReasonCode
	switch {
	case len(p.Topic) > s.limits.Topic:
		code = packet.TopicNameInvalid // [v5/3.4.2.1-puback-pubrec-code-90]
	case len(p.Payload) > s.limits.Payload:
		code = packet.QuotaExceeded // [v5/3.4.2.1-puback-pubrec-code-97]
	default:
		return false
	}
	if c.IsV5() && p.QoS > 0 {
		s.Send(c, refusalOf(p, code))
	} else {
		s.refusePublish(c, p)
	}
	return true
}

// WithinReceiveMaximum holds a client to the Receive Maximum of the server. The
// client's quota counts on each connection afresh.
// [v5/3.3.4-receive-maximum-exceeded] [v5/MQTT-3.3.4-7] [v5/MQTT-3.3.4-8]
// [v5/3.2.2.3.3-receive-maximum-offered]
func (s *Server) WithinReceiveMaximum(c *Conn, p *packet.Publish) bool {
	if !c.IsV5() || c.Incoming[p.ID] || len(c.Incoming) < s.limits.Receive {
		return true
	}
	s.Fail(c, packet.ReceiveMaximumExceeded, "more messages are in flight than the Receive Maximum")
	return false
}
