package core

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// fieldStateDefects are faults that brokers have in what they keep from one
// connection, or one packet, to the next.
var fieldStateDefects = []Defect{
	{"takeover-keeps-clean-session", []string{"v311/MQTT-3.1.2-6", "v5/MQTT-4.1.0-2"}, "A Session that ends with its connection goes on when that is taken over.", Run,
		func(r *rules) {
			r.takesOver = func(old *conn) bool {
				if old.session.expiry == 0 {
					old.session.expiry = neverExpires
				}
				return true
			}
		}},
	{"will-called-off-comes-later", []string{"v5/MQTT-3.1.3-9"}, "A will that the client has called off by its return is published at the end of that connection.", Run,
		func(r *rules) {
			stored, owed := map[*session]*will{}, map[*session]*will{}
			r.storedWill = func(se *session, w *will) *will {
				stored[se] = w
				return w
			}
			r.attached = func(s *Server, se *session, resumed bool) {
				if w := stored[se]; resumed && w != nil && s.now.Sub(se.ended) < s.seconds(float64(w.delay)) {
					owed[se] = w
				}
				delete(stored, se)
			}
			r.detached = func(s *Server, se *session, why ending) {
				if why == disconnected {
					delete(stored, se)
				}
				if w := owed[se]; w != nil {
					delete(owed, se)
					se.will = w
					s.publishWill(se)
				}
			}
		}},
	{"delayed-will-not-retained", []string{"v5/MQTT-3.1.2-15"}, "A will that is put off is not retained.", Run,
		func(r *rules) {
			r.storedWill = func(_ *session, w *will) *will {
				w.message.retain = w.message.retain && w.delay == 0
				return w
			}
		}},
	{"equal-filters-lowest", []string{"v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"}, "Of two equal filters in one SUBSCRIBE that with the lower QoS holds.", Run,
		func(r *rules) {
			times := map[string]int{}
			r.subscribed = func(asked []packet.Subscription) []packet.Subscription {
				clear(times)
				for _, sub := range asked {
					times[sub.Filter]++
				}
				return asked
			}
			r.replaces = func(_ *Server, old, sub *subscription) bool { return times[sub.filter] < 2 || sub.qos < old.qos }
		}},
	{"dollar-publish-unanswered", []string{"v311/MQTT-3.3.5-2", "v5/MQTT-3.3.4-1"}, "A PUBLISH to a topic that begins with $ is thrown away without an answer.", Run,
		func(r *rules) {
			r.incoming = func(_ *Server, _ *conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && strings.HasPrefix(m.Topic, "$") {
					return nil
				}
				return p
			}
		}},
	{"deaf-after-large-answer", []string{"v5/MQTT-3.12.4-1"}, "Once a SUBACK was too large for a client nothing that it sends is read.", Run,
		func(r *rules) {
			var asking *conn
			deaf := map[*conn]bool{}
			r.incoming = func(_ *Server, c *conn, p packet.Packet) packet.Packet {
				asking = c
				if deaf[c] {
					return nil
				}
				return p
			}
			r.countedSize = func(p packet.Packet, size int) int {
				if _, ok := p.(*packet.Suback); ok && asking != nil && size > int(asking.maxPacket) {
					deaf[asking] = true
				}
				return size
			}
		}},
	{"expired-keeps-its-quota", []string{"v5/MQTT-4.5.0-1"}, "A delivery at QoS 1 that has expired takes from the send quota when its client is back, and is not sent.", Run,
		func(r *rules) {
			var server *Server
			r.attached = func(s *Server, _ *session, _ bool) { server = s }
			r.resends = func(c *conn, d *delivery) bool {
				if d.qos == 1 && server.expired(d.message) {
					c.inFlight++
					return false
				}
				return true
			}
		}},
	{"heir-gets-identifier", []string{"v5/3.3.4-subscription-id-shared"}, "What another member of a share left open comes with the identifier of that one.", Run,
		func(r *rules) {
			left := map[uint64][]uint32{}
			r.handsOn = func(d *delivery) bool {
				if d.qos == 2 && d.sent {
					return false
				}
				left[d.message.serial] = d.subIDs
				return true
			}
			r.identifiers = func(m *message, subs, _ []*subscription) []uint32 {
				if own := identifiers(subs); len(own) > 0 {
					return own
				}
				return left[m.serial]
			}
		}},
	{"identifiers-for-5-only", []string{"v5/MQTT-3.3.4-3"}, "A message from a client of MQTT 3.1.1 comes without Subscription Identifiers.", Run,
		func(r *rules) {
			old := false
			r.incoming = func(_ *Server, c *conn, p packet.Packet) packet.Packet {
				old = !c.five()
				return p
			}
			r.identifiers = func(_ *message, subs, _ []*subscription) []uint32 {
				if old {
					return nil
				}
				return identifiers(subs)
			}
		}},
	{"resent-ids-from-1", []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"}, "What is sent again has Packet Identifiers from 1 on.", Run,
		func(r *rules) {
			r.attached = func(_ *Server, se *session, _ bool) {
				next, byID := uint16(0), map[uint16]*delivery{}
				for _, d := range se.open {
					if !d.finished {
						next++
						d.id = next
						byID[next] = d
					}
				}
				se.byID = byID
			}
		}},
}
