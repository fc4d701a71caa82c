package defects

import (
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// publishFlagDefects break sections 3.3.1.1 and 3.3.1.2, DUP and QoS.
var publishFlagDefects = []Defect{
	{
		Name: "dup-forwarded", Shows: Run,
		About:  "A delivery copies the DUP flag of the publisher.",
		Breaks: []string{"v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"},
		apply: func(f *faults) {
			f.dup = func(d *server.Delivery) bool { return d.QoS > 0 && (d.Sent || d.Message.Dup) }
		},
	},
	{
		Name: "dup-at-qos-0", Shows: Run,
		About:  "A delivery at QoS 0 copies the DUP flag of the publisher.",
		Breaks: []string{"v311/MQTT-3.3.1-2", "v5/MQTT-3.3.1-2", "v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"},
		apply: func(f *faults) {
			f.dup = func(d *server.Delivery) bool { return d.QoS > 0 && d.Sent || d.QoS == 0 && d.Message.Dup }
		},
	},
	{
		Name: "dup-never", Shows: Run,
		About:  "Retransmitted messages have DUP 0.",
		Breaks: []string{"v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"},
		apply:  func(f *faults) { f.dup = func(*server.Delivery) bool { return false } },
	},
	{
		Name: "dup-always", Shows: Run,
		About: "The first delivery at QoS 1 and 2 has DUP 1.",
		Breaks: []string{
			"v311/MQTT-3.3.1-3", "v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1", "v5/MQTT-3.3.1-3", "v5/MQTT-4.3.2-2",
			"v5/MQTT-4.3.3-2",
		},
		apply: func(f *faults) { f.dup = func(d *server.Delivery) bool { return d.QoS > 0 } },
	},
	{
		Name: "qos3-as-qos2", Shows: Run,
		About:  "A PUBLISH with both QoS bits set is treated as QoS 2.",
		Breaks: []string{"v311/MQTT-3.3.1-4", "v5/MQTT-3.3.1-4"},
		apply:  tolerate(packet.RuleQoS3),
	},
	{
		Name: "share-redelivered-with-dup", Shows: Warn,
		About:  "A message redelivered to another member has DUP 1.",
		Breaks: []string{"v5/MQTT-3.3.1-3"},
		apply: func(f *faults) {
			handed, earlier := map[*server.Message]bool{}, f.Redelivers
			f.Redelivers = func(d *server.Delivery, correct bool) bool {
				may := earlier.Of(d, correct)
				handed[d.Message] = handed[d.Message] || may
				return may
			}
			f.dup = func(d *server.Delivery) bool { return d.QoS > 0 && (d.Sent || handed[d.Message]) }
		},
	},
	{
		Name: "publish-qos-3-sent", Shows: Run,
		About:  "A PUBLISH is sent with both QoS bits set.",
		Breaks: []string{"v311/MQTT-3.3.1-4", "v5/MQTT-3.3.1-4"},
		apply: afterMessage(func(c *server.Conn) []byte {
			if c.IsV5() {
				return []byte{0x36, 6, 0, 1, 'a', 0, 9, 0}
			}
			return []byte{0x36, 5, 0, 1, 'a', 0, 9}
		}),
	},
	{
		Name: "dup-at-qos-0-accepted", Shows: Warn,
		About:  "A PUBLISH at QoS 0 with DUP 1 is accepted.",
		Breaks: []string{"v311/MQTT-3.3.1-2", "v5/MQTT-3.3.1-2"},
		apply:  tolerate(packet.RuleDupQoS0),
	},
	{
		Name: "queued-has-dup", Shows: Run,
		About:  "Queued messages are sent with DUP 1.",
		Breaks: []string{"v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"},
		apply:  along(queuedPath, func(_ *server.Message, p *packet.Publish) { p.Dup = p.QoS > 0 }),
	},
	{
		Name: "retained-has-dup", Shows: Run,
		About:  "A retained message has the DUP flag that it was published with.",
		Breaks: []string{"v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"},
		apply:  along(retainedPath, keptDup),
	},
	{
		Name: "shared-has-dup", Shows: Run,
		About:  "A message for a Shared Subscription has the DUP flag that it was published with.",
		Breaks: []string{"v5/MQTT-3.3.1-3"},
		apply:  along(sharedPath, keptDup),
	},
	{
		Name: "dup-first-resend-only", Shows: Run,
		About:  "Only the first retransmission has DUP 1.",
		Breaks: []string{"v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"},
		apply: func(f *faults) {
			times := map[*server.Delivery]int{}
			f.dup = func(d *server.Delivery) bool {
				times[d]++
				return d.QoS > 0 && times[d] == 2
			}
		},
	},
	{
		Name: "late-retry-without-dup", Shows: Run,
		About:  "In MQTT 3.1.1, a message that stays unacknowledged for 20 seconds is retransmitted with DUP 0.",
		Breaks: []string{"v311/MQTT-3.3.1-1"},
		apply:  retriesWithoutDup,
	},
}

func keptDup(m *server.Message, p *packet.Publish) { p.Dup = p.Dup || m.Dup && p.QoS > 0 }

func retriesWithoutDup(f *faults) {
	type retry struct {
		*server.Delivery
		conn  *server.Conn
		first packet.Publish
		due   time.Time
	}
	var queue []retry
	f.Publication = func(s *server.Server, d *server.Delivery, p *packet.Publish) {
		if d.On != nil && !d.On.IsV5() && !p.Dup {
			queue = append(queue, retry{d, d.On, *p, s.Now.Add(s.Seconds(20))})
			s.Timers.Set(server.TimerKey{Kind: server.FaultTimer, Conn: d.On.ID}, queue[len(queue)-1].due)
		}
	}
	f.Event = func(s *server.Server, _ server.Event) bool {
		for ; len(queue) > 0 && !s.Now.Before(queue[0].due); queue = queue[1:] {
			if r := queue[0]; !r.Finished && r.Released == 0 {
				s.Send(r.conn, &r.first)
			}
		}
		return false
	}
}
