package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/internal/scenario"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// auth holds the checks of section 3.15, AUTH.
func auth(b *probe.Broker, v version) {
	if !v.is5() {
		return
	}
	Describe("3.15 AUTH:", func() { authPackets(b, v) })
}

// authPackets holds the checks of section 3.15: what a server does with AUTH
// packets that break a rule, and how large its own are.
func authPackets(b *probe.Broker, v version) {
	It("an AUTH with any reserved flag bit set closes the connection", v.ID("3.15.1", "reserved-flags-in-exchange"), v.Statement("v5/MQTT-3.15.1-1"), func() {
		var faults []scenario.AuthFault
		for _, f := range scenario.FlippedFlags {
			faults = append(faults, scenario.AuthFault{What: f.What, In: func(p wire.Auth) []byte { return f.In(wire.Bytes(wire.V5, p)) }})
		}
		scenario.ExpectAuthsRejected(b, "v5/MQTT-3.15.1-1", faults)
	})

	It("an AUTH with reserved flag bits closes a connection that uses no enhanced authentication", v.ID("3.15.1", "reserved-flags-without-exchange"), v.Statement("v5/MQTT-3.15.1-1"), func() {
		scenario.ExpectPacketRejected(b, "v5/MQTT-3.15.1-1", "AUTH with flag bits closes the connection",
			wire.WithFlags(wire.Bytes(wire.V5, wire.Auth{Code: 0x19, Properties: scenario.AuthMethod("SCRAM-SHA-256")}), 1))
	})

	It("an AUTH with an undefined Reason Code closes the connection", v.ID("3.15.2", "undefined-reason-code"), v.Statement("v5/MQTT-3.15.2-1"), func() {
		var faults []scenario.AuthFault
		for _, code := range scenario.CodesExcept("\x00\x18\x19") {
			faults = append(faults, scenario.AuthFault{What: "the code " + scenario.Hex(code), In: func(p wire.Auth) []byte {
				p.Code = code
				return wire.Bytes(wire.V5, p)
			}})
		}
		scenario.ExpectAuthsRejected(b, "v5/MQTT-3.15.2-1", faults)
	})

	It("Reason Code 0x00 from a client closes the connection", v.ID("3.15.2", "success-code-from-client"), v.Statement("v5/3.15.2.1-auth-success-from-client"), func() {
		scenario.ExpectAuthRejected(b, "v5/3.15.2.1-auth-success-from-client", "AUTH 0x00 from a client", scenario.AuthWithCode(0))
	})

	It("an AUTH with Remaining Length 0 from a client closes the connection", v.ID("3.15.2", "empty-auth"), v.Statement("v5/3.15.2.1-short-form"), func() {
		scenario.ExpectAuthBytesRejected(b, "v5/3.15.2.1-short-form", "AUTH of Remaining Length 0", func(*probe.Exchange) []byte { return []byte{0xf0, 0} })
	})

	It("an AUTH without an Authentication Method closes the connection", v.ID("3.15.2", "missing-method"), v.Statement("v5/3.15.2.2.2-auth-method-missing"), func() {
		scenario.ExpectAuthRejected(b, "v5/3.15.2.2.2-auth-method-missing", "AUTH without a method", func(x *probe.Exchange) wire.Auth {
			p := x.Answer()
			p.Properties = p.Properties[1:]
			return p
		})
	})

	for _, c := range []struct {
		key      string
		property wire.Property
	}{
		{"v5/3.15.2.2.2-auth-authentication-method-twice", wire.Property{ID: wire.AuthenticationMethod}},
		{"v5/3.15.2.2.3-auth-authentication-data-twice", wire.Property{ID: wire.AuthenticationData}},
		{"v5/3.15.2.2.4-auth-reason-string-twice", wire.Property{ID: wire.ReasonString, Str: "no reason"}},
	} {
		It("an AUTH with "+c.property.ID.String()+" twice closes the connection", v.ID("3.15.2", "duplicate-property", propertyLevel(c.property.ID)), v.Statement(c.key), func() {
			scenario.ExpectAuthsRejected(b, c.key, []scenario.AuthFault{
				{What: "the same value twice", In: func(p wire.Auth) []byte {
					p.Properties = scenario.Duplicated(p.Properties, c.property)
					return wire.Bytes(wire.V5, p)
				}},
				{What: "an empty value, then another value", In: func(p wire.Auth) []byte {
					p.Properties = scenario.DuplicatedAfterEmpty(p.Properties, c.property)
					return wire.Bytes(wire.V5, p)
				}},
			})
		})
	}

	const short = "v5/2.1.4-packet-shorter-than-fields"
	It("a truncated AUTH with a matching Remaining Length closes the connection", v.ID("3.15.2", "truncated-auth"), v.Statement(short), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			measured, x := b.Authenticating("measured", m)
			size := len(wire.Body(wire.Bytes(wire.V5, x.Answer())))
			measured.Drop()
			var faults []scenario.AuthFault
			for left := 2; left < size; left++ { // code and Property Length are there
				faults = append(faults, scenario.AuthFault{What: fmt.Sprintf("truncated to %d bytes", left), In: func(p wire.Auth) []byte {
					whole := wire.Bytes(wire.V5, p)
					return wire.Shorten(whole, min(left, len(wire.Body(whole))-1)) // answers may differ in length
				}})
			}
			for some := range slices.Chunk(faults, scenario.FaultsAtOnce) {
				scenario.ExpectMethodRejects(b, m, short, some)
			}
		})
	})

	It("the server's AUTH does not exceed the client's Maximum Packet Size", v.ID("3.15.2", "auth-within-packet-size"), v.Statement("v5/MQTT-3.15.2-2", "v5/MQTT-3.15.2-3"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			limit := scenario.MinimalPacketSize(b.Authenticate("measured", m))
			c, x := b.Begun("limited", m, scenario.WithMaximumPacketSize(limit))
			if c.Concluded(x).Closed && len(c.History()) == 0 {
				probe.Unsupported("the server accepts no client with a Maximum Packet Size of %d", limit)
			}
			for _, r := range c.History() {
				if p, ok := r.Packet.(wire.Auth); ok {
					judge := probe.For("v5/MQTT-3.15.2-2")
					if _, given := p.Properties.First(wire.ReasonString); !given {
						judge = probe.For("v5/MQTT-3.15.2-3")
					}
					judge.Expect(r).To(scenario.BeAtMostBytes(limit), m.Name+": AUTH is within the Maximum Packet Size")
				}
			}
		})
	})
}
