package scenario

import (
	"slices"

	. "github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ConnectAs connects with a user name and a password and returns the answer.
func ConnectAs(b *probe.Broker, name, password string) probe.Answer {
	c := b.Open("client")
	c.Send(b.ConnectPacket(probe.Credentials(name, password)))
	return c.Answer(wire.CONNACK)
}

// unknownClientCodes are the codes, of both versions, for a client that the server does not let
// in, though its Client Identifier is in order, or without a word on why.
var unknownClientCodes = []byte{4, 5, 0x80, 0x86, 0x87, 0x8a}

// ExpectClientIDAccepted asserts that a Client Identifier is accepted, unless the server knows whom it
// lets in: it need not say so before it closes.
func ExpectClientIDAccepted(b *probe.Broker, id string) {
	c := b.Open("client")
	c.Send(b.ConnectPacket(probe.ID(id)))
	a := c.Answer(wire.CONNACK)
	if ack, _ := a.Packet.(wire.Connack); a.Closed || slices.Contains(unknownClientCodes, ack.Code) {
		probe.Unsupported("the broker does not authorize the client %q: %s", id, a.GomegaString())
	}
	Expect(a).To(probe.BePacket(HaveField("Code", byte(0))), "%q is accepted", id)
	c.Disconnect()
}

// LevelRefused tells whether a CONNACK says, in the form of either version, that
// the level is not supported, or in that of MQTT 5.0 that the server does not tell why.
func LevelRefused(connack []byte) bool {
	if len(connack) < 2 {
		return false
	}
	_, used, _ := wire.Varint(connack[1:])
	body := connack[1+used:]
	ack, _ := wire.Parse(connack[0], body, wire.V5)
	five, ok := ack.(wire.Connack)
	return len(body) == 2 && body[1] == 1 || ok && (five.Code == 0x84 || five.Code == 0x80)
}

// UnknownUser is a user name that belongs to nobody.
const UnknownUser = "mqttcheck"

// RequireAnyUser ends the spec where not everybody is let in.
func RequireAnyUser(b *probe.Broker) {
	if !IsSuccess(ConnectAs(b, UnknownUser, "ordinary")) {
		probe.Unsupported("the broker refuses unknown user names")
	}
}

// ExpectNotMalformed asserts that a CONNECT is not refused for its form. That it is
// refused by another code, as by a plain close in MQTT 5.0, may come of any
// further check of the server. In MQTT 3.1.1 no code speaks of the form: a close
// without CONNACK is the answer to a broken CONNECT, and after any other check
// CONNACK should say why. Since the refusal is permitted (3.1.4) and only its
// form is amiss, that is a warning in both versions.
func ExpectNotMalformed(b *probe.Broker, key string, a probe.Answer, why string) {
	ack, _ := a.Packet.(wire.Connack)
	if IsSuccess(a) {
		return
	}
	if b.V5() {
		probe.Warns(key).Expect(a).NotTo(probe.Matcher("a CONNACK with code 0x81 or 0x82", func(probe.Answer) bool { return ack.Code == 0x81 || ack.Code == 0x82 }), why)
	} else {
		probe.Warns(key).Expect(a).To(probe.BeA(wire.CONNACK), why)
	}
	probe.Unsupported("the broker refuses the CONNECT, and does not call it malformed: %s", a.GomegaString())
}

// InvalidConnect is a CONNECT that a server refuses, sent on a new connection.
type InvalidConnect struct {
	ID      string
	What    string
	Refused func(b *probe.Broker) *probe.Client
}

// WrongPassword is a CONNECT of a known user that a server with users refuses.
var WrongPassword = InvalidConnect{"wrong-password", "a wrong password", func(b *probe.Broker) *probe.Client {
	return RefusedPassword(WithPassword(b), probe.Persistent)
}}

// ConnectAssigned connects a client with an empty Client Identifier, and returns the
// one that CONNACK has for it.
func ConnectAssigned(b *probe.Broker, name string, options ...probe.Option) (*probe.Client, string) {
	c := b.Open(name)
	c.Send(b.ConnectPacket(append(options, probe.ID(""))...))
	a := c.Answer(wire.CONNACK)
	if !IsSuccess(a) {
		probe.Unsupported("the broker accepts no empty Client Identifier: %s", a.GomegaString())
	}
	id, _ := a.Packet.(wire.Connack).Properties.First(wire.AssignedClientIdentifier)
	return c, id.Str
}

// AssignedSessionExpiry is the Session Expiry Interval of Sessions whose Client Identifier
// the server chooses: they are left to end by themselves.
const AssignedSessionExpiry = 60

// UnusualClientIDs are Client Identifiers that a server need not take.
func UnusualClientIDs(b *probe.Broker) []string {
	id := b.ClientID()
	return []string{id + " with spaces", id + "/slash", id + "-é", id + "\x01", id + LongText(300), id + LongText(65000)}
}

// ChangedConnect sends the CONNECT of an ordinary client with something changed.
func ChangedConnect(change func(*wire.Connect)) func(*probe.Broker) *probe.Client {
	return func(b *probe.Broker) *probe.Client {
		p := b.ConnectPacket()
		change(&p)
		c := b.Open("client")
		c.SendBytes(wire.Bytes(b.Version, p))
		return c
	}
}

// IsSuccess tells whether an answer is a CONNACK of success.
func IsSuccess(a probe.Answer) bool {
	ack, ok := a.Packet.(wire.Connack)
	return a.Came && ok && ack.Code == 0
}

// ConnectAccepted tells whether a CONNECT is.
func ConnectAccepted(b *probe.Broker, raw []byte) bool {
	c := b.Open("whole")
	c.SendBytes(raw)
	return IsSuccess(c.Answer(wire.CONNACK))
}

// connectEach connects n clients side by side, with the names and options that each returns.
func connectEach(b *probe.Broker, n int, each func(i int) (name string, options []probe.Option)) []*probe.Client {
	clients := make([]*probe.Client, n)
	for from := 0; from < n; from += FaultsAtOnce {
		to := min(n, from+FaultsAtOnce)
		for i := from; i < to; i++ {
			name, options := each(i)
			clients[i] = b.Open(name)
			clients[i].Send(b.ConnectPacket(options...))
		}
		for i := from; i < to; i++ {
			if !IsSuccess(clients[i].Answer(wire.CONNACK)) {
				name, options := each(i)
				clients[i] = b.Connect(name, options...) // it tells a full broker from one that refuses the options
			}
		}
	}
	return clients
}

// ConnectNamed connects an ordinary client for each name, side by side.
func ConnectNamed(b *probe.Broker, names ...string) []*probe.Client {
	return connectEach(b, len(names), func(i int) (string, []probe.Option) { return names[i], nil })
}
