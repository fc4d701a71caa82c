package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// remainingLengthField holds the checks of section 2.1.4, Remaining Length.
func remainingLengthField(b *probe.Broker, v version) {
	Describe("2.1 Fixed header:", func() { remainingLength(b, v) })
	if v.is5() {
		surplus := "v5/2.1.4-surplus-bytes"
		Describe("2.1.4 Remaining Length:", func() {
			It("a packet with extra bytes after its last field is rejected", v.ID("2.1.4", "trailing-bytes"), v.Statement(surplus), func() {
				watch := b.Bystander()
				var clients []*probe.Client
				for _, p := range scenario.ToleratedSamples(b, scenario.SamplePackets(b)[1:]) {
					raw := wire.Bytes(b.Version, p)
					c := b.Connect(wire.Type(raw[0] >> 4).String())
					c.SendBytes(wire.Extend(raw, 0x00))
					clients = append(clients, c)
				}
				probe.Reaction(surplus).Expect(scenario.SortedNames(probe.StillOpen(clients...))).To(BeEmpty(), "the server rejects a packet with an extra byte after its last field")
				watch.Unharmed()
			})
		})
	}

	Describe("4.13 Malformed packets:", func() { truncatedPackets(b, v) })
}

func remainingLength(b *probe.Broker, v version) {
	if !v.is5() {
		for _, n := range []int{100, 200, 20_000, 3_000_000} {
			It(fmt.Sprintf("the server accepts and delivers a payload of %d bytes", n), v.ID(v.section("2.2.3", "2.1.4"), "payload-size", fmt.Sprintf("%d-bytes", n)), labelIf(n > 1<<20, Disruptive), v.Statement("v311/2.2.3-remaining-length-large"), func() {
				scenario.ExpectPayloadDelivered(b, n)
			})
		}
	}

	most := []string{"v311/2.2.3-remaining-length-max", "v5/1.5.5-vbi-max-four-bytes"}
	for _, c := range []struct {
		id  string
		raw []byte
	}{
		{"value-bits-set", []byte{0x30, 0xff, 0xff, 0xff, 0xff, 0x01}},
		{"value-bits-clear", []byte{0x30, 0x80, 0x80, 0x80, 0x80, 0x01}},
	} {
		It(fmt.Sprintf("the server closes the connection on a PUBLISH whose Remaining Length is % x", c.raw[1:]), v.ID(v.section("2.2.3", "2.1.4"), "five-byte-length-publish", c.id), Disruptive, Patient, v.Statement(most...), func() {
			// Some look at the length only when there is more than it.
			scenario.ExpectPacketRejected(b, v.key(most...), "a Remaining Length has at most four bytes", slices.Concat(c.raw, scenario.TwoPings))
		})
	}

	// Some bound the value, and not the number of bytes.
	It("the server closes the connection on a PINGREQ whose Remaining Length is 0 encoded in five bytes", v.ID(v.section("2.2.3", "2.1.4"), "five-byte-length-pingreq"), v.Statement(most...), func() {
		scenario.ExpectPacketRejected(b, v.key(most...), "a Remaining Length has at most four bytes", []byte{0xc0, 0x80, 0x80, 0x80, 0x80, 0x00})
	})

	if v.is5() {
		// Without a Maximum Packet Size the limit is that of the protocol.
		It("the server accepts a packet whose Remaining Length has four bytes", v.ID("2.1.4", "four-byte-length"), Disruptive, v.Statement("v5/3.2.2.3.6-packet-too-large", "v5/MQTT-4.5.0-1"), func() {
			scenario.ExpectLongPacketDelivered(b)
		})
	}

	short := []string{"v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields"}
	for _, c := range []struct {
		id     string
		what   string
		packet func(topic string) wire.Packet
		left   int
	}{
		{"publish", "a PUBLISH truncated in its Topic Name", func(t string) wire.Packet { return wire.Publish{Topic: t} }, 5},
		{"subscribe", "a SUBSCRIBE truncated in its Topic Filter", func(t string) wire.Packet {
			return wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: t, QoS: 1}}}
		}, 8},
		{"unsubscribe", "an UNSUBSCRIBE truncated in its Topic Filter", func(t string) wire.Packet { return wire.Unsubscribe{ID: 1, Filters: []string{t}} }, 8},
		{"puback", "a PUBACK truncated in its Packet Identifier", func(string) wire.Packet { return wire.Ack{Type: wire.PUBACK, ID: 1} }, 1},
	} {
		It("the server closes the connection on "+c.what, v.ID(v.section("2.2.3", "2.1.4"), "truncated-packet", c.id), v.Statement(short...), func() {
			scenario.ExpectPacketRejected(b, v.key(short...), c.what+" closes the connection", wire.Shorten(wire.Bytes(b.Version, c.packet(b.Topic())), c.left))
		})
	}
}

func truncatedPackets(b *probe.Broker, v version) {
	short := []string{"v311/2.2.3-short-packet", "v5/2.1.4-packet-shorter-than-fields"}
	It("a packet truncated at any byte, with a matching Remaining Length, closes the connection", v.ID(v.section("2.2.3", "2.1.4"), "truncated-at-every-byte"), killsBrokers, v.Statement(short...), func() {
		watch := b.Bystander()
		var names []string
		var cuts [][]byte
		for _, p := range scenario.ToleratedSamples(b, scenario.SamplePackets(b)) {
			whole := wire.Bytes(b.Version, p)
			for n := range len(wire.Body(whole)) {
				cut := wire.Shorten(whole, n)
				if _, err := wire.Parse(cut[0], wire.Body(cut), b.Version); err != nil { // else it is a valid packet
					names, cuts = append(names, fmt.Sprintf("%s truncated to % x", wire.Type(cut[0]>>4), cut)), append(cuts, cut)
				}
			}
		}
		// A server that skips an empty Topic Filter may not look for its options.
		names = append(names, "SUBSCRIBE that ends with an empty Topic Filter without options")
		cuts = append(cuts, wire.Extend(scenario.SubscribeBytes(b, b.Topic(), 1), 0, 0))
		var open []*probe.Client
		for some := range slices.Chunk(names, 3*scenario.FaultsAtOnce) {
			clients := scenario.ConnectNamed(b, some...)
			for i, c := range clients {
				c.SendBytes(cuts[i])
			}
			open, cuts = append(open, probe.StillOpen(clients...)...), cuts[len(some):]
		}
		probe.Reaction(v.key(short...)).Expect(scenario.SortedNames(open)).To(BeEmpty(), "the server closes the connection on a packet that ends before its last field")
		watch.Unharmed()
	})

	if v.is5() { // that of MQTT 3.1.1 has no body
		It("a DISCONNECT truncated at any byte, with a matching Remaining Length, is treated as malformed", v.ID("2.1.4", "truncated-disconnect"), Needs(probe.Wills), v.Statement(short[1]), func() {
			scenario.RequireWills(b)
			properties := slices.Concat(wire.Property{ID: wire.SessionExpiryInterval}.Bytes(), wire.Property{ID: wire.ReasonString, Str: "reason"}.Bytes())
			var faults []scenario.Fault
			for cut := 2; cut < 2+len(properties); cut++ { // a code alone is whole
				faults = append(faults, scenario.Fault{What: fmt.Sprintf("DISCONNECT truncated to %d bytes", cut), Properties: properties, Cut: cut})
			}
			probe.Reaction(short[1]).Expect(scenario.ByWill(b, faults)).To(BeEmpty(), "the server does not discard the will on a truncated DISCONNECT")
		})
	}
}
