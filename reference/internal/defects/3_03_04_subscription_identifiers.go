package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// subscriptionIdentifierDefects break the rules of section 3.3.4 on Subscription Identifiers.
var subscriptionIdentifierDefects = []Defect{
	{
		Name: "identifier-only-at-qos-1", Shows: Run,
		About:  "A message published at QoS 0 or 2 has no Subscription Identifier.",
		Breaks: []string{"v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				if m.QoS != 1 {
					return nil
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "identifier-not-at-qos-1", Shows: Run,
		About: "A message published at QoS 1 has no Subscription Identifier.",
		Breaks: []string{
			"v5/MQTT-3.3.4-3", "v5/MQTT-3.3.4-4", "v5/3.3.4-subscription-id-same-value", "v5/MQTT-3.3.4-5",
			"v5/3.3.4-subscription-id-shared",
		},
		apply: func(f *faults) {
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				if m.QoS == 1 {
					return nil
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "identifier-not-on-retained", Shows: Run,
		About:  "A retained message has no Subscription Identifier.",
		Breaks: []string{"v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				if m.Retain {
					return nil
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "identifier-of-first-match", Shows: Run,
		About:  "Only the Subscription Identifier of the first of several overlapping subscriptions is sent.",
		Breaks: []string{"v5/MQTT-3.3.4-4", "v5/MQTT-3.3.4-3", "v5/3.3.4-subscription-id-same-value"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				ids := server.Identifiers(subs)
				return ids[:min(1, len(ids))]
			}
		},
	},
	{
		Name: "identifiers-merged", Shows: Run,
		About:  "Equal Subscription Identifiers are sent once.",
		Breaks: []string{"v5/3.3.4-subscription-id-same-value"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				ids := server.Identifiers(subs)
				slices.Sort(ids)
				return slices.Compact(ids)
			}
		},
	},
	{
		Name: "identifiers-on-first-copy", Shows: Run,
		About:  "The first of several copies has the Subscription Identifiers of all.",
		Breaks: []string{"v5/MQTT-3.3.4-5", "v5/3.3.4-subscription-id-same-value", "v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			f.SplitsOverlap = func([]*server.Subscription) bool { return true }
			f.identifiers = func(_ *server.Message, subs, all []*server.Subscription) []uint32 {
				if subs[0] != all[0] {
					return nil
				}
				return server.Identifiers(all)
			}
		},
	},
	{
		Name: "identifier-made-up", Shows: Run,
		About:  "A Subscription Identifier is invented for an overlapping subscription that has none.",
		Breaks: []string{"v5/3.3.4-subscription-id-foreign"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, all []*server.Subscription) []uint32 {
				ids := server.Identifiers(subs)
				if len(all) > 1 && len(ids) < len(subs) {
					ids = append(ids, 268435455)
				}
				return ids
			}
		},
	},
	{
		Name: "identifier-of-session", Shows: Run,
		About:  "A subscription without an identifier gets the smallest one in its Session.",
		Breaks: []string{"v5/3.3.4-subscription-id-foreign"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, all []*server.Subscription) []uint32 {
				ids := server.Identifiers(subs)
				if len(all) > 1 || len(ids) > 0 {
					return ids
				}
				var held []*server.Subscription
				for _, sub := range subs[0].Session.Subs {
					held = append(held, sub)
				}
				if ids = server.Identifiers(held); len(ids) > 0 {
					ids = []uint32{slices.Min(ids)}
				}
				return ids
			}
		},
	},
	{
		Name: "publish-identifier-accepted", Shows: Warn,
		About:  "A Subscription Identifier in a client's PUBLISH is accepted and removed.",
		Breaks: []string{"v5/MQTT-3.3.4-6"},
		apply:  tolerate(packet.RulePublishSubscriptionID),
	},
	{
		Name: "publish-identifier-forwarded", Shows: Run,
		About:  "A Subscription Identifier in a client's PUBLISH is forwarded.",
		Breaks: []string{"v5/3.3.4-subscription-id-foreign", "v5/MQTT-3.3.4-6"},
		apply: func(f *faults) {
			f.Tolerated[packet.RulePublishSubscriptionID] = true
			f.forwarded = func(ps *packet.Properties) packet.Properties {
				kept := server.ForwardedProperties(ps)
				kept.SubscriptionIdentifiers = ps.SubscriptionIdentifiers
				return kept
			}
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				return append(server.Identifiers(subs), m.Properties.SubscriptionIdentifiers...)
			}
		},
	},
	{
		Name: "share-identifier-of-first", Shows: Run,
		About:  "All members get the Subscription Identifier of the first.",
		Breaks: []string{"v5/3.3.4-subscription-id-shared"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				if sh := subs[0].Share; sh != nil {
					return server.Identifiers(sh.Members[:1])
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "share-without-identifier", Shows: Run,
		About:  "Messages from a Shared Subscription have no Subscription Identifier.",
		Breaks: []string{"v5/3.3.4-subscription-id-shared", "v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				if subs[0].Share != nil {
					return nil
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "share-identifiers-with-plain", Shows: Run,
		About: "A client with a non-shared subscription gets all identifiers with that copy, and none with its shared " +
			"copies.",
		Breaks: []string{"v5/MQTT-3.3.4-5"},
		apply: func(f *faults) {
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				se := subs[0].Session
				if !hasPlain(se, m) {
					return server.Identifiers(subs)
				}
				if subs[0].Share != nil {
					return nil
				}
				for _, sub := range se.Subs {
					if sub.Share != nil && topic.Match(sub.Match, m.Topic) {
						subs = append(slices.Clone(subs), sub)
					}
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "share-redelivered-with-identifier", Shows: Run,
		About:  "A message redelivered to another member keeps the first member's Subscription Identifier.",
		Breaks: []string{"v5/3.3.4-subscription-id-shared"},
		apply: func(f *faults) {
			left := map[uint64][]uint32{}
			f.Redelivers = func(d *server.Delivery, _ bool) bool {
				if d.QoS == 2 && d.Sent {
					return false
				}
				left[d.Message.Serial] = d.SubIDs
				return true
			}
			f.identifiers = func(m *server.Message, subs, _ []*server.Subscription) []uint32 {
				if own := server.Identifiers(subs); len(own) > 0 {
					return own
				}
				return left[m.Serial]
			}
		},
	},
	{
		Name: "identifiers-for-5-only", Shows: Run, HarmsOthers: true,
		About:  "A message from an MQTT 3.1.1 client is sent without Subscription Identifiers.",
		Breaks: []string{"v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			old := false
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				old = !c.IsV5()
				return p
			}
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				if old {
					return nil
				}
				return server.Identifiers(subs)
			}
		},
	},
	{
		Name: "queued-will-without-identifier", Shows: Run,
		About:  "A will that is queued for an offline client has no Subscription Identifier.",
		Breaks: []string{"v5/3.8.4-subscription-ids-in-session", "v5/MQTT-3.3.4-3"},
		apply: func(f *faults) {
			isWill := leftAsWill(f)
			f.DropsOffline = func(d *server.Delivery) bool {
				if isWill(d.Message) {
					d.SubIDs = nil
				}
				return false
			}
		},
	},
}
