package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// qosDefects break section 4.3, Quality of Service levels and protocol flows.
var qosDefects = []Defect{
	{
		Name: "qos0-as-qos1", Shows: Run,
		About:  "A subscription at QoS 0 gets messages at QoS 1.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v5/MQTT-4.8.2-3"},
		apply: func(f *faults) {
			f.deliveredQoS = func(m *server.Message, granted byte) byte { return max(min(m.QoS, granted), min(1, m.QoS)) }
		},
	},
	{
		Name: "puback-ignored", Shows: Run,
		About: "PUBACK does not finish a delivery.",
		Breaks: []string{
			"v311/MQTT-4.3.2-1", "v5/MQTT-4.3.2-3", "v5/MQTT-4.4.0-2", "v5/4.9-quota-puback-error", "v5/MQTT-4.8.2-6",
		},
		apply: func(f *faults) { f.IgnoresAck = func(d *server.Delivery) bool { return d.QoS == 1 } },
	},
	{
		Name: "qos1-forgotten", Shows: Run,
		About:  "An unacknowledged QoS 1 message is not retransmitted.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool { return d.QoS == 1 }
		},
	},
	{
		Name: "qos2-forgotten", Shows: Run,
		About: "An unacknowledged QoS 2 message is not retransmitted.",
		Breaks: []string{
			"v311/MQTT-4.3.3-1", "v311/MQTT-4.4.0-1", "v5/MQTT-4.3.3-3", "v5/MQTT-4.4.0-1", "v5/MQTT-4.8.2-4",
		},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool { return d.QoS == 2 && d.Released <= 0 }
		},
	},
	{
		Name: "pubrel-forgotten", Shows: Run,
		About: "An unacknowledged PUBREL is not retransmitted.",
		Breaks: []string{
			"v311/MQTT-4.3.3-1", "v311/MQTT-4.4.0-1", "v5/MQTT-4.3.3-5", "v5/MQTT-4.4.0-1", "v5/MQTT-4.8.2-4",
		},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool { return d.Released != 0 }
		},
	},
	{
		Name: "pubrec-forgotten", Shows: Run,
		About:  "The PUBLISH is retransmitted even after PUBREC.",
		Breaks: []string{"v311/MQTT-4.3.3-1", "v311/MQTT-4.4.0-1", "v5/MQTT-4.3.3-6", "v5/MQTT-4.4.0-1"},
		apply:  func(f *faults) { f.ForgetsPubrec = true },
	},
	{
		Name: "pubrel-never-sent", Shows: Run,
		About:  "PUBREC gets no PUBREL.",
		Breaks: []string{"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"},
		apply:  func(f *faults) { f.OmitsPubrel = func(*server.Conn) bool { return true } },
	},
	{
		Name: "pubrel-not-sent", Shows: Run,
		About:  "PUBREC gets no PUBREL if the Session is persistent.",
		Breaks: []string{"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4", "v5/MQTT-4.8.2-4"},
		apply:  func(f *faults) { f.OmitsPubrel = func(c *server.Conn) bool { return c.Session.Expiry != 0 } },
	},
	{
		Name: "pubcomp-ignored", Shows: Run,
		About: "PUBCOMP does not finish a delivery.",
		Breaks: []string{
			"v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-5", "v5/MQTT-4.4.0-2", "v5/4.9-quota-puback-error",
			"v5/4.9-quota-pubrec-error", "v5/MQTT-4.8.2-6",
		},
		apply: func(f *faults) { f.IgnoresAck = func(d *server.Delivery) bool { return d.QoS == 2 } },
	},
	{
		Name: "failing-pubcomp-ignored", Shows: Run,
		About:  "PUBCOMP with Reason Code 0x92 does not finish a delivery.",
		Breaks: []string{"v5/MQTT-4.4.0-1", "v5/4.9-quota-puback-error"},
		apply: func(f *faults) {
			failing := false
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				ack, ok := p.(*packet.Ack)
				failing = ok && ack.Kind == packet.PUBCOMP && ack.Code >= 0x80
				return p
			}
			f.IgnoresAck = func(*server.Delivery) bool { return failing }
		},
	},
	{
		Name: "qos1-dup-dropped", Shows: Run,
		About:  "A PUBLISH at QoS 1 with DUP 1 is dropped as a duplicate.",
		Breaks: []string{"v311/MQTT-4.3.2-2", "v5/MQTT-4.3.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			f.dropsQoS1 = func(s *server.Server, c *server.Conn, p *packet.Publish, _ *server.Message) bool {
				if p.QoS != 1 || !p.Dup {
					return false
				}
				if s.WithinReceiveMaximum(c, p) {
					s.Send(c, s.Ack(packet.PUBACK, p.ID))
				}
				return true
			}
		},
	},
	{
		Name: "qos2-repeated-delivered", Shows: Run,
		About:  "A retransmitted PUBLISH at QoS 2 is forwarded again.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply:  func(f *faults) { f.ForwardsQoS2Duplicates = true },
	},
	{
		Name: "qos2-never-released", Shows: Run,
		About: "A Packet Identifier stays in use after PUBREL.",
		Breaks: []string{
			"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-12", "v311/4.3.2-identifier-reuse", "v5/2.2.1-identifier-reuse",
		},
		apply: func(f *faults) { f.KeepsReleasedID = true },
	},
	{
		Name: "qos2-forgotten-on-drop", Shows: Run,
		About: "The Packet Identifiers of received QoS 2 messages are lost when the connection closes.",
		Breaks: []string{
			"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10", "v311/3.1.2.4-inbound-qos2-in-session",
			"v5/4.1-qos2-receiver-state",
		},
		apply: func(f *faults) {
			f.Detached = func(_ *server.Server, se *server.Session, _ server.Ending) { se.Pending = map[uint16]bool{} }
		},
	},
	{
		Name: "pubrel-unknown-unanswered", Shows: Run,
		About:  "A second PUBREL gets no PUBCOMP.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-11"},
		apply:  func(f *faults) { f.OmitsUnknownPubcomp = true },
	},
	{
		Name: "identifiers-restart", Shows: Run,
		About: "The server's Packet Identifiers restart at 1 on each connection, even if they are in use.",
		Breaks: []string{
			"v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1", "v311/MQTT-2.3.1-4", "v5/MQTT-4.3.2-1", "v5/MQTT-4.3.3-1",
			"v5/MQTT-2.2.1-4",
		},
		apply: func(f *faults) {
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { se.NextID = 0 }
			f.ReusesPacketID = true
		},
	},
	{
		Name: "identifier-kept-by-subscribe", Shows: Run,
		About:  "A message published with the Packet Identifier of an earlier SUBSCRIBE is lost.",
		Breaks: []string{"v311/4.3.2-identifier-reuse", "v5/2.2.1-identifier-reuse"},
		apply: func(f *faults) {
			used := map[*server.Conn]map[uint16]bool{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				switch p := p.(type) {
				case *packet.Subscribe:
					if used[c] == nil {
						used[c] = map[uint16]bool{}
					}
					used[c][p.ID] = true
				case *packet.Publish:
					if p.QoS > 0 && used[c][p.ID] {
						return nil
					}
				}
				return p
			}
		},
	},
	{
		Name: "stalled-by-another", Shows: Run,
		About:  "A message is delivered to no client while one of its receivers has 20 unacknowledged messages.",
		Breaks: []string{"v311/4.3-independent-receivers"},
		apply: func(f *faults) {
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if se.Conn != nil && len(se.ByID)+len(se.Queue) >= 20 {
						clear(found)
						return
					}
				}
			}
		},
	},
	{
		Name: "pubrec-with-reason-unanswered", Shows: Run,
		About:  "A PUBREC with a Reason String gets no PUBREL.",
		Breaks: []string{"v5/MQTT-4.3.3-4"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREC && a.Properties.ReasonString != nil {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "refused-identifier-kept", Shows: Hook,
		About:  "A Packet Identifier stays in use after a PUBREC with an error code.",
		Breaks: []string{"v5/MQTT-4.3.3-9"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREC && a.Code >= 0x80 {
					c.Session.Pending[a.ID] = true
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "pubrel-unknown-closes", Shows: Run,
		About:  "A PUBREL for an unknown Packet Identifier closes the connection.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-11"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Kind == packet.PUBREL && !c.Session.Pending[a.ID] {
					s.Fail(c, packet.ProtocolError, "there is nothing to be released")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "any-ack-settles", Shows: Run,
		About:  "An acknowledgement for the wrong QoS completes a delivery.",
		Breaks: []string{"v311/MQTT-4.3.3-1", "v311/MQTT-4.3.2-1", "v5/4.3-wrong-ack-type"},
		apply:  func(f *faults) { f.AcceptsAnyAck = true },
	},
	{
		Name: "expiry-ends-begun", Shows: Run,
		About:  "A message in flight is discarded when it expires.",
		Breaks: []string{"v5/MQTT-4.3.3-7"},
		apply:  func(f *faults) { f.ExpiresInFlight = true },
	},
	{
		Name: "expiry-forgets-publication", Shows: Run,
		About:  "A PUBREL for an expired message gets no PUBCOMP.",
		Breaks: []string{"v5/MQTT-4.3.3-13"},
		apply: func(f *faults) {
			type publication struct {
				client string
				id     uint16
			}
			ends := map[publication]time.Time{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				switch p := p.(type) {
				case *packet.Publish:
					if e := p.Properties.MessageExpiryInterval; e != nil && p.QoS == 2 {
						ends[publication{c.Session.ID, p.ID}] = s.Now.Add(s.Seconds(float64(*e)))
					}
				case *packet.Ack:
					end, brief := ends[publication{c.Session.ID, p.ID}]
					if p.Kind == packet.PUBREL && brief && s.Now.After(end) {
						return nil
					}
				}
				return p
			}
		},
	},
	{
		Name: "qos2-third-copy-closes", Shows: Run,
		About:  "The second retransmission of a QoS 2 PUBLISH closes the connection.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply: func(f *faults) {
			repeats := map[*server.Session]map[uint16]int{}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				m, ok := p.(*packet.Publish)
				if !ok || m.QoS != 2 {
					return p
				}
				if repeats[c.Session] == nil {
					repeats[c.Session] = map[uint16]int{}
				}
				if !c.Session.Pending[m.ID] {
					repeats[c.Session][m.ID] = 0
					return p
				}
				if repeats[c.Session][m.ID]++; repeats[c.Session][m.ID] > 1 {
					s.Fail(c, packet.ProtocolError, "the publication was repeated twice")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "qos2-repeat-unanswered", Shows: Run,
		About:  "A retransmitted QoS 2 PUBLISH gets no PUBREC.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply: publishedAtQoS2(func(_ *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
			if c.Session.Pending[p.ID] {
				return nil
			}
			return p
		}),
	},
	{
		Name: "qos2-dup-is-repetition", Shows: Run,
		About:  "Any QoS 2 PUBLISH with DUP 1 is treated as a duplicate: it is acknowledged but not forwarded.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-12", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
			if !p.Dup || c.Session.Pending[p.ID] {
				return p
			}
			c.Session.Pending[p.ID], c.Incoming[p.ID] = true, true
			s.Send(c, &packet.Ack{Kind: packet.PUBREC, ID: p.ID})
			return nil
		}),
	},
	{
		Name: "inbound-qos2-times-out", Shows: Run,
		About:  "A QoS 2 message that awaits PUBREL for more than a second is forgotten.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply: func(f *faults) {
			began := map[*server.Session]map[uint16]time.Time{}
			publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
				if began[c.Session] == nil {
					began[c.Session] = map[uint16]time.Time{}
				}
				if !c.Session.Pending[p.ID] {
					began[c.Session][p.ID] = s.Now
				} else if s.Now.Sub(began[c.Session][p.ID]) > s.Seconds(1) {
					delete(c.Session.Pending, p.ID)
				}
				return p
			})(f)
		},
	},
	{
		Name: "qos0-sent-again", Shows: Run,
		About:  "The last messages delivered at QoS 0 are queued again when the client drops the connection.",
		Breaks: []string{"v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"},
		apply: func(f *faults) {
			const most = 200
			last := map[*server.Session][]*server.Message{}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.QoS == 0 && m.Topic != "" && c.Session != nil {
					list := append(last[c.Session], &server.Message{Topic: m.Topic, Payload: m.Payload})
					last[c.Session] = list[max(0, len(list)-most):]
				}
				return []packet.Packet{p}
			}
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				for _, m := range last[se] {
					if why == server.Dropped {
						se.Push(&server.Delivery{Message: m})
					}
				}
			}
		},
	},
	{
		Name: "dup-by-identifier", Shows: Run,
		About:  "After a retransmission, every later message to that client with the same Packet Identifier has DUP 1.",
		Breaks: []string{"v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1", "v5/MQTT-4.3.2-2", "v5/MQTT-4.3.3-2"},
		apply: func(f *faults) {
			type place struct {
				client string
				id     uint16
			}
			again := map[place]bool{}
			f.dup = func(d *server.Delivery) bool {
				if d.QoS == 0 {
					return false
				}
				if d.On == nil {
					return d.Sent
				}
				at := place{d.On.Session.ID, d.ID}
				again[at] = again[at] || d.Sent
				return again[at]
			}
		},
	},
	{
		Name: "downgraded-sent-twice", Shows: Warn,
		About:  "A message published at QoS 2 is sent twice to a QoS 0 subscription.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			downgraded := map[string]bool{} // by topic and payload
			f.deliveredQoS = func(m *server.Message, granted byte) byte {
				if m.QoS == 2 && granted == 0 {
					downgraded[m.Topic+" "+string(m.Payload)] = true
				}
				return min(m.QoS, granted)
			}
			f.Outgoing = func(_ *server.Server, _ *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.QoS == 0 && downgraded[m.Topic+" "+string(m.Payload)] {
					return []packet.Packet{p, p}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "every-message-twice", Shows: Run,
		About:  "Each message is forwarded twice, at every QoS.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10", "v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"},
		apply: func(f *faults) {
			repeating := false
			f.withholds = func(s *server.Server, m *server.Message) bool {
				if !repeating {
					repeating = true
					s.DeliverAll(m)
					repeating = false
				}
				return false
			}
		},
	},
	{
		Name: "qos0-hundredth-twice", Shows: Warn,
		About:  "Each hundredth message at QoS 0 on a connection is sent twice.",
		Breaks: []string{"v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"},
		apply: func(f *faults) {
			written := map[*server.Conn]int{}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.QoS == 0 {
					if written[c]++; written[c]%100 == 0 {
						return []packet.Packet{p, p}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "leak-inbound-qos2", Shows: Fuzz,
		About:  "The memory of a QoS 2 message is never freed.",
		Breaks: []string{"v311/4.3.3-onward-moment", "v5/MQTT-4.3.3-10"},
		apply: func(f *faults) {
			keep := leak(64 << 10)
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if p, ok := p.(*packet.Publish); ok && p.QoS == 2 {
					keep()
				}
				return p
			}
		},
	},
	{
		Name: "qos2-answered-by-puback", Shows: Run,
		About:  "In MQTT 3.1.1 a PUBLISH at QoS 2 is treated as one at QoS 1, and at most QoS 1 is granted.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v311/MQTT-3.3.4-1"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && !c.IsV5() {
					m.QoS = min(m.QoS, 1)
				}
				if request, ok := p.(*packet.Subscribe); ok && !c.IsV5() {
					for i, asked := range request.Subscriptions {
						request.Subscriptions[i].QoS = min(asked.QoS, 1)
					}
				}
				return p
			}
		},
	},
	{
		Name: "qos2-repeat-refused", Shows: Run,
		About: "In MQTT 5.0 a retransmitted PUBLISH at QoS 2 gets PUBREC 0x91, and so does each later message with " +
			"its Packet Identifier.",
		Breaks: []string{"v5/MQTT-4.3.3-9", "v5/MQTT-4.3.3-10"},
		apply: publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
			if c.IsV5() && c.Session.Pending[p.ID] {
				s.Send(c, &packet.Ack{Kind: packet.PUBREC, ID: p.ID, Code: packet.PacketIdentifierInUse})
				return nil
			}
			return p
		}),
	},
	{
		Name: "qos2-unheard-never-released", Shows: Run,
		About:  "After a QoS 2 message without subscribers, the next one with its Packet Identifier is not forwarded.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-12"},
		apply: func(f *faults) {
			unheard := map[*server.Session]uint16{}
			publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
				if id, ok := unheard[c.Session]; ok && id == p.ID {
					c.Session.Pending[id] = true
				}
				if found := s.RecipientsOf(p.Topic); len(found.Sessions)+len(found.Shares) == 0 && !p.Retain && p.Topic != "" {
					unheard[c.Session] = p.ID
				}
				return p
			})(f)
		},
	},
	{
		Name: "expired-copy-forgets-publication", Shows: Run,
		About:  "A PUBREL gets no PUBCOMP if a queued copy of its message has expired.",
		Breaks: []string{"v5/MQTT-4.3.3-13"},
		apply: func(f *faults) {
			type publication struct {
				client string
				id     uint16
			}
			unreleased, queued := map[publication]*server.Message{}, map[*server.Message]bool{}
			f.Publish = func(_ *server.Server, _ *server.Conn, p *packet.Publish, m *server.Message) bool {
				if p.QoS == 2 && m.Expiry != nil {
					unreleased[publication{m.Publisher, p.ID}], queued[m] = m, false
				}
				return false
			}
			f.DropsOffline = func(d *server.Delivery) bool {
				if _, watched := queued[d.Message]; watched {
					queued[d.Message] = true
				}
				return false
			}
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				ack, ok := p.(*packet.Ack)
				if !ok || ack.Kind != packet.PUBREL || c.Session == nil {
					return p
				}
				key := publication{c.Session.ID, ack.ID}
				m := unreleased[key]
				forgotten := queued[m] && s.Expired(m)
				delete(unreleased, key)
				delete(queued, m)
				if forgotten {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "puback-settles-qos2", Shows: Run,
		About:  "In MQTT 3.1.1 a PUBACK completes a delivery at QoS 2.",
		Breaks: []string{"v311/MQTT-4.3.3-1"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if ack, ok := p.(*packet.Ack); ok && ack.Kind == packet.PUBACK && !c.IsV5() && c.Session.ByID[ack.ID] != nil {
					c.Session.ByID[ack.ID].QoS = 1
				}
				return p
			}
		},
	},
}
