package scenario

import (
	"bytes"
	"cmp"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// AckForms are what may stand behind the Packet Identifier of an
// acknowledgement of success: nothing, the code alone, no properties, and
// properties, User Properties of one name among them.
var AckForms = []struct {
	What string
	Tail []byte
	Key  string // of a statement that this form alone is about
}{
	{What: "without a code"},
	{What: "with a code and no Property Length", Tail: []byte{0x00}},
	{What: "with a Property Length of 0", Tail: []byte{0x00, 0}},
	{What: "with a Reason String", Tail: []byte{0x00, 5, 0x1f, 0, 2, 'o', 'k'}},
	{What: "with two equal User Properties", Tail: []byte{0x00, 14, 0x26, 0, 1, 'a', 0, 1, 'b', 0x26, 0, 1, 'a', 0, 1, 'b'}, Key: AckRepeats},
}

const AckRepeats = "v5/3.4-ack-user-property-repeats"

// ExpectEachAckFormAccepted asserts that a client that takes one delivery at a time gets
// the next, whatever the form of the acknowledgement that settles it. The usual
// form goes ahead, as often as there are others: a broker that loses count of its
// deliveries by itself is no case of forms.
func ExpectEachAckFormAccepted(b *probe.Broker, key string, qos byte, kind wire.Type) {
	sub := ConnectWithQuota(b, 1)
	sub.Publish(bytes.Repeat([]byte{qos}, 1+2*len(AckForms))...)
	for range AckForms {
		sub.Acknowledge(sub.Unacknowledged())
	}
	open := sub.Unacknowledged()
	for _, form := range AckForms {
		if kind == wire.PUBCOMP {
			sub.Send(wire.Ack{Type: wire.PUBREC, ID: open.ID})
			sub.Awaits(wire.PUBREL)
		}
		sub.Send(AckBytes(kind, open.ID, form.Tail))
		open = sub.ExpectQuotaUsed(cmp.Or(form.Key, key), kind.String()+" "+form.What+" releases the next message")
	}
}

// AckBytes is an acknowledgement with these bytes behind its Packet Identifier.
func AckBytes(kind wire.Type, id uint16, tail []byte) wire.Frame {
	p := wire.Frame{Type: kind, Body: append([]byte{byte(id >> 8), byte(id)}, tail...)}
	if kind == wire.PUBREL {
		p.Flags = 2
	}
	return p
}
