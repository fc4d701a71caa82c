package defects

import (
	"time"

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

func neverRemoving(kinds ...server.RecordKind) func(*faults) {
	return func(f *faults) { f.NeverRemoves = kinds }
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
	{
		Name: "restart-stops-session-expiry", Shows: Hook,
		About:  "A Session that a restart has restored never expires.",
		Breaks: []string{"v5/MQTT-4.1.0-2"},
		apply: restored(func(s *server.Server, se *server.Session) {
			s.Timers.Stop(server.TimerKey{Kind: server.ExpiryTimer, ID: se.ID})
		}),
	},
	{
		Name: "restart-stops-message-expiry", Shows: Hook,
		About:  "A queued message that a restart has restored never expires.",
		Breaks: []string{"v5/MQTT-3.3.2-5"},
		apply: restored(func(s *server.Server, se *server.Session) {
			for _, d := range se.Queue {
				if expiry := d.Message.Expiry; expiry != nil && *expiry < 10 {
					d.Message.Arrived = s.Now.Add(time.Minute)
				}
			}
		}),
	},
	{
		Name: "restart-restores-ended-sessions", Shows: Hook,
		About:  "A Session that has ended stays in the store, and is present again after a restart.",
		Breaks: []string{"v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4", "v5/MQTT-4.1.0-2"},
		apply:  neverRemoving(server.SessionRecord, server.MessageRecord),
	},
	{
		Name: "restart-restores-deleted-retained", Shows: Hook,
		About:  "A retained message that was deleted stays in the store, and is back after a restart.",
		Breaks: []string{"v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"},
		apply:  neverRemoving(server.RetainedRecord, server.MessageRecord),
	},
	{
		Name: "restart-restores-deliveries", Shows: Hook,
		About:  "A message that the client has acknowledged stays in the store, and is retransmitted after a restart.",
		Breaks: []string{"v5/MQTT-4.4.0-1"},
		apply:  neverRemoving(server.DeliveryRecord, server.MessageRecord),
	},
	{
		Name: "restart-restores-qos2-receipts", Shows: Hook,
		About:  "The Packet Identifier of a completed QoS 2 message stays in the store, and is in use again after a restart.",
		Breaks: []string{"v311/MQTT-4.1.0-1", "v5/MQTT-3.1.2-23"},
		apply:  neverRemoving(server.IncomingRecord),
	},
	{
		Name: "restart-ends-lasting-sessions", Shows: Rare,
		About:  "A restart with a store loses the Sessions that never expire, such as all those of MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-4.1.0-1"},
		apply: restored(func(s *server.Server, se *server.Session) {
			if se.Expiry == server.NeverExpires {
				s.Timers.Set(server.TimerKey{Kind: server.ExpiryTimer, ID: se.ID}, s.Now)
			}
		}),
	},
	{
		Name: "restart-keeps-transient-sessions", Shows: Rare,
		About:  "A Session that should end with its connection survives a restart with a store.",
		Breaks: []string{"v311/MQTT-3.1.2-6", "v311/MQTT-3.2.2-3", "v5/MQTT-4.1.0-2", "v5/MQTT-3.2.2-3"},
		apply: func(f *faults) {
			const storedExpiry = 3600
			transient := map[*server.Session]bool{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if transient[se] = se.Expiry == 0; transient[se] {
					se.Expiry = storedExpiry
				}
			}
			f.Detached = func(_ *server.Server, se *server.Session, why server.Ending) {
				if transient[se] && why != server.Stopping {
					se.Expiry = 0
				}
				delete(transient, se)
			}
		},
	},
}
