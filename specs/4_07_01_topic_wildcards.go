package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// topicWildcards holds the checks of section 4.7.1, Topic wildcards.
func topicWildcards(b *probe.Broker, v version) {
	Describe("4.7 Topics:", func() {
		wildcards(b, v)
		badFilters(b, v)
		matching(b, v)
		if !v.is5() {
			wildcardsGranted(b, v)
		}
	})

	Describe("4.7.2 Non-standard sharing prefixes:", func() {
		for _, c := range []struct {
			id     string
			filter string
			keys   []string
		}{
			{"double-plus", "++Foo:/Bar", []string{"v311/MQTT-4.7.1-3", "v5/MQTT-4.7.1-2"}},
			{"double-hash", "##Foo:/Bar", []string{"v311/MQTT-4.7.1-2", "v5/MQTT-4.7.1-1"}},
		} {
			It("the server does not grant a filter with a misplaced wildcard: "+c.filter, v.ID("4.7.1", "misplaced-wildcard", c.id), Disruptive, v.Statement(c.keys...), func() {
				scenario.ExpectNotGranted(b, v.key(c.keys...), c.filter, "a wildcard occupies a whole level", b.Topic()+"/+/Foo:/Bar/#", b.Topic())
			})
		}
	})
}

func wildcards(b *probe.Broker, v version) {
	for _, c := range []textCase{{"hash", "#"}, {"plus", "+"}} {
		wild := c.text
		keys := []string{"v311/MQTT-4.7.1-1", "v5/MQTT-4.7.0-1"}
		It("the server rejects the wildcard "+wild+" in a Topic Name", v.ID("4.7.1", "wildcard-in-topic-name", c.id), v.Statement(keys...), func() {
			scenario.ExpectTopicRejected(b, v.key(keys...), "a wildcard in a Topic Name closes the connection", func(topic string) []byte {
				return wire.Bytes(b.Version, wire.Publish{Topic: topic + "/" + wild, QoS: scenario.OrdinaryQoS(b), ID: 9, Payload: "wild"})
			})
		})

		It("the server rejects the wildcard "+wild+" in a Will Topic", v.ID("4.7.1", "wildcard-in-will-topic", c.id), Needs(probe.Wildcards, probe.Wills), v.Statement(keys...), func() {
			topic := b.Topic()
			sub := b.Connect("sub").Subscribe(topic+"/#", 1)
			b.Connect("twin", probe.WithWill(wire.Will{Topic: topic + "/w", QoS: 1, Payload: []byte("twin")})).Drop()
			scenario.AwaitNext(sub, "twin")
			c := b.Open("client")
			c.Send(b.ConnectPacket(probe.WithWill(wire.Will{Topic: topic + "/" + wild, QoS: 1, Payload: []byte("wild")})))
			connack := c.Answer(wire.CONNACK)
			c.Drop()

			got := scenario.Collect(sub, scenario.After(b.Connect("end"), topic+"/w", 1))
			Expect(got).NotTo(ContainElement(HaveField("Payload", "wild")), "no such message is delivered")
			probe.Reaction(v.key(keys...)).Expect(connack).NotTo(probe.BeSuccess(), "the server refuses a CONNECT whose Will Topic has a wildcard")
		})
	}
}

func badFilters(b *probe.Broker, v version) {
	for _, set := range []struct {
		what    string
		keys    []string
		good    []string
		illegal []textCase
	}{
		{"#", []string{"v311/MQTT-4.7.1-2", "v5/MQTT-4.7.1-1", "v5/3.9.3-suback-code-8f"}, []string{"/a/#"}, []textCase{
			{"hash-after-text", "/a#"},
			{"hash-before-level", "/a/#/b"},
		}},
		{"+", []string{"v311/MQTT-4.7.1-3", "v5/MQTT-4.7.1-2"}, []string{"/a/+", "/a/+/b"}, []textCase{
			{"plus-after-text", "/a+"},
		}},
	} {
		for _, bad := range set.illegal {
			It("the server does not grant the filter "+bad.text+", in which "+set.what+" is misplaced", v.ID("4.7.1", "misplaced-wildcard", bad.id), v.Statement(set.keys...), func() {
				topic := b.Topic()
				c, twin, watch := b.Connect("client"), b.Connect("twin"), b.Bystander()
				for _, good := range set.good {
					twin.Subscribe(b.Topic()+good, 0)
				}
				scenario.PublishBait(b, twin, topic+bad.text, true)
				c.Send(scenario.SubscribePacket(c, topic+bad.text, 1))

				scenario.ExpectFilterRefused(b, c, c.Answer(wire.SUBACK), v.key(set.keys...), "the filter is not granted")
				scenario.PublishBait(b, twin, topic+bad.text, false)
				watch.Unharmed()
			})
		}
	}

	It("the server grants the filters /# and +/...", v.ID("4.7.1", "leading-wildcard"), v.Statement("v311/4.7.1-wildcards-combined", "v5/4.7.1-wildcards-combined"), func() {
		topic := b.Topic()
		want := []string{topic + "/a/b"}
		if scenario.HashMatchesParent(b) { // which is another statement
			want = append(want, topic+"/a")
		}
		scenario.ExpectMatches(b, scenario.FirstLevelWildcard(topic)+"/+/#", want, []string{topic})
	})
}

func matching(b *probe.Broker, v version) {
	for _, c := range []struct {
		id        string
		what      string
		keys      []string
		filter    string
		want, not []string
	}{
		{"hash-includes-parent", "# includes the parent level", []string{"v311/4.7.1.2-hash-includes-parent", "v5/4.7.1.2-hash-includes-parent"},
			"/a/#", []string{"/a", "/a/b", "/a/b/c"}, []string{"/b", "/aa"}},
		{"no-prefix-match", "a filter without wildcards is not a prefix match", []string{"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3"},
			"/a/b", []string{"/a/b"}, []string{"/a", "/a/b/c", "/a/bc"}},
		{"plus-one-level", "+ matches exactly one level", []string{"v311/4.7.1.3-plus-one-level", "v5/4.7.1.3-plus-one-level"},
			"/a/+", []string{"/a/b", "/a/"}, []string{"/a", "/a/b/c"}},
		{"empty-levels", "levels may be empty", []string{"v311/4.7.1.1-empty-levels", "v5/4.7.1.1-empty-levels"},
			"/+/+", []string{"//", "//x", "/x/"}, []string{"/", "/x"}},
		{"extra-slash", "an extra slash makes a different topic", []string{"v311/4.7.3-leading-trailing-slash", "v5/4.7.3-leading-trailing-slash"},
			"/x", []string{"/x"}, []string{"//x", "/x/"}},
		{"case-sensitive", "matching is case-sensitive", []string{"v311/4.7.3-case-sensitive", "v5/4.7.3-case-sensitive"},
			"/Accounts", []string{"/Accounts"}, []string{"/accounts", "/ACCOUNTS"}},
		{"spaces", "spaces are significant", []string{"v311/4.7.3-spaces", "v5/4.7.3-spaces"},
			"/a b", []string{"/a b"}, []string{"/ab", "/a  b"}},
	} {
		It("in topic matching, "+c.what, v.ID("4.7", "matching", c.id), v.Statement(c.keys...), func() {
			topic := b.Topic()
			below := func(list []string) []string {
				all := []string{}
				for _, t := range list {
					all = append(all, topic+t)
				}
				return all
			}
			scenario.ExpectMatches(b, topic+c.filter, below(c.want), below(c.not))
		})
	}

	It("in topic matching, # alone matches names of any depth", v.ID("4.7.1", "root-wildcard-any-depth"), subscribesToAll, v.Statement("v311/MQTT-4.5.0-1", "v5/4.7.1.2-hash-alone"), func() {
		topic := b.Topic()
		names := []string{topic, topic + "/", topic + "/a/b/c"}
		root := b.Connect("root").Subscribe("#", 0) // at QoS 0 the messages of others use no quota up
		observer, pub := scenario.Observer(b, names...), b.Connect("pub")
		for _, name := range slices.Repeat(names, scenario.Tries(0)) {
			pub.Publish(wire.Publish{Topic: name, QoS: 1, Payload: name})
		}
		scenario.AwaitRouted(b, observer, names...)

		for _, name := range names {
			Expect(scenario.AmongForeign(b, root, root.AnswerWhere(scenario.HasPayload(name), wire.PUBLISH))).To(probe.BeA(wire.PUBLISH), "# matches %q", name)
		}
	})
}

func wildcardsGranted(b *probe.Broker, v version) {
	for _, c := range []textCase{{"plus", "/+"}, {"hash", "/#"}, {"plus-name", "/+/x"}, {"plus-hash", "/+/#"}} {
		wild := c.text
		It("a filter may contain the wildcard "+wild, v.ID("4.7.1", "wildcard-filter-granted", c.id), v.Statement("v311/3.8.3-wildcards"), func() {
			c := b.Connect("client")
			probe.Warns("v311/3.8.3-wildcards").Expect(scenario.SubackCode(c, b.Topic()+wild, 1)).To(BeNumerically("<", 0x80), "the filter is granted")
		})
	}
}
