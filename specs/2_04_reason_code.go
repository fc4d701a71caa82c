package specs

import (
	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// reasonCode holds the checks of section 2.4, Reason Code.
func reasonCode(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	const (
		undefined = "v5/3.4-ack-undefined-code"
		ofServers = "\x87\x89\x8b\x8d\x8e\x8f\x9a\x9b\x9c\x9d\x9e\x9f\xa0\xa1\xa2" // in DISCONNECT
	)
	Describe("2.4 Reason Codes:", func() {
		for _, c := range scenario.PacketCases {
			switch c.What {
			case "PUBACK", "PUBREC":
				illegalCodes(b, v, c, undefined, scenario.CodesExcept("\x00\x10\x80\x83\x87\x90\x91\x97\x99")...)
			case "PUBREL", "PUBCOMP":
				illegalCodes(b, v, c, undefined, scenario.CodesExcept("\x00\x92")...)
			case "DISCONNECT":
				// 0x8C stands in Table 2-6 for DISCONNECT, and not in Table 3-10.
				illegalCodes(b, v, c, "v5/MQTT-3.14.2-1", scenario.CodesExcept("\x00\x04\x80\x81\x82\x83\x8c\x90\x93\x94\x95\x96\x97\x98\x99"+ofServers)...)
				illegalCodes(b, v, c, "v5/3.14.2.1-server-codes-from-client", []byte(ofServers)...)
			}
		}
	})
}

// illegalCodes asserts that the server notices codes that are not for a client
// to send. With such a code DISCONNECT is no normal one: the will shows it too.
func illegalCodes(b *probe.Broker, v version, c scenario.PacketCase, key string, codes ...byte) {
	var faults []scenario.Fault
	for _, code := range codes {
		faults = append(faults, scenario.Fault{What: scenario.Hex(code), Code: code})
	}
	id, name := "undefined-code", c.What+" with an undefined Reason Code is rejected"
	if key == "v5/3.14.2.1-server-codes-from-client" {
		id, name = "server-only-code", name+", as is one with a code that only servers may send"
	}
	rejects := "the server closes the connection on an undefined Reason Code"
	if c.ID == "disconnect" { // which closes it anyway
		rejects = "the server treats a Reason Code that a client cannot use as an error: it publishes the will or sends DISCONNECT"
	}
	It(name, v.ID("2.4", id, c.ID), Needs(c.Needs()...), v.Statement(key), func() {
		watch := b.Bystander()
		probe.Reaction(key).Expect(c.Unnoticed(b, faults)).To(BeEmpty(), rejects)
		watch.Unharmed()
	})
}
