package core

import (
	"bytes"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// wayDefects are faults that a message meets on one way only, or that depend on how its
// publisher sent it.
var wayDefects = []Defect{
	{"queued-has-dup", []string{"v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"}, "What waited for an absent client comes with DUP 1.", Run,
		along(queuedPath, func(_ *message, p *packet.Publish) { p.Dup = p.QoS > 0 })},
	{"retained-has-dup", []string{"v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3"}, "A retained message has the DUP flag that it was published with.", Run,
		along(welcomePath, keptDup)},
	{"shared-has-dup", []string{"v5/MQTT-3.3.1-3"}, "A message for a Shared Subscription has the DUP flag that it was published with.", Run,
		along(sharedPath, keptDup)},
	{"retained-not-resent", []string{"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1"}, "A retained message that the client has not acknowledged is not sent again.", Run,
		func(r *rules) { r.resends = func(_ *conn, d *delivery) bool { return !d.welcome } }},
	{"resent-at-published-qos", []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"}, "What is sent again has the QoS of its publication.", Run,
		func(r *rules) {
			r.formed = func(d *delivery, p *packet.Publish) {
				if d.qos > 0 && d.sent {
					p.QoS = d.message.qos
				}
			}
		}},
	{"queued-as-text", []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v311/7.1.1-packet-format", "v5/7.1.1-packet-format"}, "In a payload that waits for an absent client, bytes that are no UTF-8 become question marks.", Run, along(queuedPath, asText)},
	{"retained-as-text", []string{"v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5", "v311/7.1.1-packet-format", "v5/7.1.1-packet-format"}, "In a payload that is retained, bytes that are no UTF-8 become question marks.", Run, along(welcomePath, asText)},
	{"queue-qos2-lifo", []string{"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5"}, "What waits at QoS 2 is sent last in first out.", Run,
		func(r *rules) {
			r.nextInQueue = func(queue []*delivery) int {
				if last := len(queue) - 1; queue[last].qos == 2 && queue[0].qos == 2 {
					return last
				}
				return 0
			}
		}},
	{"qos0-hundredth-twice", []string{"v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"}, "Each hundredth message at QoS 0 on a connection is sent twice.", Warn,
		func(r *rules) {
			written := map[*conn]int{}
			r.outgoing = func(_ *Server, c *conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.QoS == 0 {
					if written[c]++; written[c]%100 == 0 {
						return []packet.Packet{p, p}
					}
				}
				return []packet.Packet{p}
			}
		}},
	{"clean-session-kept-on-drop", []string{"v311/MQTT-3.1.2-6"}, "A clean Session of MQTT 3.1.1 outlives a connection that is dropped.", Run,
		func(r *rules) {
			old := map[*session]bool{}
			r.attached = func(_ *Server, se *session, _ bool) { old[se] = !se.conn.five() }
			r.detached = func(_ *Server, se *session, why ending) {
				if why == dropped && se.expiry == 0 && old[se] {
					se.expiry = neverExpires
				}
			}
		}},
	{"made-again-at-once-lost", []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, "A SUBSCRIBE that comes in one piece with an UNSUBSCRIBE is answered, and leaves the client without subscriptions.", Run,
		func(r *rules) {
			ended := map[*conn]time.Time{}
			r.incoming = func(s *Server, c *conn, p packet.Packet) packet.Packet {
				if _, ok := p.(*packet.Unsubscribe); ok {
					ended[c] = s.now
				}
				return p
			}
			r.outgoing = func(s *Server, c *conn, p packet.Packet) []packet.Packet {
				if _, ok := p.(*packet.Suback); ok && ended[c].Equal(s.now) {
					for _, sub := range c.session.subs {
						s.removeSubscription(c.session, sub)
					}
				}
				return []packet.Packet{p}
			}
		}},
	{"queued-by-exact-filter-only", []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, "For an absent client nothing waits that a wildcard matches.", Run,
		func(r *rules) {
			r.storesOffline = func(d *delivery) bool { return !strings.ContainsAny(d.subs[0].filter, "+#") }
		}},
	{"resumed-asks-in-vain", []string{"v311/MQTT-3.8.4-3", "v5/MQTT-3.8.4-4"}, "Who asks for a filter again after it has resumed its Session gets no retained message.", Run,
		func(r *rules) {
			back := map[*session]bool{}
			r.attached = func(_ *Server, se *session, resumed bool) { back[se] = resumed }
			r.incoming = func(_ *Server, c *conn, p packet.Packet) packet.Packet {
				if p, ok := p.(*packet.Subscribe); ok && back[c.session] {
					for i, asked := range p.Subscriptions {
						if c.session.subs[asked.Filter] != nil {
							p.Subscriptions[i].RetainHandling = 2
						}
					}
				}
				return p
			}
		}},
	{"dup-first-resend-only", []string{"v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1"}, "What is sent again has DUP 1 the first time only.", Run,
		func(r *rules) {
			times := map[*delivery]int{}
			r.dup = func(d *delivery) bool {
				times[d]++
				return d.qos > 0 && times[d] == 2
			}
		}},
	{"will-not-queued", []string{"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, "Nothing waits for absent clients on a topic that a will was left for.", Run,
		func(r *rules) {
			wills := map[string]bool{} // by topic
			r.storedWill = func(_ *session, w *will) *will {
				wills[w.message.topic] = true
				return w
			}
			r.storesOffline = func(d *delivery) bool { return !wills[d.message.topic] }
		}},

	{"aliased-not-queued", []string{"v5/3.3.2.3.4-alias-set-and-use"}, "What is published by Topic Alias does not wait for clients that are away.", Run,
		func(r *rules) {
			aliased := sentSo(r, byAlias)
			r.storesOffline = func(d *delivery) bool { return !aliased(d.message) }
		}},
	{"aliased-not-shared", []string{"v5/3.3.2.3.4-alias-set-and-use"}, "What is published by Topic Alias comes to no Shared Subscription.", Run,
		func(r *rules) {
			aliased := sentSo(r, byAlias)
			r.sharedTakers = func(_ *Server, _ *share, m *message, chosen []*subscription) []*subscription {
				if aliased(m) {
					return nil
				}
				return chosen
			}
		}},
	{"aliased-not-to-311", []string{"v5/3.3.2.3.4-alias-set-and-use"}, "What is published by Topic Alias comes to no client of MQTT 3.1.1.", Run,
		func(r *rules) {
			aliased := sentSo(r, byAlias)
			r.matched = func(_ *Server, m *message, found map[*session]*match) {
				for se := range found {
					if aliased(m) && se.conn != nil && !se.conn.five() {
						delete(found, se)
					}
				}
			}
		}},
	{"size-as-published", []string{"v5/MQTT-3.1.2-24"}, "A message from a client of MQTT 3.1.1 is measured without the Property Length that it gets.", Run,
		miscountedAlong(by311, -1)},
	{"expiry-given-to-311", []string{"v5/3.3.2.3.3-no-expiry"}, "Messages of clients of MQTT 3.1.1 get a Message Expiry Interval.", Warn,
		along(by311, func(_ *message, p *packet.Publish) {
			day := uint32(86400)
			p.Properties.MessageExpiryInterval = &day
		})},
}

func keptDup(m *message, p *packet.Publish) { p.Dup = p.Dup || m.dup && p.QoS > 0 }

func asText(_ *message, p *packet.Publish) { p.Payload = bytes.ToValidUTF8(p.Payload, []byte("?")) }

// byAlias tells whether a PUBLISH has a Topic Alias in the place of its Topic Name.
func byAlias(_ *conn, p packet.Packet) bool {
	m, ok := p.(*packet.Publish)
	return ok && m.Topic == ""
}

// sentSo tells of messages whether the packet that brought them was of some kind.
func sentSo(r *rules, is func(c *conn, p packet.Packet) bool) func(m *message) bool {
	last, so := false, map[*message]bool{}
	r.incoming = func(_ *Server, c *conn, p packet.Packet) packet.Packet {
		last = is(c, p)
		return p
	}
	r.accepts = func(m *message) bool {
		so[m], last = last, false // a will comes without a PUBLISH
		return true
	}
	return func(m *message) bool { return so[m] }
}

// by311 is the way of messages that a client of MQTT 3.1.1 has published.
func by311(r *rules) func(*delivery) bool {
	old := sentSo(r, func(c *conn, p packet.Packet) bool {
		_, ok := p.(*packet.Publish)
		return ok && !c.five()
	})
	return func(d *delivery) bool { return old(d.message) }
}
