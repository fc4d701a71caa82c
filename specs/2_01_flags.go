package specs

import (
	"fmt"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// reservedFlags are the statements on the flag bits of the packets that a client
// sends, by their place among the carriers. PUBLISH has none that are reserved;
// DISCONNECT and AUTH stand in their sections.
var reservedFlags = map[string][]string{
	"CONNECT":     {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
	"PUBACK":      {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
	"PUBREC":      {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
	"PUBREL":      {"v311/MQTT-3.6.1-1", "v5/MQTT-3.6.1-1"},
	"PUBCOMP":     {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
	"SUBSCRIBE":   {"v311/MQTT-3.8.1-1", "v5/MQTT-3.8.1-1"},
	"UNSUBSCRIBE": {"v311/MQTT-3.10.1-1", "v5/MQTT-3.10.1-1"},
	"PINGREQ":     {"v311/MQTT-2.2.2-2", "v5/MQTT-2.1.3-1", "v5/2.1.3-invalid-flags"},
}

// flipped are flag bits of the fixed header that are not as they should be: each
// alone, since a server may look at some of them only, and all.
var flipped = func() []fault {
	var faults []fault
	for _, bits := range []byte{1, 2, 4, 8, 15} {
		faults = append(faults, fault{what: fmt.Sprintf("the flag bits %04b flipped", bits), flips: bits})
	}
	return faults
}()

// flagBits holds the specs of section 2.1.3 of MQTT 5.0, 2.2.2 of MQTT 3.1.1.
func flagBits(b *probe.Broker, v version) {
	pings := carrier{id: "pingreq", what: "PINGREQ", unnoticed: byClose(sending(func(*probe.Broker) wire.Packet { return wire.Pingreq{} }))}
	for _, c := range append([]carrier{pings}, carriers...) {
		keys, ok := reservedFlags[c.what]
		if !ok {
			continue
		}
		It("closes the connection on "+c.what+" with any wrong flag bit", v.ID(v.section("2.2.2", "2.1.3"), "reserved-flags", c.id), v.Statement(keys...), func() {
			watch := b.Bystander()
			probe.Reaction(v.key(keys...)).Expect(c.unnoticed(b, flipped)).To(BeEmpty(), "wrong flag bits close the connection; these were accepted")
			watch.Unharmed()
		})
	}
}
