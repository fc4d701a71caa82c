package server

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// resume retransmits what is in flight, each part in its first order: PUBRELs,
// then PUBLISH packets as far as the window of the new connection allows, and
// then what is queued. Without a stored Session there is nothing. What has
// begun does not expire any more. [v5/MQTT-4.3.3-7]
// [v311/MQTT-4.4.0-1] [v311/MQTT-4.6.0-1] [v311/MQTT-4.6.0-4] [v311/MQTT-4.6.0-6]
// [v5/MQTT-4.4.0-1] [v5/MQTT-4.6.0-1] [v5/4.4-no-session-no-resend] [v5/4.6-server-resend-order]
func (s *Server) resume(se *Session) {
	c := se.Conn
	var released []*Delivery
	for _, d := range s.faults.RetransmissionOrder.Of(slices.Clone(se.Unacked)) {
		switch {
		case d.Finished || s.faults.SkipsRetransmission.For(c, d):
		case s.faults.ExpiresInFlight && s.Expired(d.Message):
			se.Finish(d)
		case d.Released > 0:
			released = append(released, d)
		default:
			se.Resend = append(se.Resend, d)
		}
	}
	slices.SortStableFunc(released, func(a, b *Delivery) int { return int(a.Released) - int(b.Released) })
	if s.Policy.Resumption == policy.ResumptionLater {
		s.flush(se)
	}
	for _, d := range released {
		d.On = nil // only a PUBLISH takes from the quota
		s.faults.Retransmission.On(se, d)
		s.Send(c, &packet.Ack{Kind: packet.PUBREL, ID: d.ID})
	}
	s.flush(se)
}

// retransmit retransmits a PUBLISH under its Packet Identifier.
// [v311/MQTT-4.4.0-1] [v5/MQTT-4.4.0-1]
func (s *Server) retransmit(c *Conn, se *Session, d *Delivery) {
	d.takeQuota(c)
	d.reminded = false
	// It keeps its Subscription Identifiers, or gets the current ones. [v5/3.8.4-subscription-id-no-revert]
	if s.Policy.ResentIdentifiers == policy.ResentIdentifiersCurrent {
		d.SubIDs = CurrentIdentifiers(se, d)
	}
	s.faults.Retransmission.On(se, d)
	if !s.transmit(c, d) {
		s.discard(c, d)
	}
}

// CurrentIdentifiers returns the identifiers that the subscriptions of a delivery have by now.
func CurrentIdentifiers(se *Session, d *Delivery) []uint32 {
	var now []*Subscription
	for _, sub := range d.Subs {
		if sub = se.Subs[sub.Filter]; sub != nil {
			now = append(now, sub)
		}
	}
	return Identifiers(now)
}
