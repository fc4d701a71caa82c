package server

import (
	"errors"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Refusal is why a CONNECT is turned down, in the codes of both versions.
type Refusal struct {
	V311 packet.ReasonCode
	V5   packet.ReasonCode
	Text string
}

// [v311/3.2.2.3-code-1] [v311/3.2.2.3-code-2] [v311/3.2.2.3-code-3] [v311/3.2.2.3-code-4] [v311/3.2.2.3-code-5]
// [v311/MQTT-3.2.2-6] [v5/MQTT-3.2.2-8]
var (
	badLevel           = Refusal{1, packet.UnsupportedProtocolVersion, "the protocol version is not supported"}
	IdentifierRejected = Refusal{2, packet.ClientIdentifierNotValid, "the Client Identifier is not allowed"}
	tooManyConnections = Refusal{3, packet.QuotaExceeded, "the server has too many clients"}
	tooManySessions    = Refusal{3, packet.QuotaExceeded, "the server holds too many Sessions"}
	BadCredentials     = Refusal{4, packet.BadUserNameOrPassword, "user name or password is wrong"}
	notAuthorized      = Refusal{5, packet.NotAuthorized, "not authorized"}
	useAnotherServer   = Refusal{3, packet.UseAnotherServer, "another server takes this client"}
)

// Refuse answers CONNECT with a code and ends the connection.
func (s *Server) Refuse(c *Conn, why Refusal) {
	if s.delayClose(c, func() { s.Refuse(c, why) }) {
		return
	}
	ack := &packet.Connack{Code: why.V311, SessionPresent: false} // [v311/MQTT-3.2.2-4] [v5/MQTT-3.2.2-6]
	if c.IsV5() {
		ack.Code = why.V5
		ack.Properties.ReasonString = &why.Text
		ack.Properties.ServerReference = serverReference(why.V5)
	}
	silent := c.IsV5() && s.Policy.Refusals == policy.RefusalsClose // [v5/MQTT-3.1.4-2]
	if !s.faults.Refusal.For(c, why, ack) && !silent {
		s.Send(c, ack) // [v311/3.2.2.3-send-connack]
	}
	if !s.faults.AfterRefusal.Instead(s, c) {
		// Nothing more is read. [v311/MQTT-3.2.2-5] [v311/MQTT-3.1.4-5] [v5/MQTT-3.2.2-7] [v5/MQTT-3.1.4-6]
		s.Close(c, Failed)
	}
}

// otherServer is where clients are sent by policy.
const otherServer = "other.example:1883"

// serverReference returns the Server Reference that goes with a code, nil for
// none. [v5/3.2.2.3.16-server-reference-with-code]
func serverReference(code packet.ReasonCode) *string {
	if code != packet.UseAnotherServer && code != packet.ServerMoved {
		return nil
	}
	other := otherServer
	return &other
}

// refuseBroken ends a connection whose CONNECT is malformed: in MQTT 3.1.1
// without CONNACK, in MQTT 5.0 with the code.
// [v311/MQTT-3.1.4-1] [v5/MQTT-3.1.4-1] [v5/3.1.4-connack-for-malformed] [v5/4.13.1-connect-error-connack]
func (s *Server) refuseBroken(c *Conn, p *packet.Connect, err error) {
	if s.delayClose(c, func() { s.refuseBroken(c, p, err) }) {
		return
	}
	var broken *packet.Error
	if !errors.As(err, &broken) {
		broken = &packet.Error{Code: packet.MalformedPacket, Text: "CONNECT is malformed"}
	}
	if p != nil && broken.Rule == packet.RuleProtocolLevel {
		s.refuseLevel(c, byte(p.Version))
		return
	}
	if broken.Rule == packet.RuleProtocolName {
		s.Close(c, Failed) // [v311/MQTT-3.1.2-1] [v5/MQTT-3.1.2-1]
		return
	}
	five := p != nil && p.Version == packet.V5 && p.ProtocolName == "MQTT"
	switch {
	case five && s.Policy.MalformedConnect != policy.MalformedConnectClose:
		c.Version = packet.V5
		s.Send(c, &packet.Connack{Code: broken.Code, Properties: packet.Properties{ReasonString: &broken.Text}})
	case !five && s.faults.AnswersMalformedConnect.For(broken.Rule):
		s.Send(c, &packet.Connack{Code: IdentifierRejected.V311})
	}
	if !s.faults.SurvivesMalformedConnect.For(broken.Rule) {
		s.Close(c, Failed)
	}
}

// refuseLevel answers a CONNECT of a level that is not offered.
// [v311/MQTT-3.1.2-2] [v5/MQTT-3.1.2-2]
func (s *Server) refuseLevel(c *Conn, level byte) {
	c.Version = packet.V311
	if s.Policy.UnknownLevel == policy.UnknownLevel0x84 && level >= 5 {
		c.Version = packet.V5
	}
	if s.Policy.UnknownLevel == policy.UnknownLevelClose && level >= 5 {
		s.Close(c, Failed)
		return
	}
	s.Refuse(c, badLevel)
}
