package defects

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// publishActionDefects break sections 3.3.3 and 3.3.4, PUBLISH Payload and Actions (3.3.3 to 3.3.5 in MQTT 3.1.1).
var publishActionDefects = []Defect{
	{
		Name: "qos1-unacknowledged", Shows: Run,
		About:  "A PUBLISH at QoS 1 gets no PUBACK.",
		Breaks: []string{"v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"},
		apply:  swallow(func(p packet.Packet) bool { a, ok := p.(*packet.Ack); return ok && a.Kind == packet.PUBACK }),
	},
	{
		Name: "qos2-unacknowledged", Shows: Run,
		About:  "A PUBLISH at QoS 2 gets no PUBREC.",
		Breaks: []string{"v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"},
		apply:  swallow(func(p packet.Packet) bool { a, ok := p.(*packet.Ack); return ok && a.Kind == packet.PUBREC }),
	},
	{
		Name: "qos0-acknowledged", Shows: Run,
		About:  "A PUBLISH at QoS 0 gets a PUBACK.",
		Breaks: []string{"v311/MQTT-3.3.4-1", "v311/MQTT-2.3.1-6", "v5/MQTT-3.3.4-1", "v5/MQTT-2.2.1-5"},
		apply: func(f *faults) {
			f.answersQoS0 = func(s *server.Server, c *server.Conn, p *packet.Publish, m *server.Message) bool {
				if p.QoS != 0 {
					return false
				}
				s.Route(m)
				s.Send(c, &packet.Ack{Kind: packet.PUBACK, ID: 1})
				return true
			}
		},
	},
	{
		Name: "ack-without-delivery", Shows: Run,
		About:  "Messages are acknowledged but not forwarded.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.DropsMessage = func(m *server.Message) bool { return string(m.Payload) == "acknowledged" }
		},
	},
	{
		Name: "overlap-lowest-qos", Shows: Run,
		About:  "Overlapping subscriptions deliver at the lowest QoS.",
		Breaks: []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"},
		apply:  func(f *faults) { f.overlapQoS = func(a, b byte) byte { return min(a, b) } },
	},
	{
		Name: "denied-publish-delivered", Shows: Hook,
		About:  "An unauthorized PUBLISH is forwarded.",
		Breaks: []string{"v311/MQTT-3.3.5-2", "v5/3.4.2.1-puback-pubrec-code-87", "v5/3.14.2.1-disconnect-code-87", "v311/4.7.3-selective-authorization", "v5/3.9.3-suback-code-87"},
		apply:  func(f *faults) { f.IgnoresPermissions = true },
	},
	{
		Name: "denied-publish-unanswered", Shows: Hook,
		About:  "A PUBLISH that is not authorized gets no answer.",
		Breaks: []string{"v311/MQTT-3.3.5-2", "v5/MQTT-3.3.4-1"},
		apply:  func(f *faults) { f.OmitsDeniedAck = true },
	},
	{
		Name: "share-offline-unacknowledged", Shows: Run,
		About:  "A message queued for the only member of a Shared Subscription is not acknowledged.",
		Breaks: []string{"v5/MQTT-3.3.4-1", "v311/MQTT-3.3.4-1"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if pub, ok := p.(*packet.Publish); ok && onlyOffline(s, pub.Topic) {
					pub.QoS = 0
				}
				return p
			}
		},
	},
	{
		Name: "receive-maximum-ignored", Shows: Run,
		About:  "The client's Receive Maximum is ignored.",
		Breaks: []string{"v5/MQTT-3.3.4-9", "v5/MQTT-4.9.0-1", "v5/MQTT-4.9.0-2"},
		apply:  func(f *faults) { f.ExceedsQuota = func(*server.Delivery) bool { return true } },
	},
	{
		Name: "quota-by-pubrec", Shows: Run,
		About:  "A successful PUBREC restores send quota.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply:  func(f *faults) { f.ReturnsQuotaAtPubrec = true },
	},
	{
		Name: "receive-maximum-carried-over", Shows: Run,
		About:  "The first Receive Maximum of a client also applies to its later connections.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply: func(f *faults) {
			first := map[*server.Session]int{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if _, ok := first[se]; !ok {
					first[se] = se.Conn.Quota
				}
				se.Conn.Quota = first[se]
			}
		},
	},
	{
		Name: "resends-unlimited", Shows: Run,
		About:  "All messages in flight are retransmitted at once, regardless of the Receive Maximum.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply:  func(f *faults) { f.RetransmitsBeyondQuota = true },
	},
	{
		Name: "blocked-client-unanswered", Shows: Run,
		About:  "While the send quota is used up, SUBACK and the acknowledgements of PUBLISH are held back.",
		Breaks: []string{"v5/MQTT-3.3.4-10"},
		apply: func(f *faults) {
			held := map[*server.Conn][]packet.Packet{}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				switch p.(type) {
				case *packet.Suback, *packet.Unsuback, *packet.Ack:
					if c.IsV5() && !c.WindowOpen() && p.Type() != packet.PUBREL {
						held[c] = append(held[c], p)
						return nil
					}
				}
				all := append(held[c], p)
				delete(held, c)
				return all
			}
		},
	},
	{
		Name: "incoming-unlimited", Shows: Hook,
		About:  "The server does not enforce its own Receive Maximum.",
		Breaks: []string{"v5/MQTT-3.3.4-7"},
		apply:  func(f *faults) { f.receiveMaximum = func(int) int { return 1 << 16 } },
	},
	{
		Name: "incoming-limit-too-low", Shows: Hook,
		About:  "The server enforces a Receive Maximum that is one lower than it announces.",
		Breaks: []string{"v5/3.3.4-receive-maximum-exceeded"},
		apply:  func(f *faults) { f.receiveMaximum = func(announced int) int { return announced - 1 } },
	},
	{
		Name: "receive-maximum-code", Shows: Hook,
		About:  "Exceeding the server's Receive Maximum is reported as a Protocol Error.",
		Breaks: []string{"v5/3.3.4-receive-maximum-exceeded"},
		apply:  disconnectsWith(packet.ReceiveMaximumExceeded, packet.ProtocolError),
	},
	{
		Name: "alias-error-code", Shows: Warn,
		About: "An invalid Topic Alias is reported as a Protocol Error.",
		Breaks: []string{
			"v5/3.3.2.3.4-alias-zero", "v5/3.3.2.3.4-alias-above-maximum", "v5/MQTT-3.2.2-18", "v5/4.13.1-code-choice",
		},
		apply: disconnectsWith(packet.TopicAliasInvalid, packet.ProtocolError),
	},
	{
		Name: "unknown-alias-ignored", Shows: Warn,
		About:  "A PUBLISH with a Topic Alias that is not set is acknowledged and dropped.",
		Breaks: []string{"v5/3.3.2.3.4-alias-unknown"},
		apply:  func(f *faults) { f.UnknownAlias = func(*packet.Publish) bool { return true } },
	},
	{
		Name: "server-aliases-carried-over", Shows: Run,
		About:  "The server uses the Topic Aliases that it has set on an earlier connection of the Session.",
		Breaks: []string{"v5/3.3.2.3.4-alias-unknown"},
		apply: func(f *faults) {
			kept := map[string]map[string]uint16{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { maps.Copy(se.Conn.AliasesOut, kept[se.ID]) }
			f.AliasSet = func(c *server.Conn, _ uint16, _ string) { kept[c.Session.ID] = c.AliasesOut }
		},
	},
	{
		Name: "alias-set-unsent", Shows: Run,
		About:  "A message that is too large for the client sets a Topic Alias.",
		Breaks: []string{"v5/3.3.2.3.4-alias-unknown"},
		apply:  func(f *faults) { f.SetsUnsentAlias = true },
	},
	{
		Name: "packet-limit-exclusive", Shows: Hook,
		About:  "A packet of exactly the server's Maximum Packet Size closes the connection.",
		Breaks: []string{"v5/MQTT-3.3.4-1"},
		apply:  func(f *faults) { f.packetLimit = func(limit int) int { return limit - 1 } },
	},
	{
		Name: "too-large-unanswered", Shows: Run,
		About:  "A response whose Reason String makes it too large for the client is not sent at all.",
		Breaks: []string{"v5/MQTT-3.3.4-1", "v5/MQTT-4.3.3-11", "v5/MQTT-3.10.4-4"},
		apply:  func(f *faults) { f.KeepsReasonString, f.KeepsUserProperties = notAuth, notAuth },
	},
	{
		Name: "empty-payload-dropped", Shows: Run,
		About: "A message without a payload is not forwarded, unless it deletes a retained one.",
		Breaks: []string{
			"v311/3.3.3-empty-payload", "v311/3.1.3.3-will-message-bytes", "v5/3.1.3.4-will-payload-binary",
		},
		apply: func(f *faults) {
			f.withholds = func(_ *server.Server, m *server.Message) bool { return len(m.Payload) <= 0 && !m.Retain }
		},
	},
	{
		Name: "quota-returned-twice", Shows: Run,
		About:  "A PUBACK increases the send quota by two.",
		Breaks: []string{"v5/MQTT-3.3.4-9", "v5/MQTT-4.9.0-2", "v5/4.9-quota-not-above-initial"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBACK && c.Session.ByID[a.ID] != nil {
					c.InFlight--
				}
				return p
			}
		},
	},
	{
		Name: "retained-beyond-window", Shows: Run,
		About:  "Retained messages are sent on SUBSCRIBE regardless of the client's Receive Maximum.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply: func(f *faults) {
			f.ExceedsQuota = func(d *server.Delivery) bool { return d.Retain }
		},
	},
	{
		Name: "alias-unknown-is-empty", Shows: Warn,
		About:  "An unmapped Topic Alias resolves to an empty Topic Name.",
		Breaks: []string{"v5/3.3.2.3.4-alias-unknown"},
		apply:  func(f *faults) { f.UnknownAlias = func(*packet.Publish) bool { return true } },
	},
	{
		Name: "dollar-publish-unanswered", Shows: Run,
		About:  "A PUBLISH to a topic that begins with $ is discarded without an answer.",
		Breaks: []string{"v311/MQTT-3.3.5-2", "v5/MQTT-3.3.4-1"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && strings.HasPrefix(m.Topic, "$") {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "will-overlap-lowest-qos", Shows: Run,
		About:  "A will is delivered at the lowest QoS of overlapping subscriptions.",
		Breaks: []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"},
		apply: func(f *faults) {
			will := leftAsWill(f)
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for _, x := range found {
					if will(m) {
						x.Subs = []*server.Subscription{
							slices.MinFunc(x.Subs, func(a, b *server.Subscription) int {
								return cmp.Compare(a.QoS, b.QoS)
							}),
						}
					}
				}
			}
		},
	},
	{
		Name: "will-beyond-window", Shows: Run,
		About:  "Wills are sent regardless of the client's Receive Maximum.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply:  anyNumberAlong(willPath),
	},
	{
		Name: "old-publisher-beyond-window", Shows: Run,
		About:  "Messages from MQTT 3.1.1 clients are sent regardless of the subscriber's Receive Maximum.",
		Breaks: []string{"v5/MQTT-3.3.4-9"},
		apply:  anyNumberAlong(by311),
	},
	{
		Name: "queued-overlap-at-qos-1", Shows: Run,
		About:  "A message for overlapping subscriptions is queued for an offline client at QoS 1 at most.",
		Breaks: []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool {
				if len(d.Subs) > 1 {
					d.QoS = min(d.QoS, 1)
				}
				return false
			}
		},
	},
	{
		Name: "overlap-qos-of-hash", Shows: Run,
		About:  "Of overlapping subscriptions, the one whose filter ends in # decides the QoS.",
		Breaks: []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"},
		apply:  hashDecidesQoS(0),
	},
	{
		Name: "incoming-excess-refused", Shows: Hook,
		About:  "A message beyond the server's Receive Maximum is refused with 0x97, and the connection stays open.",
		Breaks: []string{"v5/MQTT-3.3.4-7"},
		apply: func(f *faults) {
			f.Publish = func(s *server.Server, c *server.Conn, p *packet.Publish, _ *server.Message) bool {
				if !c.IsV5() || p.QoS == 0 || c.Incoming[p.ID] || len(c.Incoming) < s.Policy.ReceiveMaximum {
					return false
				}
				refusal := &packet.Ack{Kind: packet.PUBACK, ID: p.ID, Code: packet.QuotaExceeded}
				if p.QoS == 2 {
					refusal.Kind = packet.PUBREC
				}
				s.Send(c, refusal)
				return true
			}
		},
	},
	{
		Name: "overlap-qos1-of-hash", Shows: Run,
		About:  "Overlapping subscriptions at QoS 1 and 2 deliver at the QoS of the filter that ends with #.",
		Breaks: []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"},
		apply:  hashDecidesQoS(1),
	},
}

// anyNumberAlong makes a defect of sending what takes a way whatever the client's
// Receive Maximum is.
func anyNumberAlong(w way) func(*faults) {
	return func(f *faults) {
		takes := w(f)
		f.ExceedsQuota = func(d *server.Delivery) bool { return takes(d) }
	}
}

// swallow makes a defect of not sending some packets.
func swallow(lost func(p packet.Packet) bool) func(*faults) {
	return func(f *faults) {
		f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
			if lost(p) {
				return nil
			}
			return []packet.Packet{p}
		}
	}
}

// hashDecidesQoS caps a delivery at the QoS of each filter that ends in # and has at least the given QoS.
func hashDecidesQoS(lowest byte) func(*faults) {
	return func(f *faults) {
		f.Delivery = func(d *server.Delivery, _ []*server.Subscription) {
			for _, sub := range d.Subs {
				if sub.QoS >= lowest && strings.HasSuffix(sub.Match, "#") {
					d.QoS = min(d.QoS, sub.QoS)
				}
			}
		}
	}
}
