// Package peer is the protocol logic that the scripted clients share. It has no socket, clock or
// goroutine: each client decides when it reads, writes and gives up.
package peer

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Due returns the acknowledgement that the receiver of a message owes for a PUBLISH or PUBREL.
func Due(p wire.Packet) (ack wire.Ack, due bool) {
	switch p := p.(type) {
	case wire.Publish:
		switch p.QoS {
		case 1:
			return wire.Ack{Type: wire.PUBACK, ID: p.ID}, true
		case 2:
			return wire.Ack{Type: wire.PUBREC, ID: p.ID}, true
		}
	case wire.Ack:
		if p.Type == wire.PUBREL {
			return wire.Ack{Type: wire.PUBCOMP, ID: p.ID}, true
		}
	}
	return wire.Ack{}, false
}

// Held are the acknowledgements that are due and that a client holds back, oldest first.
type Held []wire.Ack

// Has tells whether the acknowledgement is held back already.
func (h Held) Has(a wire.Ack) bool {
	return slices.ContainsFunc(h, func(held wire.Ack) bool { return held.Type == a.Type && held.ID == a.ID })
}

// Add holds an acknowledgement back. A retransmission does not make it due twice.
func (h *Held) Add(a wire.Ack) {
	if !h.Has(a) {
		*h = append(*h, a)
	}
}

// Release returns all acknowledgements, and holds none any more.
func (h *Held) Release() []wire.Ack {
	all := *h
	*h = nil
	return all
}

// NextID advances a client's last Packet Identifier and returns it. It wraps around to 1.
func NextID(last *uint16) uint16 {
	*last = max(1, *last+1)
	return *last
}

// ServerTypes are the packets that a server may owe a client. DISCONNECT also stands for a close.
var ServerTypes = []wire.Type{
	wire.CONNACK, wire.PUBLISH, wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP,
	wire.SUBACK, wire.UNSUBACK, wire.PINGRESP, wire.DISCONNECT,
}
