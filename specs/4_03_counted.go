package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// counted holds specs on which of many messages come, and how often.
func counted(b *probe.Broker, v version) {
	zero := []string{"v311/MQTT-4.3.1-1", "v5/MQTT-4.3.1-1"}
	Describe("4.3 QoS", func() {
		It("0 brings no message of a thousand twice, whatever QoS is granted", v.ID("4.3.1", "qos0-no-duplicates"), v.Statement(zero...), func() {
			topic := b.Topic()
			var subs []*probe.Client
			for _, granted := range []byte{0, 1, 2} {
				subs = append(subs, b.Connect("granted "+digit(granted)).Subscribe(topic, granted))
			}
			stream(b, topic, 1000)
			end := b.Connect("end")
			for _, sub := range subs {
				got := sub.DeliveredBefore(end.SentinelAside(sub))
				if len(got) == 0 {
					probe.Inconclusive("%s: no message came", sub.Name())
				}
				probe.Warns(v.key(zero...)).Expect(spread{got}.doubled()).To(BeEmpty(), "%s: at most once", sub.Name())
			}
		})

		It("0 brings nothing again that the client had read when its connection broke in mid-stream", v.ID("4.3.1", "qos0-not-retransmitted-after-reset"), v.Statement(zero...), func() {
			topic := b.Topic()
			sub, resume := away(b, topic, 0)
			pub := b.Connect("pub")
			for i := range 100 {
				pub.Send(wire.Publish{Topic: topic, Payload: fmt.Sprint(i)})
				if i == 50 {
					sub.WithinWhere(b.Timeout/4, hasPayload("50"), wire.PUBLISH) // it may be lost
					sub.Reset()
				}
			}
			read := payloads(delivered(sub))
			if len(read) == 0 {
				probe.Inconclusive("no message came before the connection broke")
			}
			again := resume("again")
			again.Ping()
			probe.Warns(v.key(zero...)).Expect(payloads(again.DeliveredBefore(pub.SentinelAside(again)))).NotTo(ContainElement(BeElementOf(read)), "at most once")
		})
	})
}

// stream publishes the messages with the numbers from zero to before n at QoS 0, some by
// each client: it may be allowed only so many in a second.
func stream(b *probe.Broker, topic string, n int) {
	GinkgoHelper()
	const some = 100
	for from := 0; from < n; from += some {
		b.KeepsToFilters()
		pub := b.Connect("pub")
		var packets []wire.Packet
		for i := from; i < min(from+some, n); i++ {
			packets = append(packets, wire.Publish{Topic: topic, Payload: fmt.Sprint(i)})
		}
		pub.Send(packets...)
		pub.Ping()
		pub.Disconnect()
	}
}
