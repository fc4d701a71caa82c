package probe

import (
	"errors"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/auth"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// AuthMethod is an enhanced authentication of MQTT 5.0 that the broker
// was set up with, and what a client needs for it.
//
// Of the methods SCRAM-SHA-1, SCRAM-SHA-256 and SCRAM-SHA-512, which take user
// name and password, and mqttcheck-hmac (the client answers the server's random
// bytes with their HMAC-SHA-256 under the password) the tester works out its
// data. Of any other method Steps are sent as they are.
type AuthMethod struct {
	Name     string `json:"name"`
	Username string `json:"username,omitempty"`
	Password string `json:"password,omitempty"`
	// Steps are the Authentication Data of the client, in their order; the
	// first goes into CONNECT, where a null stands for none.
	Steps [][]byte `json:"steps,omitempty"`
	// WrongSteps are data that the server has to reject.
	WrongSteps [][]byte `json:"wrongSteps,omitempty"`
}

// Impostor returns the method as a client without the right secret has it.
func (m AuthMethod) Impostor() AuthMethod {
	if m.Steps == nil {
		m.Password += "-not"
		return m
	}
	if m.WrongSteps == nil {
		SkipFor("needs data that the broker rejects with the method %q: %s", m.Name, setup.AddSteps("wrong-steps"))
	}
	m.Steps = m.WrongSteps
	return m
}

// Exchange is the client's part of an enhanced authentication.
type Exchange struct {
	Method AuthMethod
	// Last is the server's last AUTH.
	Last wire.Auth

	next     func(data []byte) []byte // from the server's data to the client's
	unproved bool                     // the server has yet to prove that it knows the password
}

// WithMethods returns the broker that offers enhanced authentication: the variant "auth", or
// else the broker itself. Its clients have no other login.
func (b *Broker) WithMethods() *Broker {
	other := *b
	if _, given := b.Variants[setup.Auth]; given {
		other = *b.Variant(setup.Auth)
	}
	if len(b.AuthMethods) == 0 {
		SkipFor("needs an Authentication Method that the broker offers%s", setup.Instead(b.Unfit, "auth-method", "NAME"))
	}
	other.Username, other.Password = "", nil
	return &other
}

// EachMethod calls do with the broker that offers enhanced authentication and
// each method that it was set up with. Without any the spec ends as a skip.
func (b *Broker) EachMethod(do func(b *Broker, m AuthMethod)) {
	variant := b.WithMethods()
	for _, m := range b.AuthMethods {
		do(variant, m)
	}
}

// Exchange returns a new exchange under the method.
func (m AuthMethod) Exchange() *Exchange {
	method := auth.Method{Name: m.Name, Username: m.Username, Password: m.Password, Steps: m.Steps}
	next, err := method.Begin()
	if errors.Is(err, auth.ErrLogin) {
		SkipFor("needs a user name and password that are valid for %s: %s", m.Name, setup.AddSteps("username and password"))
	} else if err != nil {
		SkipFor("needs the client's data for the method %q: %s", m.Name, setup.AddSteps("steps"))
	}
	x := &Exchange{Method: m}
	x.next = func(data []byte) []byte {
		answer, err := next(data)
		if err != nil {
			Inconclusive("%v", err)
		}
		x.unproved = method.Mutual() && len(answer) > 0
		return answer
	}
	return x
}

// verifyServer ends the check unless the server's proof is valid. It is in the CONNACK if no AUTH had it.
func (x *Exchange) verifyServer(ack wire.Properties) {
	if x.unproved {
		data, _ := ack.First(wire.AuthenticationData)
		x.next(data.Bin)
	}
}

// Begin returns the properties that begin the exchange, in CONNECT or in AUTH
// 0x19.
func (x *Exchange) Begin() wire.Properties { return x.Properties(x.next(nil)) }

// Properties returns the method and data as properties.
func (x *Exchange) Properties(data []byte) wire.Properties {
	ps := wire.Properties{{ID: wire.AuthenticationMethod, Str: x.Method.Name}}
	if data != nil {
		ps = append(ps, wire.Property{ID: wire.AuthenticationData, Bin: data})
	}
	return ps
}

// Answer returns the AUTH that answers the server's last.
func (x *Exchange) Answer() wire.Auth {
	data, _ := x.Last.Properties.First(wire.AuthenticationData)
	return wire.Auth{Code: 0x18, Properties: x.Properties(x.next(data.Bin))}
}

// Authenticating opens a connection, begins an enhanced authentication and
// waits until the broker asks for more. A method that asks for nothing makes
// the spec unsupported.
func (b *Broker) Authenticating(name string, m AuthMethod, options ...Option) (*Client, *Exchange) {
	c, x := b.Begun(name, m, options...)
	a := c.Answer(wire.AUTH, wire.CONNACK)
	switch p := a.Packet.(type) {
	case wire.Auth:
		x.Last = p
	case wire.Connack:
		if p.Code == 0 {
			Unsupported("%s needs no AUTH packets", m.Name)
		}
		Inconclusive("%s: %s ends at once with CONNACK code 0x%02x", name, m.Name, p.Code)
	default:
		Inconclusive("%s: the set-up needs AUTH, but %s", name, a.GomegaString())
	}
	return c, x
}

// Begun opens a connection and sends the CONNECT that begins an enhanced
// authentication.
func (b *Broker) Begun(name string, m AuthMethod, options ...Option) (*Client, *Exchange) {
	x := m.Exchange()
	c := b.Open(name)
	c.Send(b.ConnectPacket(append(options, Properties(x.Begin()...))...))
	return c, x
}

// Concluded answers what the broker asks for until it says how the exchange
// ends: with CONNACK, with AUTH 0x00, with DISCONNECT, or the connection ends.
func (c *Client) Concluded(x *Exchange) Answer {
	for range 20 {
		a := c.Answer(wire.AUTH, wire.CONNACK, wire.DISCONNECT)
		switch p := a.Packet.(type) {
		case wire.Connack:
			c.accepted = c.accepted || p.Code == 0
			return a
		case wire.Auth:
			if p.Code == 0 && c.accepted {
				return a
			}
			x.Last = p
			c.Send(x.Answer())
		default:
			return a
		}
	}
	Inconclusive("%s: %s does not end, the broker keeps asking for more", c.name, x.Method.Name)
	panic("unreachable")
}

// Authenticate opens a connection and makes an enhanced authentication that
// the set-up needs.
func (b *Broker) Authenticate(name string, m AuthMethod, options ...Option) *Client {
	c, x := b.Begun(name, m, options...)
	a := c.Concluded(x)
	if ack, ok := a.Packet.(wire.Connack); !ok || ack.Code != 0 {
		Inconclusive("%s: the set-up needs %s to succeed, but %s", name, m.Name, a.GomegaString())
	}
	x.verifyServer(wire.PropertiesOf(a.Packet))
	return c
}

// Reauthenticating begins a re-authentication and waits until the broker asks
// for more. A broker may turn it down: then the spec is unsupported.
func (c *Client) Reauthenticating(m AuthMethod) *Exchange {
	x := m.Exchange()
	c.Send(wire.Auth{Code: 0x19, Properties: x.Begin()})
	a := c.Answer(wire.AUTH, wire.DISCONNECT)
	p, ok := a.Packet.(wire.Auth)
	switch {
	case ok && p.Code == 0:
		Unsupported("%s needs no further AUTH packets", m.Name)
	case ok:
		x.Last = p
	case a.Closed, a.Came:
		Unsupported("the broker refuses a re-authentication with %s: %s", m.Name, a.GomegaString())
	default:
		Inconclusive("%s: the set-up needs AUTH, but %s", c.name, a.GomegaString())
	}
	return x
}
