package specs

import (
	"fmt"
	"slices"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// hex8 writes a byte as the specification does.
func hex8(b byte) string { return fmt.Sprintf("0x%02X", b) }

// authPackets holds the specs of section 3.15: what a server does with AUTH
// packets that break a rule, and how large its own are.
func authPackets(b *probe.Broker, v version) {
	It("with any wrong flag bit closes the connection", v.ID("3.15.1", "reserved-flags-in-exchange"), v.Statement("v5/MQTT-3.15.1-1"), func() {
		var faults []authFault
		for _, f := range flipped {
			faults = append(faults, authFault{f.what, func(p wire.Auth) []byte { return f.in(wire.Bytes(wire.V5, p)) }})
		}
		refusedAuths(b, "v5/MQTT-3.15.1-1", faults)
	})

	It("with flag bits closes any connection", v.ID("3.15.1", "reserved-flags-without-exchange"), v.Statement("v5/MQTT-3.15.1-1"), func() {
		refusedPacket(b, "v5/MQTT-3.15.1-1", "AUTH with flag bits closes the connection",
			wire.WithFlags(wire.Bytes(wire.V5, wire.Auth{Code: 0x19, Properties: method("SCRAM-SHA-256")}), 1))
	})

	It("with an undefined code closes the connection", v.ID("3.15.2", "undefined-reason-code"), v.Statement("v5/MQTT-3.15.2-1"), func() {
		var faults []authFault
		for _, code := range codesBut("\x00\x18\x19") {
			faults = append(faults, authFault{"the code " + hex8(code), func(p wire.Auth) []byte {
				p.Code = code
				return wire.Bytes(wire.V5, p)
			}})
		}
		refusedAuths(b, "v5/MQTT-3.15.2-1", faults)
	})

	It("0x00 is for servers", v.ID("3.15.2", "success-code-from-client"), v.Statement("v5/3.15.2.1-auth-success-from-client"), func() {
		refusedAuth(b, "v5/3.15.2.1-auth-success-from-client", "AUTH 0x00 from a client", withCode(0))
	})

	It("of Remaining Length 0 is AUTH 0x00 and has no method", v.ID("3.15.2", "empty-auth"), v.Statement("v5/3.15.2.1-short-form"), func() {
		refusedAuthBytes(b, "v5/3.15.2.1-short-form", "AUTH of Remaining Length 0", func(*probe.Exchange) []byte { return []byte{0xf0, 0} })
	})

	It("without a method closes the connection", v.ID("3.15.2", "missing-method"), v.Statement("v5/3.15.2.2.2-auth-method-missing"), func() {
		refusedAuth(b, "v5/3.15.2.2.2-auth-method-missing", "AUTH without a method", func(x *probe.Exchange) wire.Auth {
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
		It("with "+c.property.ID.String()+" twice closes the connection", v.ID("3.15.2", "duplicate-property", propertyLevel(c.property.ID)), v.Statement(c.key), func() {
			refusedAuths(b, c.key, []authFault{
				{"the same twice", func(p wire.Auth) []byte {
					p.Properties = doubled(p.Properties, c.property)
					return wire.Bytes(wire.V5, p)
				}},
				{"nothing and then a value", func(p wire.Auth) []byte {
					p.Properties = behindNothing(p.Properties, c.property)
					return wire.Bytes(wire.V5, p)
				}},
			})
		})
	}

	const short = "v5/2.1.4-packet-shorter-than-fields"
	It("that is cut closes the connection, with the length that fits", v.ID("3.15.2", "truncated-auth"), v.Statement(short), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			measured, x := b.Authenticating("measured", m)
			size := len(wire.Body(wire.Bytes(wire.V5, x.Answer())))
			measured.Drop()
			var faults []authFault
			for left := 2; left < size; left++ { // code and Property Length are there
				faults = append(faults, authFault{fmt.Sprintf("cut to %d bytes", left), func(p wire.Auth) []byte {
					whole := wire.Bytes(wire.V5, p)
					return wire.Shorten(whole, min(left, len(wire.Body(whole))-1)) // answers may differ in length
				}})
			}
			for some := range slices.Chunk(faults, atATime) {
				refusedAuthsOf(b, m, short, some)
			}
		})
	})

	It("of a server is no larger than the client takes", v.ID("3.15.2", "auth-within-packet-size"), v.Statement("v5/MQTT-3.15.2-2", "v5/MQTT-3.15.2-3"), func() {
		b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
			limit := leastSize(b.Authenticate("measured", m))
			c, x := b.Begun("limited", m, packetLimit(limit))
			if c.Concluded(x).Closed && len(c.History()) == 0 {
				probe.Unsupported("the server takes no client with a Maximum Packet Size of %d", limit)
			}
			for _, r := range c.History() {
				if p, ok := r.Packet.(wire.Auth); ok {
					judge := probe.For("v5/MQTT-3.15.2-2")
					if _, given := p.Properties.First(wire.ReasonString); !given {
						judge = probe.For("v5/MQTT-3.15.2-3")
					}
					judge.Expect(len(r.Raw)).To(BeNumerically("<=", limit), m.Name+": AUTH is within the Maximum Packet Size")
				}
			}
		})
	})
}

// authFault is what is wrong with an AUTH: it makes the bytes of a broken one from a
// valid answer.
type authFault struct {
	what string
	in   func(p wire.Auth) []byte
}

// refusedAuths is refusedAuth for many faults, each on a connection of its own, judged
// all at the same time.
func refusedAuths(b *probe.Broker, key string, faults []authFault) {
	GinkgoHelper()
	b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
		GinkgoHelper()
		refusedAuthsOf(b, m, key, faults)
	})
}

// refusedAuthsOf is refusedAuths with one Authentication Method.
func refusedAuthsOf(b *probe.Broker, m probe.AuthMethod, key string, faults []authFault) {
	GinkgoHelper()
	b.Authenticate("twin", m).Disconnect()
	var clients []*probe.Client
	for _, f := range faults {
		c, x := b.Authenticating(f.what, m)
		c.SendBytes(f.in(x.Answer()))
		clients = append(clients, c)
	}
	judge := probe.Reaction(key)
	judge.Expect(names(probe.StillOpen(clients...))).To(BeEmpty(), m.Name+": a broken AUTH closes the connection; these were accepted")
	for _, c := range clients {
		judge.Expect(granted(c.Within(0, wire.CONNACK))).To(BeFalse(), m.Name+": no success CONNACK for "+c.Name())
	}
}

// withCode changes the code of a valid answer.
func withCode(code byte) func(*probe.Exchange) wire.Auth {
	return func(x *probe.Exchange) wire.Auth {
		p := x.Answer()
		p.Code = code
		return p
	}
}

// doubled returns the properties with one of them twice: as it stands there
// already, or else as given.
func doubled(ps wire.Properties, p wire.Property) wire.Properties {
	if old, ok := ps.First(p.ID); ok {
		return append(ps, old)
	}
	return append(ps, p, p)
}

// behindNothing is doubled with an empty one ahead, which is easily taken for none.
func behindNothing(ps wire.Properties, p wire.Property) wire.Properties {
	if _, ok := ps.First(p.ID); !ok {
		ps = append(ps, p)
	}
	return append(wire.Properties{{ID: p.ID}}, ps...)
}

// leastSize returns the size of the largest packet that a client got, counted
// without the properties that may be left out.
func leastSize(c *probe.Client) int {
	largest := 0
	for _, r := range c.History() {
		size := len(r.Raw)
		for _, p := range wire.PropertiesOf(r.Packet) {
			if p.ID == wire.ReasonString || p.ID == wire.UserProperty {
				size -= p.Size()
			}
		}
		largest = max(largest, size)
	}
	return largest
}

// authProperties are the properties of CONNECT that begin an exchange.
func authProperties(b *probe.Broker, v version) {
	for _, c := range []struct {
		key string
		id  wire.PropertyID
	}{
		{"v5/3.1.2.11.9-connect-authentication-method-twice", wire.AuthenticationMethod},
		{"v5/3.1.2.11.10-connect-authentication-data-twice", wire.AuthenticationData},
	} {
		It(c.id.String()+" twice is refused", v.ID("3.1.2", "duplicate-property", propertyLevel(c.id)), v.Statement(c.key), func() {
			b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
				b.Authenticate("twin", m).Disconnect()
				for _, twice := range []func(wire.Properties) wire.Properties{
					func(ps wire.Properties) wire.Properties { return doubled(ps, wire.Property{ID: c.id}) },
					func(ps wire.Properties) wire.Properties { return behindNothing(ps, someProperty(c.id)) },
				} {
					x := m.Exchange()
					client := b.Open("client")
					client.Send(b.ConnectPacket(probe.Properties(twice(x.Begin())...)))
					probe.Reaction(c.key).Expect(granted(client.Concluded(x))).To(BeFalse(), m.Name+": no success CONNACK")
					probe.Reaction(c.key).Expect(client).To(probe.BeClosed(), m.Name+": the server closes")
				}
			})
		})
	}

	It("Authentication Data without a method is refused", v.ID("3.1.2", "authentication-data-without-method"), v.Statement("v5/3.1.2.11.10-data-without-method"), func() {
		b.Connect("twin").Disconnect()
		refusedConnect(b, "v5/3.1.2.11.10-data-without-method", "Authentication Data without Authentication Method",
			wire.Bytes(wire.V5, b.ConnectPacket(probe.Properties(authData("hello")))))
	})
}
