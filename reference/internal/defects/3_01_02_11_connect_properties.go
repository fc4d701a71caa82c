package defects

import (
	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectPropertyDefects break section 3.1.2.11, CONNECT Properties, where no narrower file applies.
var connectPropertyDefects = []Defect{
	{
		Name: "response-information-unasked", Shows: Run,
		About:  "Response Information is sent to clients that did not request it.",
		Breaks: []string{"v5/MQTT-3.1.2-28"},
		apply: func(f *faults) {
			f.Announced = func(ps *packet.Properties) {
				if text := "answers"; ps.ResponseInformation == nil {
					ps.ResponseInformation = &text
				}
			}
		},
	},
	{
		Name: "connect-receive-maximum-twice-accepted", Shows: Warn,
		About:  "A CONNECT with two Receive Maximums is accepted.",
		Breaks: []string{"v5/3.1.2.11.3-connect-receive-maximum-twice"},
		apply:  tolerate(packet.RuleConnectReceiveMaximumTwice),
	},
	{
		Name: "connect-alias-maximum-twice-accepted", Shows: Warn,
		About:  "A CONNECT with two Topic Alias Maximums is accepted.",
		Breaks: []string{"v5/3.1.2.11.5-connect-topic-alias-maximum-twice"},
		apply:  tolerate(packet.RuleConnectTopicAliasMaximumTwice),
	},
	{
		Name: "connect-response-request-twice-accepted", Shows: Warn,
		About:  "A CONNECT with Request Response Information twice is accepted.",
		Breaks: []string{"v5/3.1.2.11.6-connect-request-response-information-twice"},
		apply:  tolerate(packet.RuleConnectRequestResponseInformationTwice),
	},
	{
		Name: "connect-problem-request-twice-accepted", Shows: Warn,
		About:  "A CONNECT with Request Problem Information twice is accepted.",
		Breaks: []string{"v5/3.1.2.11.7-connect-request-problem-information-twice"},
		apply:  tolerate(packet.RuleConnectRequestProblemInformationTwice),
	},
	{
		Name: "connect-receive-maximum-zero-accepted", Shows: Warn,
		About:  "A CONNECT with the Receive Maximum 0 is accepted.",
		Breaks: []string{"v5/3.1.2.11.3-receive-maximum-zero"},
		apply:  tolerate(packet.RuleConnectReceiveMaximumZero),
	},
	{
		Name: "response-request-2-accepted", Shows: Warn,
		About:  "The Request Response Information 2 is accepted.",
		Breaks: []string{"v5/3.1.2.11.6-request-response-information-value"},
		apply:  tolerate(packet.RuleRequestResponseInformationValue),
	},
	{
		Name: "problem-request-2-accepted", Shows: Warn,
		About:  "The Request Problem Information 2 is accepted.",
		Breaks: []string{"v5/3.1.2.11.7-request-problem-information-value"},
		apply:  tolerate(packet.RuleRequestProblemInformationValue),
	},
	{
		Name: "repeated-user-property-refused", Shows: Run,
		About:  "A CONNECT in which the name of a User Property appears twice is refused.",
		Breaks: []string{"v5/3.1.2.11.8-user-property-repeats"},
		apply: func(f *faults) {
			f.Admission = refusing(func(_ *server.Server, _ *server.Conn, p *packet.Connect) (server.Refusal, bool) {
				seen := map[string]bool{}
				for _, u := range p.Properties.UserProperties {
					if seen[u.Name] {
						return server.Refusal{V5: packet.ProtocolError, Text: "a User Property stands twice"}, true
					}
					seen[u.Name] = true
				}
				return server.Refusal{}, false
			})
		},
	},
	{
		Name: "connect-method-twice-accepted", Shows: Warn,
		About:  "A CONNECT with two Authentication Methods is accepted.",
		Breaks: []string{"v5/3.1.2.11.9-connect-authentication-method-twice"},
		apply:  tolerate(packet.RuleConnectAuthenticationMethodTwice),
	},
	{
		Name: "connect-data-twice-accepted", Shows: Warn,
		About:  "A CONNECT with Authentication Data twice is accepted.",
		Breaks: []string{"v5/3.1.2.11.10-connect-authentication-data-twice"},
		apply:  tolerate(packet.RuleConnectAuthenticationDataTwice),
	},
	{
		Name: "connect-data-alone-accepted", Shows: Warn,
		About:  "A CONNECT with Authentication Data but no Authentication Method is accepted.",
		Breaks: []string{"v5/3.1.2.11.10-data-without-method"},
		apply:  tolerate(packet.RuleAuthData),
	},
	{
		Name: "alias-forwarded", Shows: Run,
		About:  "The Topic Alias of the publisher is forwarded to subscribers.",
		Breaks: []string{"v5/MQTT-3.1.2-27"},
		apply: func(f *faults) {
			f.forwarded = func(ps *packet.Properties) packet.Properties {
				all := server.ForwardedProperties(ps)
				all.TopicAlias = ps.TopicAlias
				return all
			}
		},
	},
	{
		Name: "aliases-unasked", Shows: Run,
		About:  "A client that allows no Topic Aliases is sent one.",
		Breaks: []string{"v5/MQTT-3.1.2-27", "v5/3.1.2.11.5-topic-alias-maximum-default"},
		apply:  func(f *faults) { f.aliasesGiven = func(maximum uint16) uint16 { return max(1, maximum) } },
	},
	{
		Name: "one-alias-too-many", Shows: Run,
		About:  "A client is sent one Topic Alias more than its Topic Alias Maximum.",
		Breaks: []string{"v5/MQTT-3.1.2-26", "v5/MQTT-3.3.2-11"},
		apply: func(f *faults) {
			f.aliasesGiven = func(maximum uint16) uint16 { return maximum + min(maximum, 1) }
		},
	},
	{
		Name: "problems-unasked", Shows: Run,
		About: "A client that set Request Problem Information to 0 gets problem information in every response except " +
			"AUTH.",
		Breaks: []string{"v5/MQTT-3.1.2-29"},
		apply:  func(f *faults) { f.IgnoresProblemInfo = notAuth },
	},
	{
		Name: "illegal-first-value-overwritten", Shows: Warn,
		About: "An invalid zero or empty property in CONNECT or SUBSCRIBE is accepted if the property appears a second " +
			"time.",
		Breaks: []string{
			"v5/3.1.2.11.3-connect-receive-maximum-twice", "v5/3.1.2.11.4-connect-maximum-packet-size-twice",
			"v5/3.1.3.2.6-will-response-topic-twice", "v5/3.8.2.1.2-subscribe-subscription-identifier-twice",
		},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				const level, flags, properties, willFlag = 6, 7, 10, 0x04 // of CONNECT
				switch kind := packet.Type(first >> 4); {
				case kind == packet.SUBSCRIBE && c.IsV5():
					return overlooksTwins(s, c, first, body, 2, emptySizes{0x0b: 1})
				case kind == packet.CONNECT && len(body) > properties && body[level] == 5:
					will := afterString(body, properties+1+int(body[properties]))
					return overlooksTwins(s, c, first, body, properties, emptySizes{0x21: 2, 0x27: 4}) ||
						body[flags]&willFlag != 0 && overlooksTwins(s, c, first, body, will, emptySizes{0x08: 2})
				}
				return false
			}
		},
	},
}
