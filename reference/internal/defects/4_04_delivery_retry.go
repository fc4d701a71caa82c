package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// retryDefects break section 4.4, Message delivery retry.
var retryDefects = []Defect{
	{
		Name: "resent-id-new", Shows: Run,
		About:  "A retransmitted message has a new Packet Identifier.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v311/MQTT-2.3.1-4", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.renumbers = func(o *server.Outbox, d *server.Delivery) {
				if d.Sent {
					delete(o.ByID, d.ID)
					d.ID += 1000
					o.ByID[d.ID] = d
				}
			}
		},
	},
	{
		Name: "failing-acks-ignored", Shows: Run,
		About:  "A PUBACK or PUBREC with a code of 0x80 or above does not end the delivery.",
		Breaks: []string{"v5/MQTT-4.4.0-2", "v5/4.9-quota-puback-error", "v5/4.9-quota-pubrec-error", "v5/MQTT-4.8.2-6"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if a, ok := p.(*packet.Ack); ok && a.Code >= 0x80 {
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "in-flight-survives-session", Shows: Run,
		About:  "Messages in flight are retransmitted even in a new Session of the client.",
		Breaks: []string{"v5/MQTT-4.4.0-1", "v311/MQTT-3.1.4-3", "v5/MQTT-3.1.4-4", "v5/MQTT-2.2.1-5"},
		apply: func(f *faults) {
			left := map[string]server.Outbox{}
			f.SessionEnded = func(_ *server.Server, se *server.Session) {
				se.Outbox.Queue, se.Outbox.QueueBytes, se.Outbox.Queued0 = nil, 0, 0
				left[se.ID] = se.Outbox
			}
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
				if old, ok := left[se.ID]; ok && !resumed {
					se.Outbox = old
				}
			}
		},
	},
	{
		Name: "resent-once", Shows: Run,
		About:  "Messages in flight are retransmitted on the next connection, but not on later ones.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1", "v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-5"},
		apply: func(f *faults) {
			again := map[*server.Delivery]bool{}
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool {
				skipped := again[d]
				again[d] = true
				return skipped
			}
		},
	},
	{
		Name: "share-done-when-sent", Shows: Run,
		About:  "A QoS 1 message that a member of a Shared Subscription has not acknowledged is not retransmitted.",
		Breaks: []string{"v5/MQTT-4.4.0-1", "v5/4.8.2-qos1-redelivery-after-session-end"},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool { return d.Share != nil && d.QoS == 1 }
			f.Redelivers = func(d *server.Delivery, _ bool) bool { return !d.Sent }
		},
	},
	{
		Name: "resent-ids-from-1", Shows: Run,
		About:  "Retransmitted messages are renumbered from Packet Identifier 1.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				next, byID := uint16(0), map[uint16]*server.Delivery{}
				for _, d := range se.Unacked {
					if !d.Finished {
						next++
						d.ID = next
						byID[next] = d
					}
				}
				se.ByID = byID
			}
		},
	},
	{
		Name: "retransmitted-while-connected", Shows: Run,
		About: "An unacknowledged message with the payload \"left open\" is retransmitted every two seconds to a connected " +
			"MQTT 5.0 client.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.RetransmitsLive = func(d *server.Delivery) bool { return string(d.Message.Payload) == "left open" }
		},
	},
	{
		Name: "resent-largest-dropped", Shows: Run,
		About:  "A message of exactly the client's Maximum Packet Size is not retransmitted.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply:  miscountedAlong(resentPath, 1),
	},
	{
		Name: "retained-not-resent", Shows: Run,
		About:  "An unacknowledged retained message is not retransmitted.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(_ *server.Conn, d *server.Delivery) bool { return d.OnSubscribe }
		},
	},
	{
		Name: "retransmitted-every-second", Shows: Run,
		About:  "Unacknowledged messages are retransmitted every second to a connected MQTT 5.0 client.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply:  retransmitsEvery(1),
	},
	{
		Name: "publish-retransmitted-after-pubrel", Shows: Run,
		About: "PUBLISH is retransmitted instead of PUBREL; in MQTT 5.0 every 10 seconds, even to a connected client.",
		Breaks: []string{
			"v5/MQTT-4.3.3-6", "v5/MQTT-4.4.0-1", "v311/MQTT-4.3.3-1", "v311/MQTT-4.4.0-1",
		},
		apply: func(f *faults) {
			retransmitsEvery(10)(f)
			answering := false // a PUBREC
			f.OmitsPubrel = func(*server.Conn) bool {
				answering = true
				return false
			}
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if rel, ok := p.(*packet.Ack); ok && rel.Kind == packet.PUBREL {
					if d := c.Session.ByID[rel.ID]; d != nil && !answering {
						p = s.Publication(c, d)
					}
					answering = false
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "takeover-race", Shows: Rare,
		About:  "After one in 50 take-overs in MQTT 5.0, the messages in flight are not retransmitted.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			loses := everyNth(50)
			var raced bool
			f.StartsClean = func(p *packet.Connect, connected, clean bool) bool {
				raced = p.Version == packet.V5 && connected && !clean && loses()
				return clean
			}
			f.SkipsRetransmission = func(*server.Conn, *server.Delivery) bool { return raced }
		},
	},
	{
		Name: "only-first-pubrel-retransmitted", Shows: Run,
		About:  "Of several deliveries that wait for PUBCOMP, only the first has its PUBREL retransmitted.",
		Breaks: []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"},
		apply: func(f *faults) {
			f.SkipsRetransmission = func(c *server.Conn, d *server.Delivery) bool {
				return slices.ContainsFunc(c.Session.Unacked, func(other *server.Delivery) bool {
					return !other.Finished && 0 < other.Released && other.Released < d.Released
				})
			}
		},
	},
}

// retransmitsEvery makes a defect of retransmitting to clients of MQTT 5.0 that stay connected.
func retransmitsEvery(seconds float64) func(*faults) {
	return func(f *faults) {
		f.RetransmitsLive = func(*server.Delivery) bool { return true }
		f.Limits = func(l *server.Limits) { l.RetransmitAfter = seconds }
	}
}
