package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// fixedHeader holds the checks of section 2.1, the Fixed Header.
func fixedHeader(b *probe.Broker, v version) {
	Describe("2.1 Fixed header:", func() {
		flagBits(b, v)
		unnumberedTypes(b, v)
	})
}

// flagBits holds the checks of section 2.1.3 of MQTT 5.0, 2.2.2 of MQTT 3.1.1.
func flagBits(b *probe.Broker, v version) {
	pings := scenario.PacketCase{ID: "pingreq", What: "PINGREQ", Unnoticed: scenario.ByClose(scenario.AnyTimePacket(func(*probe.Broker) wire.Packet { return wire.Pingreq{} }))}
	for _, c := range append([]scenario.PacketCase{pings}, scenario.PacketCases...) {
		keys, ok := reservedFlags[c.What]
		if !ok {
			continue
		}
		It("the server closes the connection on "+c.What+" with any wrong flag bit", v.ID(v.section("2.2.2", "2.1.3"), "reserved-flags", c.ID), Needs(c.Needs()...), v.Statement(keys...), func() {
			watch := b.Bystander()
			probe.Reaction(v.key(keys...)).Expect(c.Unnoticed(b, scenario.FlippedFlags)).To(BeEmpty(), "the server closes the connection after a packet with invalid flag bits")
			watch.Unharmed()
		})
	}
}

// unnumberedTypes are packets that a client never sends.
func unnumberedTypes(b *probe.Broker, v version) {
	for _, c := range []struct {
		id     string
		what   string
		packet wire.Packet
		v5     string
	}{
		{"connack", "CONNACK", wire.Connack{}, "v5/2.1.2-connack-from-client"},
		{"suback", "SUBACK", wire.Suback{ID: 1, Codes: []byte{0}}, "v5/2.1.2-suback-from-client"},
		{"unsuback", "UNSUBACK", wire.Unsuback{ID: 1, Codes: []byte{0}}, "v5/2.1.2-unsuback-from-client"},
		{"pingresp", "PINGRESP", wire.Pingresp{}, "v5/2.1.2-pingresp-from-client"},
	} {
		keys := []string{"v311/2.2.1-server-only-types", c.v5}
		It("the server closes the connection on "+c.what+" from a client", v.ID(v.section("2.2.1", "2.1.2"), "server-packet-from-client", c.id), v.Statement(keys...), func() {
			scenario.ExpectPacketRejected(b, v.key(keys...), c.what+" from a client closes the connection", wire.Bytes(b.Version, c.packet))
		})
	}

	It("the server closes the connection on packet type 0", v.ID(v.section("2.2.1", "2.1.2"), "packet-type-zero"), v.Statement("v311/2.2.1-reserved-types", "v5/2.1.2-packet-type-0"), func() {
		scenario.ExpectPacketRejected(b, v.key("v311/2.2.1-reserved-types", "v5/2.1.2-packet-type-0"), "packet type 0 closes the connection", []byte{0, 0})
	})

	It("the server may wait for the body of a packet of type 0", v.ID(v.section("2.2.1", "2.1.2"), "packet-type-zero-without-body"), Disruptive, v.Observation("v311/2.2.1-reserved-types", "v5/2.1.2-packet-type-0"), func() {
		c, control := b.Connect("client"), b.Connect("control")
		defer c.Drop() // an unfinished packet stalls some brokers

		c.SendBytes([]byte{0, 16})
		control.SendBytes([]byte{0, 0}) // it shows how long the server takes to close

		control.Within(scenario.CloseWait(b)) // for no packet, but the end
		if !control.Gone() {
			probe.Unsupported("the server does not close the connection on a whole packet of type 0")
		}
		c.Within(scenario.GlanceWait(b))
		reaction := scenario.Observed{Choice: "waits", Text: "waits for the body"}
		if c.Gone() {
			reaction = scenario.Observed{Choice: "closes", Text: "closes the connection at once"}
		}
		probe.ObserveChoice(v.prefix+"/"+v.section("2.2.1", "2.1.2")+"-reserved-type-header", reaction.Choice, "after the fixed header of a packet of type 0 the server %s", reaction)
	})
}

// reservedFlags are the statements on the flag bits of the packets that a client
// sends, by their place among the carriers. PUBLISH has none that are reserved;
// DISCONNECT and AUTH stand in their sections, and the family sweep/invalid-fields has the rest.
var reservedFlags = map[string][]string{
	"PUBACK":      {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
	"PUBREL":      {"v311/MQTT-3.6.1-1", "v5/MQTT-3.6.1-1"},
	"SUBSCRIBE":   {"v311/MQTT-3.8.1-1", "v5/MQTT-3.8.1-1"},
	"UNSUBSCRIBE": {"v311/MQTT-3.10.1-1", "v5/MQTT-3.10.1-1"},
	"PINGREQ":     {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
}
