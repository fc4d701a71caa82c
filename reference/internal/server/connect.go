package server

import (
	"encoding/hex"
	"fmt"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// connectPacket processes CONNECT, or what was meant to be one.
func (s *Server) connectPacket(c *Conn, decoded packet.Packet, err error) {
	p, _ := decoded.(*packet.Connect)
	if c.State != AwaitingConnect {
		// [v311/MQTT-3.1.0-2] [v5/MQTT-3.1.0-2] [v5/MQTT-3.2.0-2]
		s.Fail(c, packet.ProtocolError, "a second CONNECT arrived")
		return
	}
	if err != nil {
		s.refuseBroken(c, p, err)
		return
	}
	p = s.faults.Connect.Of(p)
	c.Version = p.Version
	if p.Version != packet.V311 && p.Version != packet.V5 {
		c.Version = packet.V311 // a tolerated level is served as this
	}
	if !s.offers(c.Version) {
		s.refuseLevel(c, byte(c.Version))
		return
	}
	if c.IsV5() {
		s.noteAnnounced(c, p)
		if size := p.Properties.MaximumPacketSize; size != nil && *size < s.limits.RoomInClient {
			s.Close(c, Failed) // a check of the server's own; CONNACK may be left out [v5/MQTT-3.1.4-2]
			return
		}
	}
	if why, ok := s.identify(c, p); !ok {
		s.Refuse(c, why)
		return
	}
	if why, ok := s.servesWill(c, p); !ok {
		s.Refuse(c, why)
		return
	}
	if why, ok := s.authenticate(c, p); !ok {
		s.Refuse(c, why) // [v311/3.1.4-checks-fail-close] [v311/3.1.4-checks-fail-connack] [v5/MQTT-3.1.4-2]
		return
	}
	if c.IsV5() && s.Policy.ServerReference == policy.ServerReferenceConnect {
		s.Refuse(c, useAnotherServer) // [v5/4.11-server-reference] [v5/3.2.2.2-connack-code-9c]
		return
	}
	if s.faults.Admission.For(s, c, p) {
		return
	}
	c.Connect = p
	if p.Properties.AuthenticationMethod != nil { // an empty one is unknown like any other
		s.startAuthentication(c)
		return
	}
	s.accept(c, p)
}

// identify judges the Client Identifier, and makes one where it is empty.
func (s *Server) identify(c *Conn, p *packet.Connect) (Refusal, bool) {
	if p.ClientID != "" {
		// [v311/MQTT-3.1.3-5] [v5/MQTT-3.1.3-5]: any other is taken as well
		// [v311/3.1.3.1-longer-client-id] [v5/3.1.3.1-longer-client-id]
		if s.faults.RejectsClientID.For(p.ClientID) {
			return IdentifierRejected, false // [v311/MQTT-3.1.3-9] [v5/MQTT-3.1.3-8]
		}
		return Refusal{}, true
	}
	// [v311/MQTT-3.1.3-8]; in MQTT 5.0 it may come with Clean Start 0
	// [v5/3.1.3.1-empty-client-id]
	if !c.IsV5() && !p.CleanStart && !s.faults.AcceptsEmptyClientID {
		return IdentifierRejected, false
	}
	if s.Policy.EmptyClientID == policy.EmptyClientIDRefuse {
		return IdentifierRejected, false // [v311/MQTT-3.1.3-9] [v5/MQTT-3.1.3-8]
	}
	// [v311/MQTT-3.1.3-6] [v5/MQTT-3.1.3-6] [v5/MQTT-3.2.2-16]
	for p.ClientID == "" || s.Sessions[p.ClientID] != nil {
		s.Assigned++
		p.ClientID = fmt.Sprintf("auto-%d-%s", s.Assigned, hex.EncodeToString(c.entropy[:6]))
	}
	p.ClientID = s.faults.AssignedID.Of(p.ClientID)
	if c.IsV5() {
		c.assigned = &p.ClientID
	}
	return Refusal{}, true
}

// servesWill holds the will to the restrictions of the server, and to what CONNACK would announce.
// [v5/MQTT-3.2.2-12] [v5/MQTT-3.2.2-13]
func (s *Server) servesWill(c *Conn, p *packet.Connect) (Refusal, bool) {
	switch {
	case p.Will == nil:
	case len(p.Will.Payload) == 0 && s.Policy.EmptyWill == policy.EmptyWillRefused: // [v5/MQTT-3.1.4-2]
		return Refusal{5, packet.ImplementationSpecificError, "a will needs a payload here"}, false
	case !c.IsV5():
	case int(p.Will.QoS) > s.Policy.MaximumQoS && !s.faults.IgnoresMaximumQoS:
		return Refusal{5, packet.QoSNotSupported, "the Will QoS is above the Maximum QoS"}, false
	case p.Will.Retain && !s.Policy.Retain && !s.faults.IgnoresRetainAvailable:
		return Refusal{5, packet.RetainNotSupported, "retained messages are not available"}, false
	case s.misformatted(&p.Will.Properties, p.Will.Payload): // [v5/3.1.3.2.3-will-payload-format-check]
		return Refusal{5, packet.PayloadFormatInvalid, "the payload of the will is not the UTF-8 that it is said to be"},
			false
	}
	return Refusal{}, true
}

// offers tells whether a version is served. [v311/3.1.4-other-versions] [v5/3.1.4-other-versions]
func (s *Server) offers(v packet.Version) bool {
	return s.Policy.Versions == policy.VersionsBoth || s.Policy.Versions == policy.Versions311 && v == packet.V311 ||
		s.Policy.Versions == policy.Versions5 && v == packet.V5
}

// noteAnnounced notes what the client announces in MQTT 5.0. It counts for
// this connection only. [v5/3.1.2.11.3-receive-maximum-per-connection]
func (s *Server) noteAnnounced(c *Conn, p *packet.Connect) {
	ps := &p.Properties
	most := 65535 // [v5/3.1.2.11.3-receive-maximum-default]
	if ps.ReceiveMaximum != nil {
		most = int(*ps.ReceiveMaximum)
	}
	c.Quota = min(most, s.Policy.Window) // [v5/MQTT-4.9.0-1] [v5/4.9-quota-reset]
	if ps.MaximumPacketSize != nil {
		c.MaxPacket = *ps.MaximumPacketSize
	}
	if ps.TopicAliasMaximum != nil {
		c.AliasMax = *ps.TopicAliasMaximum // else 0 [v5/3.1.2.11.5-topic-alias-maximum-default]
	}
	if ps.RequestProblemInformation != nil {
		c.ProblemInfo = *ps.RequestProblemInformation == 1
	}
	if ps.AuthenticationMethod != nil {
		c.Method = *ps.AuthenticationMethod
	}
	s.faults.ClientLimits.On(c)
}

// accept starts or resumes the Session and answers with CONNACK 0x00, the
// first packet on the connection.
// [v311/MQTT-3.1.4-4] [v311/MQTT-3.2.0-1] [v5/MQTT-3.1.4-5] [v5/MQTT-3.2.0-1]
func (s *Server) accept(c *Conn, p *packet.Connect) {
	if len(s.Sessions) >= maxSessions && s.Sessions[p.ClientID] == nil {
		s.Refuse(c, tooManySessions)
		return
	}
	if most := s.Policy.Connections; most > 0 && len(s.Conns) > most {
		s.Refuse(c, s.full())
		return
	}
	if s.reconnectsTooSoon(p.ClientID) {
		s.Close(c, Failed) // a check of the server's own [v311/3.1.4-checks-fail-close] [v5/MQTT-3.1.4-2]
		return
	}
	c.Expiry = s.grantedExpiry(c, p)
	ack := &packet.Connack{Properties: s.lastAuthentication(c)}
	if c.IsV5() {
		s.announce(c, p, ack)
	}
	// Ahead of all else: a CONNECT that cannot be accepted takes no Session over, and leaves no will.
	if s.trim(c, ack); s.tooLarge(c, ack) && !s.faults.SendsOversized.For(ack) {
		s.Close(c, Failed)
		return
	}
	resumed := s.Attach(c, p)
	c.State = Established
	s.Timers.Stop(TimerKey{Kind: ConnectTimer, Conn: c.ID})
	if !c.IsV5() {
		c.Quota = s.Policy.Window // [v311/4.3-window]
	}
	c.Will = s.willOf(c.Session, p) // [v311/MQTT-3.1.2-8] [v5/MQTT-3.1.2-7]
	s.startKeepAlive(c, p.KeepAlive)

	// [v311/MQTT-3.2.2-1] [v311/MQTT-3.2.2-2] [v311/MQTT-3.2.2-3] [v5/MQTT-3.2.2-2] [v5/MQTT-3.2.2-3]
	ack.SessionPresent = s.faults.SessionPresent.Of(p.CleanStart, resumed)
	first := len(s.out)
	if !s.faults.OmitsConnack.For(p) && !s.Send(c, ack) {
		s.Close(c, Failed) // a defect has made it too large
		return
	}
	connack := len(s.out)
	if resumed && s.resumeLater(c) {
		return
	}
	if !s.pacesBacklog(c) {
		s.resume(c.Session)
	}
	s.notify(c)
	s.faults.Accepted.On(s.out[first:], connack-first)
}

// grantedExpiry returns the Session Expiry Interval in force. In MQTT 3.1.1
// Clean Session decides. [v311/MQTT-3.1.2-4] [v311/MQTT-3.1.2-6]
func (s *Server) grantedExpiry(c *Conn, p *packet.Connect) uint32 {
	if !c.IsV5() {
		if p.CleanStart {
			return 0
		}
		return NeverExpires
	}
	var asked uint32 // [v5/3.1.2.11.2-session-expiry-absent]
	if e := p.Properties.SessionExpiryInterval; e != nil {
		asked = *e
	}
	asked = max(asked, uint32(s.Policy.MinimumSessionExpiry))
	if limit := uint32(s.Policy.MaximumSessionExpiry); limit > 0 {
		return min(asked, limit)
	}
	return asked
}

// announce fills the properties of a success CONNACK of MQTT 5.0.
func (s *Server) announce(c *Conn, p *packet.Connect, ack *packet.Connack) {
	ps := &ack.Properties
	// [v5/MQTT-3.1.3-7] [v5/MQTT-3.2.2-16] [v5/3.2.2.3.7-assigned-id-only-for-empty]
	ps.AssignedClientIdentifier = c.assigned
	if e := p.Properties.SessionExpiryInterval; e == nil && c.Expiry > 0 ||
		e != nil && (*e != c.Expiry || s.Policy.Announce == policy.AnnounceAll) {
		ps.SessionExpiryInterval = &c.Expiry // [v5/3.2.2.3.2-session-expiry-override]
	}
	if s.Policy.ServerKeepAlive > 0 {
		seconds := uint16(s.Policy.ServerKeepAlive)
		ps.ServerKeepAlive = &seconds // [v5/MQTT-3.2.2-21]
	} else if s.Policy.Announce == policy.AnnounceAll {
		ps.ServerKeepAlive = &p.KeepAlive
	}
	if n := s.Policy.ReceiveMaximum; n < 65535 || s.Policy.Announce == policy.AnnounceAll {
		most := uint16(n)
		ps.ReceiveMaximum = &most
	}
	if n := s.Policy.TopicAliasMaximum; n > 0 || s.Policy.Announce == policy.AnnounceAll {
		most := uint16(n)
		ps.TopicAliasMaximum = &most
	}
	size := uint32(s.Policy.MaximumPacketSize)
	if size == 0 {
		size = MaxPacketSize
	}
	ps.MaximumPacketSize = &size
	if q := byte(s.Policy.MaximumQoS); q < 2 {
		ps.MaximumQoS = &q // [v5/MQTT-3.2.2-9] [v5/3.2.2.3.4-maximum-qos-value]
	}
	no := func(available bool) *byte {
		if available && s.Policy.Announce == policy.AnnounceAll {
			yes := byte(1)
			return &yes
		}
		if available {
			return nil // absent means that it is available [v5/3.2.2.3.5-retain-available-default]
		}
		return new(byte)
	}
	ps.RetainAvailable = no(s.Policy.Retain)
	ps.WildcardSubscriptionAvailable = no(s.Policy.Wildcards)
	ps.SubscriptionIdentifierAvailable = no(s.Policy.SubscriptionIdentifiers)
	ps.SharedSubscriptionAvailable = no(s.Policy.Shared)
	// [v5/MQTT-3.1.2-28] [v5/3.1.2.11.6-request-response-information-one]
	asked := p.Properties.RequestResponseInformation != nil && *p.Properties.RequestResponseInformation == 1
	if s.Policy.ResponseInformation != "" && asked {
		ps.ResponseInformation = &s.Policy.ResponseInformation
	}
	s.faults.Announced.On(ps)
}
