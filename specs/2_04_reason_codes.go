package specs

import (
	"slices"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// reasonCodes holds the specs of section 2.4 of MQTT 5.0 on codes that a
// client may not send in a packet, and on that of quotas. Those of AUTH stand in
// section 3.15.
func reasonCodes(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	const (
		undefined = "v5/3.4-ack-undefined-code"
		ofServers = "\x87\x89\x8b\x8d\x8e\x8f\x9a\x9b\x9c\x9d\x9e\x9f\xa0\xa1\xa2" // in DISCONNECT
	)
	Describe("2.4 Reason Codes", func() {
		for _, c := range carriers {
			switch c.what {
			case "PUBACK", "PUBREC":
				illegalCodes(b, v, c, undefined, codesBut("\x00\x10\x80\x83\x87\x90\x91\x97\x99")...)
			case "PUBREL", "PUBCOMP":
				illegalCodes(b, v, c, undefined, codesBut("\x00\x92")...)
			case "DISCONNECT":
				// 0x8C stands in Table 2-6 for DISCONNECT, and not in Table 3-10.
				illegalCodes(b, v, c, "v5/MQTT-3.14.2-1", codesBut("\x00\x04\x80\x81\x82\x83\x8c\x90\x93\x94\x95\x96\x97\x98\x99"+ofServers)...)
				illegalCodes(b, v, c, "v5/3.14.2.1-server-codes-from-client", []byte(ofServers)...)
			}
		}
		quotas(b, v)
	})
}

// quotas observes whether a server has limits that a modest client meets. It does not
// look for higher ones: others may be using the broker.
func quotas(b *probe.Broker, v version) {
	const ofFilters, ofPayloads = "v5/3.9.3-suback-code-97", "v5/3.4.2.1-puback-pubrec-code-97"
	It("tell whether a client may have many subscriptions", v.ID("3.9.3", "subscription-quota"), v.Observation(ofFilters), func() {
		const many = 20
		c := b.Connect("client").Subscribe(b.Topic(), 0)
		for held := 1; held < many; held++ {
			if said, granted := answered(c, asked(c, b.Topic(), 0)); !granted {
				probe.ObserveChoice(ofFilters, "rejected-"+said.choice, "subscription %d of a client: %s", held+1, said)
				return
			}
		}
		probe.ObserveChoice(ofFilters, "granted", "%d subscriptions of a client are all granted", many)
	})

	It("tell whether a client may publish a long payload", v.ID("3.4.2", "payload-quota"), v.Observation(ofPayloads), func() {
		const long = 20_000
		c := b.Connect("client")
		p := wire.Publish{Topic: b.Topic(), QoS: 1, ID: c.NextID(), Payload: longText(long)}
		if size := uint32(len(wire.Bytes(b.Version, p))); c.MaximumQoS() == 0 || c.Limit(wire.MaximumPacketSize, size) < size {
			probe.Unsupported("CONNACK rules out a payload of %d bytes at QoS 1", long)
		}
		said, _ := answered(c, p)
		probe.ObserveChoice(ofPayloads, said.choice, "a payload of %d bytes that nobody subscribes to: %s", long, said)
	})
}

// codesBut returns the codes of Table 2-6, and some that are in no table, but for those
// that a packet may have.
func codesBut(legal string) []byte {
	codes := []byte("\x00\x01\x02\x04\x05\x10\x11\x18\x19\x1a\x7f\xff")
	for code := byte(0x80); code <= 0xa2; code++ {
		codes = append(codes, code)
	}
	return slices.DeleteFunc(codes, func(code byte) bool { return strings.IndexByte(legal, code) >= 0 })
}

// illegalCodes asserts that the server notices codes that are not for a client
// to send. With such a code DISCONNECT is no normal one: the will shows it too.
func illegalCodes(b *probe.Broker, v version, c carrier, key string, codes ...byte) {
	var faults []fault
	for _, code := range codes {
		faults = append(faults, fault{what: hex8(code), code: code})
	}
	id, name := "undefined-code", "of "+c.what+" are judged"
	if key == "v5/3.14.2.1-server-codes-from-client" {
		id, name = "server-only-code", name+": those of servers"
	}
	It(name, v.ID("2.4", id, c.id), v.Statement(key), func() {
		watch := b.Bystander()
		probe.Reaction(key).Expect(c.unnoticed(b, faults)).To(BeEmpty(), "an undefined code ends the connection; these were accepted")
		watch.Unharmed()
	})
}
