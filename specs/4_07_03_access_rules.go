package specs

import (
	"cmp"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A trespassRoute is a way on which a message can reach a subscriber.
type trespassRoute struct {
	id, words string
	// wildcard replaces the last level of the topic in the filter. Without it, a denied subscriber uses +.
	wildcard string
	needs    []probe.Feature
	only5    bool
	// travel sends the message, and returns the subscriber.
	travel func(scenario.Trespass) *probe.Client
}

func liveTrespass(t scenario.Trespass) *probe.Client {
	sub := t.Listen()
	t.Send(t.Connect("pub"), t.Message())
	return sub
}

func retainedTrespass(t scenario.Trespass) *probe.Client {
	scenario.RequireExclusive(t.Broker, "replaces the retained message on a topic that is not the suite's own")
	m := t.Message()
	m.Retain = true
	t.Send(t.Connect("pub"), m)
	return t.Listen()
}

// resumedTrespass has the subscriber and the publisher on the second connections of their Sessions.
func resumedTrespass(offline bool) func(scenario.Trespass) *probe.Client {
	return func(t scenario.Trespass) *probe.Client {
		subscriber, publisher := probe.ID(t.ClientID()), probe.ID(t.ClientID())
		t.Listen(subscriber, probe.Persistent).Disconnect()
		t.Connect("pub", publisher, probe.Persistent).Disconnect()
		pub := t.Connect("pub", publisher, probe.Persistent)
		if offline {
			t.Send(pub, t.Message())
		}
		sub := t.Connect("sub", subscriber, probe.Persistent)
		if !offline {
			t.Send(pub, t.Message())
		}
		return sub
	}
}

var trespassRoutes = []trespassRoute{
	{id: "plus", words: "by a filter with +", wildcard: "+", needs: []probe.Feature{probe.Wildcards}, travel: liveTrespass},
	{id: "hash", words: "by a filter with #", wildcard: "#", needs: []probe.Feature{probe.Wildcards}, travel: liveTrespass},
	{id: "retained", words: "as a retained message", needs: []probe.Feature{probe.Retain}, travel: retainedTrespass},
	{id: "queued", words: "from the queue of a Session", needs: []probe.Feature{probe.Sessions}, travel: resumedTrespass(true)},
	{id: "resumed", words: "in resumed Sessions", needs: []probe.Feature{probe.Sessions}, travel: resumedTrespass(false)},
	{
		id: "shared", words: "by a Shared Subscription", needs: []probe.Feature{probe.Shared}, only5: true,
		travel: func(t scenario.Trespass) *probe.Client {
			t.Filter = "$share/" + t.ClientID() + "/" + t.Filter
			return liveTrespass(t)
		},
	},
	{
		id: "will", words: "as a Will Message", needs: []probe.Feature{probe.Wills},
		travel: func(t scenario.Trespass) *probe.Client {
			sub, owner := t.Listen(), t.Open("owner")
			owner.Send(t.ConnectPacket(probe.WithWill(wire.Will{Topic: t.Topic, Payload: []byte(t.Payload), QoS: 1})))
			owner.Answer(wire.CONNACK) // the broker may refuse the will
			scenario.DropNoticed(t.Broker, owner)
			return sub
		},
	},
	{
		id: "alias", words: "by a Topic Alias", needs: []probe.Feature{probe.TopicAliases}, only5: true,
		travel: func(t scenario.Trespass) *probe.Client {
			sub, pub := t.Listen(), t.Connect("pub")
			if pub.Limit(wire.TopicAliasMaximum, 0) == 0 {
				probe.Unsupported("CONNACK allows no Topic Alias")
			}
			alias := wire.Properties{{ID: wire.TopicAlias, Int: 1}}
			setting := wire.Publish{Topic: t.Topic, QoS: 1, Payload: "sets the alias", Properties: alias}
			t.Send(pub, setting, wire.Publish{QoS: 1, Payload: t.Payload, Properties: alias})
			return sub
		},
	},
}

// accessRules sends a denied message along every route. The specification leaves authorization to the server, so a
// message that gets through is only a warning.
func accessRules(b *probe.Broker, v version) {
	const key311 = "v311/4.7.3-selective-authorization"
	readKey, writeKey := v.key(key311, "v5/3.9.3-suback-code-87"), v.key(key311, "v5/3.4.2.1-puback-pubrec-code-87")
	for _, r := range trespassRoutes {
		if r.only5 && !v.is5() {
			continue
		}
		decorators := []any{Needs(probe.QoS1), Needs(r.needs...)}
		if r.id == "retained" { // all these checks use the same topic
			decorators = append(decorators, Serial)
		}
		try := func(t scenario.Trespass, key, claim string) {
			probe.Warns(key).Expect(t.Arrived(r.travel(t))).NotTo(ContainElement(HaveField("Payload", t.Payload)), claim)
		}
		It("a user gets no message on a topic that it may not subscribe to "+r.words,
			v.ID("4.7.3", "denied-subscribe", r.id), v.Statement(readKey), decorators, Needs(probe.Wildcards), func() {
				try(scenario.ReadingDenied(b, cmp.Or(r.wildcard, "+")), readKey, "a wider filter does not deliver a topic whose own filter is denied")
			})
		It("a message on a topic that the user may not publish to does not arrive "+r.words,
			v.ID("4.7.3", "denied-publish", r.id), v.Statement(writeKey), decorators, func() {
				try(scenario.WritingDenied(b, r.wildcard), writeKey, "the server does not forward a message that is not authorized")
			})
	}

	It("a filter that is refused as not authorized gets no retained message",
		v.ID("3.9.3", "rejected-filter-no-retained"), v.Statement("v311/MQTT-3.8.4-5", "v5/MQTT-3.8.4-7"), Needs(probe.QoS1, probe.Retain), Serial, func() {
			t := scenario.ReadingDenied(b, "")
			if t.Topic == t.Filter {
				scenario.RequireExclusive(b, "replaces the retained message on a topic that is not the suite's own")
			}
			m := t.Message()
			m.Retain = true
			t.Send(t.Connect("pub"), m)
			sub := t.Connect("sub")

			if said, granted := scenario.RequestOutcome(sub, scenario.SubscribePacket(sub, t.Filter, 1)); granted || said == scenario.NoAnswer {
				probe.Unsupported("the broker does not refuse the filter %q: %s", t.Filter, said)
			}

			Expect(t.Arrived(sub)).NotTo(ContainElement(HaveField("Payload", t.Payload)), "the server sends no message for a filter that it refused")
		})
}
