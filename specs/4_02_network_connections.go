package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// networkConnections holds the checks of section 4.2, Network Connections.
func networkConnections(b *probe.Broker, v version) {
	for _, c := range []struct {
		id    string
		where string
		at    func() *probe.Broker
	}{
		{"default", "", func() *probe.Broker { return b }},
		{"tls", " over TLS", b.OverTLS},
	} {
		It("4.2 Network Connections: the server reads an ordered stream of bytes"+c.where, v.ID("4.2", "byte-stream", c.id), Disruptive, v.Statement("v311/MQTT-7.1.1-1", "v5/MQTT-4.2-1", "v5/2.1.4-split-and-joined-packets"), func() {
			at := c.at()
			client := at.Open("client")
			client.SendSplit(wire.Bytes(b.Version, at.ConnectPacket()), 1)
			Expect(client.Answer(wire.CONNACK)).To(probe.BePacket(HaveField("Code", byte(0))), "a CONNECT that arrives byte by byte is accepted")
		})
	}

	It("4.2 Network Connections: the server reads all packets of one write", v.ID("4.2", "joined-packets"), v.Statement("v311/MQTT-7.1.1-1", "v5/2.1.4-split-and-joined-packets"), func() {
		control := b.Connect("control")
		control.Ping()
		control.Subscribe(b.Topic(), 0)
		client := b.Connect("client")

		client.Send(wire.Pingreq{}, scenario.SubscribePacket(client, b.Topic(), 0))

		for _, answer := range []wire.Type{wire.PINGRESP, wire.SUBACK} {
			Expect(client.Answer(answer)).To(probe.BeA(answer), "requests that are answered one by one are also answered in one write")
		}
	})
}
