package defects

import (
	"encoding/binary"
	"errors"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// topicDefects break section 4.7, Topic Names and Topic Filters.
var topicDefects = []Defect{
	{
		Name: "empty-topic-accepted", Shows: Warn,
		About:  "An empty Topic Name is accepted.",
		Breaks: []string{"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1", "v5/3.3.2.1-empty-topic-no-alias"},
		apply:  tolerate(packet.RuleTopicEmpty),
	},
	{
		Name: "subscribe-nul-accepted", Shows: Run,
		About:  "U+0000 in a Topic Filter of SUBSCRIBE is accepted.",
		Breaks: []string{"v311/MQTT-4.7.3-2", "v311/MQTT-1.5.3-2", "v5/MQTT-4.7.3-2", "v5/MQTT-1.5.4-2"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleSubscribeNUL] = true
			f.AcceptsBadFilter = func(_ string, err error) bool { return errors.Is(err, topic.ErrUTF8) }
		},
	},
	{
		Name: "empty-filter-accepted", Shows: Warn,
		About:  "An empty Topic Filter is granted.",
		Breaks: []string{"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1"},
		apply: func(f *faults) {
			f.Tolerated[packet.RuleFilterEmpty] = true
			f.AcceptsBadFilter = func(_ string, err error) bool { return errors.Is(err, topic.ErrEmpty) }
		},
	},
	{
		Name: "hash-anywhere", Shows: Warn,
		About:  "A filter with a misplaced # is granted.",
		Breaks: []string{"v311/MQTT-4.7.1-2", "v5/MQTT-4.7.1-1", "v5/MQTT-4.8.2-2"},
		apply:  takeFilters(topic.ErrHash),
	},
	{
		Name: "plus-anywhere", Shows: Warn,
		About:  "A filter with a misplaced + is granted.",
		Breaks: []string{"v311/MQTT-4.7.1-3", "v5/MQTT-4.7.1-2", "v5/MQTT-4.8.2-2"},
		apply:  takeFilters(topic.ErrPlus),
	},
	{
		Name: "share-topic-matched", Shows: Run,
		About:  "Filters that begin with a wildcard match Topic Names that begin with $share.",
		Breaks: rootWildcardKeys,
		apply: alsoMatch(func(filter, name string) bool {
			return strings.HasPrefix(name, "$share/") && matchedWithDollar(filter, name)
		}),
	},
	{
		Name: "unsubscribe-nul-accepted", Shows: Run,
		About:  "U+0000 in a Topic Filter of UNSUBSCRIBE is accepted.",
		Breaks: []string{"v311/MQTT-4.7.3-2", "v5/MQTT-4.7.3-2"},
		apply:  tolerate(packet.RuleUnsubscribeNUL),
	},
	{
		Name: "case-folded", Shows: Run,
		About: "Topic Names are matched in lower case.",
		Breaks: []string{
			"v311/MQTT-4.7.3-4", "v311/4.7.3-case-sensitive", "v311/MQTT-3.3.2-3", "v5/4.7.3-case-sensitive",
			"v5/MQTT-3.3.2-3", "v5/MQTT-4.7.3-4",
		},
		apply: routeAs(strings.ToLower),
	},
	{
		Name: "topics-trimmed", Shows: Run,
		About:  "Trailing white space is stripped from Topic Names.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply:  routeAs(func(n string) string { return strings.TrimRight(n, " ") }),
	},
	{
		Name: "slashes-cleaned", Shows: Run,
		About: "Slashes are normalized as in file names.",
		Breaks: []string{
			"v311/MQTT-4.7.3-4", "v311/4.7.1.1-empty-levels", "v311/4.7.1.3-plus-one-level",
			"v311/4.7.3-leading-trailing-slash", "v5/4.7.1.1-empty-levels", "v5/4.7.1.3-plus-one-level",
			"v5/4.7.3-leading-trailing-slash", "v5/MQTT-4.7.3-4",
		},
		apply: routeAs(func(n string) string {
			if strings.HasPrefix(n, "$") {
				return n
			}
			return path.Clean(n)
		}),
	},
	{
		Name: "unicode-composed", Shows: Run,
		About:  "Topic Names are normalized to Unicode composed form.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply:  routeAs(func(n string) string { return strings.ReplaceAll(n, "e\u0301", "\u00e9") }),
	},
	{
		Name: "spaces-collapsed", Shows: Run,
		About:  "Two spaces in a Topic Name count as one.",
		Breaks: []string{"v311/4.7.3-spaces", "v5/4.7.3-spaces"},
		apply:  routeAs(func(n string) string { return strings.ReplaceAll(n, "  ", " ") }),
	},
	{
		Name: "hash-without-parent", Shows: Run,
		About:  "The filter a/# does not match a.",
		Breaks: []string{"v311/4.7.1.2-hash-includes-parent", "v5/4.7.1.2-hash-includes-parent"},
		apply:  neverMatch(func(filter, name string) bool { return filter == name+"/#" }),
	},
	{
		Name: "plus-matches-nothing", Shows: Run,
		About:  "A filter with + is granted and receives only retained messages.",
		Breaks: []string{"v311/4.7.1.3-plus-one-level", "v5/4.7.1.3-plus-one-level"},
		apply:  neverMatch(func(filter, _ string) bool { return strings.Contains(filter, "+") }),
	},
	{
		Name: "hash-matches-nothing", Shows: Run,
		About:  "A filter with # is granted and receives only retained messages.",
		Breaks: []string{"v311/4.7.1.2-hash-includes-parent", "v5/4.7.1.2-hash-includes-parent"},
		apply:  neverMatch(func(filter, _ string) bool { return strings.Contains(filter, "#") }),
	},
	{
		Name: "plus-not-empty", Shows: Run,
		About: "The wildcard + does not match an empty level.",
		Breaks: []string{
			"v311/4.7.1.3-plus-one-level", "v311/4.7.1.1-empty-levels", "v5/4.7.1.3-plus-one-level",
			"v5/4.7.1.1-empty-levels",
		},
		apply: neverMatch(func(filter, name string) bool {
			levels := strings.Split(name, "/")
			for i, level := range strings.Split(filter, "/") {
				if level == "+" && i < len(levels) && levels[i] == "" {
					return true
				}
			}
			return false
		}),
	},
	{
		Name: "plus-many-levels", Shows: Run,
		About: "The wildcard + at the end matches several levels.",
		Breaks: []string{
			"v311/4.7.1.3-plus-one-level", "v311/MQTT-3.3.2-3", "v5/4.7.1.3-plus-one-level", "v5/MQTT-3.3.2-3",
		},
		apply: alsoMatch(func(filter, name string) bool {
			above, ok := strings.CutSuffix(filter, "/+")
			return ok && strings.Count(name, "/") > strings.Count(filter, "/") && topic.Match(above+"/#", name)
		}),
	},
	{
		Name: "wildcards-not-combined", Shows: Run,
		About:  "A filter with both wildcards matches nothing.",
		Breaks: []string{"v311/4.7.1-wildcards-combined", "v5/4.7.1-wildcards-combined"},
		apply: neverMatch(func(filter, _ string) bool {
			return strings.Contains(filter, "+") && strings.Contains(filter, "#")
		}),
	},
	{
		Name: "will-topic-wildcard-accepted", Shows: Run,
		About:  "A Will Topic with a wildcard is accepted.",
		Breaks: []string{"v311/MQTT-4.7.1-1", "v311/MQTT-3.3.2-2", "v5/MQTT-4.7.0-1", "v5/MQTT-3.3.2-2"},
		apply:  tolerate(packet.RuleWillTopicWild),
	},
	{
		Name: "will-topic-empty-accepted", Shows: Warn,
		About:  "An empty Will Topic is accepted.",
		Breaks: []string{"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1"},
		apply:  tolerate(packet.RuleWillTopicEmpty),
	},
	{
		Name: "dollar-matched-by-wildcard", Shows: Run,
		About:  "Filters that begin with a wildcard match topics that begin with $.",
		Breaks: rootWildcardKeys,
		apply:  alsoMatch(matchedWithDollar),
	},
	{
		Name: "dollar-retained-matched", Shows: Run,
		About:  "A filter that begins with a wildcard receives the retained messages of topics that begin with $.",
		Breaks: rootWildcardKeys,
		apply: func(f *faults) {
			f.RetainedMatches = func(filter, name string, _ bool) bool {
				return topic.Match(filter, name) || matchedWithDollar(filter, name)
			}
		},
	},
	{
		Name: "dollar-matched-by-plus", Shows: Run,
		About:  "Topics that begin with $ match filters that begin with +.",
		Breaks: rootWildcardKeys,
		apply: alsoMatch(func(filter, name string) bool {
			return strings.HasPrefix(filter, "+") && matchedWithDollar(filter, name)
		}),
	},
	{
		Name: "dollar-will-matched", Shows: Run,
		About:  "A will on a topic that begins with $ reaches filters that begin with a wildcard.",
		Breaks: rootWildcardKeys,
		apply: func(f *faults) {
			wills := map[string]bool{}
			f.storedWill = func(_ *server.Session, w *server.Will) *server.Will {
				wills[w.Message.Topic] = true
				return w
			}
			alsoMatch(func(filter, name string) bool { return wills[name] && matchedWithDollar(filter, name) })(f)
		},
	},
	{
		Name: "dollar-queued-matched", Shows: Run,
		About:  "Messages on topics that begin with $ are queued for offline clients whose filter begins with a wildcard.",
		Breaks: rootWildcardKeys,
		apply: func(f *faults) {
			f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for _, se := range s.Sessions {
					for _, sub := range se.Subs {
						if se.Conn == nil && sub.Share == nil && matchedWithDollar(sub.Match, m.Topic) {
							server.AddMatch(found, sub)
						}
					}
				}
			}
		},
	},
	{
		Name: "dollar-shared-matched", Shows: Run,
		About:  "Shared Subscriptions whose filter begins with a wildcard match topics that begin with $.",
		Breaks: []string{"v5/MQTT-4.7.2-1"},
		apply: func(f *faults) {
			f.matched = func(s *server.Server, m *server.Message, _ map[*server.Session]*server.Match) {
				for _, sh := range s.Shares {
					if matchedWithDollar(sh.Match, m.Topic) {
						s.DeliverShared(sh, m)
					}
				}
			}
		},
	},
	{
		Name: "dollar-hidden", Shows: Warn,
		About:  "No filter with a wildcard matches a topic that begins with $.",
		Breaks: explicitKeys,
		apply: neverMatch(func(filter, name string) bool {
			return strings.HasPrefix(name, "$") && strings.ContainsAny(filter, "+#")
		}),
	},
	{
		Name: "dollar-retained-hidden", Shows: Warn,
		About:  "A filter with + receives no retained messages of topics that begin with $.",
		Breaks: explicitKeys,
		apply: func(f *faults) {
			f.RetainedMatches = func(filter, name string, _ bool) bool {
				return topic.Match(filter, name) && !(strings.HasPrefix(name, "$") && strings.Contains(filter, "+"))
			}
		},
	},
	{
		Name: "dollar-hidden-beside-hash", Shows: Warn,
		About:  "A client with a subscription to # gets nothing that begins with $, whatever else it subscribes to.",
		Breaks: explicitKeys,
		apply: func(f *faults) {
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				if p, ok := p.(*packet.Publish); ok && strings.HasPrefix(p.Topic, "$") && c.Session.Subs["#"] != nil {
					return nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "dollar-anywhere-hidden", Shows: Run,
		About:  "Wildcards match no topic with a level that begins with $.",
		Breaks: []string{"v5/4.7.2-dollar-inside"},
		apply: neverMatch(func(filter, name string) bool {
			return strings.Contains(name, "/$") && strings.ContainsAny(filter, "+#")
		}),
	},
	{
		Name: "sys-case-blind", Shows: Run,
		About:  "The server's $SYS topics also match filters that begin with $sys.",
		Breaks: []string{"v311/4.7.3-case-sensitive", "v5/4.7.3-case-sensitive"},
		apply: func(f *faults) {
			f.RetainedMatches = func(filter, name string, _ bool) bool {
				rest, ok := strings.CutPrefix(filter, "$sys/")
				return topic.Match(filter, name) || ok && topic.Match("$SYS/"+rest, name)
			}
		},
	},
	{
		Name: "empty-topic-sent", Shows: Run,
		About:  "A PUBLISH is sent with an empty Topic Name in MQTT 3.1.1.",
		Breaks: []string{"v311/MQTT-4.7.3-1"},
		apply: afterMessage(func(c *server.Conn) []byte {
			if c.IsV5() {
				return nil
			}
			return []byte{0x30, 3, 0, 0, 'x'}
		}),
	},
	{
		Name: "slash-dropped", Shows: Run,
		About:  "Messages on the topic / are dropped.",
		Breaks: []string{"v311/4.7.3-slash-only", "v5/4.7.3-slash-only"},
		apply:  func(f *faults) { f.DropsMessage = func(m *server.Message) bool { return m.Topic == "/" } },
	},
	{
		Name: "empty-topic-sent-5", Shows: Run,
		About:  "A PUBLISH with an empty Topic Name and no Topic Alias follows PUBACK to a client without subscriptions.",
		Breaks: []string{"v5/MQTT-4.7.3-1"},
		apply: func(f *faults) {
			f.Encoded = func(c *server.Conn, p packet.Packet, b []byte) []byte {
				if p.Type() == packet.PUBACK && c.IsV5() && len(c.Session.Subs) == 0 {
					return append(b[:len(b):len(b)], 0x30, 4, 0, 0, 0, 'x')
				}
				return b
			}
		},
	},
	{
		Name: "dots-escaped", Shows: Run,
		About:  "A dot in a Topic Name is forwarded with a slash before it.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply: func(f *faults) {
			f.deliveredTopic = func(name string) string { return strings.ReplaceAll(name, ".", "/.") }
		},
	},
	{
		Name: "punctuation-dropped", Shows: Run,
		About:  "Asterisks, backslashes, brackets and comparison signs are removed from forwarded Topic Names.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply: func(f *faults) {
			f.deliveredTopic = strings.NewReplacer("*", "", `\`, "", "[", "", "]", "", "{", "", "}", "", "<", "", ">",
				"").Replace
		},
	},
	{
		Name: "dots-are-slashes", Shows: Run,
		About:  "A dot in a Topic Name or filter counts as a slash.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply: func(f *faults) {
			level := func(name string) string { return strings.ReplaceAll(name, ".", "/") }
			f.routedTopic, f.StoredFilter = level, level
		},
	},
	{
		Name: "response-topic-empty-accepted", Shows: Warn,
		About:  "An empty Response Topic is accepted.",
		Breaks: []string{"v5/MQTT-4.7.3-1"},
		apply:  tolerate(packet.RuleResponseTopicEmpty),
	},
	{
		Name: "suback-only-if-granted", Shows: Warn,
		About:  "A SUBSCRIBE with a filter that is refused gets no SUBACK.",
		Breaks: []string{"v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"},
		apply: func(f *faults) {
			f.OmitsSuback = func(p *packet.Subscribe) bool {
				return slices.ContainsFunc(p.Subscriptions, func(sub packet.Subscription) bool {
					return topic.ValidFilter(sub.Filter) != nil
				})
			}
		},
	},
	{
		Name: "comma-ends-topic", Shows: Run,
		About:  "A Topic Name or filter is truncated at the first comma.",
		Breaks: []string{"v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4"},
		apply: func(f *faults) {
			first := func(name string) string {
				name, _, _ = strings.Cut(name, ",")
				return name
			}
			f.routedTopic, f.StoredFilter = first, first
		},
	},
	{
		Name: "hang-deep-filter", Shows: Fuzz,
		About:  "The server hangs on a filter with more than 255 levels, because it counts them in one byte.",
		Breaks: []string{"v311/4.7.3-many-levels", "v5/4.7.3-many-levels"},
		apply: func(f *faults) {
			f.StoredFilter = func(filter string) string {
				for n := byte(0); int(n) < strings.Count(filter, "/"); n++ {
				}
				return filter
			}
		},
	},
	{
		Name: "hang-empty-unsubscribe-filter", Shows: Fuzz,
		About:  "The server hangs on an UNSUBSCRIBE with an empty filter.",
		Breaks: []string{"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1"},
		apply: func(f *faults) {
			f.Frame = lookedAt(func(c *server.Conn, first byte, body []byte) {
				if packet.Type(first>>4) != packet.UNSUBSCRIBE {
					return
				}
				at := 2
				if c.IsV5() && len(body) > 2 {
					at += 1 + int(body[2])
				}
				for at+2 <= len(body) {
					if n := int(binary.BigEndian.Uint16(body[at:])); n > 0 {
						at += 2 + n
					}
				}
			})
		},
	},
	{
		Name: "empty-topic-to-everybody", Shows: Run,
		About: "A PUBLISH with an empty Topic Name is accepted and forwarded to every client that has a subscription.",
		Breaks: []string{
			"v311/MQTT-4.7.3-1", "v5/MQTT-4.7.3-1", "v5/3.3.2.1-empty-topic-no-alias",
		},
		apply: func(f *faults) {
			tolerate(packet.RuleTopicEmpty)(f)
			f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				if m.Topic != "" {
					return
				}
				for _, se := range s.Sessions {
					if filters := slices.Sorted(maps.Keys(se.Subs)); len(filters) > 0 && found[se] == nil {
						server.AddMatch(found, se.Subs[filters[0]])
					}
				}
			}
			f.Outgoing = func(_ *server.Server, c *server.Conn, p packet.Packet) []packet.Packet {
				alias, set := c.AliasesOut[""]
				if m, ok := p.(*packet.Publish); ok && set && m.Properties.TopicAlias != nil && *m.Properties.TopicAlias == alias {
					m.Properties.TopicAlias = nil
				}
				return []packet.Packet{p}
			}
		},
	},
	{
		Name: "hash-not-empty", Shows: Run,
		About: "The wildcard # does not match if the first level in its place is empty.",
		Breaks: []string{
			"v311/4.7.1.1-empty-levels", "v5/4.7.1.1-empty-levels", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1",
		},
		apply: neverMatch(func(filter, name string) bool {
			parent, hash := strings.CutSuffix(filter, "/#")
			return hash && strings.HasPrefix(name+"/", parent+"//")
		}),
	},
}

// matchedWithDollar tells whether a filter that begins with a wildcard matches a
// name that begins with $ when the $ is a character like any other.
func matchedWithDollar(filter, name string) bool {
	return strings.HasPrefix(name, "$") && strings.IndexAny(filter, "#+") == 0 && topic.Match(filter, "_"+name[1:])
}

// routeAs makes a defect of matching another Topic Name than was published.
func routeAs(change func(name string) string) func(*faults) {
	return func(f *faults) { f.routedTopic = change }
}

// alsoMatch makes a defect of matching more than topic.Match does.
func alsoMatch(more func(filter, name string) bool) func(*faults) {
	return func(f *faults) {
		f.matched = func(s *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
			for _, se := range s.Sessions {
				for _, sub := range se.Subs {
					if sub.Share == nil && more(sub.Match, m.Topic) && !topic.Match(sub.Match, m.Topic) {
						server.AddMatch(found, sub)
					}
				}
			}
		}
	}
}
