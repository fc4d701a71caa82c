package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// retainHandlingDefects break section 3.3.1.3, RETAIN, for Retain Handling and Retain As Published.
var retainHandlingDefects = []Defect{
	{
		Name: "retain-handling-1-never", Shows: Run,
		About:  "With Retain Handling 1 no retained messages are sent at all.",
		Breaks: []string{"v5/MQTT-3.3.1-10"},
		apply:  func(f *faults) { f.SendsRetained = func(handling byte, _, _ bool) bool { return handling == 0 } },
	},
	{
		Name: "retain-handling-1-always", Shows: Run,
		About:  "With Retain Handling 1 retained messages are also sent to an existing subscription.",
		Breaks: []string{"v5/MQTT-3.3.1-10"},
		apply:  func(f *faults) { f.SendsRetained = func(handling byte, _, _ bool) bool { return handling < 2 } },
	},
	{
		Name: "retain-handling-1-after-resume", Shows: Run,
		About:  "With Retain Handling 1 retained messages are also sent to an existing subscription, once the Session has been resumed.",
		Breaks: []string{"v5/MQTT-3.3.1-10"},
		apply: func(f *faults) {
			resumed := map[*server.Session]bool{}
			var served *server.Session
			f.Attached = func(_ *server.Server, se *server.Session, again bool) { resumed[se] = again }
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				served = c.Session
				return p
			}
			f.SendsRetained = func(handling byte, _, sends bool) bool { return sends || handling == 1 && resumed[served] }
		},
	},
	{
		Name: "retain-handling-2-as-0", Shows: Run,
		About:  "With Retain Handling 2 retained messages are still sent.",
		Breaks: []string{"v5/MQTT-3.3.1-11"},
		apply: func(f *faults) {
			f.SendsRetained = func(handling byte, existed, _ bool) bool { return handling != 1 || !existed }
		},
	},
	{
		Name: "retain-handling-ignored", Shows: Run,
		About:  "Retained messages are sent whatever the Retain Handling.",
		Breaks: []string{"v5/MQTT-3.3.1-10", "v5/MQTT-3.3.1-11"},
		apply:  func(f *faults) { f.SendsRetained = func(byte, bool, bool) bool { return true } },
	},
	{
		Name: "retain-handling-2-on-resubscribe", Shows: Run,
		About:  "With Retain Handling 2 retained messages are sent when a subscription is replaced.",
		Breaks: []string{"v5/MQTT-3.3.1-11"},
		apply: func(f *faults) {
			f.SendsRetained = func(handling byte, existed, sends bool) bool { return sends || handling == 2 && existed }
		},
	},
	{
		Name: "retain-handling-of-first", Shows: Run,
		About:  "The Retain Handling of the first filter of a SUBSCRIBE applies to all its filters.",
		Breaks: []string{"v5/MQTT-3.3.1-11"},
		apply: func(f *faults) {
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				all := slices.Clone(asked)
				for i := range all {
					all[i].RetainHandling = asked[0].RetainHandling
				}
				return all
			}
		},
	},
	{
		Name: "retain-as-published-lost-on-resume", Shows: Run,
		About:  "Retain As Published is lost when the Session is resumed.",
		Breaks: []string{"v5/MQTT-3.3.1-13"},
		apply:  resumeWith(func(sub *server.Subscription) { sub.RetainAsPublished = false }),
	},
	{
		Name: "retain-as-published-ignored", Shows: Run,
		About:  "RETAIN is 0 even with Retain As Published.",
		Breaks: []string{"v5/MQTT-3.3.1-13"},
		apply:  func(f *faults) { f.ignoresRetainAsPublished = true },
	},
	{
		Name: "retained-flag-by-option", Shows: Run,
		About:  "The RETAIN flag of a retained message depends on Retain As Published.",
		Breaks: []string{"v5/3.3.1.3-retained-flag-on-subscribe", "v311/MQTT-3.3.1-8"},
		apply:  func(f *faults) { f.retainedFlag = func(sub *server.Subscription) bool { return sub.RetainAsPublished } },
	},
	{
		Name: "retain-as-published-not-queued", Shows: Run,
		About:  "Retain As Published has no effect on messages queued for an offline client.",
		Breaks: []string{"v5/MQTT-3.3.1-13"},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool {
				d.Retain = false
				return false
			}
		},
	},
}
