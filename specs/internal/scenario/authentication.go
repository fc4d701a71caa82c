package scenario

import (
	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// AuthFault is what is wrong with an AUTH: it makes the bytes of a broken one from a
// valid answer.
type AuthFault struct {
	What string
	In   func(p wire.Auth) []byte
}

// ExpectAuthsRejected is ExpectAuthRejected for many faults, each on a connection of its own, judged
// all at the same time.
func ExpectAuthsRejected(b *probe.Broker, key string, faults []AuthFault) {
	b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
		ExpectMethodRejects(b, m, key, faults)
	})
}

// ExpectMethodRejects is ExpectAuthsRejected with one Authentication Method.
func ExpectMethodRejects(b *probe.Broker, m probe.AuthMethod, key string, faults []AuthFault) {
	b.Authenticate("twin", m).Disconnect()
	var clients []*probe.Client
	for _, f := range faults {
		c, x := b.Authenticating(f.What, m)
		c.SendBytes(f.In(x.Answer()))
		clients = append(clients, c)
	}
	judge := probe.Reaction(key)
	judge.Expect(SortedNames(probe.StillOpen(clients...))).To(BeEmpty(), m.Name+": the server closes the connection on a malformed AUTH")
	for _, c := range clients {
		judge.Expect(c.Within(0, wire.CONNACK)).NotTo(probe.BeSuccess(), m.Name+": the server sends no successful CONNACK for "+c.Name())
	}
}

// AuthWithCode changes the code of a valid answer.
func AuthWithCode(code byte) func(*probe.Exchange) wire.Auth {
	return func(x *probe.Exchange) wire.Auth {
		p := x.Answer()
		p.Code = code
		return p
	}
}

// Duplicated returns the properties with one of them twice: as it stands there
// already, or else as given.
func Duplicated(ps wire.Properties, p wire.Property) wire.Properties {
	if old, ok := ps.First(p.ID); ok {
		return append(ps, old)
	}
	return append(ps, p, p)
}

// DuplicatedAfterEmpty is Duplicated with an empty one ahead, which is easily taken for none.
func DuplicatedAfterEmpty(ps wire.Properties, p wire.Property) wire.Properties {
	if _, ok := ps.First(p.ID); !ok {
		ps = append(ps, p)
	}
	return append(wire.Properties{{ID: p.ID}}, ps...)
}

// AuthMethod returns the properties that name an Authentication Method.
func AuthMethod(name string) wire.Properties {
	return wire.Properties{{ID: wire.AuthenticationMethod, Str: name}}
}

// AuthData returns the property Authentication Data.
func AuthData(text string) wire.Property {
	return wire.Property{ID: wire.AuthenticationData, Bin: []byte(text)}
}

// Reauthenticate makes the valid twin of a re-authentication that has to fail.
func Reauthenticate(c *probe.Client, m probe.AuthMethod) {
	x := c.Reauthenticating(m)
	c.Send(x.Answer())
	if a := c.Concluded(x); !a.Came || a.Type != wire.AUTH {
		probe.Unsupported("the broker refuses a re-authentication with %s: %s", m.Name, a.GomegaString())
	}
}

// ExpectAuthRejected sends a broken answer in the middle of an exchange that ends
// well with a valid one, and asserts that it does not lead to a success
// CONNACK but to the close.
func ExpectAuthRejected(b *probe.Broker, key, why string, broken func(x *probe.Exchange) wire.Auth) {
	ExpectAuthBytesRejected(b, key, why, func(x *probe.Exchange) []byte { return wire.Bytes(wire.V5, broken(x)) })
}

func ExpectAuthBytesRejected(b *probe.Broker, key, why string, broken func(x *probe.Exchange) []byte) {
	b.EachMethod(func(b *probe.Broker, m probe.AuthMethod) {
		b.Authenticate("twin", m).Disconnect()
		c, x := b.Authenticating("client", m)

		c.SendBytes(broken(x))

		a, closes := c.Answer(wire.CONNACK), probe.Reaction(key)
		closes.Expect(a).NotTo(probe.BeSuccess(), m.Name+": the server sends no successful CONNACK for "+why)
		if a.Came { // the server has detected it
			closes = probe.For("v5/MQTT-3.2.2-7")
		}
		closes.Expect(c).To(probe.BeClosed(), m.Name+": "+why+" closes the connection")
	})
}
