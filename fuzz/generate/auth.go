package generate

import (
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The Reason Codes of AUTH that a client sends.
const (
	continueAuthentication = 0x18
	reauthenticate         = 0x19
)

// authentication begins an enhanced authentication, and later a re-authentication. The player
// completes each, unless the client holds its answers back: then the script says what follows.
func (w *writer) authentication(c, _ *client) {
	if w.latestVersion() != wire.V5 {
		return
	}
	method := wire.Property{ID: wire.AuthenticationMethod, Str: oneOf(w, "SCRAM-SHA-1", "SCRAM-SHA-256", "GS2-KRB5", w.text())}
	if len(w.o.Methods) > 0 && w.chance(90) {
		method.Str = oneOf(w, w.o.Methods...)
	}
	begin := func() wire.Properties {
		if w.chance(35) {
			c.hold = true
			c.do(script.Hold)
		}
		if w.chance(20) {
			return wire.Properties{method, w.authenticationData()}
		}
		return wire.Properties{method}
	}
	c.dial(wire.V5)
	p := c.anyConnect()
	p.Properties = append(p.Properties, begin()...)
	if c.hello(p); !c.hold && w.chance(60) {
		c.turn()
		if c.state == Connected && c.five() {
			c.send(wire.Auth{Code: reauthenticate, Properties: begin()})
		}
	}
	if c.hold && c.state == Connected && c.five() {
		c.interrupt(method)
	}
}

// authenticationData returns some that prove nothing.
func (w *writer) authenticationData() wire.Property {
	return wire.Property{ID: wire.AuthenticationData, Bin: []byte(oneOf(w, "", "\x00", "n,,n=nobody,r=nonce", "c=biws,r=nonce,p=AAAA", w.illFormed()))}
}

// interrupt sends something else than the answer that the server has asked for.
func (c *client) interrupt(method wire.Property) {
	w := c.w
	p := wire.Auth{Code: continueAuthentication, Properties: append(wire.Properties{method, w.authenticationData()}, c.reason()...)}
	switch {
	case w.chance(25):
		c.end(c.anyEnding())
	case w.c.Broken != c.index:
		c.send(p)
	case w.chance(30):
		c.malformed(w.mangleField(wire.Bytes(wire.V5, p), wire.V5))
	default:
		p.Code = oneOf[byte](w, 0, continueAuthentication, reauthenticate)
		p.Properties[0].Str = oneOf(w, method.Str, "other")
		c.write(wire.Bytes(wire.V5, p), Misplaced)
	}
}
