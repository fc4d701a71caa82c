package server

import (
	"slices"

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
	reminded    bool   // it is retransmitted on the connection that has had it
	Released    uint64 // at QoS 2: PUBREC came, as the n-th; PUBREL is what is retransmitted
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
	Held    map[uint16]*Message // not forwarded yet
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

// NewInbox returns an empty inbox.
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
	Resend     []*Delivery          // those that are to be retransmitted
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

// NewOutbox returns an empty outbox.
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

// start gives a delivery a Packet Identifier that none in flight uses; it
// reports whether there was one.
// [v311/MQTT-2.3.1-1] [v311/MQTT-2.3.1-4] [v5/MQTT-2.2.1-4] [v5/MQTT-4.3.2-1] [v5/MQTT-4.3.3-1]
func (o *Outbox) start(d *Delivery, c *Conn, f *Faults) bool {
	if len(o.ByID) >= 65535 {
		return false
	}
	for d.ID == 0 || o.ByID[d.ID] != nil && !f.ReusesPacketID {
		o.NextID++
		d.ID = o.NextID
	}
	d.ID = f.PacketID.Of(packet.PUBLISH, d.ID)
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
