package server

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/internal/policy"
	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// Delivery is a message on its way to one client.
type Delivery struct {
	Message     *Message
	QoS         byte
	Retain      bool
	OnSubscribe bool            // because a subscription is new
	Subs        []*Subscription // because of which it is sent
	SubIDs      []uint32        // their identifiers
	Share       *Share          // the shared subscription it came by, or nil
	ID          uint16          // Packet Identifier once it is sent at QoS 1 or 2
	Sent        bool
	Released    uint64 // at QoS 2: PUBREC came, as the n-th; PUBREL is what is sent again
	Finished    bool
	Queued      bool
	FirstSent   uint64     // as the n-th of its Session
	saved       *savedMark // nil unless the server is durable
	On          *Conn      // the connection whose send quota it takes from, or nil
}

// Inbox is the receiving half of a Session: the Packet Identifiers of QoS 2
// messages that await PUBREL.
// [v311/3.1.2.4-inbound-qos2-in-session] [v5/4.1-qos2-receiver-state]
type Inbox struct {
	Pending map[uint16]bool
	Held    map[uint16]*Message // not passed on yet
	note    func(id uint16)     // of what has changed, or nil
}

// await enters a Packet Identifier, with the message if that is held.
func (in *Inbox) await(id uint16, held *Message) {
	in.Pending[id] = true
	if held != nil {
		in.Held[id] = held
	}
	if in.note != nil {
		in.note(id)
	}
}

// settle takes a Packet Identifier out.
func (in *Inbox) settle(id uint16) {
	delete(in.Pending, id)
	if in.note != nil {
		in.note(id)
	}
}

func NewInbox() Inbox { return Inbox{Pending: map[uint16]bool{}, Held: map[uint16]*Message{}} }

// Outbox is the sending half of a Session. Its Packet Identifiers have nothing
// to do with the client's.
// [v311/2.3.1-directions-independent] [v5/2.2.1-identifier-directions-independent]
type Outbox struct {
	Queue      []*Delivery // not sent yet
	QueueBytes int
	Queued0    int                  // those at QoS 0 among them
	Unacked    []*Delivery          // sent and not finished, in the order of their first sending
	ByID       map[uint16]*Delivery // the same
	Resend     []*Delivery          // those of open that are to be sent again
	NextID     uint16
	releases   uint64
	starts     uint64
	note       func(*Delivery) // of what has changed, or nil
}

// changed takes note of a change of a delivery.
func (o *Outbox) changed(d *Delivery) {
	if o.note != nil {
		o.note(d)
	}
}

func NewOutbox() Outbox { return Outbox{ByID: map[uint16]*Delivery{}} }

// Push queues a delivery, within the bounds; it reports whether there was room.
func (o *Outbox) Push(d *Delivery) bool {
	n := len(d.Message.Payload)
	if len(o.Queue)+len(o.ByID) >= MaxQueue || o.QueueBytes+n > MaxQueueBytes {
		return false
	}
	o.Queue = append(o.Queue, d)
	o.QueueBytes += n
	if d.QoS == 0 {
		o.Queued0++
	}
	d.Queued = true
	o.changed(d)
	return true
}

// remove takes the i-th delivery out of the queue.
func (o *Outbox) remove(i int) *Delivery {
	d := o.Queue[i]
	if i == 0 {
		o.Queue[0] = nil
		o.Queue = o.Queue[1:]
	} else {
		o.Queue = slices.Delete(o.Queue, i, i+1)
	}
	o.QueueBytes -= len(d.Message.Payload)
	if d.QoS == 0 {
		o.Queued0--
	}
	d.Queued = false
	o.changed(d)
	return d
}

// start gives a delivery a Packet Identifier that no open one uses; it
// reports whether there was one.
// [v311/MQTT-2.3.1-1] [v311/MQTT-2.3.1-4] [v5/MQTT-2.2.1-4] [v5/MQTT-4.3.2-1] [v5/MQTT-4.3.3-1]
func (o *Outbox) start(d *Delivery, c *Conn, r *Rules) bool {
	if len(o.ByID) >= 65535 {
		return false
	}
	for d.ID == 0 || !r.FreeID(o, d.ID) {
		o.NextID++
		d.ID = o.NextID
	}
	d.ID = r.PacketID(d.ID)
	d.takeQuota(c)
	o.ByID[d.ID] = d
	o.Unacked = append(o.Unacked, d)
	o.starts++
	d.FirstSent = o.starts
	o.changed(d)
	return true
}

// Finish ends an exchange: the Packet Identifier is free again.
// [v311/4.3.2-identifier-reuse] [v5/2.2.1-identifier-reuse]
func (o *Outbox) Finish(d *Delivery) {
	d.Finished = true
	d.returnQuota()
	o.changed(d)
	if o.ByID[d.ID] == d {
		delete(o.ByID, d.ID)
	}
	for len(o.Unacked) > 0 && o.Unacked[0].Finished {
		o.Unacked[0] = nil
		o.Unacked = o.Unacked[1:]
	}
	if len(o.Unacked) > 2*len(o.ByID)+16 {
		o.Unacked = slices.DeleteFunc(o.Unacked, func(d *Delivery) bool { return d.Finished })
	}
}

// Done takes a delivery as sent, although nothing was: one at QoS 1 or 2 is
// finished. [v5/MQTT-3.1.2-25]
func (o *Outbox) Done(d *Delivery) {
	if d.QoS > 0 {
		o.Finish(d)
	}
}

// takeQuota takes one from the send quota of the connection that a PUBLISH is
// sent on; returnQuota gives it back, once.
func (d *Delivery) takeQuota(c *Conn) {
	d.On = c
	c.InFlight++
}

func (d *Delivery) returnQuota() {
	if d.On != nil {
		d.On.InFlight--
		d.On = nil
	}
}

// detach forgets what need not outlive the connection: QoS 0 messages.
// [v311/3.1.2.4-qos0-offline] [v5/4.1-qos0-offline-optional]
func (o *Outbox) detach(keepQoS0 bool) {
	o.Resend = nil
	for i := 0; !keepQoS0 && i < len(o.Queue); {
		if o.Queue[i].QoS == 0 {
			o.remove(i)
		} else {
			i++
		}
	}
}

// publishAtLeastOnce is the receiving half of the QoS 1 exchange.
// [v311/MQTT-4.3.2-2] [v5/MQTT-4.3.2-4] [v5/MQTT-4.3.2-5] [v5/4.3.2-ownership]
// [v311/MQTT-2.3.1-6] [v5/MQTT-2.2.1-5]
func (s *Server) publishAtLeastOnce(c *Conn, p *packet.Publish, m *Message) {
	if !s.WithinReceiveMaximum(c, p) {
		return
	}
	ack := &packet.Ack{Kind: packet.PUBACK, ID: s.rules.AckID(p.ID)}
	s.acknowledging(c, ack, func() {
		if s.rules.TakesAsNew(c, p) {
			ack.Code = s.resultCode(c, s.Route(m))
		}
	})
}

// acknowledging passes a message on and acknowledges it, by policy in the other
// order.
func (s *Server) acknowledging(c *Conn, ack *packet.Ack, passOn func()) {
	if s.Policy.Acknowledges == policy.AcknowledgesFirst {
		s.Send(c, ack)
		passOn()
		return
	}
	passOn()
	s.Send(c, ack)
}

// publishExactlyOnce is the receiving half of the QoS 2 exchange. A Packet Identifier
// that awaits PUBREL marks a repetition, which is answered and not passed on.
// [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-8] [v5/MQTT-4.3.3-10]
func (s *Server) publishExactlyOnce(c *Conn, p *packet.Publish, m *Message) {
	se := c.Session
	if !s.WithinReceiveMaximum(c, p) {
		return
	}
	c.Incoming[p.ID] = true
	ack := &packet.Ack{Kind: packet.PUBREC, ID: s.rules.AckID(p.ID)}
	s.acknowledging(c, ack, func() {
		if se.Pending[p.ID] && !s.rules.TakesRepeatsAsNew {
			return
		}
		// [v311/4.3.3-onward-moment]: at PUBLISH or at PUBREL
		if s.Policy.QoS2Onward == policy.QoS2OnwardPubrel {
			se.await(p.ID, m)
			return
		}
		se.await(p.ID, nil)
		ack.Code = s.resultCode(c, s.Route(m))
	})
}

// WithinReceiveMaximum holds a client to the Receive Maximum of the server. The
// client's quota counts on each connection afresh.
// [v5/3.3.4-receive-maximum-exceeded] [v5/MQTT-3.3.4-7] [v5/MQTT-3.3.4-8]
// [v5/3.2.2.3.3-receive-maximum-offered]
func (s *Server) WithinReceiveMaximum(c *Conn, p *packet.Publish) bool {
	if !c.IsV5() || c.Incoming[p.ID] || len(c.Incoming) < s.rules.ReceiveMaximum(s.Policy.ReceiveMaximum) {
		return true
	}
	s.Fail(c, packet.ReceiveMaximumExceeded, "more publications are open than this server allows")
	return false
}

// release answers PUBREL, also when the message has expired. From then on the
// Packet Identifier is new. [v5/MQTT-4.3.3-13]
// [v311/MQTT-4.3.3-2] [v5/MQTT-4.3.3-11] [v5/MQTT-4.3.3-12]
func (s *Server) release(c *Conn, id uint16) {
	se := c.Session
	known := se.Pending[id]
	if m := se.Held[id]; m != nil {
		delete(se.Held, id)
		s.Route(m)
	}
	delete(c.Incoming, id)
	if s.rules.ReleasesIncoming {
		se.settle(id)
	}
	if !known && !s.rules.AnswersUnknownRelease {
		return
	}
	ack := &packet.Ack{Kind: packet.PUBCOMP, ID: s.rules.ReleaseID(id)}
	if c.IsV5() && !known {
		ack.Code = packet.PacketIdentifierNotFound // [v5/4.4-pubrel-for-unknown] [v5/MQTT-3.7.2-1]
	}
	s.Send(c, ack)
}

// acknowledge carries out PUBACK, PUBREC, PUBREL and PUBCOMP.
func (s *Server) acknowledge(c *Conn, p *packet.Ack) {
	if p.Kind == packet.PUBREL {
		s.release(c, p.ID)
		return
	}
	se := c.Session
	d := se.ByID[p.ID]
	switch {
	case d == nil:
		switch {
		// who is reminded may answer twice
		case s.Policy.UnknownAcks == policy.UnknownAcksClose && (c.IsV5() || s.Policy.Reminders != policy.Reminders311):
			s.Fail(c, packet.ProtocolError, "nothing is open under this Packet Identifier")
		case p.Kind == packet.PUBREC:
			s.unknownPubrec(c, p)
		case !s.rules.CapsQuota:
			c.InFlight--
		} // else nothing [v5/3.4-ack-unknown-identifier]
	case p.Kind == packet.PUBACK && d.QoS == 1, p.Kind == packet.PUBCOMP && d.Released > 0:
		// A code of 0x80 or above settles the message as well, and it is offered
		// to nobody else. [v311/MQTT-4.3.2-1] [v311/MQTT-4.3.3-1] [v5/MQTT-4.3.2-3]
		// [v5/MQTT-4.3.3-5] [v5/MQTT-4.4.0-2] [v5/MQTT-4.8.2-6] [v5/4.9-quota-puback-error]
		s.finish(se, d, p)
	case p.Kind == packet.PUBREC && d.QoS == 2 && p.Code >= 0x80 && s.rules.ReadsPubrecCode:
		s.finish(se, d, p) // [v5/MQTT-4.3.3-3] [v5/MQTT-4.4.0-2] [v5/MQTT-4.8.2-6] [v5/4.9-quota-pubrec-error]
	case p.Kind == packet.PUBREC && d.QoS == 2:
		s.pubrec(c, d)
	case s.rules.SettlesByAny:
		s.finish(se, d, p)
	default:
		// [v5/4.3-wrong-ack-type]
		s.Fail(c, packet.ProtocolError, "this is not the acknowledgement that the exchange asks for")
	}
}

// pubrec answers PUBREC with PUBREL, in the order of their coming.
// [v311/MQTT-4.3.3-1] [v311/MQTT-4.6.0-4] [v311/MQTT-4.6.0-6] [v5/MQTT-4.3.3-4] [v5/MQTT-4.6.0-4]
func (s *Server) pubrec(c *Conn, d *Delivery) {
	if s.rules.RemembersPubrec && d.Released == 0 {
		c.Session.releases++
		d.Released = c.Session.releases // [v5/MQTT-4.3.3-6]
		c.Session.changed(d)
	}
	if s.rules.PubrecReturnsQuota {
		d.returnQuota()
		defer s.flush(c.Session)
	}
	if s.rules.SendsPubrel(c) {
		s.Send(c, &packet.Ack{Kind: packet.PUBREL, ID: s.rules.AckID(d.ID)})
	}
}

// unknownPubrec answers a PUBREC whose delivery is not known.
// [v5/4.4-pubrec-for-unknown] [v5/MQTT-3.6.2-1]
func (s *Server) unknownPubrec(c *Conn, p *packet.Ack) {
	if p.Code >= 0x80 {
		return
	}
	rel := &packet.Ack{Kind: packet.PUBREL, ID: p.ID}
	if c.IsV5() {
		rel.Code = packet.PacketIdentifierNotFound
	}
	s.Send(c, rel)
}

// finish ends an exchange and gives its place to what waits. The send quota
// rises with any code, and never above its first value: a PUBCOMP for a PUBREL
// of an earlier connection gives back nothing.
// [v5/4.9-quota-not-above-initial] [v5/4.9-quota-puback-error]
func (s *Server) finish(se *Session, d *Delivery, p *packet.Ack) {
	if !s.rules.Finishes(d) {
		return
	}
	switch {
	case !s.rules.ReturnsQuota(p):
		d.On = nil
	case d.On == nil && !s.rules.CapsQuota:
		se.Conn.InFlight--
	}
	se.Finish(d)
	s.flush(se)
}

// resume sends again what is open, each part in its first order: PUBRELs,
// then PUBLISH packets as far as the window of the new connection allows, and
// then what is queued. Without a stored Session there is nothing. What has
// begun does not expire any more. [v5/MQTT-4.3.3-7]
// [v311/MQTT-4.4.0-1] [v311/MQTT-4.6.0-1] [v311/MQTT-4.6.0-4] [v311/MQTT-4.6.0-6]
// [v5/MQTT-4.4.0-1] [v5/MQTT-4.6.0-1] [v5/4.4-no-session-no-resend] [v5/4.6-server-resend-order]
func (s *Server) resume(se *Session) {
	c := se.Conn
	var released []*Delivery
	for _, d := range s.rules.ResendOrder(se.Unacked) {
		switch {
		case d.Finished || !s.rules.Resends(c, d):
		case s.rules.ExpiresBegun && s.Expired(d.Message):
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
		s.rules.Renumbers(&se.Outbox, d)
		s.Send(c, &packet.Ack{Kind: packet.PUBREL, ID: d.ID})
	}
	s.flush(se)
}
