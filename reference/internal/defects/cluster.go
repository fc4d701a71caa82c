package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// atListener tells a function the listener of each connection that something is read from or ends.
func atListener(f *faults, enter func(s *server.Server, listener string)) {
	listeners := map[server.ConnID]string{}
	f.Event = func(s *server.Server, ev server.Event) bool {
		switch ev := ev.(type) {
		case server.Opened:
			listeners[ev.Conn] = ev.Listener
		case server.Received:
			enter(s, listeners[ev.Conn])
		case server.Closed:
			enter(s, listeners[ev.Conn])
			delete(listeners, ev.Conn)
		}
		return false
	}
}

// clusterDefects make nodes of the listeners, which forward messages to each other. They show
// in a run that is given the listeners by --node.
var clusterDefects = []Defect{
	{
		Name: "retained-listeners-apart", Shows: Hook,
		About:  "A new subscription gets only the retained messages that were published at its own listener.",
		Breaks: []string{"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
		apply: func(f *faults) {
			var here string
			homes := map[string]string{} // by the Client Identifier of a publisher
			atListener(f, func(_ *server.Server, listener string) { here = listener })
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) { homes[se.ID] = here }
			f.RetainedFound = func(found []*server.Message) (local []*server.Message) {
				for _, m := range found {
					if home, known := homes[m.Publisher]; home == here || !known {
						local = append(local, m)
					}
				}
				return local
			}
		},
	},
	{
		Name: "sessions-listeners-apart", Shows: Hook,
		About:  "The same Client Identifier is a different client at each listener.",
		Breaks: []string{"v311/MQTT-3.1.2-4", "v311/MQTT-3.1.4-2", "v5/MQTT-3.1.2-5", "v5/MQTT-3.1.4-3"},
		apply: func(f *faults) {
			var here string
			homes := map[string]string{} // where each Client Identifier was first used
			atListener(f, func(_ *server.Server, listener string) { here = listener })
			f.Connect = func(p *packet.Connect) *packet.Connect {
				if home, known := homes[p.ClientID]; !known || p.ClientID == "" {
					homes[p.ClientID] = here
				} else if home != here {
					p.ClientID += "@" + here
				}
				return p
			}
		},
	},
}
