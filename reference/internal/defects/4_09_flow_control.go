package defects

import (
	"math"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// flowControlDefects break section 4.9, Flow Control.
var flowControlDefects = []Defect{
	{
		Name: "receive-maximum-off-by-one", Shows: Run,
		About:  "The server has one more message in flight than the client's Receive Maximum.",
		Breaks: []string{"v5/MQTT-4.9.0-1", "v5/MQTT-3.3.4-9", "v5/MQTT-4.9.0-2"},
		apply:  func(f *faults) { f.sendQuota = func(_ *server.Conn, most int) int { return most + 1 } },
	},
	{
		Name: "receive-maximum-halved-to-0", Shows: Run,
		About:  "The send quota is half the Receive Maximum, rounded down.",
		Breaks: []string{"v5/MQTT-4.9.0-1"},
		apply:  func(f *faults) { f.sendQuota = func(_ *server.Conn, most int) int { return most / 2 } },
	},
	{
		Name: "quota-lost-by-failing-puback", Shows: Run,
		About:  "A PUBACK or PUBCOMP with an error code does not restore send quota.",
		Breaks: []string{"v5/4.9-quota-puback-error"},
		apply: func(f *faults) {
			f.KeepsQuota = func(p *packet.Ack) bool { return p.Code >= 0x80 && p.Kind != packet.PUBREC }
		},
	},
	{
		Name: "quota-lost-by-failing-pubrec", Shows: Run,
		About:  "A PUBREC with an error code does not restore send quota.",
		Breaks: []string{"v5/4.9-quota-pubrec-error"},
		apply: func(f *faults) {
			f.KeepsQuota = func(p *packet.Ack) bool { return p.Code >= 0x80 && p.Kind == packet.PUBREC }
		},
	},
	{
		Name: "quota-grows", Shows: Run,
		About:  "Every PUBACK and PUBCOMP increases the send quota, even above its initial value.",
		Breaks: []string{"v5/4.9-quota-not-above-initial", "v5/MQTT-3.3.4-9"},
		apply:  func(f *faults) { f.RaisesQuota = true },
	},
	{
		Name: "quota-carried-over", Shows: Run,
		About:  "A Session's messages in flight use the send quota of its next connection before they are retransmitted.",
		Breaks: []string{"v5/4.9-quota-reset"},
		apply: func(f *faults) {
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { se.Conn.InFlight = len(se.ByID) }
		},
	},
	{
		Name: "blocked-client-unheard", Shows: Run,
		About:  "While the send quota is used up, the client's messages are acknowledged and discarded.",
		Breaks: []string{"v5/MQTT-4.9.0-3"},
		apply: func(f *faults) {
			f.withholds = func(s *server.Server, m *server.Message) bool {
				se := s.Sessions[m.Publisher]
				return se != nil && se.Conn != nil && se.Conn.IsV5() && !se.Conn.WindowOpen()
			}
		},
	},
	{
		Name: "incoming-limit-carried-over", Shows: Hook,
		About: "A client's messages in flight count against the server's Receive Maximum on each later connection of the " +
			"Session.",
		Breaks: []string{"v5/4.9-quota-reset"},
		apply: func(f *faults) {
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				for id := range se.Pending {
					se.Conn.Incoming[id] = true
				}
			}
		},
	},
	{
		Name: "failing-pubrec-as-good", Shows: Run,
		About:  "The Reason Code of PUBREC is ignored.",
		Breaks: []string{"v5/4.9-quota-pubrec-error", "v5/MQTT-4.3.3-4"},
		apply:  func(f *faults) { f.IgnoresPubrecCode = true },
	},
	{
		Name: "quota-lost-by-expiry", Shows: Run,
		About:  "Acknowledging a message that has since expired does not restore send quota.",
		Breaks: []string{"v5/4.9-quota-puback-error"},
		apply: func(f *faults) {
			var broker *server.Server
			f.Incoming = func(s *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				broker = s
				return p
			}
			f.IgnoresAck = func(d *server.Delivery) bool {
				if broker != nil && broker.Expired(d.Message) {
					d.On = nil
				}
				return false
			}
		},
	},
	{
		Name: "inbound-window-of-one", Shows: Rare,
		About: "While a QoS 2 message from a client is in flight, a second one is refused, or in a resumed Session of " +
			"MQTT 3.1.1 acknowledged and discarded.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v311/MQTT-4.3.3-2", "v5/3.2.2.3.3-receive-maximum-offered"},
		apply: func(f *faults) {
			narrow := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { narrow[se] = len(se.Pending) > 0 }
			f.SessionEnded = func(_ *server.Server, se *server.Session) { delete(narrow, se) }
			publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
				if !c.IsV5() && !narrow[c.Session] || len(c.Session.Pending) == 0 || c.Session.Pending[p.ID] {
					return p
				}
				answer := &packet.Ack{Kind: packet.PUBREC, ID: p.ID}
				if c.IsV5() {
					answer.Code = packet.QuotaExceeded
				}
				s.Send(c, answer)
				return nil
			})(f)
		},
	},
	{
		Name: "largest-receive-maximum-wraps", Shows: Run,
		About:  "A Receive Maximum of 65535 leaves no send quota if the resumed Session has messages in flight.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			largest := false
			f.Connect = func(p *packet.Connect) *packet.Connect {
				most := p.Properties.ReceiveMaximum
				largest = most != nil && *most == math.MaxUint16
				return p
			}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if largest && len(se.ByID) > 0 {
					se.Conn.Quota = 0
				}
			}
		},
	},
}
