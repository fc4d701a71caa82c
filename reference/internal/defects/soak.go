package defects

import (
	"bytes"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// rarely is once in how many times a rare defect strikes.
const rarely = 10_000

// soakDefects need many messages, or a fault that meets traffic. There is at least one for
// each guarantee of a soak test.
var soakDefects = []Defect{
	{
		Name: "rare-loss", Shows: Soak,
		About:  "One in 10,000 messages is acknowledged and not forwarded.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			strikes := everyNth(rarely)
			f.DropsMessage = func(m *server.Message) bool { return m.QoS > 0 && strikes() }
		},
	},
	{
		Name: "rare-qos2-duplicate", Shows: Soak,
		About:  "One in 10,000 deliveries at QoS 2 to a non-shared subscription is made twice.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply: func(f *faults) {
			strikes := everyNth(rarely)
			f.matched = func(s *server.Server, m *server.Message, matches map[*server.Session]*server.Match) {
				for _, x := range matches {
					if m.QoS == 2 && x.Subs[0].QoS == 2 && strikes() {
						s.EnqueueShared(x.Subs[0], m)
					}
				}
			}
		},
	},
	{
		Name: "rare-reordering", Shows: Soak,
		About:  "One in 10,000 messages is forwarded late, so that later ones overtake it.",
		Breaks: []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"},
		apply: func(f *faults) {
			f.routingDelay = 200 * time.Millisecond
			strikes, late := everyNth(rarely), map[uint64]bool{}
			f.withholds = func(s *server.Server, m *server.Message) bool {
				if m.QoS == 0 || late[m.Serial] || !strikes() {
					return false
				}
				late[m.Serial] = true
				s.ForwardLater(m)
				return true
			}
		},
	},
	{
		Name: "rare-corruption", Shows: Soak,
		About:  "In one of 10,000 deliveries a bit of the payload is flipped.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			strikes := everyNth(rarely)
			f.Publication = func(_ *server.Server, _ *server.Delivery, p *packet.Publish) {
				if p.QoS > 0 && len(p.Payload) > 0 && strikes() {
					p.Payload = bytes.Clone(p.Payload)
					p.Payload[len(p.Payload)-1] ^= 1
				}
			}
		},
	},
	{
		Name: "rare-group-miss", Shows: Soak,
		About:  "One in 10,000 messages for a Shared Subscription goes to no member.",
		Breaks: []string{"v5/4.8.2-one-member-gets-it"},
		apply: func(f *faults) {
			strikes := everyNth(rarely)
			f.ShareRecipients = func(_ *server.Server, _ *server.Share, _ *server.Message, to []*server.Subscription) []*server.Subscription {
				if strikes() {
					return nil
				}
				return to
			}
		},
	},
	{
		Name: "takeover-under-load-loses", Shows: Soak,
		About:  "A take-over with more than four messages in flight on a non-shared subscription drops the last of them.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			onTakeover(f, func(se *server.Session) {
				if open := unreleased(se); len(open) > 4 {
					se.Finish(open[len(open)-1])
				}
			})
		},
	},
	{
		Name: "takeover-under-load-duplicates", Shows: Soak,
		About:  "A take-over with several QoS 2 publications in flight forgets their Packet Identifiers.",
		Breaks: []string{"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-10"},
		apply: func(f *faults) {
			onTakeover(f, func(se *server.Session) {
				if len(se.Pending) > 1 {
					clear(se.Pending)
				}
			})
		},
	},
	{
		Name: "restart-loses-in-flight", Shows: Soak,
		About:  "A restart keeps the Sessions, and drops what was in flight on their non-shared subscriptions.",
		Breaks: []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
		apply: func(f *faults) {
			restored := true
			f.Event = func(s *server.Server, _ server.Event) bool {
				if restored {
					for _, se := range s.Sessions {
						for _, d := range unreleased(se) {
							se.Finish(d)
						}
					}
				}
				restored = false
				return false
			}
		},
	},
}

// onTakeover changes a Session that a new connection takes from one that is open.
func onTakeover(f *faults, change func(*server.Session)) {
	var takenOver bool
	f.StartsClean = func(_ *packet.Connect, connected, clean bool) bool {
		takenOver = connected && !clean
		return clean
	}
	f.Attached = func(_ *server.Server, se *server.Session, resumed bool) {
		if resumed && takenOver {
			change(se)
		}
	}
}

// unreleased returns the deliveries on non-shared subscriptions whose PUBLISH is in flight.
func unreleased(se *server.Session) []*server.Delivery {
	return slices.DeleteFunc(slices.Clone(se.Unacked), func(d *server.Delivery) bool {
		return d.Finished || d.Released > 0 || d.Share != nil
	})
}
