package server

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reference/topic"
)

// unsubscribe processes UNSUBSCRIBE: each filter in order, compared
// character by character, and one UNSUBACK in any case.
// [v311/MQTT-3.10.4-4] [v311/MQTT-3.10.4-6] [v5/MQTT-3.10.4-4] [v5/MQTT-3.10.4-6]
func (s *Server) unsubscribe(c *Conn, p *packet.Unsubscribe) {
	if s.inUse(c, p.ID) {
		s.Send(c, &packet.Unsuback{
			ID: p.ID, Codes: slices.Repeat([]packet.ReasonCode{packet.PacketIdentifierInUse}, len(p.Filters)),
		})
		return
	}
	se := c.Session
	codes := make([]packet.ReasonCode, 0, len(p.Filters)) // [v5/MQTT-3.11.3-1] [v5/MQTT-3.11.3-2]
	removed := false
	for _, filter := range s.faults.UnsubscribeFilters.Of(p.Filters) {
		if c.IsV5() && s.refusesUnsubscribe(se, filter) {
			codes = append(codes, packet.NotAuthorized) // [v5/3.11.3-unsuback-code-87]
			continue
		}
		code := packet.NoSubscriptionExisted
		if s.Policy.UnsubscribeInvalid == policy.UnsubscribeInvalidRefused && topic.ValidFilter(filter) != nil {
			code = packet.TopicFilterInvalid // [v5/3.11.3-unsuback-code-8f]
		}
		var named []*Subscription
		if sub := se.Subs[filter]; sub != nil {
			named = append(named, sub) // [v311/MQTT-3.10.4-1] [v5/MQTT-3.10.4-1]
		}
		for _, sub := range s.faults.UnsubscribeFinds.Of(se, filter, named) {
			code, removed = packet.Success, true
			s.RemoveSubscription(se, sub) // [v311/MQTT-3.10.4-2] [v5/MQTT-3.10.4-2]
			s.faults.Unsubscribed.On(se, sub)
			if s.Policy.UnsubscribeBuffered == policy.UnsubscribeBufferedDrop {
				se.dropQueued(sub)
			}
		}
		codes = append(codes, code)
	}
	if removed || !s.faults.OmitsIdleUnsuback {
		s.Send(c, &packet.Unsuback{ID: p.ID, Codes: codes}) // [v311/MQTT-3.10.4-5] [v5/MQTT-3.10.4-5]
	}
}

// dropQueued takes out of the queue what came by a subscription that is gone
// and by no other. [v311/3.10.4-buffered-messages] [v5/3.10.4-buffered-messages]
func (se *Session) dropQueued(gone *Subscription) {
	for i := 0; i < len(se.Queue); {
		name := se.Queue[i].Message.Topic
		wanted := !topic.Match(gone.Match, name)
		for _, sub := range se.Subs {
			wanted = wanted || topic.Match(sub.Match, name)
		}
		if wanted {
			i++
		} else {
			se.remove(i)
		}
	}
}

// refusesUnsubscribe tells whether an access rule stands against ending a subscription.
// One that was granted all the same can always be ended.
func (s *Server) refusesUnsubscribe(se *Session, filter string) bool {
	if s.Policy.DeniedUnsubscribe != policy.DeniedUnsubscribeRefused || se.Subs[filter] != nil {
		return false
	}
	if _, inner, shared, err := topic.ParseShared(filter); shared && err == nil {
		filter = inner
	}
	return s.deniedTopic(se.User, filter)
}
