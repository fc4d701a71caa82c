package judge

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// shortTimer is the longest interval, in seconds, that can run out during a check.
const shortTimer = 10

// Traits returns the versions and features that the clients of a history use. A fault that
// needs a trait cannot explain a history without it.
func Traits(h wire.History) []string {
	t := transcript.Read(h, func(string) string { return underTest })
	has := map[string]bool{}
	note := func(trait string, used bool) {
		if used {
			has[trait] = true
		}
	}
	for _, c := range t.Conns {
		note("v5", c.V5())
		note("v311", !c.V5())
		note("invalid", c.Doubt < never)
		// What a server makes of a wrong acknowledgement says nothing about other invalid packets.
		note("invalid-ack", slices.ContainsFunc(c.Sent, func(p sent) bool {
			return p.At == c.Doubt && p.Type >= wire.PUBACK && p.Type <= wire.PUBCOMP
		}))
		if c.Connect == nil {
			continue
		}
		_, window := c.Connect.Properties.First(wire.ReceiveMaximum)
		note("window", window)
		note("packet-limit", hasPacketLimit(c))
		note("reconnect", c.Before != nil)
		note("take-over", c.Before != nil && c.Asked < min(c.Before.Disconnected, c.Before.Cut, c.Before.Ended))
		note("unacknowledged", c.Before != nil && slices.ContainsFunc(c.Before.Flights, func(f *flight) bool { return f.OverOn != c.Before }))
		note("pipelined", len(c.Sent) > 1 && c.Sent[1].At < c.Answered)
		note("disconnect-code", c.Disconnect.Code != 0)
		note("keep-alive", c.Connect.KeepAlive > 0 && c.Connect.KeepAlive <= shortTimer)
		least, _ := c.Lifetime()
		note("session-expiry", least > 0 && least <= shortTimer)
		note("error-ack", slices.ContainsFunc(c.Flights, func(f *flight) bool { return f.Rejected }))
		for _, r := range c.Requests {
			note("unsubscribe", r.Type == wire.UNSUBSCRIBE)
			// The Packet Identifiers of client and server can meet.
			note("both-directions", len(c.Flights) > 0 && r.ID != 0 && (r.Type == wire.PUBLISH || r.At > c.Flights[0].First.At))
		}
	}
	for _, m := range t.Messages {
		_, aliased := m.Packet.Properties.First(wire.TopicAlias)
		note("will", m.Will)
		note("will-delay", m.Packet.Properties.Number(wire.WillDelayInterval, 0) > 0)
		note("expiry", m.Expires())
		note("alias", aliased)
		note("retained", m.Packet.Retain)
		note("dollar", strings.HasPrefix(m.Topic.Name, "$"))
		note("empty-payload", m.Payload == "")
		note("reused-identifier", m.Reuses != nil)
		note("qos2", m.Packet.QoS == 2)
		note("unusual-topic", !ordinary("x"+m.Topic.Name) || punctuated(m.Topic.Name))
		for _, to := range m.Topic.Audience {
			note("overlap", len(m.Topic.Filters(to)) > 1)
		}
	}
	for _, s := range t.Subscriptions {
		note("shared", s.Of.Shared)
		note("subscription-identifier", s.Identifier != 0)
		note("no-local", s.NoLocal)
		note("replaced", !s.First)
		note("several-filters", s.Several)
		note("wildcard", s.Of.Wildcard())
		note("unusual-topic", punctuated(s.Filter))
	}
	return slices.Sorted(maps.Keys(has))
}

// punctuated tells whether a topic or filter has a character that means nothing in MQTT, but may in a broker
// that maps topics to the names of another protocol.
func punctuated(name string) bool { return strings.ContainsAny(name, "!\"%&'()*,.:;<=>?@[\\]^`{|}~") }
