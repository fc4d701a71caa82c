package defects

import (
	"math"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// messageExpiryDefects break section 3.3.2.3.3, Message Expiry Interval.
var messageExpiryDefects = []Defect{
	{
		Name: "expiry-ignored", Shows: Run,
		About:  "Messages do not expire.",
		Breaks: []string{"v5/MQTT-3.3.2-5", "v5/3.3.1.3-retained-message-expiry", "v5/3.3.2.3.3-expiry-zero"},
		apply:  func(f *faults) { f.IgnoresExpiry = func(*server.Message) bool { return true } },
	},
	{
		Name: "expiry-not-reduced", Shows: Run,
		About:  "The Message Expiry Interval is forwarded without subtracting the time spent in the server.",
		Breaks: []string{"v5/MQTT-3.3.2-6"},
		apply:  func(f *faults) { f.expiryLeft = wholeExpiry },
	},
	{
		Name: "expiry-removed", Shows: Run,
		About:  "The Message Expiry Interval is not forwarded.",
		Breaks: []string{"v5/MQTT-3.3.2-6", "v5/3.1.3.2.4-will-expiry-sent", "v5/3.1.3.2-will-properties-forwarded"},
		apply:  sends(func(_ *server.Conn, p *packet.Publish) { p.Properties.MessageExpiryInterval = nil }),
	},
	{
		Name: "expiry-invented", Shows: Run,
		About:  "A message without a Message Expiry Interval gets one of a day.",
		Breaks: []string{"v5/3.1.3.2.4-will-expiry-absent", "v5/3.3.2.3.3-no-expiry"},
		apply: sends(func(_ *server.Conn, p *packet.Publish) {
			if day := uint32(86400); p.Properties.MessageExpiryInterval == nil {
				p.Properties.MessageExpiryInterval = &day
			}
		}),
	},
	{
		Name: "expiry-0-is-none", Shows: Warn,
		About:  "A Message Expiry Interval of 0 is treated as absent.",
		Breaks: []string{"v5/3.3.2.3.3-expiry-zero"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.Properties.MessageExpiryInterval != nil &&
					*m.Properties.MessageExpiryInterval == 0 {
					m.Properties.MessageExpiryInterval = nil
				}
				return p
			}
		},
	},
	{
		Name: "expiry-0-refused", Shows: Warn,
		About:  "A Message Expiry Interval of 0 closes the connection.",
		Breaks: []string{"v5/3.3.2.3.3-expiry-zero"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.Properties.MessageExpiryInterval != nil &&
					*m.Properties.MessageExpiryInterval == 0 {
					s.Fail(c, packet.ProtocolError, "the Message Expiry Interval is 0")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "expiry-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with two Message Expiry Intervals is accepted.",
		Breaks: []string{"v5/3.3.2.3.3-publish-message-expiry-interval-twice"},
		apply:  tolerate(packet.RulePublishMessageExpiryIntervalTwice),
	},
	{
		Name: "expiry-dropped-at-the-end", Shows: Run,
		About:  "In its last second a message is sent without its Message Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.3.2-6", "v5/3.1.3.2.4-will-expiry-sent"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.Properties.MessageExpiryInterval != nil &&
					*m.Properties.MessageExpiryInterval <= 1 {
					m.Properties.MessageExpiryInterval = nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "retained-expiry-not-reduced", Shows: Run,
		About:  "A retained message is sent with its original Message Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.3.2-6"},
		apply:  along(retainedPath, wholeExpiry),
	},
	{
		Name: "queued-expiry-not-reduced", Shows: Run,
		About:  "A queued message is sent with its original Message Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.3.2-6"},
		apply:  along(queuedPath, wholeExpiry),
	},
	{
		Name: "will-expiry-not-reduced", Shows: Run,
		About:  "A retained or queued will is sent with its original Message Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.3.2-6"},
		apply:  along(willPath, wholeExpiry),
	},
	{
		Name: "shared-expiry-not-reduced", Shows: Run,
		About:  "A message queued in a Shared Subscription is sent with its original Message Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.3.2-6"},
		apply:  along(sharedPath, wholeExpiry),
	},
	{
		Name: "expiry-given-to-311", Shows: Warn,
		About:  "Messages from MQTT 3.1.1 clients get a Message Expiry Interval.",
		Breaks: []string{"v5/3.3.2.3.3-no-expiry"},
		apply: along(by311, func(_ *server.Message, p *packet.Publish) {
			day := uint32(86400)
			p.Properties.MessageExpiryInterval = &day
		}),
	},
	{
		Name: "retained-expiry-invented", Shows: Warn,
		About:  "A retained message without a Message Expiry Interval is sent with one of 2147483647 seconds.",
		Breaks: []string{"v5/3.3.2.3.3-no-expiry"},
		apply: along(retainedPath, func(m *server.Message, p *packet.Publish) {
			if longest := uint32(math.MaxInt32); m.Expiry == nil {
				p.Properties.MessageExpiryInterval = &longest
			}
		}),
	},
}

func wholeExpiry(m *server.Message, p *packet.Publish) { p.Properties.MessageExpiryInterval = m.Expiry }
