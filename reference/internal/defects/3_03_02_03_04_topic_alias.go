package defects

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// topicAliasDefects break section 3.3.2.3.4, Topic Alias.
var topicAliasDefects = []Defect{
	{
		Name: "alias-0-accepted", Shows: Warn,
		About:  "Topic Alias 0 is accepted.",
		Breaks: []string{"v5/MQTT-3.3.2-8", "v5/3.3.2.3.4-alias-zero"},
		apply: func(f *faults) {
			f.RefusesAlias = func(alias uint16, maximum int, _ bool) bool { return int(alias) > maximum }
		},
	},
	{
		Name: "last-alias-refused", Shows: Run,
		About:  "The Topic Alias that equals the announced maximum is refused.",
		Breaks: []string{"v5/MQTT-3.3.2-12"},
		apply: func(f *faults) {
			f.RefusesAlias = func(alias uint16, maximum int, _ bool) bool { return alias == 0 || int(alias) >= maximum }
		},
	},
	{
		Name: "alias-twice-accepted", Shows: Warn,
		About:  "A PUBLISH with two Topic Aliases is accepted.",
		Breaks: []string{"v5/3.3.2.3.4-publish-topic-alias-twice"},
		apply:  tolerate(packet.RulePublishTopicAliasTwice),
	},
	{
		Name: "alias-never-changed", Shows: Run,
		About:  "A Topic Alias keeps the first Topic Name that it was sent with.",
		Breaks: []string{"v5/3.3.2.3.4-alias-change"},
		apply: func(f *faults) {
			f.IgnoresAlias = func(c *server.Conn, p *packet.Publish) bool {
				return c.AliasesIn[*p.Properties.TopicAlias] != ""
			}
		},
	},
	{
		Name: "alias-not-set-at-qos-0", Shows: Run,
		About:  "A PUBLISH at QoS 0 sets no Topic Alias.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply:  func(f *faults) { f.IgnoresAlias = func(_ *server.Conn, p *packet.Publish) bool { return p.QoS <= 0 } },
	},
	{
		Name: "alias-forgotten-once-used", Shows: Run,
		About:  "A Topic Alias can be used only once.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply: func(f *faults) {
			used := map[*server.Conn]map[uint16]bool{}
			f.Incoming = func(_ *server.Server, c *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.Topic == "" && m.Properties.TopicAlias != nil {
					if alias := *m.Properties.TopicAlias; used[c][alias] {
						delete(c.AliasesIn, alias)
					} else {
						used[c] = map[uint16]bool{alias: true}
					}
				}
				return p
			}
		},
	},
	{
		Name: "alias-without-retain", Shows: Run,
		About:  "RETAIN is lost on a PUBLISH that has a Topic Alias and no Topic Name.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use", "v5/MQTT-3.3.1-6"},
		apply: func(f *faults) {
			f.Incoming = func(_ *server.Server, _ *server.Conn, p packet.Packet) packet.Packet {
				if m, ok := p.(*packet.Publish); ok && m.Topic == "" {
					m.Retain = false
				}
				return p
			}
		},
	},
	{
		Name: "aliases-carried-over", Shows: Run,
		About:  "Topic Aliases belong to the Session instead of the connection.",
		Breaks: []string{"v5/MQTT-3.3.2-7"},
		apply: func(f *faults) {
			kept := map[string]map[uint16]string{}
			f.Attached = func(_ *server.Server, se *server.Session, _ bool) {
				if kept[se.ID] == nil {
					kept[se.ID] = map[uint16]string{}
				}
				se.Conn.AliasesIn = kept[se.ID]
			}
		},
	},
	{
		Name: "aliases-of-everybody", Shows: Run, HarmsOthers: true,
		About:  "If a client has not set Topic Alias 1, another client's mapping is used.",
		Breaks: []string{"v5/MQTT-3.3.2-7"},
		apply: func(f *faults) {
			first := "" // of other aliases it depends on the order of the checks whether any has set them
			f.IgnoresAlias = func(_ *server.Conn, p *packet.Publish) bool {
				if *p.Properties.TopicAlias == 1 {
					first = p.Topic
				}
				return false
			}
			f.UnknownAlias = func(p *packet.Publish) bool {
				if *p.Properties.TopicAlias != 1 || first == "" {
					return false
				}
				p.Topic = first
				return true
			}
		},
	},
	{
		Name: "aliases-from-0", Shows: Run,
		About:  "The Topic Aliases of the server begin with 0.",
		Breaks: []string{"v5/MQTT-3.3.2-8"},
		apply:  func(f *faults) { f.NextAlias = func(alias uint16) uint16 { return alias - 1 } },
	},
	{
		Name: "alias-given-twice", Shows: Run,
		About:  "The server gives all topics the same Topic Alias.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply:  func(f *faults) { f.NextAlias = func(uint16) uint16 { return 1 } },
	},
	{
		Name: "one-alias-table", Shows: Run,
		About:  "The server's and the client's Topic Aliases share one table, so they overwrite each other.",
		Breaks: []string{"v5/3.3.2.3.4-alias-directions-independent"},
		apply: func(f *faults) {
			f.AliasSet = func(c *server.Conn, alias uint16, name string) { c.AliasesIn[alias] = name }
		},
	},
	{
		Name: "alias-sent-twice", Shows: Run,
		About:  "A PUBLISH in which the server sets a Topic Alias has the property twice.",
		Breaks: []string{"v5/3.3.2.3.4-publish-topic-alias-twice"},
		apply: repeats(func(p *packet.Publish) []byte {
			if alias := p.Properties.TopicAlias; alias != nil && p.Topic != "" {
				return []byte{0x23, byte(*alias >> 8), byte(*alias)}
			}
			return nil
		}),
	},
	{
		Name: "aliased-not-queued", Shows: Run,
		About:  "Messages published through a Topic Alias are not queued for offline clients.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply: func(f *faults) {
			aliased := sentSo(f, byAlias)
			f.DropsOffline = func(d *server.Delivery) bool { return aliased(d.Message) }
		},
	},
	{
		Name: "aliased-not-shared", Shows: Run,
		About:  "Messages published through a Topic Alias are not delivered to Shared Subscriptions.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply: func(f *faults) {
			aliased := sentSo(f, byAlias)
			f.ShareRecipients = func(_ *server.Server, _ *server.Share, m *server.Message,
				chosen []*server.Subscription) []*server.Subscription {
				if aliased(m) {
					return nil
				}
				return chosen
			}
		},
	},
	{
		Name: "aliased-not-to-311", Shows: Run,
		About:  "Messages published through a Topic Alias are not delivered to MQTT 3.1.1 clients.",
		Breaks: []string{"v5/3.3.2.3.4-alias-set-and-use"},
		apply: func(f *faults) {
			aliased := sentSo(f, byAlias)
			f.matched = func(_ *server.Server, m *server.Message, found map[*server.Session]*server.Match) {
				for se := range found {
					if aliased(m) && se.Conn != nil && !se.Conn.IsV5() {
						delete(found, se)
					}
				}
			}
		},
	},
	{
		Name: "crash-unknown-alias", Shows: Fuzz,
		About:  "The server crashes on a large Topic Alias, because it uses it as an index before checking the maximum.",
		Breaks: []string{"v5/MQTT-3.3.2-9"},
		apply: func(f *faults) {
			f.RefusesAlias = func(alias uint16, maximum int, _ bool) bool {
				return !append([]bool{false}, slices.Repeat([]bool{true}, maximum)...)[alias]
			}
		},
	},
}

// byAlias tells whether a PUBLISH has a Topic Alias in the place of its Topic Name.
func byAlias(_ *server.Conn, p packet.Packet) bool {
	m, ok := p.(*packet.Publish)
	return ok && m.Topic == ""
}
