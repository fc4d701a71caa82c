package play

import (
	"bytes"
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Authenticator works out the client's data in an enhanced authentication [section 4.12]. The
// player does that for a CONNECT or AUTH of a script that names one of its methods and has no
// Authentication Data. Like a password, the data are in no script and no log.
type Authenticator interface {
	// Names returns the Authentication Methods.
	Names() []string
	// Begin returns the function from the server's data, first nil, to the client's. It is nil
	// for another method.
	Begin(method string) func(data []byte) ([]byte, error)
}

// authentication is one enhanced authentication.
type authentication struct {
	method wire.Property
	next   func(data []byte) ([]byte, error)
}

func withData(ps wire.Properties, data []byte) wire.Properties {
	if data == nil {
		return ps
	}
	return append(ps, wire.Property{ID: wire.AuthenticationData, Bin: data})
}

const (
	continueAuthentication = 0x18
	reauthenticate         = 0x19
)

// begin returns a packet that begins an exchange with the client's first data, and that exchange.
// Any other bytes stay as they are.
func (l *Login) begin(b []byte, v wire.Version) ([]byte, *authentication) {
	if size, ok := wire.FrameSize(b); l == nil || l.Enhanced == nil || !ok || size != len(b) {
		return b, nil
	}
	packet, err := wire.Parse(b[0], wire.Body(b), v)
	if err != nil || !bytes.Equal(wire.Bytes(v, packet), b) {
		return b, nil
	}
	var x *authentication
	complete := func(ps wire.Properties) wire.Properties {
		method, named := ps.First(wire.AuthenticationMethod)
		if _, given := ps.First(wire.AuthenticationData); given || !named {
			return ps
		}
		next := l.Enhanced.Begin(method.Str)
		if next == nil {
			return ps
		}
		data, err := next(nil)
		if err != nil {
			return ps
		}
		x = &authentication{method, next}
		return withData(ps, data)
	}
	switch p := packet.(type) {
	case wire.Connect:
		p.Properties = complete(p.Properties)
		packet = p
	case wire.Auth:
		if p.Code == reauthenticate {
			p.Properties = complete(p.Properties)
		}
		packet = p
	}
	return wire.Bytes(v, packet), x
}

// authenticate answers the broker's AUTH packets until it ends the exchange, or stays silent.
func (p *player) authenticate(ctx context.Context, l *link, x *authentication) {
	deadline := time.Now().Add(p.o.Patience)
	for from := len(p.log.Events); ctx.Err() == nil && time.Now().Before(deadline); {
		arrived := p.pump(l)
		for ; from < len(p.log.Events); from++ {
			e := p.log.Events[from]
			switch got, _ := e.Packet.Packet.(wire.Auth); {
			case got.Code == continueAuthentication && !l.ended:
				challenge, _ := got.Properties.First(wire.AuthenticationData)
				data, err := x.next(challenge.Bin)
				if err != nil {
					return
				}
				answer := wire.Auth{Code: continueAuthentication, Properties: wire.Properties{x.method}}
				p.note(Event{Kind: Sent, Conn: l.index, Bytes: wire.Bytes(wire.V5, answer), Auto: true})
				answer.Properties = withData(answer.Properties, data)
				_ = l.conn.Send(answer)
			case e.Packet.Type == wire.AUTH, e.Packet.Type == wire.CONNACK, e.Kind == Ended:
				return
			}
		}
		sleepUntil(ctx, deadline, arrived, l.conn.Done())
	}
	p.log.Idle += p.o.Patience
}
