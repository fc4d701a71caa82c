package defects

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// publishHeaderDefects break section 3.3.2, PUBLISH Variable Header, where no narrower file applies.
var publishHeaderDefects = []Defect{
	{
		Name: "topic-wildcard-accepted", Shows: Run,
		About:  "A Topic Name with a wildcard is accepted and forwarded.",
		Breaks: []string{"v311/MQTT-3.3.2-2", "v311/MQTT-4.7.1-1", "v5/MQTT-3.3.2-2", "v5/MQTT-4.7.0-1"},
		apply:  tolerate(packet.RuleTopicWild),
	},
	{
		Name: "identifier-of-two-bytes", Shows: Run,
		About: "A Subscription Identifier is truncated to 16 bits.",
		Breaks: []string{
			"v5/3.3.2.3.8-subscription-id-zero", "v5/3.8.2.1.2-subscription-id-range",
			"v5/3.3.4-subscription-id-foreign",
		},
		apply: func(f *faults) {
			f.SubscriptionID = func(_ *server.Session, _ int, _ string, identifier uint32) uint32 {
				return identifier & 0xffff
			}
		},
	},
	{
		Name: "payload-format-dropped", Shows: Run,
		About:  "The Payload Format Indicator is not forwarded.",
		Breaks: []string{"v5/MQTT-3.3.2-4", "v5/3.1.3.2-will-properties-forwarded"},
		apply:  forwards(func(ps *packet.Properties) { ps.PayloadFormatIndicator = nil }),
	},
	{
		Name: "payload-format-guessed", Shows: Run,
		About:  "Payload Format Indicator 1 is added to messages that do not have it.",
		Breaks: []string{"v5/MQTT-3.3.2-4"},
		apply:  forwards(func(ps *packet.Properties) { one := byte(1); ps.PayloadFormatIndicator = &one }),
	},
	{
		Name: "response-topic-cleaned", Shows: Run,
		About:  "Empty levels and trailing spaces are stripped from the Response Topic.",
		Breaks: []string{"v5/MQTT-3.3.2-15", "v5/3.1.3.2-will-properties-forwarded"},
		apply: forwards(func(ps *packet.Properties) {
			ps.ResponseTopic = mapped(ps.ResponseTopic, func(s string) string {
				return strings.TrimRight(strings.ReplaceAll(s, "//", "/"), " /")
			})
		}),
	},
	{
		Name: "correlation-data-as-text", Shows: Run,
		About:  "Correlation Data is forwarded as text.",
		Breaks: []string{"v5/MQTT-3.3.2-16", "v5/3.1.3.2-will-properties-forwarded"},
		apply: forwards(func(ps *packet.Properties) {
			if ps.CorrelationData != nil {
				ps.CorrelationData = bytes.ToValidUTF8(ps.CorrelationData, []byte("\ufffd"))
			}
		}),
	},
	{
		Name: "content-type-lower-case", Shows: Run,
		About:  "The Content Type is converted to lower case.",
		Breaks: []string{"v5/MQTT-3.3.2-20", "v5/3.1.3.2-will-properties-forwarded"},
		apply:  forwards(func(ps *packet.Properties) { ps.ContentType = mapped(ps.ContentType, strings.ToLower) }),
	},
	{
		Name: "empty-properties-dropped", Shows: Run,
		About:  "Properties with an empty value are not forwarded.",
		Breaks: []string{"v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-20"},
		apply: forwards(func(ps *packet.Properties) {
			if len(ps.CorrelationData) == 0 {
				ps.CorrelationData = nil
			}
			if ps.ContentType != nil && *ps.ContentType == "" {
				ps.ContentType = nil
			}
		}),
	},
	{
		Name: "user-properties-by-name", Shows: Run,
		About:  "Only the last of several User Properties with the same name is forwarded.",
		Breaks: []string{"v5/MQTT-3.3.2-17", "v5/3.1.3.2-will-properties-forwarded"},
		apply: forwards(func(ps *packet.Properties) {
			var kept []packet.UserProperty
			for i, p := range ps.UserProperties {
				if !slices.ContainsFunc(ps.UserProperties[i+1:], func(x packet.UserProperty) bool {
					return x.Name == p.Name
				}) {
					kept = append(kept, p)
				}
			}
			ps.UserProperties = kept
		}),
	},
	{
		Name: "user-properties-sorted", Shows: Run,
		About:  "User Properties are forwarded sorted by name.",
		Breaks: []string{"v5/MQTT-3.3.2-18", "v5/MQTT-3.1.3-10"},
		apply: forwards(func(ps *packet.Properties) {
			ps.UserProperties = slices.Clone(ps.UserProperties)
			slices.SortStableFunc(ps.UserProperties, func(a, b packet.UserProperty) int {
				return cmp.Compare(a.Name, b.Name)
			})
		}),
	},
	{
		Name: "queued-properties-lost", Shows: Run,
		About: "A message is queued for an offline client without its properties.",
		Breaks: []string{
			"v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-20",
		},
		apply: func(f *faults) {
			f.DropsOffline = func(d *server.Delivery) bool { d.Message = bare(d.Message); return false }
		},
	},
	{
		Name: "resent-properties-lost", Shows: Run,
		About: "Retransmitted messages lose the publisher's properties.",
		Breaks: []string{
			"v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-20",
		},
		apply: sends(func(c *server.Conn, p *packet.Publish) {
			if p.Dup {
				expiry, ids, alias := p.Properties.MessageExpiryInterval, p.Properties.SubscriptionIdentifiers,
					p.Properties.TopicAlias
				p.Properties = packet.Properties{
					MessageExpiryInterval: expiry, SubscriptionIdentifiers: ids, TopicAlias: alias,
				}
			}
		}),
	},
	{
		Name: "response-topic-wildcard-accepted", Shows: Warn,
		About:  "A Response Topic with a wildcard is accepted.",
		Breaks: []string{"v5/MQTT-3.3.2-14"},
		apply:  tolerate(packet.RuleResponseTopic),
	},
	{
		Name: "payload-format-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with two Payload Format Indicators is accepted.",
		Breaks: []string{"v5/3.3.2.3.2-publish-payload-format-indicator-twice"},
		apply:  tolerate(packet.RulePublishPayloadFormatIndicatorTwice),
	},
	{
		Name: "response-topic-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with two Response Topics is accepted.",
		Breaks: []string{"v5/3.3.2.3.5-publish-response-topic-twice"},
		apply:  tolerate(packet.RulePublishResponseTopicTwice),
	},
	{
		Name: "correlation-data-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with Correlation Data twice is accepted.",
		Breaks: []string{"v5/3.3.2.3.6-publish-correlation-data-twice"},
		apply:  tolerate(packet.RulePublishCorrelationDataTwice),
	},
	{
		Name: "content-type-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with two Content Types is accepted.",
		Breaks: []string{"v5/3.3.2.3.9-publish-content-type-twice"},
		apply:  tolerate(packet.RulePublishContentTypeTwice),
	},
	{
		Name: "payload-format-value-unchecked", Shows: Warn,
		About:  "Any value of the Payload Format Indicator in a PUBLISH is accepted.",
		Breaks: []string{"v5/3.3.2.3.2-payload-format-value"},
		apply:  tolerate(packet.RulePublishPayloadFormatValue),
	},
	{
		Name: "problem-information-strips-user-properties", Shows: Run,
		About:  "A client that set Request Problem Information to 0 gets messages without their User Properties.",
		Breaks: []string{"v5/MQTT-3.3.2-17"},
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if m, ok := p.(*packet.Publish); ok && !c.ProblemInfo {
					m.Properties.UserProperties = nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "resent-properties-twice", Shows: Run,
		About: "A retransmitted message has its Content Type, Response Topic and Correlation Data twice.",
		Breaks: []string{
			"v5/3.3.2.3.9-publish-content-type-twice", "v5/3.3.2.3.5-publish-response-topic-twice",
			"v5/3.3.2.3.6-publish-correlation-data-twice", "v5/MQTT-3.3.2-20", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16",
		},
		apply: repeats(func(p *packet.Publish) (more []byte) {
			text := func(id byte, s string) {
				more = append(append(more, id, byte(len(s)>>8), byte(len(s))), s...)
			}
			if ps := p.Properties; p.Dup {
				if ps.ContentType != nil {
					text(0x03, *ps.ContentType)
				}
				if ps.ResponseTopic != nil {
					text(0x08, *ps.ResponseTopic)
				}
				if ps.CorrelationData != nil {
					text(0x09, string(ps.CorrelationData))
				}
			}
			return more
		}),
	},
	{
		Name: "no-identifier-sent-as-0", Shows: Run,
		About:  "An overlapping subscription without a Subscription Identifier is reported with the identifier 0.",
		Breaks: []string{"v5/3.3.2.3.8-subscription-id-zero", "v5/3.3.4-subscription-id-foreign"},
		apply: func(f *faults) {
			f.identifiers = func(_ *server.Message, subs, _ []*server.Subscription) []uint32 {
				ids := server.Identifiers(subs)
				if len(ids) > 0 && len(ids) < len(subs) {
					ids = append(ids, 0)
				}
				return ids
			}
		},
	},
	{
		Name: "qos2-properties-lost", Shows: Run,
		About: "A message at QoS 2 loses the publisher's properties.",
		Breaks: []string{
			"v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-20",
		},
		apply: func(f *faults) {
			f.DropsMessage = func(m *server.Message) bool {
				if m.QoS == 2 {
					m.Properties = packet.Properties{}
				}
				return false
			}
		},
	},
	{
		Name: "qos0-user-properties-lost", Shows: Run,
		About:  "A message at QoS 0 loses the publisher's User Properties.",
		Breaks: []string{"v5/MQTT-3.3.2-17"},
		apply: func(f *faults) {
			f.DropsMessage = func(m *server.Message) bool {
				if m.QoS == 0 {
					m.Properties.UserProperties = nil
				}
				return false
			}
		},
	},
	{
		Name: "filter-covers-levels-below", Shows: Run,
		About: "A filter without wildcards also matches all levels below.",
		Breaks: []string{
			"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3", "v311/4.7.3-leading-trailing-slash",
			"v5/4.7.3-leading-trailing-slash",
		},
		apply: alsoMatch(func(filter, name string) bool { return !wild(filter) && strings.HasPrefix(name, filter+"/") }),
	},
	{
		Name: "response-topic-dropped", Shows: Run,
		About:  "The Response Topic is not forwarded.",
		Breaks: []string{"v5/MQTT-3.3.2-15", "v5/3.1.3.2-will-properties-forwarded", "v5/4.10-request-response"},
		apply: func(f *faults) {
			f.forwarded = func(ps *packet.Properties) packet.Properties {
				kept := server.ForwardedProperties(ps)
				kept.ResponseTopic = nil
				return kept
			}
		},
	},
	{
		Name: "twice-found-by-value", Shows: Warn,
		About: "A duplicate property in PUBLISH is detected only if its first value is neither zero nor empty.",
		Breaks: []string{
			"v5/3.3.2.3.9-publish-content-type-twice", "v5/3.3.2.3.3-publish-message-expiry-interval-twice",
			"v5/3.3.2.3.2-publish-payload-format-indicator-twice", "v5/3.3.2.3.6-publish-correlation-data-twice",
			"v5/3.3.2.3.4-publish-topic-alias-twice", "v5/3.3.2.3.5-publish-response-topic-twice",
		},
		apply: func(f *faults) {
			f.Frame = func(s *server.Server, c *server.Conn, first byte, body []byte) bool {
				at := afterString(body, 0)
				if first&6 != 0 {
					at += 2
				}
				return packet.Type(first>>4) == packet.PUBLISH && c.IsV5() &&
					overlooksTwins(s, c, first, body, at, emptySizes{0x01: 1, 0x02: 4, 0x03: 2, 0x08: 2, 0x09: 2, 0x23: 2})
			}
		},
	},
	{
		Name: "queued-pairs-reversed", Shows: Run,
		About:  "The User Properties of a queued message are sent in reverse order.",
		Breaks: []string{"v5/MQTT-3.3.2-18", "v5/MQTT-3.1.3-10"},
		apply: along(queuedPath, func(_ *server.Message, p *packet.Publish) {
			p.Properties.UserProperties = slices.Clone(p.Properties.UserProperties)
			slices.Reverse(p.Properties.UserProperties)
		}),
	},
	{
		Name: "shared-without-response-topic", Shows: Run,
		About:  "The Response Topic does not reach the members of a Shared Subscription.",
		Breaks: []string{"v5/MQTT-3.3.2-15"},
		apply:  along(sharedPath, func(_ *server.Message, p *packet.Publish) { p.Properties.ResponseTopic = nil }),
	},
	{
		Name: "shared-without-correlation", Shows: Run,
		About:  "The Correlation Data do not reach the members of a Shared Subscription.",
		Breaks: []string{"v5/MQTT-3.3.2-16"},
		apply:  along(sharedPath, func(_ *server.Message, p *packet.Publish) { p.Properties.CorrelationData = nil }),
	},
	{
		Name: "shared-without-content-type", Shows: Run,
		About:  "The Content Type does not reach the members of a Shared Subscription.",
		Breaks: []string{"v5/MQTT-3.3.2-20"},
		apply:  along(sharedPath, func(_ *server.Message, p *packet.Publish) { p.Properties.ContentType = nil }),
	},
}

// forwards makes a defect of changing what travels with a message.
func forwards(change func(ps *packet.Properties)) func(*faults) {
	return func(f *faults) {
		f.forwarded = func(ps *packet.Properties) packet.Properties {
			sent := server.ForwardedProperties(ps)
			change(&sent)
			return sent
		}
	}
}

// mapped changes a text where there is one.
func mapped(s *string, change func(string) string) *string {
	if s == nil {
		return nil
	}
	changed := change(*s)
	return &changed
}
