package server

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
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
// interval of 0 is forwarded at once or not at all.
// [v5/MQTT-3.3.2-5] [v5/3.3.2.3.3-expiry-zero]
func (s *Server) Expired(m *Message) bool {
	if m.Expiry == nil || s.faults.IgnoresExpiry.For(m) {
		return false
	}
	waited := s.waited(m)
	if s.Policy.Clock == policy.ClockSeconds {
		return waited > s.Seconds(float64(*m.Expiry))
	}
	return waited > 0 && waited >= s.Seconds(float64(*m.Expiry))
}
