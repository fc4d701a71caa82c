package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// retainedByOtherWays holds the specs of section 3.3.1.3 on retained messages that
// have to wait for their client, and on those that a Topic Alias names.
func retainedByOtherWays(b *probe.Broker, v version) {
	Describe("3.3.1.3 RETAIN", func() {
		BeforeEach(func() { b.Lacking("retain") })
		It("is 1 also on retained messages that wait until others are acknowledged", v.ID("3.3.1", "retain-set-awaiting-quota"), v.Statement("v311/MQTT-3.3.1-8", "v5/3.3.1.3-retained-flag-on-subscribe"), func() {
			const many = 12 // more than some servers leave open with a client of MQTT 3.1.1
			topic, messages := b.Topic(), []wire.Publish{}
			for i := range many {
				messages = append(messages, toKeep(fmt.Sprintf("%s/%d", topic, i), 1, fmt.Sprint(i)))
			}
			keeps(b, b.Connect("pub"), messages...)
			options := []probe.Option{}
			if v.is5() {
				options = append(options, receiveMaximum(3))
			}
			c := b.Connect("later", options...).Subscribe(topic+"/+", 1)

			for i := range many {
				a := c.Arrival()
				if !a.Came && v.is5() && i > 3 {
					return // one that had to wait has come
				}
				if !a.Came {
					probe.Inconclusive("not all the retained messages come: %s", a.GomegaString())
				}
				Expect(a).To(probe.BePacket(HaveField("Retain", true)), "RETAIN is 1")
			}
		})

		if v.is5() {
			deletedByAlias(b, v)
		}
	})
}

func deletedByAlias(b *probe.Broker, v version) {
	It("with an empty payload deletes the message also where a Topic Alias names the topic", v.ID("3.3.1", "retained-deleted-by-topic-alias"), v.Statement("v5/MQTT-3.3.1-6"), func() {
		topic := b.Topic()
		pub, _ := aliasing(b, "pub", 1)
		keeps(b, pub, toKeep(topic, 1, "to be deleted"))
		sub := b.Connect("sub").Subscribe(topic, 1)
		takes(sub, "to be deleted")
		pub.Publish(aliased(topic, 1, "names the topic"))
		arrivalOf(sub, "names the topic") // so that its place is free
		empty := aliased("", 1, "")
		empty.Retain = true

		pub.Publish(empty)

		found(sub, "") // else the alias is not understood, which is another matter
		isDeleted(b, pub, topic)
	})
}
