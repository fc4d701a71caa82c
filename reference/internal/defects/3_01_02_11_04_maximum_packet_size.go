package defects

import (
	"fmt"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// packetSizeDefects break section 3.1.2.11.4, Maximum Packet Size.
var packetSizeDefects = []Defect{
	{
		Name: "connect-packet-size-twice-accepted", Shows: Warn,
		About:  "A CONNECT with two Maximum Packet Sizes is accepted.",
		Breaks: []string{"v5/3.1.2.11.4-connect-maximum-packet-size-twice"},
		apply:  tolerate(packet.RuleConnectMaximumPacketSizeTwice),
	},
	{
		Name: "connect-packet-size-zero-accepted", Shows: Warn,
		About:  "A CONNECT with the Maximum Packet Size 0 is accepted.",
		Breaks: []string{"v5/3.1.2.11.4-maximum-packet-size-zero"},
		apply:  tolerate(packet.RuleConnectMaximumPacketSizeZero),
	},
	{
		Name: "packet-size-ignored", Shows: Run,
		About:  "Messages are sent regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  sendsAnySize(func(p packet.Packet) bool { return p.Type() == packet.PUBLISH }),
	},
	{
		Name: "packet-size-off-by-one", Shows: Run,
		About:  "The first byte of a message is not counted for the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if p.Type() == packet.PUBLISH {
					return size - 1
				}
				return size
			}
		},
	},
	{
		Name: "packet-size-without-identifier", Shows: Run,
		About:  "The Subscription Identifier of a message is not counted for the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if m, ok := p.(*packet.Publish); ok {
					return size - 5*len(m.Properties.SubscriptionIdentifiers)
				}
				return size
			}
		},
	},
	{
		Name: "packet-size-without-alias", Shows: Run,
		About:  "The Topic Alias of a message is not counted for the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if m, ok := p.(*packet.Publish); ok && m.Properties.TopicAlias != nil {
					return size - 3
				}
				return size
			}
		},
	},
	{
		Name: "connack-any-size", Shows: Run,
		About:  "CONNACK is sent regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  sendsAnySize(func(p packet.Packet) bool { return p.Type() == packet.CONNACK }),
	},
	{
		Name: "subacks-any-size", Shows: Run,
		About:  "SUBACK and UNSUBACK are sent regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: sendsAnySize(func(p packet.Packet) bool {
			return p.Type() == packet.SUBACK || p.Type() == packet.UNSUBACK
		}),
	},
	{
		Name: "too-large-keeps-its-place", Shows: Run,
		About:  "A message that is too large for the client uses send quota, and is sent when the client reconnects.",
		Breaks: []string{"v5/MQTT-3.1.2-25"},
		apply:  func(f *faults) { f.Discarded = func(*server.Server, *server.Conn, *server.Delivery) {} },
	},
	{
		Name: "too-large-ends-connection", Shows: Run,
		About:  "A message that is too large for the client closes its connection.",
		Breaks: []string{"v5/MQTT-3.1.2-25"},
		apply: func(f *faults) {
			f.Discarded = func(s *server.Server, c *server.Conn, d *server.Delivery) {
				c.Session.Done(d)
				s.Fail(c, packet.PacketTooLarge, "a message is larger than you take")
			}
		},
	},
	{
		Name: "too-large-for-all", Shows: Run,
		About:  "A message that is too large for one client is delivered to no client.",
		Breaks: []string{"v5/MQTT-3.1.2-25"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if c := se.Conn; c != nil && c.MaxPacket > 0 && len(m.Payload) >= int(c.MaxPacket) {
						clear(found)
						return
					}
				}
			}
		},
	},
	{
		Name: "too-large-unretained", Shows: Run,
		About:  "A retained message that is too large for a client is removed.",
		Breaks: []string{"v5/MQTT-3.1.2-25"},
		apply: func(f *faults) {
			f.Discarded = func(s *server.Server, c *server.Conn, d *server.Delivery) {
				c.Session.Done(d)
				if d.Retain {
					s.Retained.Delete(d.Message.Topic)
				}
			}
		},
	},
	{
		Name: "retained-any-size", Shows: Run,
		About:  "Retained messages are sent regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  anySizeAlong(retainedPath),
	},
	{
		Name: "queued-any-size", Shows: Run,
		About:  "Queued messages are sent regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  anySizeAlong(queuedPath),
	},
	{
		Name: "resent-any-size", Shows: Run,
		About:  "Messages are retransmitted regardless of the client's Maximum Packet Size.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  anySizeAlong(resentPath),
	},
	{
		Name: "size-as-published", Shows: Run,
		About: "The size of a message from an MQTT 3.1.1 client is computed without the Property Length that the server " +
			"adds.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply:  miscountedAlong(by311, -1),
	},
	{
		Name: "pingresp-any-size", Shows: Run,
		About:  "CONNACK and PINGRESP are sent regardless of the client's Maximum Packet Size, even if that is 1.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.SendsOversized = func(p packet.Packet) bool { return p.Type() == packet.CONNACK || p.Type() == packet.PINGRESP }
		},
	},
	{
		Name: "connack-echoes-user-properties", Shows: Run,
		About:  "CONNACK repeats the User Properties of CONNECT, whatever the client's Maximum Packet Size is.",
		Breaks: []string{"v5/MQTT-3.2.2-20"},
		apply: func(f *faults) {
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				ack, ok := p.(*packet.Connack)
				if !ok || c.Connect == nil || c.Connect.Properties.UserProperties == nil {
					return b
				}
				echo := *ack
				echo.Properties.UserProperties = c.Connect.Properties.UserProperties
				return packet.Append(nil, c.WireVersion(), &echo)
			}
		},
	},
	{
		Name: "reason-measured-in-characters", Shows: Run,
		About:  "The Reason String of a PUBACK quotes the Topic Name, and is held against the Maximum Packet Size in characters.",
		Breaks: []string{"v5/MQTT-3.4.2-2"},
		apply: func(f *faults) {
			var name string
			f.receivedTopic = func(received string) string {
				name = received
				return received
			}
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if ack, ok := p.(*packet.Ack); ok && ack.Kind == packet.PUBACK && ack.Code == packet.NoMatchingSubscribers {
					reason := fmt.Sprintf("nobody subscribes to %.200s", name)
					ack.Properties.ReasonString = &reason
				}
				return []packet.Packet{p}
			}
			f.CountedSize = func(p packet.Packet, size int) int {
				if ack, ok := p.(*packet.Ack); ok && ack.Properties.ReasonString != nil {
					return size - len(*ack.Properties.ReasonString) + utf8.RuneCountInString(*ack.Properties.ReasonString)
				}
				return size
			}
		},
	},
	{
		Name: "properties-measured-in-characters", Shows: Run,
		About:  "The Content Type of a message is held against the Maximum Packet Size in characters.",
		Breaks: []string{"v5/MQTT-3.1.2-24"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if m, ok := p.(*packet.Publish); ok && m.Properties.ContentType != nil {
					return size - len(*m.Properties.ContentType) + utf8.RuneCountInString(*m.Properties.ContentType)
				}
				return size
			}
		},
	},
}

// anySizeAlong makes a defect of sending what takes a way whatever the client's
// Maximum Packet Size is.
func anySizeAlong(w way) func(*faults) {
	return func(f *faults) {
		exempt := map[*packet.Publish]bool{}
		along(w, func(_ *server.Message, p *packet.Publish) { exempt[p] = true })(f)
		f.SendsOversized = func(p packet.Packet) bool {
			m, ok := p.(*packet.Publish)
			return ok && exempt[m]
		}
	}
}

// sendsAnySize makes a defect of sending some packets whatever the client's
// Maximum Packet Size is.
func sendsAnySize(which func(p packet.Packet) bool) func(*faults) {
	return func(f *faults) { f.SendsOversized = func(p packet.Packet) bool { return which(p) } }
}
