package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// replacementDefects break section 3.8.4, SUBSCRIBE Actions, for a filter that the Session has already.
var replacementDefects = []Defect{
	{
		Name: "resubscribe-sends-no-retained", Shows: Run,
		About:  "Retained messages are not sent again to a subscription that is replaced.",
		Breaks: []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"},
		apply: func(f *faults) {
			f.SendsRetained = func(handling byte, existed, _ bool) bool { return handling < 2 && !existed }
		},
	},
	{
		Name: "subscription-not-replaced", Shows: Run,
		About:  "A repeated SUBSCRIBE keeps the first QoS of the subscription.",
		Breaks: []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-3", "v5/3.8.4-subscription-ids-removed", "v5/MQTT-4.8.2-3"},
		apply: func(f *faults) {
			f.KeepsOldSubscription = func(*server.Server, *server.Subscription, *server.Subscription) bool { return true }
		},
	},
	{
		Name: "resubscribe-loses-message", Shows: Run,
		About:  "The next message is lost when a subscription is replaced.",
		Breaks: []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"},
		apply: func(f *faults) {
			loses := map[*server.Session]bool{}
			f.KeepsOldSubscription = func(_ *server.Server, old, _ *server.Subscription) bool {
				loses[old.Session] = true
				return false
			}
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if loses[se] {
						delete(found, se)
						delete(loses, se)
					}
				}
			}
		},
	},
	{
		Name: "no-local-not-replaced", Shows: Run,
		About:  "A subscription that is replaced keeps its No Local.",
		Breaks: []string{"v5/MQTT-3.8.4-3"},
		apply:  replaceWith(func(old, sub *server.Subscription) { sub.NoLocal = old.NoLocal }),
	},
	{
		Name: "identifier-not-replaced", Shows: Run,
		About:  "A subscription that is replaced keeps its Subscription Identifier.",
		Breaks: []string{"v5/3.8.4-subscription-ids-removed"},
		apply:  replaceWith(func(old, sub *server.Subscription) { sub.Identifier = old.Identifier }),
	},
	{
		Name: "equal-filters-lowest", Shows: Run,
		About:  "Of two identical filters in one SUBSCRIBE, the one with the lower QoS applies.",
		Breaks: []string{"v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			times := map[string]int{}
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				clear(times)
				for _, sub := range asked {
					times[sub.Filter]++
				}
				return asked
			}
			f.KeepsOldSubscription = func(_ *server.Server, old, sub *server.Subscription) bool {
				return times[sub.Filter] >= 2 && sub.QoS >= old.QoS
			}
		},
	},
	{
		Name: "replacing-loses-in-flight", Shows: Run,
		About:  "Messages in flight are discarded when their subscription is replaced with another QoS.",
		Breaks: []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"},
		apply: func(f *faults) {
			f.KeepsOldSubscription = func(_ *server.Server, old, sub *server.Subscription) bool {
				for _, d := range slices.Clone(sub.Session.Unacked) {
					if old.QoS != sub.QoS && !d.Finished && slices.Contains(d.Subs, old) {
						sub.Session.Finish(d)
					}
				}
				return false
			}
		},
	},
	{
		Name: "same-identifier-same-qos", Shows: Run,
		About:  "A subscription is not replaced by one with the same Subscription Identifier and a lower QoS.",
		Breaks: []string{"v5/MQTT-3.8.4-3"},
		apply: func(f *faults) {
			f.KeepsOldSubscription = func(_ *server.Server, old, sub *server.Subscription) bool {
				return old.Identifier != 0 && old.Identifier == sub.Identifier && old.QoS > sub.QoS
			}
		},
	},
	{
		Name: "replacing-drops-queue", Shows: Run,
		About:  "Queued messages are lost when the client replaces a subscription.",
		Breaks: []string{"v5/MQTT-3.8.4-4"},
		apply: replaceWith(func(old, _ *server.Subscription) {
			o := &old.Session.Outbox
			o.Queue, o.QueueBytes, o.Queued0 = nil, 0, 0
		}),
	},
	{
		Name: "resumed-resubscribe-sends-no-retained", Shows: Run,
		About:  "A client that subscribes to a filter again after resuming its Session gets no retained message.",
		Breaks: []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"},
		apply: func(f *faults) {
			back := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, resumed bool) { back[se] = resumed }
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p, ok := p.(*packet.Subscribe); ok && back[c.Session] {
					for i, asked := range p.Subscriptions {
						if c.Session.Subs[asked.Filter] != nil {
							p.Subscriptions[i].RetainHandling = 2
						}
					}
				}
				return p
			}
		},
	},
	{
		Name: "repeated-subscribe-unanswered", Shows: Run,
		About:  "A SUBSCRIBE with the same filters and options as the previous one gets no SUBACK.",
		Breaks: []string{"v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"},
		apply: func(f *faults) {
			previous, repeated := map[*server.Conn][]packet.Subscription{}, map[*packet.Subscribe]bool{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				switch p := p.(type) {
				case *packet.Subscribe:
					repeated[p], previous[c] = slices.Equal(previous[c], p.Subscriptions), p.Subscriptions
				case *packet.Unsubscribe:
					delete(previous, c)
				}
				return p
			}
			f.OmitsSuback = func(p *packet.Subscribe) bool { return repeated[p] }
		},
	},
}
