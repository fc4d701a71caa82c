package defects

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// subscribeActionDefects break section 3.8.4, SUBSCRIBE Actions.
var subscribeActionDefects = []Defect{
	{
		Name: "equal-qos-changed", Shows: Run,
		About: "A message with the payload \"text\" is delivered at another QoS if its QoS equals that of the " +
			"subscription.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.deliveredQoS = func(m *server.Message, granted byte) byte {
				if m.QoS == granted && string(m.Payload) == "message" {
					return [3]byte{1, 0, 1}[m.QoS]
				}
				return min(m.QoS, granted)
			}
		},
	},
	{
		Name: "suback-missing", Shows: Run,
		About:  "The second SUBSCRIBE of a client gets no SUBACK.",
		Breaks: []string{"v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"},
		apply:  func(f *faults) { f.OmitsSuback = func(p *packet.Subscribe) bool { return p.ID == 12 } },
	},
	{
		Name: "suback-id-swapped", Shows: Run,
		About:  "SUBACK has the bytes of its identifier swapped.",
		Breaks: []string{"v311/MQTT-3.8.4-2", "v311/MQTT-2.3.1-7", "v5/MQTT-3.8.4-2", "v5/MQTT-2.2.1-6"},
		apply:  func(f *faults) { f.subackID = swapBytes },
	},
	{
		Name: "suback-one-code", Shows: Run,
		About:  "SUBACK has one code however many filters there are.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-6", "v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			f.subackCodes = func(codes []packet.ReasonCode) []packet.ReasonCode { return codes[:min(1, len(codes))] }
		},
	},
	{
		Name: "suback-too-much", Shows: Run,
		About:  "A subscription at QoS 1 is granted QoS 2.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"},
		apply: func(f *faults) {
			f.GrantedQoS = func(asked, granted byte) byte {
				if asked == 1 {
					return 2
				}
				return granted
			}
		},
	},
	{
		Name: "subscribe-third-ignored", Shows: Run,
		About:  "The third filter of a SUBSCRIBE is replaced by a copy of the second.",
		Breaks: []string{"v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				if len(asked) != 3 {
					return asked
				}
				return []packet.Subscription{asked[0], asked[1], asked[1]}
			}
		},
	},
	{
		Name: "only-first-filter-subscribed", Shows: Run,
		About:  "All filters of a SUBSCRIBE are granted, but only the first gets new messages.",
		Breaks: []string{"v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			type filterOf struct{ client, filter string }
			ignored := map[filterOf]bool{}
			f.SubscriptionID = func(se *server.Session, index int, filter string, id uint32) uint32 {
				ignored[filterOf{se.ID, filter}] = index > 0
				return id
			}
			f.matched = func(_ *server.Server, _ *server.Message, found map[*server.Session]*server.Match) {
				for se, x := range found {
					x.Subs = slices.DeleteFunc(x.Subs, func(sub *server.Subscription) bool { return ignored[filterOf{se.ID, sub.Filter}] })
				}
			}
		},
	},
	{
		Name: "delivered-at-qos-0", Shows: Run,
		About: "A connected client gets every message at QoS 0, also a retained one, whatever was granted.",
		Breaks: []string{
			"v311/MQTT-3.8.4-6", "v311/MQTT-3.3.1-5", "v311/MQTT-3.3.5-1", "v5/MQTT-3.8.4-8", "v5/MQTT-3.3.4-2", "v5/MQTT-4.8.2-3",
		},
		apply: func(f *faults) {
			f.Delivery = func(d *server.Delivery, _ []*server.Subscription) {
				if d.Subs[0].Session.Conn != nil {
					d.QoS = 0
				}
			}
		},
	},
	{
		Name: "delivered-at-granted-qos", Shows: Run,
		About:  "A message is delivered at the granted QoS, even if it was published at a lower one.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply:  func(f *faults) { f.deliveredQoS = func(_ *server.Message, granted byte) byte { return granted } },
	},
	{
		Name: "retained-at-granted-qos", Shows: Run,
		About:  "A retained message is delivered at the granted QoS, even if it was published at a lower one.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.retainedQoS = func(_ *server.Message, sub *server.Subscription) byte { return sub.QoS }
		},
	},
	{
		Name: "delivered-at-published-qos", Shows: Run,
		About:  "A message is delivered at the QoS it was published with, even if a lower one was granted.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v5/MQTT-4.8.2-3"},
		apply:  func(f *faults) { f.deliveredQoS = func(m *server.Message, _ byte) byte { return m.QoS } },
	},
	{
		Name: "granted-qos-lost-on-resume", Shows: Run,
		About:  "A subscription has QoS 2 when the Session is resumed.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply:  resumeWith(func(sub *server.Subscription) { sub.QoS = 2 }),
	},
	{
		Name: "identifier-survives-subscription", Shows: Run,
		About: "A SUBSCRIBE without a Subscription Identifier inherits the one that the client last used for that " +
			"filter.",
		Breaks: []string{"v5/3.8.4-subscription-ids-removed"},
		apply: func(f *faults) {
			kept := map[string]uint32{}
			f.SubscriptionID = func(se *server.Session, _ int, filter string, identifier uint32) uint32 {
				at := se.ID + "\x00" + filter
				if identifier == 0 {
					return kept[at]
				}
				kept[at] = identifier
				return identifier
			}
		},
	},
	{
		Name: "identifier-lost-on-resume", Shows: Run,
		About:  "Subscription Identifiers are lost when the Session is resumed.",
		Breaks: []string{"v5/3.8.4-subscription-ids-in-session"},
		apply:  resumeWith(func(sub *server.Subscription) { sub.Identifier = 0 }),
	},
	{
		Name: "resent-identifier-alternates", Shows: Run,
		About:  "A retransmitted message has the new Subscription Identifier, and then the old one again.",
		Breaks: []string{"v5/3.8.4-subscription-id-no-revert"},
		apply: func(f *faults) {
			times, first := map[*server.Delivery]int{}, map[*server.Delivery][]uint32{}
			f.resentIdentifiers = func(se *server.Session, d *server.Delivery) []uint32 {
				times[d]++
				if times[d] == 1 {
					first[d] = d.SubIDs
				}
				if times[d]%2 == 1 {
					return server.CurrentIdentifiers(se, d)
				}
				return first[d]
			}
		},
	},
	{
		Name: "refused-filter-delivers", Shows: Hook,
		About:  "An unauthorized filter is refused in SUBACK, but its messages are delivered, also to a wider filter.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7", "v311/4.7.3-selective-authorization", "v5/3.9.3-suback-code-87"},
		apply: func(f *faults) {
			f.IgnoresReadPermissions = true
			asked := map[*server.Conn][]packet.Subscription{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p, ok := p.(*packet.Subscribe); ok {
					asked[c] = p.Subscriptions
				}
				return p
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p, ok := p.(*packet.Suback); ok && c.Session.User != nil {
					for i, sub := range asked[c] {
						if server.MatchesAny(c.Session.User.DeniedSubscribe, sub.Filter) {
							p.Codes[i] = packet.UnspecifiedError
						}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "wildcard-reads-denied", Shows: Hook,
		About:  "Access rules apply only to the filter of a SUBSCRIBE, so a wider filter reads a denied topic.",
		Breaks: []string{"v311/4.7.3-selective-authorization", "v5/3.9.3-suback-code-87"},
		apply:  func(f *faults) { f.DeliversDenied = true },
	},
	{
		Name: "denied-filter-gets-retained", Shows: Hook,
		About:  "A filter that is refused as not authorized gets its retained messages.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"},
		apply: afterRefusal(func(s *server.Server, sub *server.Subscription) (more []packet.Packet) {
			user := sub.Session.User
			if user == nil || !server.MatchesAny(user.DeniedSubscribe, sub.Filter) {
				return nil
			}
			sub.Session.User = nil
			defer func() { sub.Session.User = user }()
			for _, d := range s.RetainedFor(sub) {
				more = append(more, &packet.Publish{Topic: d.Message.Topic, Payload: d.Message.Payload, Retain: true})
			}
			return more
		}),
	},
	{
		Name: "refused-filter-gets-retained", Shows: Run,
		About:  "A filter that is refused in SUBACK, even an invalid one, gets the retained messages that it seems to match.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"},
		apply: afterRefusal(func(s *server.Server, sub *server.Subscription) (more []packet.Packet) {
			for _, d := range s.RetainedFor(sub) {
				more = append(more, &packet.Publish{Topic: d.Message.Topic, Payload: d.Message.Payload, Retain: true})
			}
			return more
		}),
	},
	{
		Name: "invalid-filter-delivers", Shows: Run,
		About:  "A filter with a level after # is refused in SUBACK, but subscribed to without that level.",
		Breaks: []string{"v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"},
		apply: afterRefusal(func(s *server.Server, sub *server.Subscription) []packet.Packet {
			if before, _, found := strings.Cut(sub.Filter, "/#/"); found && sub.Session.Subs[sub.Filter] == nil {
				sub.Match = before + "/#"
				s.AddSubscription(sub.Session, sub, "")
			}
			return nil
		}),
	},
	{
		Name: "share-gets-retained", Shows: Run,
		About:  "A Session that joins a group gets the retained messages.",
		Breaks: []string{"v5/3.8.4-no-retained-for-shared-new", "v5/3.8.4-no-retained-for-shared-existing"},
		apply:  func(f *faults) { f.SendsRetainedToShared = true },
	},
	{
		Name: "share-refusal-undoes", Shows: Run,
		About:  "A refused filter also removes the other filters of its SUBSCRIBE, although SUBACK grants them.",
		Breaks: []string{"v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			asked := map[*server.Conn]*packet.Subscribe{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if p, ok := p.(*packet.Subscribe); ok {
					asked[c] = p
				}
				return p
			}
			f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p, ok := p.(*packet.Suback); ok && slices.Max(p.Codes) >= packet.UnspecifiedError {
					for _, one := range asked[c].Subscriptions {
						if sub := c.Session.Subs[one.Filter]; sub != nil {
							s.RemoveSubscription(c.Session, sub)
						}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "largest-subacks-dropped", Shows: Run,
		About:  "A SUBACK or UNSUBACK of exactly the client's Maximum Packet Size is not sent.",
		Breaks: []string{"v5/MQTT-3.8.4-1", "v5/MQTT-3.10.4-4"},
		apply: func(f *faults) {
			f.CountedSize = func(p packet.Packet, size int) int {
				if kind := p.Type(); kind == packet.SUBACK || kind == packet.UNSUBACK {
					return size + 1
				}
				return size
			}
		},
	},
	{
		Name: "qos2-released-plain", Shows: Run,
		About:  "A QoS 2 message whose PUBREL arrives on a later connection is forwarded at QoS 0 and not retained.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v311/MQTT-3.3.1-5", "v5/MQTT-3.3.1-5"},
		apply: func(f *faults) {
			publishedAtQoS2(func(s *server.Server, c *server.Conn, p *packet.Publish) packet.Packet {
				if c.Session.Pending[p.ID] || s.DeniedPublish(c.Session.User, p.Topic) {
					return p
				}
				if !s.ResolveAlias(c, p) || !s.WithinAnnounced(c, p) || !s.WithinReceiveMaximum(c, p) {
					return nil
				}
				c.Session.Pending[p.ID], c.Incoming[p.ID] = true, true
				c.Session.Held[p.ID] = &server.Message{
					Topic: p.Topic, Payload: p.Payload, QoS: 2, Retain: p.Retain, Publisher: c.Session.ID,
					Properties: server.ForwardedProperties(&p.Properties), Expiry: p.Properties.MessageExpiryInterval,
					Arrived: s.Now,
				}
				s.Send(c, &packet.Ack{Kind: packet.PUBREC, ID: p.ID})
				return nil
			})(f)
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				for _, m := range se.Held {
					m.QoS, m.Retain = 0, false
				}
			}
		},
	},
	{
		Name: "retained-at-stored-qos", Shows: Run,
		About:  "A retained message is delivered at its own QoS, whatever was granted.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply:  func(f *faults) { f.retainedQoS = func(m *server.Message, _ *server.Subscription) byte { return m.QoS } },
	},
	{
		Name: "retained-at-stored-qos-by-wildcard", Shows: Run,
		About:  "A retained message is delivered at its own QoS to a filter with wildcards.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.retainedQoS = func(m *server.Message, sub *server.Subscription) byte {
				if wild(sub.Match) {
					return m.QoS
				}
				return min(m.QoS, sub.QoS)
			}
		},
	},
	{
		Name: "resent-at-published-qos", Shows: Run,
		About:  "A message is retransmitted at its published QoS instead of the granted one.",
		Breaks: []string{"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8"},
		apply: func(f *faults) {
			f.Publication = func(_ *server.Server, d *server.Delivery, p *packet.Publish) {
				if d.QoS > 0 && d.Sent {
					p.QoS = d.Message.QoS
				}
			}
		},
	},
	{
		Name: "retained-for-later-filters", Shows: Run,
		About:  "The retained messages for one filter of a SUBSCRIBE are sent again for each later filter that has none.",
		Breaks: []string{"v311/MQTT-3.8.4-4", "v5/MQTT-3.8.4-5"},
		apply: func(f *faults) {
			var last []*server.Message
			first := map[*server.Message]server.Delivery{}
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				last = nil
				return asked
			}
			f.RetainedFound = func(found []*server.Message) []*server.Message {
				if len(found) > 0 {
					last = found
					clear(first)
				}
				return last
			}
			f.Delivery = func(d *server.Delivery, _ []*server.Subscription) {
				if earlier, again := first[d.Message]; d.OnSubscribe && again {
					*d = earlier
				} else if d.OnSubscribe {
					first[d.Message] = *d
				}
			}
		},
	},
	{
		Name: "qos-capped-by-last-filter", Shows: Run,
		About: "No filter of a SUBSCRIBE delivers above the QoS of the last one, although SUBACK grants more.",
		Breaks: []string{
			"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v311/MQTT-3.1.2-5", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1",
		},
		apply: func(f *faults) {
			var asked []packet.Subscription
			f.Subscriptions = func(list []packet.Subscription) []packet.Subscription {
				asked = list
				return list
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p.Type() == packet.SUBACK {
					for _, one := range asked {
						if sub := c.Session.Subs[one.Filter]; sub != nil {
							sub.QoS = min(sub.QoS, asked[len(asked)-1].QoS)
						}
					}
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "non-ascii-filter-closes", Shows: Run,
		About:  "A Topic Filter with a character outside ASCII closes a connection of MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-3.8.4-1"},
		apply: closesOnFilter(func(_ *server.Server, c *server.Conn, filter string) bool {
			return !c.IsV5() && utf8.RuneCountInString(filter) < len(filter)
		}),
	},
}

// afterRefusal makes a defect of acting on each filter that SUBACK refuses. The packets that act
// returns follow the SUBACK.
func afterRefusal(act func(*server.Server, *server.Subscription) []packet.Packet) func(*faults) {
	return func(f *faults) {
		var asked []packet.Subscription // in the SUBSCRIBE that is being handled
		f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
			if p, ok := p.(*packet.Subscribe); ok {
				asked = p.Subscriptions
			}
			return p
		}
		f.Outgoing = func(s *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
			out := []packet.Packet{p}
			if p, ok := p.(*packet.Suback); ok && len(p.Codes) == len(asked) {
				for i, one := range asked {
					if p.Codes[i] >= packet.UnspecifiedError {
						out = append(out, act(s, &server.Subscription{Session: c.Session, Filter: one.Filter, Match: one.Filter})...)
					}
				}
			}
			return out
		}
	}
}
