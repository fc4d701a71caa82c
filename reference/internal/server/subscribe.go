package server

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// Subscription is one Topic Filter of a Session with its options.
type Subscription struct {
	Session           *Session // nil for the entry of a share
	Filter            string   // as the client wrote it, with $share
	Match             string   // what Topic Names are matched against
	QoS               byte     // granted
	NoLocal           bool
	RetainAsPublished bool
	Identifier        uint32 // 0 for none
	Share             *Share // nil for a subscription that is not shared
}

// subscribe processes SUBSCRIBE: each filter in order, one SUBACK with one
// code for each. [v311/MQTT-3.8.4-1] [v311/MQTT-3.8.4-2] [v311/MQTT-3.8.4-4] [v311/MQTT-3.8.4-5]
// [v311/MQTT-2.3.1-7] [v5/MQTT-3.8.4-1] [v5/MQTT-3.8.4-2] [v5/MQTT-3.8.4-5] [v5/MQTT-3.8.4-6] [v5/MQTT-2.2.1-6]
func (s *Server) subscribe(c *Conn, p *packet.Subscribe) {
	identifier, ok := s.identifierOf(c, p)
	if !ok {
		return
	}
	if s.inUse(c, p.ID) {
		s.Send(c, &packet.Suback{
			ID: p.ID, Codes: slices.Repeat([]packet.ReasonCode{packet.PacketIdentifierInUse}, len(p.Subscriptions)),
		})
		return
	}
	codes := make([]packet.ReasonCode, 0, len(p.Subscriptions))
	var fresh []*Subscription
	for i, asked := range s.faults.Subscriptions.Of(p.Subscriptions) {
		s.finishLookUp(c, asked.Filter)
		code, sub := s.subscribeOne(c, asked, s.faults.SubscriptionID.Of(c.Session, i, asked.Filter, identifier))
		if c.Ended {
			return
		}
		codes = append(codes, code)
		if sub != nil {
			fresh = append(fresh, sub)
		}
	}
	if s.Policy.Welcome == policy.WelcomeBeforeSuback {
		s.sendRetained(c.Session, fresh) // [v311/3.8.4-publish-before-suback] [v5/3.8.4-publish-before-suback]
		fresh = nil
	}
	if !s.faults.OmitsSuback.For(p) {
		// [v311/MQTT-3.9.3-1] [v5/MQTT-3.9.3-1]
		s.Send(c, &packet.Suback{ID: p.ID, Codes: codes})
	}
	if s.Policy.Welcome == policy.WelcomeLater {
		s.sendRetainedLater(c, fresh)
		return
	}
	s.sendRetained(c.Session, fresh)
}

// inUse tells whether a publication in flight of the client has the Packet
// Identifier, and the server refuses a request for that.
// [v5/2.2.1-identifier-set-shared] [v5/3.9.3-suback-code-91] [v5/3.11.3-unsuback-code-91]
func (s *Server) inUse(c *Conn, id uint16) bool {
	return c.IsV5() && c.Session.Pending[id] && s.Policy.IdentifierInUse == policy.IdentifierInUseRefused
}

// identifierOf returns the Subscription Identifier of a SUBSCRIBE, which holds
// for all its filters; 0 for none. [v5/3.8.2.1.2-subscription-id-all-filters]
func (s *Server) identifierOf(c *Conn, p *packet.Subscribe) (identifier uint32, ok bool) {
	ids := p.Properties.SubscriptionIdentifiers
	if len(ids) == 0 {
		return 0, true // also taken away from a subscription [v5/3.8.2.1.2-subscription-id-removed-by-resubscribe]
	}
	if !s.Policy.SubscriptionIdentifiers && !s.faults.IgnoresIdentifiersAvailable {
		// [v5/3.2.2.3.12-subscription-id-not-supported]
		s.Fail(c, packet.SubscriptionIdentifiersNotSupported, "Subscription Identifiers are not available")
		return 0, false
	}
	return ids[0], true
}

// subscribeOne makes or replaces one subscription. It returns the code and the
// subscription if retained messages are due to it.
func (s *Server) subscribeOne(c *Conn, asked packet.Subscription, identifier uint32) (packet.ReasonCode, *Subscription) {
	se := c.Session
	name, inner, shared, err := topic.ParseShared(asked.Filter)
	if s.faults.ParseShared != nil {
		name, inner, shared, err = s.faults.ParseShared(asked.Filter)
	}
	if !c.IsV5() && (s.Policy.Share311 == policy.Share311Plain || err != nil) {
		// MQTT 3.1.1 knows no shared subscriptions: these are plain filters.
		inner, shared, err = asked.Filter, false, nil
	}
	if proposed, ok := proposedForm(asked.Filter); ok && s.Policy.ShareForms != policy.ShareFormsPlain {
		if s.Policy.ShareForms == policy.ShareFormsRefused {
			return s.refuseFilter(c, packet.TopicFilterInvalid), nil
		}
		name, inner, shared = strings.TrimSuffix(asked.Filter, proposed), proposed, true
	}
	if err == nil {
		err = topic.ValidFilter(inner)
	}
	if err != nil && !s.faults.AcceptsBadFilter.For(inner, err) {
		// [v311/MQTT-4.7.1-2] [v311/MQTT-4.7.1-3] [v5/MQTT-4.7.1-1] [v5/MQTT-4.7.1-2] [v5/MQTT-4.8.2-2]
		return s.refuseFilter(c, packet.TopicFilterInvalid), nil
	}
	if !s.offered(c, asked, inner, shared) {
		return s.refuseFilter(c, packet.ImplementationSpecificError), nil
	}
	if s.Policy.DeniedSubscribe == policy.DeniedSubscribeRefused && s.deniedTopic(se.User, inner) {
		// [v311/4.7.3-selective-authorization] [v5/3.9.3-suback-code-87]
		return s.refuseFilter(c, packet.NotAuthorized), nil
	}
	if code := s.refusedFilter(asked.Filter, inner); code != 0 {
		return s.refuseFilter(c, code), nil
	}
	shareID := ""
	if shared {
		shareID = s.faults.ShareID.Of(name, inner, name+"/"+inner) // [v5/4.8.2-groups-independent]
		if s.keepsOut(se.User, shareID) {
			return s.refuseFilter(c, packet.NotAuthorized), nil
		}
	}
	old := se.Subs[asked.Filter]
	if old == nil && len(se.Subs) >= s.limits.Subscriptions {
		return s.refuseFilter(c, packet.QuotaExceeded), nil
	}
	sub := &Subscription{
		Session: se, Filter: asked.Filter, Match: inner, QoS: s.grantedQoS(c, asked.QoS),
		NoLocal: asked.NoLocal, RetainAsPublished: asked.RetainAsPublished, Identifier: identifier,
	}
	if old != nil {
		if s.faults.KeepsOldSubscription.For(s, old, sub) {
			return packet.ReasonCode(sub.QoS), s.retainedDue(old, asked.RetainHandling, true)
		}
		s.RemoveSubscription(se, old) // [v311/MQTT-3.8.4-3] [v5/MQTT-3.8.4-3] [v5/4.8.1-one-subscription-per-filter]
	}
	s.AddSubscription(se, sub, shareID)
	if shared && !c.IsV5() {
		return packet.ReasonCode(sub.QoS), s.retainedDue311(sub)
	}
	if shared && !s.faults.SendsRetainedToShared {
		// [v5/3.8.4-no-retained-for-shared-new] [v5/3.8.4-no-retained-for-shared-existing] [v5/4.8.2-no-retained]
		return packet.ReasonCode(sub.QoS), nil
	}
	return packet.ReasonCode(sub.QoS), s.retainedDue(sub, asked.RetainHandling, old != nil)
}

// grantedQoS returns the QoS of a subscription: what was asked for, or less.
// [v311/3.8.4-lower-qos] [v311/MQTT-3.8.4-5] [v5/3.8.4-lower-qos-granted] [v5/MQTT-3.2.2-10] [v5/MQTT-3.8.4-7]
func (s *Server) grantedQoS(c *Conn, asked byte) byte {
	most := s.Policy.GrantedQoS311 // a Maximum QoS is not known to MQTT 3.1.1
	if c.IsV5() {
		most = min(s.Policy.MaximumQoS, s.Policy.GrantedQoS5)
	}
	return s.faults.GrantedQoS.Of(asked, min(asked, byte(most)))
}

// offered tells whether the server offers what a filter asks for. In MQTT 5.0
// what CONNACK said is not available is a Protocol Error, and so is No Local
// on a shared subscription: then the connection has ended.
func (s *Server) offered(c *Conn, asked packet.Subscription, inner string, shared bool) bool {
	switch {
	case shared && !s.Policy.Shared && c.IsV5() && !s.faults.IgnoresSharedAvailable:
		// [v5/3.2.2.3.13-shared-not-supported]
		s.Fail(c, packet.SharedSubscriptionsNotSupported, "shared subscriptions are not available")
		return false
	case shared && asked.NoLocal && !s.faults.AcceptsSharedNoLocal:
		// [v5/MQTT-3.8.3-4] [v5/3.8.3.1-no-local-shared]
		s.Fail(c, packet.ProtocolError, "No Local is set on a shared subscription")
		return false
	case strings.ContainsAny(inner, "#+") && !s.Policy.Wildcards && !s.faults.IgnoresWildcardAvailable:
		if c.IsV5() {
			// [v5/3.2.2.3.11-wildcard-not-supported]
			s.Fail(c, packet.WildcardSubscriptionsNotSupported, "wildcard subscriptions are not available")
		}
		return false // [v311/MQTT-3.8.3-2]
	}
	return !shared || c.IsV5() || s.Policy.Shared && s.Policy.Share311 != policy.Share311Refused
}

// refuseFilter returns the code for a filter that is not granted: MQTT 3.1.1
// has one only. [v311/MQTT-3.9.3-2] [v5/MQTT-3.9.3-2]
func (s *Server) refuseFilter(c *Conn, code packet.ReasonCode) packet.ReasonCode {
	switch {
	case !c.IsV5():
		return 0x80 // Failure
	case s.Policy.SubackRefusal == policy.SubackRefusalClose:
		s.Fail(c, code, "this filter is not granted")
		return code
	case s.Policy.SubackRefusal == policy.SubackRefusal0x80:
		return packet.UnspecifiedError
	case s.Policy.SubackRefusal == policy.SubackRefusal0x83:
		return packet.ImplementationSpecificError
	}
	return code
}

// AddSubscription enters a subscription, for a share where that is named.
func (s *Server) AddSubscription(se *Session, sub *Subscription, shareID string) {
	se.Subs[sub.Filter] = sub
	s.ledger.subscription(se, sub.Filter)
	if shareID != "" {
		s.join(sub, shareID)
		return
	}
	s.subscriptions.Add(s.faults.StoredFilter.Of(sub.Match), se.ID, sub)
}

// RemoveSubscription takes a subscription out. What is on its way already is
// completed. [v311/MQTT-3.10.4-3] [v5/MQTT-3.10.4-3]
func (s *Server) RemoveSubscription(se *Session, sub *Subscription) {
	if se.Subs[sub.Filter] == sub {
		delete(se.Subs, sub.Filter)
	}
	s.ledger.subscription(se, sub.Filter)
	if sub.Share != nil {
		s.Leave(sub)
		return
	}
	s.subscriptions.Remove(s.faults.StoredFilter.Of(sub.Match), se.ID)
}
