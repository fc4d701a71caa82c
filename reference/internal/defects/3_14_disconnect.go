package defects

import (
	"bytes"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// disconnectDefects break section 3.14, DISCONNECT.
var disconnectDefects = []Defect{
	{
		Name: "disconnect-flags-ignored", Shows: Run,
		About:  "The flag bits of DISCONNECT are not checked.",
		Breaks: []string{"v311/MQTT-3.14.1-1", "v5/MQTT-3.14.1-1"},
		apply:  tolerate(packet.RuleDisconnectFlags),
	},
	{
		Name: "disconnect-stays-open", Shows: Warn,
		About:  "DISCONNECT does not close the connection.",
		Breaks: []string{"v311/3.14.4-server-closes", "v5/3.14.4-receiver-closes"},
		apply:  func(f *faults) { f.StaysOpenAfterDisconnect = true },
	},
	{
		Name: "disconnect-reads-on", Shows: Warn,
		About:  "Packets that follow DISCONNECT in the same read are still processed.",
		Breaks: []string{"v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after"},
		apply: func(f *faults) {
			f.readsOn = func(s *server.Server, c *server.Conn, p packet.Packet) {
				if _, ok := p.(*packet.Disconnect); ok && c.State != server.Authenticating {
					s.Receive(c, nil)
				}
			}
		},
	},
	{
		Name: "disconnect-unsubscribed", Shows: Warn,
		About:  "A DISCONNECT with the code 0x11 is treated as a normal disconnection.",
		Breaks: []string{"v5/MQTT-3.14.2-1"},
		apply:  readsCode(0, 0x11, packet.Success, packet.DISCONNECT),
	},
	{
		Name: "will-after-disconnect", Shows: Run,
		About:  "A will is published after DISCONNECT.",
		Breaks: []string{"v311/MQTT-3.14.4-3", "v311/MQTT-3.1.2-10", "v5/MQTT-3.14.4-3", "v5/MQTT-3.1.2-10"},
		apply:  func(f *faults) { f.PublishesWill = func(*server.Conn, server.Ending, bool) bool { return true } },
	},
	{
		Name: "will-after-pipelined-disconnect", Shows: Run,
		About:  "A will is published after a DISCONNECT that arrives in one read with a PUBLISH.",
		Breaks: []string{"v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3"},
		apply: func(f *faults) {
			var publishing *server.Conn // by the read that is being handled
			f.Bytes = func(_ *server.Server, c *server.Conn, b []byte) bool {
				if publishing = nil; len(c.Buf) == 0 && len(b) > 0 && packet.Type(b[0]>>4) == packet.PUBLISH {
					publishing = c
				}
				return false
			}
			f.PublishesWill = func(c *server.Conn, _ server.Ending, due bool) bool { return due || c == publishing }
		},
	},
	{
		Name: "disconnect-expiry-ignored", Shows: Run,
		About:  "The Session Expiry Interval of DISCONNECT is ignored.",
		Breaks: []string{"v5/3.14.2.2.2-session-expiry-changed"},
		apply:  func(f *faults) { f.DisconnectExpiry = func(old, _ uint32) uint32 { return old } },
	},
	{
		Name: "raised-expiry-accepted", Shows: Warn,
		About:  "A non-zero Session Expiry Interval in DISCONNECT is accepted after 0 in CONNECT.",
		Breaks: []string{"v5/3.14.2.2.2-session-expiry-raised-from-zero"},
		apply:  func(f *faults) { f.AcceptsRaisedExpiry = true },
	},
	{
		Name: "disconnect-expiry-twice-accepted", Shows: Warn,
		About:  "A DISCONNECT with two Session Expiry Intervals is accepted.",
		Breaks: []string{"v5/3.14.2.2.2-disconnect-session-expiry-interval-twice"},
		apply:  tolerate(packet.RuleDisconnectSessionExpiryIntervalTwice),
	},
	{
		Name: "disconnect-reason-string-twice-accepted", Shows: Warn,
		About:  "A DISCONNECT with two Reason Strings is accepted.",
		Breaks: []string{"v5/3.14.2.2.3-disconnect-reason-string-twice"},
		apply:  tolerate(packet.RuleDisconnectReasonStringTwice),
	},
	{
		Name: "disconnect-code-of-servers", Shows: Run,
		About:  "A client's DISCONNECT with a code that only servers may send is treated as a normal disconnection.",
		Breaks: []string{"v5/3.14-will-unless-normal", "v5/3.14.2.1-server-codes-from-client"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleDisconnectCodeFromClient] = true
			f.LeavesWill = func(code packet.ReasonCode, _ bool) bool {
				return code == packet.DisconnectWithWill || code == packet.UnspecifiedError ||
					code == packet.MalformedPacket || code == packet.ProtocolError
			}
		},
	},
	{
		Name: "messages-after-disconnect", Shows: Run,
		About:  "The last QoS 0 message is sent again after the server's DISCONNECT.",
		Breaks: []string{"v5/MQTT-3.14.4-1"},
		apply: func(f *faults) {
			last := map[*server.Conn]*packet.Publish{}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				switch p := p.(type) {
				case *packet.Publish:
					if p.QoS == 0 {
						last[c] = p
					}
				case *packet.Disconnect:
					if again := last[c]; again != nil {
						return []packet.Packet{p, again}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "disconnect-before-connack", Shows: Run,
		About:  "A malformed CONNECT is answered with DISCONNECT.",
		Breaks: []string{"v5/MQTT-3.14.0-1"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if ack, ok := p.(*packet.Connack); ok && ack.Code == packet.MalformedPacket {
					return []packet.Packet{
						&packet.Disconnect{
							Code: ack.Code, Properties: packet.Properties{ReasonString: ack.Properties.ReasonString},
						},
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "disconnect-expiry-sent", Shows: Run,
		About:  "The server's DISCONNECT has the Session Expiry Interval.",
		Breaks: []string{"v5/MQTT-3.14.2-2"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if disconnect, ok := p.(*packet.Disconnect); ok {
					disconnect.Properties.SessionExpiryInterval = &c.Expiry
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "disconnect-reference-twice", Shows: Run,
		About:  "The DISCONNECT after a Keep Alive timeout redirects the client with two Server References.",
		Breaks: []string{"v5/3.14.2.2.5-disconnect-server-reference-twice"},
		apply: changesBytesV5(packet.DISCONNECT, func(p packet.Packet, b []byte) []byte {
			if p.(*packet.Disconnect).Code != packet.KeepAliveTimeout {
				return b
			}
			b = withProperty(b, 1, twice(0x1c, 0, 1, 'x'))
			b[len(b)-len(bodyOf(b))] = byte(packet.UseAnotherServer)
			return b
		}),
	},
	{
		Name: "delayed-will-after-disconnect", Shows: Run,
		About:  "DISCONNECT leaves a will that has a delay in the Session.",
		Breaks: []string{"v5/MQTT-3.14.4-3"},
		apply: func(f *faults) {
			f.PublishesWill = func(c *server.Conn, why server.Ending, _ bool) bool {
				return why != server.Stopping && (why != server.Disconnected || c.Will.Delay > 0)
			}
		},
	},
	{
		Name: "disconnect-with-will-ignored", Shows: Run,
		About:  "Every DISCONNECT from the client discards the will.",
		Breaks: []string{"v5/3.14.2.1-disconnect-with-will", "v5/3.14-will-unless-normal"},
		apply: func(f *faults) {
			f.PublishesWill = func(_ *server.Conn, why server.Ending, due bool) bool {
				return due && why != server.WillAsked
			}
		},
	},
	{
		Name: "error-disconnect-is-normal", Shows: Run,
		About:  "A client's DISCONNECT with an error code is treated as a normal disconnection.",
		Breaks: []string{"v5/3.14-will-unless-normal"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if disconnect, ok := p.(*packet.Disconnect); ok && disconnect.Code >= 0x80 {
					disconnect.Code = packet.NormalDisconnection
				}
				return p
			}
		},
	},
	{
		Name: "short-disconnect-ignored", Shows: Run,
		About:  "A DISCONNECT with only a Reason Code is ignored.",
		Breaks: []string{"v5/3.14.2.1-short-form", "v311/3.14-disconnect-length"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, _ *server.Conn, first byte, body []byte) bool {
				return packet.Type(first>>4) == packet.DISCONNECT && len(body) == 1
			}
		},
	},
	{
		Name: "takeover-misnamed", Shows: Warn,
		About:  "A take-over is reported with the Reason Code Administrative action.",
		Breaks: []string{"v5/3.14.2.1-disconnect-code-8e"},
		apply:  disconnectsWith(packet.SessionTakenOver, packet.AdministrativeAction),
	},
	{
		Name: "malformed-misnamed", Shows: Warn,
		About:  "A malformed packet is reported as a Protocol Error.",
		Breaks: []string{"v5/3.14.2.1-disconnect-code-81"},
		apply:  disconnectsWith(packet.MalformedPacket, packet.ProtocolError),
	},
	{
		Name: "protocol-error-misnamed", Shows: Warn,
		About: "A Protocol Error is reported as an Implementation specific error.",
		Breaks: []string{
			"v5/3.14.2.1-disconnect-code-82", "v5/3.3.2.3.4-publish-topic-alias-twice", "v5/3.3.2.3.4-alias-unknown",
			"v5/3.3.2.1-empty-topic-no-alias",
		},
		apply: disconnectsWith(packet.ProtocolError, packet.ImplementationSpecificError),
	},
	{
		Name: "takeover-says-disconnect-with-will", Shows: Run,
		About:  "A take-over is reported with the Reason Code 0x04.",
		Breaks: []string{"v5/3.14.2.1-client-codes-from-server", "v5/3.14.2.1-disconnect-code-8e"},
		apply:  disconnectsWith(packet.SessionTakenOver, packet.DisconnectWithWill),
	},
	{
		Name: "taken-over-left-open", Shows: Run,
		About:  "A connection that is taken over is no longer served, but is not closed.",
		Breaks: []string{"v5/MQTT-3.14.4-2", "v5/MQTT-3.1.4-3", "v311/MQTT-3.1.4-2", "v5/MQTT-4.13.2-1"},
		apply:  func(f *faults) { f.LeavesOpen = func(why server.Ending) bool { return why == server.TakenOver } },
	},
	{
		Name: "qos-3-left-open", Shows: Run,
		About:  "After a PUBLISH with both QoS bits set the connection is no longer served, but is not closed.",
		Breaks: []string{"v5/MQTT-3.14.4-2", "v311/MQTT-3.3.1-4", "v5/MQTT-3.3.1-4", "v5/MQTT-4.13.2-1"},
		apply: func(f *faults) {
			f.Malformed = func(s *server.Server, c *server.Conn, broken *packet.Error) bool {
				if broken.Rule != packet.RuleQoS3 {
					return false
				}
				s.SendDisconnect(c, broken.Code, broken.Text)
				c.State = server.Refused
				return true
			}
		},
	},
	{
		Name: "disconnect-body-ignored", Shows: Warn,
		About:  "A DISCONNECT with a body is discarded in MQTT 3.1.1.",
		Breaks: []string{"v311/3.14-disconnect-length"},
		apply: func(f *faults) {
			f.Frame = func(_ *server.Server, c *server.Conn, first byte, body []byte) bool {
				return packet.Type(first>>4) == packet.DISCONNECT && !c.IsV5() && len(body) > 0
			}
		},
	},
	{
		Name: "taken-over-said-85", Shows: Run,
		About:  "A take-over is reported with the Reason Code 0x85, which is defined only for CONNACK.",
		Breaks: []string{"v5/MQTT-3.14.2-1", "v5/3.14.2.1-disconnect-code-8e"},
		apply:  disconnectsWith(packet.SessionTakenOver, packet.ClientIdentifierNotValid),
	},
	{
		Name: "disconnect-error-ends-session", Shows: Warn,
		About:  "A client's DISCONNECT with an error code ends its Session.",
		Breaks: []string{"v5/3.14.2.1-disconnect-code-80"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if disconnect, ok := p.(*packet.Disconnect); ok && disconnect.Code >= 0x80 && c.Session != nil {
					c.Session.Expiry = 0
				}
				return p
			}
		},
	},
	{
		Name: "will-for-0x04-only", Shows: Run,
		About:  "DISCONNECT discards the will unless it has the code 0x04.",
		Breaks: []string{"v5/3.14-will-unless-normal"},
		apply: func(f *faults) {
			f.LeavesWill = func(code packet.ReasonCode, _ bool) bool { return code == packet.DisconnectWithWill }
		},
	},
	{
		Name: "disconnect-of-length-2-refused", Shows: Run,
		About:  "A DISCONNECT with a Property Length of 0 is treated as an error, so the will is published.",
		Breaks: []string{"v5/3.14.2.1-short-form"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if packet.Type(first>>4) != packet.DISCONNECT || len(body) != 2 {
					return false
				}
				s.Fail(c, packet.ProtocolError, "this DISCONNECT is not understood")
				return true
			}
		},
	},
	{
		Name: "disconnect-processed-late", Shows: Run,
		About: "DISCONNECT is processed with a delay, so the will is published if the client has closed the connection " +
			"by then.",
		Breaks: []string{
			"v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3", "v311/3.14.4-nothing-after", "v5/3.14.4-nothing-processed-after",
		},
		apply: func(f *faults) {
			left := map[*server.Conn]bool{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if d, ok := p.(*packet.Disconnect); ok && d.Code == packet.NormalDisconnection &&
					d.Properties.SessionExpiryInterval == nil {
					left[c] = true
					s.Timers.Set(server.TimerKey{Kind: server.KeepAliveTimer, Conn: c.ID}, s.Now.Add(20*time.Millisecond))
					return nil
				}
				return p
			}
			f.PublishesWill = func(c *server.Conn, why server.Ending, due bool) bool {
				return due && (why != server.TimedOut || !left[c])
			}
		},
	},
	{
		Name: "disconnect-lost-before-fin", Shows: Run,
		About:  "If PUBLISH, DISCONNECT and FIN arrive together, the DISCONNECT is not read and the will is published.",
		Breaks: []string{"v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3"},
		apply:  losesDisconnectAfter(packet.PUBLISH),
	},
	{
		Name: "disconnect-lost-before-connack", Shows: Run,
		About:  "If CONNECT, DISCONNECT and FIN arrive together, the DISCONNECT is not read and the will is published.",
		Breaks: []string{"v311/MQTT-3.14.4-3", "v5/MQTT-3.14.4-3"},
		apply:  losesDisconnectAfter(packet.CONNECT),
	},
	{
		Name: "short-will-request-ignored", Shows: Run,
		About:  "DISCONNECT with the Reason Code 0x04 discards the will unless it has a Property Length.",
		Breaks: []string{"v5/3.14.2.1-disconnect-with-will"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if packet.Type(first>>4) != packet.DISCONNECT || !c.IsV5() || !bytes.Equal(body, []byte{0x04}) {
					return false
				}
				s.Process(c, first, nil)
				return true
			}
		},
	},
	{
		Name: "long-disconnect-drops-will", Shows: Run,
		About:  "A DISCONNECT with Reason Code 0x04 and a Property Length of 0 discards the will.",
		Breaks: []string{"v5/3.14.2.1-disconnect-with-will"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				if !c.IsV5() || packet.Type(first>>4) != packet.DISCONNECT || string(body) != "\x04\x00" {
					return false
				}
				s.Process(c, first, nil)
				return true
			}
		},
	},
}

// losesDisconnectAfter makes a defect that delays a DISCONNECT at the end of a read which begins with a packet
// of a type. The DISCONNECT is lost if the client closes meanwhile.
func losesDisconnectAfter(first packet.Type) func(*faults) {
	type delayed struct {
		conn *server.Conn
		due  time.Time
	}
	return func(f *faults) {
		var queue []delayed
		var affected bool
		f.Event = func(s *server.Server, ev server.Event) bool {
			for ; len(queue) > 0 && !s.Now.Before(queue[0].due); queue = queue[1:] {
				s.Close(queue[0].conn, server.Disconnected)
			}
			read, _ := ev.(server.Received)
			affected = len(read.Bytes) > 0 && packet.Type(read.Bytes[0]>>4) == first
			return false
		}
		f.Frame = func(s *server.Server, c *server.Conn, header byte, body []byte) bool {
			endsRead := header == byte(packet.DISCONNECT)<<4 && len(body) == 0 && len(c.Buf) == 0
			if !affected || !endsRead || c.Will == nil {
				return false
			}
			due := s.Now.Add(20 * time.Millisecond)
			queue = append(queue, delayed{c, due})
			s.Timers.Set(server.TimerKey{Kind: server.FaultTimer, Conn: c.ID}, due)
			return true
		}
	}
}
