package defects

import (
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// packetIdentifierDefects break section 2.2.1, Packet Identifier (2.3.1 in MQTT 3.1.1).
var packetIdentifierDefects = []Defect{
	{
		Name: "publish-id-0-accepted", Shows: Warn,
		About:  "A PUBLISH with Packet Identifier 0 is accepted.",
		Breaks: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-3"},
		apply:  tolerate(packet.RulePublishID),
	},
	{
		Name: "subscribe-id-0-accepted", Shows: Warn,
		About:  "A SUBSCRIBE with Packet Identifier 0 is accepted.",
		Breaks: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-3"},
		apply:  tolerate(packet.RuleSubscribeID),
	},
	{
		Name: "unsubscribe-id-0-accepted", Shows: Warn,
		About:  "An UNSUBSCRIBE with Packet Identifier 0 is accepted.",
		Breaks: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-3"},
		apply:  tolerate(packet.RuleUnsubscribeID),
	},
	{
		Name: "ack-id-swapped", Shows: Run,
		About: "PUBACK and PUBREC have the bytes of their identifier swapped.",
		Breaks: []string{
			"v311/MQTT-2.3.1-6", "v311/MQTT-4.3.2-2", "v311/MQTT-4.3.3-2", "v5/MQTT-2.2.1-5", "v5/MQTT-4.3.2-4",
			"v5/MQTT-4.3.3-8",
		},
		apply: func(f *faults) { f.ackID = swapBytes },
	},
	{
		Name: "pubcomp-id-swapped", Shows: Run,
		About:  "PUBCOMP has the bytes of its identifier swapped.",
		Breaks: []string{"v311/MQTT-2.3.1-6", "v311/MQTT-4.3.3-2", "v5/MQTT-2.2.1-5", "v5/MQTT-4.3.3-11"},
		apply:  func(f *faults) { f.pubcompID = swapBytes },
	},
	{
		Name: "packet-id-0", Shows: Run,
		About: "The server sends PUBLISH packets with Packet Identifier 0.",
		Breaks: []string{
			"v311/MQTT-2.3.1-1", "v311/MQTT-2.3.1-4", "v5/MQTT-2.2.1-4", "v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1",
			"v5/MQTT-4.3.2-1", "v5/MQTT-4.3.2-2", "v5/MQTT-4.3.3-1", "v5/MQTT-4.3.3-2",
		},
		apply: func(f *faults) {
			f.packetID = func(uint16) uint16 { return 0 }
			f.Frame = takesAckOfZero
		},
	},
	{
		Name: "packet-id-constant", Shows: Run,
		About: "All messages in flight have the same Packet Identifier.",
		Breaks: []string{
			"v311/MQTT-2.3.1-4", "v5/MQTT-2.2.1-4", "v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1",
			"v5/MQTT-4.3.2-1", "v5/MQTT-4.3.3-1",
		},
		apply: func(f *faults) { f.packetID = func(uint16) uint16 { return 1 } },
	},
	{
		Name: "pubrel-id-swapped", Shows: Run,
		About:  "PUBREL has the bytes of its identifier swapped.",
		Breaks: []string{"v311/MQTT-2.3.1-6", "v311/MQTT-4.3.3-1", "v5/MQTT-2.2.1-5", "v5/MQTT-4.3.3-4"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREL {
					swapped := *a
					swapped.ID = swapBytes(a.ID)
					return []packet.Packet{&swapped}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "identifiers-of-both-directions-mixed", Shows: Run,
		About:  "A PUBLISH from a client ends the server's delivery that has the same Packet Identifier.",
		Breaks: []string{"v311/2.3.1-directions-independent", "v5/2.2.1-identifier-directions-independent"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.QoS > 0 && c.Session.ByID[m.ID] != nil {
					c.Session.Finish(c.Session.ByID[m.ID])
				}
				return p
			}
		},
	},
	{
		Name: "subscribe-ends-publication", Shows: Warn,
		About:  "A SUBSCRIBE discards the client's message in flight that has the same Packet Identifier.",
		Breaks: []string{"v5/2.2.1-identifier-set-shared"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Subscribe); ok {
					delete(c.Session.Pending, m.ID)
				}
				return p
			}
		},
	},
	{
		Name: "publish-qos0-id", Shows: Run,
		About:  "A delivery at QoS 0 has a Packet Identifier.",
		Breaks: []string{"v311/MQTT-2.3.1-5", "v5/MQTT-2.2.1-2"},
		apply: func(f *faults) {
			f.Encoded = func(_ *server.Conn, p packet.Packet, b []byte) []byte {
				m, ok := p.(*packet.Publish)
				if !ok || m.QoS > 0 || string(m.Payload) != "payload" {
					return b
				}
				n := len(b) - len(m.Payload)
				c := append(append(append([]byte{}, b[:n]...), 0, 7), b[n:]...)
				c[1] += 2
				return c
			}
		},
	},
	{
		Name: "packet-id-wraps-to-0", Shows: Deep,
		About:  "Delivery number 65,536 of a Session has Packet Identifier 0.",
		Breaks: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-4"},
		apply: func(f *faults) {
			f.Publication = func(_ *server.Server, d *server.Delivery, p *packet.Publish) {
				if se := d.Subs[0].Session; d.QoS > 0 && !d.Sent && uint16(d.FirstSent) == 0 {
					delete(se.ByID, d.ID)
					se.ByID[0], d.ID, p.ID = d, 0, 0
				}
			}
			f.Frame = takesAckOfZero
		},
	},
	{
		Name: "ack-id-0-accepted", Shows: Warn,
		About:  "An acknowledgement with Packet Identifier 0 is accepted, and PUBREC 0 is answered with PUBREL 0.",
		Breaks: []string{"v311/MQTT-2.3.1-6", "v5/MQTT-2.2.1-5"},
		apply:  tolerate(packet.RuleAckID),
	},
	{
		Name: "will-packet-id-0", Shows: Run,
		About:  "A will with Will Retain 1 is forwarded with Packet Identifier 0.",
		Breaks: []string{"v311/MQTT-2.3.1-1", "v5/MQTT-2.2.1-4"},
		apply: func(f *faults) {
			topics := map[string]string{} // by Client Identifier
			f.Connect = func(p *packet.Connect) *packet.Connect {
				if p.Will != nil && p.Will.Retain {
					topics[p.ClientID] = p.Will.Topic
				}
				return p
			}
			f.Publication = func(_ *server.Server, d *server.Delivery, p *packet.Publish) {
				if !d.OnSubscribe && topics[d.Message.Publisher] == d.Message.Topic {
					p.ID = 0
				}
			}
		},
	},
	{
		Name: "packet-id-for-each-share", Shows: Run,
		About:  "Two Shared Subscriptions of a Session give the same Packet Identifier to messages on different topics.",
		Breaks: []string{"v5/MQTT-2.2.1-4"},
		apply: func(f *faults) {
			f.Publication = func(_ *server.Server, d *server.Delivery, p *packet.Publish) {
				if d.Share == nil || d.On == nil || !d.On.IsV5() || p.Dup {
					return
				}
				se := d.On.Session
				for _, other := range se.Unacked {
					if !other.Finished && other.Share != nil && other.Share != d.Share && other.Message.Topic != d.Message.Topic {
						p.ID = other.ID
						se.Finish(d)
						return
					}
				}
			}
		},
	},
	{
		Name: "last-identifier-said-in-use", Shows: Warn,
		About:  "An UNSUBSCRIBE with Packet Identifier 65535 is refused with the code Packet Identifier in use.",
		Breaks: []string{"v5/3.11.3-unsuback-code-91"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				request, ok := p.(*packet.Unsubscribe)
				if !ok || !c.IsV5() || request.ID != math.MaxUint16 {
					return p
				}
				codes := slices.Repeat([]packet.ReasonCode{packet.PacketIdentifierInUse}, len(request.Filters))
				s.Send(c, &packet.Unsuback{ID: request.ID, Codes: codes})
				return nil
			}
		},
	},
}
