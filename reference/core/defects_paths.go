package core

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// pathDefects are faults on one of the ways in which a message comes to a
// subscriber, where the others are in order.
var pathDefects = []Defect{
	{"retained-expiry-not-reduced", []string{"v5/MQTT-3.3.2-6"}, "What is retained comes with the Message Expiry Interval that it was published with.", Run,
		along(welcomePath, wholeExpiry)},
	{"queued-expiry-not-reduced", []string{"v5/MQTT-3.3.2-6"}, "What waited for an absent client comes with the Message Expiry Interval that it was published with.", Run,
		along(queuedPath, wholeExpiry)},
	{"will-expiry-not-reduced", []string{"v5/MQTT-3.3.2-6"}, "A will that was retained or has waited comes with the Message Expiry Interval that it was left with.", Run,
		along(willPath, wholeExpiry)},
	{"shared-expiry-not-reduced", []string{"v5/MQTT-3.3.2-6"}, "What waited in a shared subscription comes with the Message Expiry Interval that it was published with.", Run,
		along(sharedPath, wholeExpiry)},
	{"retained-will-outlives", []string{"v5/3.3.1.3-retained-message-expiry"}, "A will is retained for a minute at least, whatever its Message Expiry Interval is.", Run,
		func(r *rules) {
			will := leftAsWill(r)
			r.store = func(s *Server, m *message) {
				if will(m) && m.expiry != nil {
					longer, seconds := *m, max(*m.expiry, 60)
					longer.expiry = &seconds
					m = &longer
				}
				s.retained.set(m)
			}
		}},
	{"empty-will-deletes-nothing", []string{"v311/MQTT-3.3.1-10", "v5/MQTT-3.3.1-6"}, "A will with Will Retain 1 and no payload leaves the retained message in place.", Run,
		func(r *rules) {
			will := leftAsWill(r)
			r.seesEmpty = func(s *Server, m *message) {
				if !will(m) {
					s.retained.delete(m.topic)
				}
			}
		}},
	{"will-overlap-lowest-qos", []string{"v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2"}, "Of overlapping subscriptions only that with the lowest QoS gets a will.", Run,
		func(r *rules) {
			will := leftAsWill(r)
			r.matched = func(_ *Server, m *message, found map[*session]*match) {
				for _, x := range found {
					if will(m) {
						x.subs = []*subscription{slices.MinFunc(x.subs, func(a, b *subscription) int { return cmp.Compare(a.qos, b.qos) })}
					}
				}
			}
		}},
	{"retained-any-size", []string{"v5/MQTT-3.1.2-24"}, "The client's Maximum Packet Size is not looked at for retained messages.", Run,
		anySizeAlong(welcomePath)},
	{"queued-any-size", []string{"v5/MQTT-3.1.2-24"}, "The client's Maximum Packet Size is not looked at for what waited for it.", Run,
		anySizeAlong(queuedPath)},
	{"resent-any-size", []string{"v5/MQTT-3.1.2-24"}, "The client's Maximum Packet Size is not looked at for what is sent again.", Run,
		anySizeAlong(resentPath)},
	{"retained-largest-dropped", []string{"v5/MQTT-3.3.1-9"}, "A retained message of exactly the client's Maximum Packet Size is not sent.", Run,
		miscountedAlong(welcomePath, 1)},
	{"queued-largest-dropped", []string{"v5/MQTT-4.5.0-1"}, "What waited for a client is discarded if it is of exactly its Maximum Packet Size.", Run,
		miscountedAlong(queuedPath, 1)},
	{"resent-largest-dropped", []string{"v5/MQTT-4.4.0-1"}, "A message of exactly the client's Maximum Packet Size is not sent again.", Run,
		miscountedAlong(resentPath, 1)},
	{"will-largest-dropped", []string{"v5/MQTT-4.5.0-1"}, "A will of exactly the client's Maximum Packet Size is discarded.", Run,
		miscountedAlong(willPath, 1)},
	{"will-beyond-window", []string{"v5/MQTT-3.3.4-9"}, "Wills are sent whatever the Receive Maximum of the client.", Run,
		anyNumberAlong(willPath)},
	{"old-publisher-beyond-window", []string{"v5/MQTT-3.3.4-9"}, "What a client of MQTT 3.1.1 has published is sent whatever the Receive Maximum of the subscriber.", Run,
		anyNumberAlong(by311)},
	{"queued-pairs-reversed", []string{"v5/MQTT-3.3.2-18"}, "The User Properties of what waited for an absent client come in reverse.", Run,
		along(queuedPath, func(_ *message, p *packet.Publish) {
			p.Properties.UserProperties = slices.Clone(p.Properties.UserProperties)
			slices.Reverse(p.Properties.UserProperties)
		})},
	{"shared-without-response-topic", []string{"v5/MQTT-3.3.2-15"}, "The Response Topic does not reach the members of a shared subscription.", Run,
		along(sharedPath, func(_ *message, p *packet.Publish) { p.Properties.ResponseTopic = nil })},
	{"shared-without-correlation", []string{"v5/MQTT-3.3.2-16"}, "The Correlation Data do not reach the members of a shared subscription.", Run,
		along(sharedPath, func(_ *message, p *packet.Publish) { p.Properties.CorrelationData = nil })},
	{"shared-without-content-type", []string{"v5/MQTT-3.3.2-20"}, "The Content Type does not reach the members of a shared subscription.", Run,
		along(sharedPath, func(_ *message, p *packet.Publish) { p.Properties.ContentType = nil })},
	{"queued-retain-kept", []string{"v311/MQTT-3.3.1-9", "v5/MQTT-3.3.1-12"}, "What waited for an absent client has the RETAIN flag that it was published with.", Run,
		along(queuedPath, func(m *message, p *packet.Publish) { p.Retain = m.retain })},
	{"expiry-for-5-only", []string{"v5/3.3.1.3-retained-message-expiry", "v5/MQTT-3.3.2-5"}, "Messages do not expire for clients of MQTT 3.1.1.", Run,
		func(r *rules) {
			r.attached = func(_ *Server, se *session, _ bool) { r.expiresMessages = se.conn.five() }
			r.incoming = func(_ *Server, c *conn, p packet.Packet) packet.Packet {
				r.expiresMessages = c.five()
				return p
			}
		}},
	{"no-local-copy-beside", []string{"v5/MQTT-3.8.3-3"}, "A client with a second subscription that matches gets a copy of its own message for the one with No Local.", Run,
		func(r *rules) {
			beside := map[uint64]bool{} // the messages
			r.matched = func(_ *Server, m *message, found map[*session]*match) {
				for se, x := range found {
					if se.id == m.publisher && len(x.subs) > 1 {
						beside[m.serial] = true
					}
				}
			}
			r.local = func(sub *subscription, m *message) bool { return local(sub, m) && !beside[m.serial] }
			r.overlapCopies = func(each bool, subs []*subscription) [][]*subscription {
				silent := slices.ContainsFunc(subs, func(sub *subscription) bool { return sub.noLocal })
				return overlapCopies(each || silent, subs)
			}
		}},
	{"replacing-drops-queue", []string{"v5/MQTT-3.8.4-4"}, "What waits for a client is lost when it replaces a subscription.", Run,
		replaceWith(func(old, _ *subscription) {
			o := &old.session.outbox
			o.queue, o.queueBytes, o.queued0 = nil, 0, 0
		})},
}

// A way tells whether a delivery takes it; made once for each server, it may
// watch what becomes of deliveries.
type way func(r *rules) func(d *delivery) bool

func welcomePath(*rules) func(*delivery) bool { return func(d *delivery) bool { return d.welcome } }

func resentPath(*rules) func(*delivery) bool { return func(d *delivery) bool { return d.sent } }

func sharedPath(*rules) func(*delivery) bool {
	return func(d *delivery) bool { return d.share != nil }
}

func queuedPath(r *rules) func(*delivery) bool {
	waited := map[*delivery]bool{}
	r.storesOffline = func(d *delivery) bool {
		waited[d] = true
		return true
	}
	return func(d *delivery) bool { return waited[d] }
}

func willPath(r *rules) func(*delivery) bool {
	will := leftAsWill(r)
	return func(d *delivery) bool { return will(d.message) }
}

// leftAsWill tells of messages whether their publisher has left a will on their topic.
func leftAsWill(r *rules) func(m *message) bool {
	left := map[[2]string]bool{}
	r.storedWill = func(_ *session, w *will) *will {
		left[[2]string{w.message.publisher, w.message.topic}] = true
		return w
	}
	return func(m *message) bool { return left[[2]string{m.publisher, m.topic}] }
}

// along makes a defect of changing the PUBLISH of each delivery that takes a way.
func along(w way, change func(m *message, p *packet.Publish)) func(*rules) {
	return func(r *rules) {
		takes := w(r)
		r.formed = func(d *delivery, p *packet.Publish) {
			if takes(d) {
				change(d.message, p)
			}
		}
	}
}

// anySizeAlong makes a defect of sending what takes a way whatever the client's
// Maximum Packet Size is.
func anySizeAlong(w way) func(*rules) {
	return func(r *rules) {
		exempt := map[*packet.Publish]bool{}
		along(w, func(_ *message, p *packet.Publish) { exempt[p] = true })(r)
		r.honoursPacketSize = func(p packet.Packet) bool {
			m, ok := p.(*packet.Publish)
			return !ok || !exempt[m]
		}
	}
}

// miscountedAlong makes a defect of taking what takes a way for some bytes larger than it is.
func miscountedAlong(w way, more int) func(*rules) {
	return func(r *rules) {
		wrong := map[packet.Packet]bool{}
		along(w, func(_ *message, p *packet.Publish) { wrong[p] = true })(r)
		r.countedSize = func(p packet.Packet, size int) int {
			if wrong[p] {
				return size + more
			}
			return size
		}
	}
}

// anyNumberAlong makes a defect of sending what takes a way whatever the client's
// Receive Maximum is.
func anyNumberAlong(w way) func(*rules) {
	return func(r *rules) {
		takes := w(r)
		r.honoursReceiveMaximum = func(d *delivery) bool { return !takes(d) }
	}
}

func wholeExpiry(m *message, p *packet.Publish) { p.Properties.MessageExpiryInterval = m.expiry }
