package specs

import (
	"strings"
	"time"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// literalTopics holds the specs of section 4.7 on characters that mean
// something to other protocols, and on long and deep names.
func literalTopics(b *probe.Broker, v version) {
	Describe("4.7 Topics", func() {
		keys := v.Statement("v311/MQTT-4.7.3-4", "v5/MQTT-4.7.3-4")
		for _, c := range []struct {
			id           string
			what, filter string
			others       []string
		}{
			{"dot", "a dot", "/a.b", []string{"/a/b", "/a", "/ab"}},
			{"asterisk", "a star", "/*/x", []string{"/a/x", "//x"}},
			{"greater-than", "a greater-than sign", "/a/>", []string{"/a/b", "/a/b/c"}},
			{"backslash", "a backslash", `/a\b`, []string{"/ab", "/a/b"}},
			{"colon-and-brackets", "a colon and brackets", "/{a}:[b]?", []string{"/a:b", "/{a}:b"}},
			{"comma", "a comma", "/a,b", []string{"/a", "/b"}},
			{"percent", "a per cent sign", "/%2f", []string{"//", "/%2F"}},
		} {
			It("are taken as they are: "+c.what, v.ID("4.7.3", "literal-character", c.id), keys, func() {
				topic := b.Topic()
				others := []string{}
				for _, o := range c.others {
					others = append(others, topic+o)
				}
				matches(b, topic+c.filter, []string{topic + c.filter}, others)
			})
		}

		length := []string{"v311/1.5.3-string-length", "v5/1.5.4-string-length-range"}
		It("may have 300 characters", v.ID("4.7.3", "long-topic-name"), v.Statement(length...), func() {
			first := b.Topic()
			topic := first + "/" + strings.Repeat("characters", 29) // in one level: of those a server may allow few
			sub, pub := b.Connect("sub").Subscribe(first+"/+", 1), b.Connect("pub")
			pub.Send(wire.Publish{Topic: topic, QoS: 1, ID: 1, Payload: "long"})
			a := pub.Answer(wire.PUBACK)
			if a.Closed || a.Came && refuses(a) { // a server may set a limit
				probe.Unsupported("the client may not publish there: %s", a.GomegaString())
			}
			probe.Warns(v.key(length...)).Expect(a).To(probe.BeA(wire.PUBACK), "a string may have 65535 bytes")
			passed := sub.Answer(wire.PUBLISH)
			if !v.is5() && !passed.Came && !passed.Closed { // nor can it say so in MQTT 3.1.1
				probe.Unsupported("the message is acknowledged and not passed on, like one that the client may not publish")
			}
			probe.Warns(v.key(length...)).Expect(passed).To(probe.BePacket(HaveField("Topic", topic)), "a string may have 65535 bytes")
		})

		// By itself, as all that takes a broker long: others would wait meanwhile.
		It("of as many levels as there is room for do nothing to other clients", v.ID("4.7.3", "deepest-topic-isolation"), Serial, v.Statement(othersUnharmed...), func() {
			defer untilFree(b)
			watch := b.Bystander()
			unharmed := func(c *probe.Client) {
				GinkgoHelper()
				if !c.Gone() {
					untilFree(b) // to take long is no harm
				}
				watch.Unharmed()
			}
			levels := 65536
			if !findsSoon(b, fewLevels) {
				levels = fewLevels
			}
			for _, name := range []string{strings.Repeat("/", levels-1), strings.Repeat("a/", levels/2-1), strings.Repeat("+/", levels/2-1) + "+"} {
				c := b.Connect("client")
				c.SendBytes(subscription(b, name, 0))
				took := c.Within(b.Timeout, wire.SUBACK).Came
				unharmed(c)
				if !took || strings.Contains(name, "+") {
					break
				}
				c = b.Connect("pub")
				c.SendBytes(wire.Bytes(b.Version, wire.Publish{Topic: name, Payload: "deep"}))
				c.SendBytes(wire.Bytes(b.Version, wire.Pingreq{}))
				took = c.Within(b.Timeout, wire.PINGRESP).Came
				unharmed(c)
				if !took {
					break
				}
			}
		})
	})
}

// fewLevels are as many as a broker may search level by level, each from the start of
// the name, and be done at once.
const fewLevels = 4000

// findsSoon tells whether a broker subscribes to a filter of so many levels in no
// time. One that needs n² steps for n of them serves nobody else for seconds when
// there are 65536, and again when the client leaves.
func findsSoon(b *probe.Broker, levels int) bool {
	GinkgoHelper()
	c := b.Connect("first")
	for range 3 { // the machine may be busy
		asked := time.Now()
		c.Ping()
		way := time.Since(asked)
		asked = time.Now()
		c.SendBytes(subscription(b, strings.Repeat("/", levels-1), 0))
		if !c.Within(b.Timeout, wire.SUBACK).Came {
			return false
		}
		if time.Since(asked) < way+b.Timeout/100 {
			return true
		}
	}
	return false
}
