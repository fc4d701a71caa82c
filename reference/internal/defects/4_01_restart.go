package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
)

// restored changes each Session that a server with a store has when it starts.
func restored(change func(*server.Server, *server.Session)) func(*faults) {
	return func(f *faults) {
		started := false
		f.Event = func(s *server.Server, _ server.Event) bool {
			if !started {
				for _, se := range s.Sessions {
					change(s, se)
				}
			}
			started = true
			return false
		}
	}
}

// restartDefects break section 4.1 on a server that stores its Sessions.
var restartDefects = []Defect{
	{
		Name: "restart-drops-subscriptions", Shows: Hook,
		About:  "After a restart with a store, a Session is present and has no subscriptions.",
		Breaks: []string{"v311/MQTT-4.1.0-1", "v5/MQTT-3.1.2-23"},
		apply: restored(func(s *server.Server, se *server.Session) {
			for _, sub := range se.Subs {
				s.RemoveSubscription(se, sub)
			}
		}),
	},
	{
		Name: "restart-forgets-qos2-receipts", Shows: Hook,
		About:  "After a restart with a store, a Session has forgotten which QoS 2 messages it has received.",
		Breaks: []string{"v311/MQTT-4.1.0-1", "v5/MQTT-3.1.2-23"},
		apply:  restored(func(_ *server.Server, se *server.Session) { clear(se.Pending) }),
	},
	{
		Name: "restart-drops-user-properties", Shows: Hook,
		About:  "After a restart with a store, queued messages have no User Properties.",
		Breaks: []string{"v5/MQTT-3.1.2-23"},
		apply: restored(func(_ *server.Server, se *server.Session) {
			for _, d := range se.Queue {
				d.Message.Properties.UserProperties = nil
			}
		}),
	},
}
