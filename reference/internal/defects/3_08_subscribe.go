package defects

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// subscribeDefects break sections 3.8.1 to 3.8.3, SUBSCRIBE.
var subscribeDefects = []Defect{
	{
		Name: "subscribe-flags-ignored", Shows: Run,
		About:  "The flag bits of SUBSCRIBE are not checked.",
		Breaks: []string{"v311/MQTT-3.8.1-1", "v5/MQTT-3.8.1-1"},
		apply:  tolerate(packet.RuleSubscribeFlags),
	},
	{
		Name: "subscribe-utf8-unchecked", Shows: Run,
		About:  "An ill-formed Topic Filter in SUBSCRIBE is accepted.",
		Breaks: []string{"v311/MQTT-3.8.3-1", "v311/MQTT-1.5.3-1", "v5/MQTT-3.8.3-1", "v5/MQTT-1.5.4-1"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleSubscribeUTF8] = true
			f.Tolerated[packet.RuleSubscribeSurrogate] = true
			f.AcceptsBadFilter = func(_ string, err error) bool { return errors.Is(err, topic.ErrUTF8) }
		},
	},
	{
		Name: "subscribe-empty-accepted", Shows: Run,
		About:  "A SUBSCRIBE without a Topic Filter is answered.",
		Breaks: []string{"v311/MQTT-3.8.3-3", "v5/MQTT-3.8.3-2"},
		apply:  tolerate(packet.RuleSubscribeEmpty),
	},
	{
		Name: "subscribe-qos-3-accepted", Shows: Run,
		About:  "QoS 3 in a SUBSCRIBE is treated as 2.",
		Breaks: []string{"v311/MQTT-3.8.3-4", "v5/3.8.3.1-maximum-qos-3"},
		apply:  tolerate(packet.RuleSubscribeQoS3),
	},
	{
		Name: "subscribe-reserved-ignored", Shows: Run,
		About:  "The reserved bits of the Subscription Options are not checked.",
		Breaks: []string{"v311/MQTT-3.8.3-4", "v5/MQTT-3.8.3-5"},
		apply:  tolerate(packet.RuleSubscribeBits),
	},
	{
		Name: "wildcards-granted-unsupported", Shows: Hook,
		About:  "Wildcard subscriptions are granted although the server does not support them.",
		Breaks: []string{"v311/MQTT-3.8.3-2", "v5/3.2.2.3.11-wildcard-not-supported"},
		apply:  func(f *faults) { f.IgnoresWildcardAvailable = true },
	},
	{
		Name: "retain-handling-lasting", Shows: Run,
		About:  "A subscription with Retain Handling 2 gets no message that is retained later.",
		Breaks: []string{"v5/3.8.3.1-retain-handling-only-at-subscribe"},
		apply: func(f *faults) {
			unwanted := map[string]bool{}
			f.Subscriptions = func(asked []packet.Subscription) []packet.Subscription {
				for _, sub := range asked {
					unwanted[sub.Filter] = sub.RetainHandling == 2
				}
				return asked
			}
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for se, x := range found {
					if m.Retain && slices.ContainsFunc(x.Subs, func(sub *server.Subscription) bool {
						return unwanted[sub.Filter]
					}) {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "no-local-ignored", Shows: Run,
		About:  "No Local has no effect.",
		Breaks: []string{"v5/MQTT-3.8.3-3"},
		apply:  func(f *faults) { f.NoLocal = func(*server.Subscription, *server.Message, bool) bool { return false } },
	},
	{
		Name: "no-local-forgotten-in-queue", Shows: Run,
		About:  "No Local has no effect on queued messages.",
		Breaks: []string{"v5/3.8.3.1-no-local-client-id-not-connection"},
		apply: func(f *faults) {
			f.NoLocal = func(sub *server.Subscription, _ *server.Message, own bool) bool {
				c := sub.Session.Conn
				return own && (c == nil || c.WindowOpen())
			}
		},
	},
	{
		Name: "no-local-lost-on-resume", Shows: Run,
		About:  "No Local is lost when the Session is resumed.",
		Breaks: []string{"v5/MQTT-3.8.3-3"},
		apply:  resumeWith(func(sub *server.Subscription) { sub.NoLocal = false }),
	},
	{
		Name: "retain-handling-3-accepted", Shows: Warn,
		About:  "Retain Handling 3 is accepted.",
		Breaks: []string{"v5/3.8.3.1-retain-handling-3"},
		apply:  tolerate(packet.RuleRetainHandling3),
	},
	{
		Name: "shared-no-local-accepted", Shows: Warn,
		About:  "A Shared Subscription with No Local is granted.",
		Breaks: []string{"v5/MQTT-3.8.3-4"},
		apply:  func(f *faults) { f.AcceptsSharedNoLocal = true },
	},
	{
		Name: "subscribe-user-property-once", Shows: Run,
		About:  "A SUBSCRIBE with several User Properties is refused.",
		Breaks: []string{"v5/3.8.2.1.3-user-property-repeats"},
		apply: userPropertyOnce(func(p packet.Packet) []packet.UserProperty {
			if sub, ok := p.(*packet.Subscribe); ok {
				return sub.Properties.UserProperties
			}
			return nil
		}),
	},
	{
		Name: "identifier-of-first-filter", Shows: Run,
		About:  "The Subscription Identifier applies only to the first filter of a SUBSCRIBE.",
		Breaks: []string{"v5/3.8.2.1.2-subscription-id-all-filters"},
		apply: func(f *faults) {
			f.SubscriptionID = func(_ *server.Session, i int, _ string, identifier uint32) uint32 {
				if i > 0 {
					return 0
				}
				return identifier
			}
		},
	},
	{
		Name: "subscribe-identifier-twice", Shows: Warn,
		About:  "A SUBSCRIBE with two Subscription Identifiers is accepted.",
		Breaks: []string{"v5/3.8.2.1.2-subscribe-subscription-identifier-twice"},
		apply:  tolerate(packet.RuleSubscribeSubscriptionIdentifierTwice),
	},
	{
		Name: "subscribe-identifier-0", Shows: Warn,
		About:  "Subscription Identifier 0 in a SUBSCRIBE is treated as none.",
		Breaks: []string{"v5/3.8.2.1.2-subscription-id-zero"},
		apply:  tolerate(packet.RuleSubscribeSubscriptionIDZero),
	},
	{
		Name: "wildcards-refused", Shows: Warn,
		About:  "Filters with wildcards are refused in MQTT 3.1.1.",
		Breaks: []string{"v311/3.8.3-wildcards"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				asked, ok := p.(*packet.Subscribe)
				for i := 0; ok && !c.IsV5() && i < len(asked.Subscriptions); i++ {
					if strings.ContainsAny(asked.Subscriptions[i].Filter, "+#") {
						asked.Subscriptions[i].Filter = "#not granted"
					}
				}
				return p
			}
		},
	},
	{
		Name: "no-local-late", Shows: Run,
		About:  "No Local has no effect on the first message after SUBSCRIBE.",
		Breaks: []string{"v5/MQTT-3.8.3-3"},
		apply: func(f *faults) {
			seen := map[*server.Subscription]bool{}
			f.NoLocal = func(sub *server.Subscription, _ *server.Message, own bool) bool {
				later := seen[sub]
				seen[sub] = true
				return later && own
			}
		},
	},
	{
		Name: "no-local-not-for-requests", Shows: Run,
		About:  "No Local has no effect on a message with a Response Topic.",
		Breaks: []string{"v5/MQTT-3.8.3-3"},
		apply: func(f *faults) {
			f.NoLocal = func(_ *server.Subscription, m *server.Message, own bool) bool {
				return m.Properties.ResponseTopic == nil && own
			}
		},
	},
	{
		Name: "largest-identifier-refused", Shows: Run,
		About:  "The largest Subscription Identifier is refused.",
		Breaks: []string{"v5/3.8.2.1.2-subscription-id-range"},
		apply: func(f *faults) {
			f.Incoming = func(s *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if sub, ok := p.(*packet.Subscribe); ok &&
					slices.Contains(sub.Properties.SubscriptionIdentifiers, 268435455) {
					s.Fail(c, packet.ProtocolError, "the Subscription Identifier is too large")
					return nil
				}
				return p
			}
		},
	},
	{
		Name: "no-local-copy-beside", Shows: Run,
		About: "A client with a second matching subscription also gets a copy of its own message for the one with No " +
			"Local.",
		Breaks: []string{"v5/MQTT-3.8.3-3"},
		apply: func(f *faults) {
			beside := map[uint64]bool{} // the messages
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for se, x := range found {
					if se.ID == m.Publisher && len(x.Subs) > 1 {
						beside[m.Serial] = true
					}
				}
			}
			f.NoLocal = func(_ *server.Subscription, m *server.Message, own bool) bool { return own && !beside[m.Serial] }
			f.SplitsOverlap = func(subs []*server.Subscription) bool {
				return slices.ContainsFunc(subs, func(sub *server.Subscription) bool { return sub.NoLocal })
			}
		},
	},
	{
		Name: "empty-last-filter-ignored", Shows: Run,
		About:  "An empty Topic Filter without options at the end of a SUBSCRIBE is ignored.",
		Breaks: []string{"v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields"},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				rest, found := bytes.CutSuffix(body, []byte{0, 0})
				if !found || packet.Type(first>>4) != packet.SUBSCRIBE {
					return false
				}
				decoder := packet.Decoder{Version: c.WireVersion(), From: packet.FromClient}
				if _, err := decoder.Decode(first, rest); err != nil {
					return false
				}
				s.Process(c, first, rest)
				return true
			}
		},
	},
}
