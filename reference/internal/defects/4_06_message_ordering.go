package defects

import (
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// orderingDefects break section 4.6, Message ordering.
var orderingDefects = []Defect{
	{
		Name: "resend-reversed", Shows: Run,
		About:  "Messages in flight are retransmitted in reverse order.",
		Breaks: []string{"v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order"},
		apply: func(f *faults) {
			f.RetransmissionOrder = func(open []*server.Delivery) []*server.Delivery {
				reversed := slices.Clone(open)
				slices.Reverse(reversed)
				return reversed
			}
		},
	},
	{
		Name: "pubrel-lifo", Shows: Run,
		About:  "PUBREL packets are held until the last PUBREC and then sent in reverse order.",
		Breaks: []string{"v311/MQTT-4.6.0-4", "v5/4.6-server-resend-order", "v311/MQTT-4.3.3-1", "v5/MQTT-4.3.3-4"},
		apply: func(f *faults) {
			held := map[*server.Conn][]packet.Packet{}
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				a, ok := p.(*packet.Ack)
				if !ok || a.Kind != packet.PUBREL {
					return []packet.Packet{p}
				}
				out := append([]packet.Packet{p}, held[c]...)
				held[c] = nil
				if slices.ContainsFunc(c.Session.Unacked, func(d *server.Delivery) bool {
					return d.QoS == 2 && d.Sent && d.Released == 0
				}) {
					held[c], out = out, nil
				}
				return out
			}
		},
	},
	{
		Name: "queue-lifo", Shows: Run,
		About:  "Queued messages are sent in reverse order.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply:  func(f *faults) { f.NextInQueue = func(queue []*server.Delivery, _ int) int { return len(queue) - 1 } },
	},
	{
		Name: "order-swapped", Shows: Run,
		About:  "Every second message of a client overtakes the one before it.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v311/MQTT-4.6.0-5", "v5/MQTT-4.6.0-5", "v5/MQTT-4.6.0-6"},
		apply: func(f *faults) {
			f.routingDelay = 50 * time.Millisecond // longer than publishers take for the next
			messages, late := map[string]int{}, map[uint64]bool{}
			f.withholds = func(s *server.Server, m *server.Message) bool {
				if m.Publisher == "" || m.Retain || late[m.Serial] {
					return false
				}
				messages[m.Publisher]++
				if messages[m.Publisher]%2 == 1 {
					return false
				}
				late[m.Serial] = true
				s.ForwardLater(m)
				return true
			}
		},
	},
	{
		Name: "expiry-overtaken", Shows: Run,
		About:  "Messages that do not expire overtake those that do in the queue.",
		Breaks: []string{"v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			f.NextInQueue = func(queue []*server.Delivery, _ int) int {
				return max(0, slices.IndexFunc(queue, func(d *server.Delivery) bool { return d.Message.Expiry == nil }))
			}
		},
	},
	{
		Name: "refill-reversed", Shows: Run,
		About:  "Messages that wait for send quota, which is 20 in MQTT 3.1.1, are sent in reversed groups of three.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p.Type() == packet.CONNACK && !c.IsV5() {
					c.Quota = min(c.Quota, 20)
				}
				return []packet.Packet{p}
			}
			done := map[*server.Conn]int{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if a, ok := p.(*packet.Ack); ok && (a.Kind == packet.PUBACK || a.Kind == packet.PUBCOMP) {
					if queue := c.Session.Queue; done[c]%3 == 0 {
						slices.Reverse(queue[:min(3, len(queue))])
					}
					done[c]++
				}
				return p
			}
		},
	},
	{
		Name: "queue-qos2-lifo", Shows: Run,
		About:  "Queued QoS 2 messages are sent in reverse order.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			f.NextInQueue = func(queue []*server.Delivery, _ int) int {
				if last := len(queue) - 1; queue[last].QoS == 2 && queue[0].QoS == 2 {
					return last
				}
				return 0
			}
		},
	},
	{
		Name: "backlog-overtaken", Shows: Rare,
		About: "A resumed Session gets its queued messages after 15 seconds, one every 10 seconds, and new messages " +
			"overtake them.",
		Breaks: []string{
			"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-6", "v311/MQTT-4.6.0-5", "v5/MQTT-4.6.0-5",
		},
		apply: func(f *faults) {
			f.Limits = func(l *server.Limits) { l.BacklogDelay, l.BacklogInterval = 15, 10 }
			f.Delivery = func(d *server.Delivery, _ []*server.Subscription) {
				if c := d.Subs[0].Session.Conn; c != nil {
					clear(c.BacklogTopics)
				}
			}
		},
	},
	{
		Name: "live-overtakes-backlog", Shows: Run,
		About:  "A resumed Session gets five messages at a time, and new messages overtake those that were queued offline.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			queuedOffline := queuedPath(f)
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p.Type() == packet.CONNACK && c.Session != nil && len(c.Session.Queue) > 0 {
					c.Quota = min(c.Quota, 5)
				}
				return []packet.Packet{p}
			}
			f.NextInQueue = func(queue []*server.Delivery, oldest int) int {
				return max(oldest, slices.IndexFunc(queue, func(d *server.Delivery) bool { return !queuedOffline(d) }))
			}
		},
	},
	{
		Name: "queued-before-retransmitted", Shows: Warn,
		About:  "A resumed Session gets its queued messages before those that are retransmitted.",
		Breaks: []string{"v311/MQTT-4.6.0-1", "v5/4.6-server-resend-order"},
		apply: func(f *faults) {
			dup := func(o server.Output) int {
				if sent, ok := o.(server.Send); ok && packet.Type(sent.Bytes[0]>>4) == packet.PUBLISH {
					return int(sent.Bytes[0] & 8)
				}
				return 0
			}
			f.Accepted = func(out []server.Output, _ int) {
				slices.SortStableFunc(out, func(a, b server.Output) int { return dup(a) - dup(b) })
			}
		},
	},
	{
		Name: "mixed-backlog-overtaken", Shows: Run,
		About:  "If more than 20 messages of mixed QoS wait for a window of 20, the newest overtakes the others.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			const window = 20
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p.Type() == packet.CONNACK {
					c.Quota = min(c.Quota, window)
				}
				return []packet.Packet{p}
			}
			f.NextInQueue = func(queue []*server.Delivery, oldest int) int {
				if newest := len(queue) - 1; newest >= window && queue[oldest].QoS == 2 && queue[newest].QoS == 1 {
					return newest
				}
				return oldest
			}
		},
	},
}
