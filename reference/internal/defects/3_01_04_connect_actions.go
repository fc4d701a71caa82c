package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectActionDefects break section 3.1.4, CONNECT Actions.
var connectActionDefects = []Defect{
	{
		Name: "short-connect-accepted", Shows: Run,
		About: "A truncated CONNECT is accepted.",
		Breaks: []string{
			"v311/MQTT-3.1.4-1", "v311/MQTT-3.1.2-19", "v311/MQTT-3.1.2-21", "v311/MQTT-3.1.2-9", "v311/MQTT-3.1.3-3",
			"v5/MQTT-3.1.2-17", "v5/MQTT-3.1.2-19", "v5/MQTT-3.1.2-9", "v5/MQTT-3.1.3-3", "v5/MQTT-3.1.4-1",
		},
		apply: func(f *faults) { f.Tolerated[packet.RuleShortConnect] = true },
	},
	{
		Name: "surplus-connect-accepted", Shows: Run,
		About: "Bytes after the last field of CONNECT are ignored.",
		Breaks: []string{
			"v311/MQTT-3.1.4-1", "v311/MQTT-3.1.2-11", "v311/MQTT-3.1.2-18", "v311/MQTT-3.1.2-20", "v5/MQTT-3.1.4-1",
			"v5/MQTT-3.1.2-16", "v5/MQTT-3.1.2-18",
		},
		apply: tolerate(packet.RuleSurplusConnect),
	},
	{
		Name: "broken-connect-answered", Shows: Run,
		About:  "A CONNECT with bytes after its last field gets a CONNACK in MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-3.1.4-1"},
		apply: func(f *faults) {
			f.AnswersMalformedConnect = func(broken packet.Rule) bool { return broken == packet.RuleSurplusConnect }
		},
	},
	{
		Name: "wrong-password-accepted", Shows: Hook,
		About:  "A client with a wrong password is accepted.",
		Breaks: []string{"v311/3.1.4-checks-fail-close", "v5/MQTT-3.1.4-2"},
		apply:  func(f *faults) { f.AcceptsAnyCredentials = true },
	},
	{
		Name: "connack-missing", Shows: Run,
		About:  "An accepted CONNECT whose will has no payload is not answered.",
		Breaks: []string{"v311/MQTT-3.1.4-4", "v5/MQTT-3.1.4-5"},
		apply: func(f *faults) {
			f.OmitsConnack = func(p *packet.Connect) bool { return p.Will != nil && len(p.Will.Payload) <= 0 }
		},
	},
	{
		Name: "acts-after-refusal", Shows: Run,
		About:  "Packets after a refused CONNECT are processed before the connection is closed.",
		Breaks: []string{"v311/MQTT-3.1.4-5", "v5/MQTT-3.1.4-6", "v5/MQTT-3.2.0-1"},
		apply: func(f *faults) {
			f.AfterRefusal = func(s *server.Server, c *server.Conn) {
				rest := c.Buf
				c.Buf = nil
				adopt(s, c)
				for {
					first, body, size, err := packet.SplitFrame(rest, c.WireVersion(), s.Tolerate)
					if err != nil || size == 0 {
						break
					}
					rest = rest[size:]
					d := packet.Decoder{Version: c.WireVersion()}
					if p, err := d.Decode(first, body); err == nil && p.Type() != packet.CONNECT {
						s.Dispatch(c, p)
					}
				}
				s.Close(c, server.Failed)
			}
		},
	},
	{
		Name: "takeover-before-validation", Shows: Warn,
		About:  "A CONNECT with bytes after its last field closes the existing connection of its Client Identifier.",
		Breaks: []string{"v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if packet.Type(first>>4) != packet.CONNECT || c.State != server.AwaitingConnect {
					return false
				}
				lenient := packet.Decoder{Tolerate: func(r packet.Rule) bool { return r == packet.RuleSurplusConnect }}
				_, broken := new(packet.Decoder).Decode(first, body)
				if p, err := lenient.Decode(first, body); broken != nil && err == nil {
					if se := s.Sessions[p.(*packet.Connect).ClientID]; se != nil && se.Conn != nil {
						s.Close(se.Conn, server.Dropped)
					}
				}
				return false
			}
		},
	},
	{
		Name: "pipelining-lost", Shows: Run,
		About:  "Packets that arrive in the same read as CONNECT are discarded.",
		Breaks: []string{"v311/3.1.4-pipelining", "v5/3.1.4-pipelining"},
		apply:  func(f *faults) { f.Attached = func(_ *server.Server, se *server.Session, _ bool) { se.Conn.Buf = nil } },
	},
	{
		Name: "takeover-loses-pipelining", Shows: Run,
		About:  "Packets that arrive in the same read as a CONNECT are discarded if it takes over a connection.",
		Breaks: []string{"v311/3.1.4-pipelining", "v5/3.1.4-pipelining"},
		apply: func(f *faults) {
			tookOver := false
			f.SkipsTakeover = func(*server.Conn) bool { tookOver = true; return false }
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if tookOver {
					se.Conn.Buf, tookOver = nil, false
				}
			}
		},
	},
	{
		Name: "takeover-ignored", Shows: Run,
		About:  "An existing connection with the same Client Identifier stays open.",
		Breaks: []string{"v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"},
		apply:  func(f *faults) { f.SkipsTakeover = func(*server.Conn) bool { return true } },
	},
	{
		Name: "takeover-ignores-clean", Shows: Run,
		About:  "A clean start is ignored when it takes over an existing connection.",
		Breaks: []string{"v311/MQTT-3.1.4-3", "v311/MQTT-3.2.2-1", "v5/MQTT-3.1.4-4", "v5/MQTT-3.2.2-2"},
		apply: func(f *faults) {
			f.StartsClean = func(p *packet.Connect, live, _ bool) bool { return p.CleanStart && !live }
		},
	},
	{
		Name: "takeover-always-clean", Shows: Run,
		About:  "Every take-over starts a new Session.",
		Breaks: []string{"v311/MQTT-3.1.4-3", "v5/MQTT-3.1.4-4"},
		apply: func(f *faults) {
			f.StartsClean = func(p *packet.Connect, live, _ bool) bool { return p.CleanStart || live }
		},
	},
	{
		Name: "crash-takeover-with-qos2-in-flight", Shows: Fuzz,
		About:  "The server crashes when a connection with QoS 2 messages in flight is taken over.",
		Breaks: []string{"v311/MQTT-3.1.4-2", "v5/MQTT-3.1.4-3"},
		apply: func(f *faults) {
			f.SkipsTakeover = func(old *server.Conn) bool {
				if len(old.Session.Pending) > 0 {
					old.Session = nil
				}
				return old.Session.Conn == nil
			}
		},
	},
	{
		Name: "takeover-without-disconnect", Shows: Warn,
		About:  "A connection of MQTT 5.0 that is taken over is closed without DISCONNECT.",
		Breaks: []string{"v5/MQTT-3.1.4-3"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if bye, ok := p.(*packet.Disconnect); ok && bye.Code == packet.SessionTakenOver {
					return nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "malformed-connect-left-open", Shows: Run,
		About:  "A malformed CONNECT of MQTT 5.0 is refused with CONNACK, but the connection stays open.",
		Breaks: []string{"v5/MQTT-3.1.4-1", "v5/MQTT-3.2.2-7", "v5/MQTT-4.13.2-1"},
		apply: func(f *faults) {
			refused := false
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				ack, ok := p.(*packet.Connack)
				refused = ok && ack.Code == packet.MalformedPacket
				return []packet.Packet{p}
			}
			f.LeavesOpen = func(server.Ending) (open bool) {
				open, refused = refused, false
				return open
			}
		},
	},
	{
		Name: "takeover-awaits-close", Shows: Run,
		About:  "A CONNECT that takes over is answered only if the old client closes its socket within a second.",
		Breaks: []string{"v311/MQTT-3.1.4-4", "v5/MQTT-3.1.4-5"},
		apply:  awaitsOldSocket,
	},
}

// awaitsOldSocket holds back the packets for a connection that takes over, until the old connection has closed.
func awaitsOldSocket(f *faults) {
	type successor struct {
		conn  *server.Conn
		until time.Time
	}
	successors, held := map[server.ConnID]successor{}, map[*server.Conn][]packet.Packet{}
	var old *server.Conn
	f.SkipsTakeover = func(c *server.Conn) bool {
		old = c
		return false
	}
	f.Attached = func(s *server.Server, se *server.Session, _ bool) {
		if old != nil {
			successors[old.ID], held[se.Conn] = successor{se.Conn, s.Now.Add(time.Second)}, []packet.Packet{}
		}
		old = nil
	}
	f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
		if held[c] == nil {
			return []packet.Packet{p}
		}
		held[c] = append(held[c], p)
		return nil
	}
	f.Event = func(s *server.Server, ev server.Event) bool {
		closed, ok := ev.(server.Closed)
		if next := successors[closed.Conn]; ok && s.Now.Before(next.until) {
			packets := held[next.conn]
			delete(held, next.conn)
			for _, p := range packets {
				s.Send(next.conn, p)
			}
		}
		return false
	}
}
