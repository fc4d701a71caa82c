package server

import (
	"crypto/hmac"
	"crypto/sha256"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// The Authentication Methods that the server knows.
const (
	// challengeMethod: the server sends random bytes, and the client answers
	// with their HMAC-SHA-256 under a shared secret, the policy auth-secret.
	// The last packet of the exchange has the text "welcome" as its data.
	ChallengeMethod = "mqttcheck-hmac"
	// ScramMethod is that of RFC 7677, for the users of the server.
	ScramMethod = "SCRAM-SHA-256"
)

// exchange is the server's part of an enhanced authentication.
type exchange interface {
	// step takes the client's data, nil for none, and returns the server's. It
	// is done once the client has proved who it is; ok is false when the client
	// has failed to.
	step(data []byte) (reply []byte, done, ok bool)
	// user is who the client has proved to be, nil for nobody in particular.
	user() *User
}

// authenticate checks user name and password, where there are users.
// [v5/3.1.4-authenticate] [v5/4.12-basic-authentication] [v5/3.1.2.9-password-without-user-name]
func (s *Server) authenticate(c *Conn, p *packet.Connect) (Refusal, bool) {
	if s.Config.Users == nil || c.Method != "" {
		return Refusal{}, true
	}
	if p.Username == nil {
		return notAuthorized, s.faults.AcceptsAnyCredentials
	}
	if u := s.userNamed(*p.Username); u != nil && hmac.Equal([]byte(u.Password), p.Password) {
		c.user = u
		return Refusal{}, true
	}
	return BadCredentials, s.faults.AcceptsAnyCredentials
}

// newExchange returns the beginning of an exchange under the method of the
// connection, nil where the server does not know it. [v5/4.12-optional]
func (s *Server) newExchange(c *Conn) exchange {
	switch {
	case c.Method == ChallengeMethod && s.Policy.AuthSecret != "":
		return &challengeExchange{secret: s.Policy.AuthSecret, challenge: c.random()}
	case c.Method == ScramMethod && s.Config.Users != nil:
		return s.newScram(c)
	}
	return nil
}

// random returns 16 bytes that nobody can foresee. Each is made of the one
// before it.
func (c *Conn) random() []byte {
	next := sha256.Sum256(c.entropy[:])
	copy(c.entropy[:], next[:16])
	return next[16:]
}

// startAuthentication begins an enhanced authentication. [v5/MQTT-4.12.0-1]
func (s *Server) startAuthentication(c *Conn) {
	c.Exchange = s.newExchange(c)
	switch {
	case c.Exchange == nil && s.faults.AcceptsUnknownMethod:
		s.accept(c, c.Connect)
	case c.Exchange == nil:
		s.Refuse(c, Refusal{5, packet.BadAuthenticationMethod, "the Authentication Method is not supported"})
	default:
		c.State = Authenticating
		s.continueAuthentication(c, c.Connect.Properties.AuthenticationData)
	}
}

// continueAuthentication continues an exchange with the client's data: it ends with CONNACK, or
// with AUTH 0x00 where it is a re-authentication, or it needs more.
func (s *Server) continueAuthentication(c *Conn, data []byte) {
	reply, done, ok := c.Exchange.step(data)
	if !ok && s.faults.AcceptsFailedAuth.For(c) {
		done, ok = true, true
	}
	if ok && c.State == Established && done && c.user != c.Exchange.user() {
		ok = false // the scope of a re-authentication is limited to the user
	}
	switch {
	case ok && !done:
		s.sendAuth(c, packet.ContinueAuthentication, reply) // [v5/MQTT-4.12.0-2] [v5/MQTT-3.15.2-1]
	case c.State == Authenticating && ok:
		c.user, c.proof = c.Exchange.user(), reply
		c.Exchange = nil
		s.accept(c, c.Connect)
	case c.State == Authenticating:
		s.Refuse(c, Refusal{5, packet.NotAuthorized, "the authentication failed"}) // [v5/MQTT-4.12.0-4]
	case ok:
		c.Exchange = nil
		s.sendAuth(c, packet.Success, reply)
	case s.faults.SurvivesFailedReauth:
		c.Exchange = nil
	default:
		s.Fail(c, packet.NotAuthorized, "the re-authentication failed") // [v5/MQTT-4.12.1-2]
	}
}

// sendAuth sends the server's data, or ends the connection: without that packet
// the client would wait for ever.
func (s *Server) sendAuth(c *Conn, code packet.ReasonCode, data []byte) {
	const why = "the client takes no AUTH of that size"
	properties := packet.Properties{AuthenticationMethod: &c.Method, AuthenticationData: data} // [v5/MQTT-4.12.0-5]
	switch {
	case s.Send(c, &packet.Auth{Code: code, Properties: properties}):
	case c.State == Authenticating:
		s.Refuse(c, Refusal{5, packet.ImplementationSpecificError, why}) // 0x95 would be about its CONNECT
	default:
		s.Fail(c, packet.PacketTooLarge, why)
	}
}

// lastAuthentication returns what CONNACK says of the exchange.
func (s *Server) lastAuthentication(c *Conn) packet.Properties {
	if c.Method == "" {
		return packet.Properties{} // [v5/MQTT-4.12.0-6] [v5/3.1.2.11.9-no-method-no-extended-authentication]
	}
	return packet.Properties{AuthenticationMethod: &c.Method, AuthenticationData: c.proof} // [v5/MQTT-4.12.0-5]
}

// sameMethod tells whether an AUTH names the method of the CONNECT.
// [v5/MQTT-4.12.0-5] [v5/MQTT-4.12.1-1] [v5/3.15-auth-without-method]
func (s *Server) sameMethod(c *Conn, p *packet.Auth) bool {
	m := p.Properties.AuthenticationMethod
	return c.Method != "" && m != nil && *m == c.Method || s.faults.AcceptsOtherMethod.For(c, p)
}

// duringAuthentication takes the packets between CONNECT and CONNACK: only
// AUTH and DISCONNECT may come. [v5/MQTT-3.1.2-30] [v5/MQTT-4.12.0-3] [v5/4.12-client-may-leave]
func (s *Server) duringAuthentication(c *Conn, p packet.Packet) {
	switch p := p.(type) {
	case *packet.Auth:
		// [v5/4.12.1-reauthentication-before-connack] [v5/3.15.2.1-auth-success-from-client]
		continues := p.Code == packet.ContinueAuthentication || s.faults.ContinuesAuthOn.For(p.Code)
		if !continues || !s.sameMethod(c, p) {
			s.Refuse(c, Refusal{5, packet.ProtocolError, "AUTH does not continue the exchange"})
			return
		}
		s.continueAuthentication(c, p.Properties.AuthenticationData)
	case *packet.Disconnect:
		if !s.faults.IgnoresDisconnectInAuth {
			s.Close(c, Disconnected)
		}
	default:
		s.Close(c, Failed)
	}
}

// reauthenticate processes AUTH on an accepted connection; other packets go
// on meanwhile, and a new beginning takes the place of an exchange that has
// begun. [v5/MQTT-4.12.1-1] [v5/MQTT-4.12.0-6] [v5/MQTT-4.12.0-7]
// [v5/4.12.1-reauthentication] [v5/4.12.1-traffic-goes-on]
func (s *Server) reauthenticate(c *Conn, p *packet.Auth) {
	if !s.sameMethod(c, p) {
		s.Fail(c, packet.ProtocolError, "AUTH does not fit the method of the CONNECT")
		return
	}
	if p.Code == packet.ReAuthenticate {
		c.Exchange = s.newExchange(c)
	} else if p.Code != packet.ContinueAuthentication && !s.faults.ContinuesAuthOn.For(p.Code) {
		c.Exchange = nil
	}
	if c.Exchange == nil {
		s.Fail(c, packet.ProtocolError, "AUTH continues no exchange") // [v5/3.15.2.1-auth-success-from-client]
		return
	}
	s.continueAuthentication(c, p.Properties.AuthenticationData)
}

// challengeExchange is an exchange under challengeMethod.
type challengeExchange struct {
	secret    string
	challenge []byte
	asked     bool
}

func (x *challengeExchange) step(data []byte) (reply []byte, done, ok bool) {
	if !x.asked {
		x.asked = true
		return x.challenge, false, true
	}
	mac := hmac.New(sha256.New, []byte(x.secret))
	mac.Write(x.challenge)
	ok = hmac.Equal(mac.Sum(nil), data)
	return []byte("welcome"), ok, ok
}

func (*challengeExchange) user() *User { return nil }
