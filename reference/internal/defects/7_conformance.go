package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// conformanceDefects break section 7, Conformance.
var conformanceDefects = []Defect{
	{
		Name: "split-connect-refused", Shows: Run,
		About:  "CONNECT is accepted only if it arrives in a single read.",
		Breaks: []string{"v311/MQTT-7.1.1-1", "v5/MQTT-4.2-1"},
		apply: func(f *faults) {
			f.wantsWholeConnect = func(s *server.Server, c *server.Conn, b []byte) bool {
				const shortest = 14 // bytes of a CONNECT
				if c.State != server.AwaitingConnect || len(c.Buf)+len(b) >= shortest {
					return false
				}
				s.Close(c, server.Failed)
				return true
			}
		},
	},
	{
		Name: "one-packet-per-read", Shows: Run,
		About:  "Only the first packet of a read is handled. The others wait for the client's next bytes.",
		Breaks: []string{"v311/MQTT-7.1.1-1", "v5/2.1.4-split-and-joined-packets"},
		apply: func(f *faults) {
			handling := false
			f.Bytes = func(s *server.Server, c *server.Conn, b []byte) bool {
				if handling {
					return false
				}
				read := slices.Concat(c.Buf, b)
				_, _, size, err := packet.SplitFrame(read, c.WireVersion(), s.Tolerate)
				if err != nil || size == 0 || size == len(read) {
					return false
				}
				handling, c.Buf = true, nil
				s.Receive(c, read[:size])
				handling, c.Buf = false, read[size:]
				return true
			}
		},
	},
	{
		Name: "publish-cut-off", Shows: Run,
		About:  "The server sends a PUBLISH that is truncated in its Topic Name.",
		Breaks: []string{"v311/7.1.1-packet-format", "v5/7.1.1-packet-format"},
		apply:  afterMessage(func(*server.Conn) []byte { return []byte{0x30, 3, 0, 5, 'a'} }),
	},
	{
		Name: "properties-to-old-clients", Shows: Run,
		About:  "Messages are sent with their properties to MQTT 3.1.1 clients too.",
		Breaks: []string{"v311/7.1.1-packet-format"},
		apply: func(f *faults) {
			f.hasProperties = func(s *server.Server, d *server.Delivery, p *packet.Publish) {
				p.Properties = s.PropertiesOf(d)
			}
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				if m, ok := p.(*packet.Publish); ok && !c.IsV5() && m.Properties.ResponseTopic != nil {
					return packet.Append(nil, packet.V5, p)
				}
				return b
			}
		},
	},
	{
		Name: "property-length-twice", Shows: Run,
		About:  "A message from an MQTT 3.1.1 publisher has a second Property Length for MQTT 5.0 clients.",
		Breaks: []string{"v5/7.1.1-packet-format"},
		apply: func(f *faults) {
			old := map[string]bool{} // topics by whether their last message is of MQTT 3.1.1
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok {
					old[m.Topic] = !c.IsV5()
				}
				return p
			}
			f.Connect = func(p *packet.Connect) *packet.Connect {
				if p.Will != nil {
					old[p.Will.Topic] = p.Version == packet.V311
				}
				return p
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && c.IsV5() && len(m.Payload) > 0 && old[m.Topic] {
					m.Payload = append([]byte{0}, m.Payload...)
				}
				return []packet.Packet{p}
			}
		},
	},
}
