package specs

import (
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// unsuback holds the checks of section 3.11, UNSUBACK.
func unsuback(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.11.3 UNSUBACK:", func() {
		removal := []string{"v5/3.11.3-unsuback-code-80", "v5/3.11.3-unsuback-code-83", "v5/3.11.3-unsuback-code-8f"}
		It("the server chooses how to answer an UNSUBSCRIBE with an invalid filter", v.ID("3.11.3", "invalid-filter-code"), v.Observation(removal...), func() {
			said, _ := scenario.RequestOutcome(b.Connect("client"), wire.Unsubscribe{ID: 9, Filters: []string{b.Topic("a#b")}})
			probe.ObserveChoice("v5/3.11.3-unsuback-code-8f", said.Choice, "UNSUBSCRIBE for a filter with a misplaced #: %s", said)
		})

		It("the codes are in the order of the filters", v.ID("3.11.3", "code-order"), v.Statement("v5/MQTT-3.11.3-1"), func() {
			c := b.Connect("client").Subscribe(b.Topic(), 0)
			one, two := b.Topic(), b.Topic()
			held, unknown := scenario.UnsubackCodes(c.Subscribe(one, 0), one)[0], scenario.UnsubackCodes(c, b.Topic())[0]
			if held == unknown {
				probe.Unsupported("the broker answers with 0x%02x whether there was a subscription or not", held)
			}
			c.Subscribe(one, 0).Subscribe(two, 0)
			Expect(scenario.UnsubackCodes(c, one, b.Topic(), b.Topic())).To(HaveExactElements(held, unknown, unknown), "the first code belongs to the filter that was subscribed to")
			codes := scenario.UnsubackCodes(c, b.Topic(), b.Topic(), two)
			if !slices.Contains(codes, held) && scenario.UnsubackCodes(c, two)[0] == held {
				probe.Blocked("v5/MQTT-3.10.4-6", "the broker has not removed the last filter of an UNSUBSCRIBE")
			}
			Expect(codes).To(HaveExactElements(unknown, unknown, held), "the last code belongs to the filter that was subscribed to")
		})

		key := "v5/3.11.3-unsuback-code-11"
		It("the code is 0x11 if and only if no subscription existed", v.ID("3.11.3", "no-subscription-code"), v.Statement(key), func() {
			topic := b.Topic()
			c := b.Connect("client").Subscribe(topic, 0)
			Expect(scenario.UnsubackCodes(c, topic)).NotTo(ContainElement(byte(0x11)), "UNSUBACK reports that the subscription existed")
			probe.Warns(key).Expect(scenario.UnsubackCodes(c, topic)).To(HaveExactElements(byte(0x11)), "UNSUBACK reports that the subscription was already removed")
			probe.Warns(key).Expect(scenario.UnsubackCodes(c, b.Topic())).To(HaveExactElements(byte(0x11)), "UNSUBACK reports that no subscription existed")
		})

		const notAuthorized = "v5/3.11.3-unsuback-code-87"
		It("the server chooses how to answer an UNSUBSCRIBE with an unauthorized filter", v.ID("3.11.3", "unauthorized-filter-code"), v.Observation(notAuthorized), func() {
			c, _, denied := scenario.UnauthorizedSubscriber(b)
			said, _ := scenario.RequestOutcome(c, wire.Unsubscribe{ID: c.NextID(), Filters: []string{denied}})
			probe.ObserveChoice(notAuthorized, said.Choice, "UNSUBSCRIBE for a filter that the user may not subscribe to: %s", said)
		})
	})
}
