package guard

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What one connection of a safe run may take of a broker.
const (
	safePacket   = 32 << 10
	safeBytes    = 256 << 10
	safeMessages = 500
	safeFilters  = 100
	safeClientID = 64 // bytes after the run's own beginning
)

// harm says what a packet would do that a safe run does not, or "".
func (s *state) harm(raw []byte) string {
	kind := wire.Type(raw[0] >> 4)
	p, legal := transcript.Legal(raw, s.version, s.Topics)
	switch {
	case kind == wire.AUTH || usesAuthentication(p):
		return "use enhanced authentication"
	case !legal:
		return fmt.Sprintf("send a packet (%s) that is invalid, or that a broker may treat as such", kind)
	case s.left:
		return fmt.Sprintf("send %s after disconnecting", kind)
	case s.connect == nil && kind != wire.CONNECT:
		return fmt.Sprintf("send %s before CONNECT", kind)
	case len(raw) > safePacket:
		return fmt.Sprintf("send a packet of more than %d KiB", safePacket>>10)
	case s.connack != nil && uint64(len(raw)) > uint64(s.announced(wire.MaximumPacketSize, safePacket)):
		return "exceed the broker's Maximum Packet Size"
	}
	switch p := p.(type) {
	case wire.Connect:
		return s.harmOfConnect(p)
	case wire.Publish:
		return cmp.Or(s.harmOfPublish(p), s.harmOfLoad())
	case wire.Subscribe:
		return cmp.Or(s.harmOfSubscribe(p), s.harmOfLoad())
	case wire.Unsubscribe:
		what := s.inUse(p.ID)
		for _, filter := range p.Filters {
			what = cmp.Or(what, s.harmOfFilter(filter))
		}
		return cmp.Or(what, s.harmOfLoad())
	case wire.Ack:
		if s.owed[answer{p.Type, p.ID}] == 0 && !(p.Type == wire.PUBREL && s.resumes() && s.awaited[p.ID] == 0) {
			return fmt.Sprintf("send a %s that answers no packet of the broker", p.Type)
		}
	case wire.Disconnect:
		return s.harmOfDisconnect(p)
	}
	return ""
}

func usesAuthentication(p wire.Packet) bool {
	connect, _ := p.(wire.Connect)
	_, given := connect.Properties.First(wire.AuthenticationMethod)
	return given
}

// announced returns a number of the CONNACK, or what its absence stands for.
func (s *state) announced(id wire.PropertyID, absent uint32) uint32 {
	if s.connack == nil {
		return absent
	}
	return s.connack.Properties.Number(id, absent)
}

// resumes tells whether the Session may have flows that began on an earlier connection.
func (s *state) resumes() bool {
	return !s.connect.CleanStart && (s.connack == nil || s.connack.SessionPresent())
}

func (s *state) harmOfLoad() string {
	if s.bytes > safeBytes || s.messages > safeMessages || len(s.filters) > safeFilters {
		return fmt.Sprintf("put more than %d messages, %d subscriptions or %d KiB on one connection", safeMessages, safeFilters, safeBytes>>10)
	}
	return ""
}

func (s *state) harmOfConnect(p wire.Connect) string {
	rest, own := strings.CutPrefix(p.ClientID, s.ClientIDs)
	switch {
	case s.connect != nil:
		return "send a second CONNECT"
	case !own:
		return "connect with a Client Identifier outside the run's prefix"
	case len(rest) > safeClientID:
		return "connect with a very long Client Identifier"
	case !s.ownLogin(p):
		return "connect with other credentials than those given"
	case p.Will == nil:
		return ""
	}
	return cmp.Or(s.outside("leave a Will Message on", p.Will.Topic), s.harmOfMessage(p.Will.Properties, string(p.Will.Payload)))
}

func (s *state) ownLogin(p wire.Connect) bool {
	if (p.Username != nil) != (s.Username != "") || (p.Password != nil) != (len(s.Password) > 0) {
		return false
	}
	return (p.Username == nil || *p.Username == s.Username) && bytes.Equal(p.Password, s.Password)
}

func (s *state) outside(act, topic string) string {
	if strings.HasPrefix(topic, s.Topics) {
		return ""
	}
	return act + " a topic outside the run's prefix"
}

func (s *state) harmOfMessage(ps wire.Properties, payload string) string {
	if ps.Number(wire.PayloadFormatIndicator, 0) == 1 && !utf8.ValidString(payload) {
		return "send a payload that is not the UTF-8 that it is said to be"
	}
	return ""
}

func (s *state) harmOfPublish(p wire.Publish) string {
	alias := p.Properties.Number(wire.TopicAlias, 0)
	switch {
	case uint32(p.QoS) > s.announced(wire.MaximumQoS, 2), p.Retain && s.announced(wire.RetainAvailable, 1) == 0, alias > s.announced(wire.TopicAliasMaximum, 0):
		return "publish with a QoS, RETAIN or Topic Alias that the broker does not offer"
	case p.Topic == "" && s.aliases[alias] == "":
		return "publish under a Topic Alias that is not set"
	case p.Topic != "" && !strings.HasPrefix(p.Topic, s.Topics):
		return s.outside("publish on", p.Topic)
	case p.QoS == 0:
	case s.awaited[p.ID] != 0: // MQTT 3.1.1 permits a retransmission, but some brokers call it a protocol error
		return s.inUse(p.ID)
	case p.Dup && !s.resumes():
		return "set DUP on a message that it has not sent before"
	case s.inFlight() >= s.announced(wire.ReceiveMaximum, 65535):
		return "exceed the broker's Receive Maximum"
	}
	return s.harmOfMessage(p.Properties, p.Payload)
}

func (s *state) inFlight() (n uint32) {
	for _, next := range s.awaited {
		if next != wire.SUBACK && next != wire.UNSUBACK {
			n++
		}
	}
	return n
}

func (s *state) inUse(id uint16) string {
	if s.awaited[id] != 0 {
		return "send a Packet Identifier that is still in use"
	}
	return ""
}

func (s *state) harmOfSubscribe(p wire.Subscribe) string {
	_, identified := p.Properties.First(wire.SubscriptionIdentifier)
	lacks := func(used bool, id wire.PropertyID) bool { return used && s.announced(id, 1) == 0 }
	for _, sub := range p.Subscriptions {
		shared := strings.HasPrefix(sub.Filter, sharePrefix)
		switch what := s.harmOfFilter(sub.Filter); {
		case what != "":
			return what
		case shared && sub.NoLocal:
			return "set No Local on a Shared Subscription"
		case lacks(shared, wire.SharedSubscriptionAvailable), lacks(identified, wire.SubscriptionIdentifierAvailable),
			lacks(strings.ContainsAny(sub.Filter, "+#"), wire.WildcardSubscriptionAvailable):
			return "subscribe in a way that the broker does not offer"
		}
	}
	return s.inUse(p.ID)
}

const sharePrefix = "$share/"

func (s *state) harmOfFilter(filter string) string {
	pattern, valid := transcript.Pattern(filter, s.version, s.Topics)
	if what := s.outside("use a Topic Filter that can match", pattern); what != "" || valid {
		return what
	}
	return "send a Topic Filter that is invalid, or that a broker may treat as such"
}

func (s *state) harmOfDisconnect(p wire.Disconnect) string {
	const malformedPacket, protocolError = 0x81, 0x82
	switch {
	case p.Code == malformedPacket || p.Code == protocolError:
		return "report a protocol error to the broker"
	case p.Properties.Number(wire.SessionExpiryInterval, 0) > 0 && s.connect.Properties.Number(wire.SessionExpiryInterval, 0) == 0:
		return "set a Session Expiry Interval in DISCONNECT after none in CONNECT"
	}
	return ""
}
