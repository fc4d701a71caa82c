package client

import (
	"encoding/binary"
	"slices"

	"github.com/mqttcheck/mqttcheck/reference/packet"
)

// This file has the vocabulary in which the tables of defects are written.

// all combines injections.
func all(injections ...injection) injection {
	return func(f *faults) {
		for _, inject := range injections {
			inject(f)
		}
	}
}

// only makes a filter of all packets from a filter of one type.
func only[P packet.Packet](filter func(*connection, P) bool) func(*connection, packet.Packet) bool {
	return func(c *connection, p packet.Packet) bool {
		typed, ok := p.(P)
		return !ok || filter(c, typed)
	}
}

// each makes a filter that sees every packet of one type, and drops none.
func each[P packet.Packet](see func(*connection, P)) func(*connection, packet.Packet) bool {
	return only(func(c *connection, p P) bool {
		see(c, p)
		return true
	})
}

// edit changes every outgoing packet of a type.
func edit[P packet.Packet](change func(P)) injection {
	return func(f *faults) { f.outgoing.add(each(func(_ *connection, p P) { change(p) })) }
}

// editAck changes every outgoing acknowledgement of a kind.
func editAck(kind packet.Type, change func(*packet.Ack)) injection {
	return edit(func(p *packet.Ack) {
		if p.Kind == kind {
			change(p)
		}
	})
}

// omit drops every outgoing packet of a kind.
func omit(kind packet.Type) injection {
	return func(f *faults) {
		f.outgoing.add(func(_ *connection, p packet.Packet) bool { return p.Type() != kind })
	}
}

// onIncoming sees, and may change, every incoming packet of a type before it is handled.
func onIncoming[P packet.Packet](see func(*connection, P)) injection {
	return func(f *faults) { f.incoming.add(each(see)) }
}

// ignore drops the incoming packets of a type for which a condition holds.
func ignore[P packet.Packet](when func(*connection, P) bool) injection {
	return func(f *faults) { f.incoming.add(only(func(c *connection, p P) bool { return !when(c, p) })) }
}

// onReconnect runs before the CONNECT of every connection but the first.
func onReconnect(do func(*connection)) injection {
	return func(f *faults) {
		f.opened.add(func(c *connection) {
			if c.connections > 1 {
				do(c)
			}
		})
	}
}

// A frame is the bytes of a packet without the Remaining Length.
type frame struct {
	first byte
	body  []byte
}

// frameOf takes apart the bytes of one packet.
func frameOf(b []byte) frame {
	_, lengthBytes := binary.Uvarint(b[1:]) // the same encoding as a Variable Byte Integer
	return frame{b[0], slices.Clone(b[1+lengthBytes:])}
}

func (fr frame) bytes() []byte {
	return append(binary.AppendUvarint([]byte{fr.first}, uint64(len(fr.body))), fr.body...)
}

// rewrite changes the bytes of every outgoing packet of a kind.
func rewrite(kind packet.Type, change func(b []byte) []byte) injection {
	return func(f *faults) {
		f.rewrites = append(f.rewrites, func(_ *connection, p packet.Packet, b []byte) []byte {
			if p.Type() != kind {
				return b
			}
			return change(b)
		})
	}
}

// reframe is rewrite for a change after which the Remaining Length is to be correct.
func reframe(kind packet.Type, change func(*frame)) injection {
	return rewrite(kind, func(b []byte) []byte {
		fr := frameOf(b)
		change(&fr)
		return fr.bytes()
	})
}

// withFlags sets the flag bits in the fixed header of every outgoing packet of a kind.
func withFlags(kind packet.Type, flags byte) injection {
	return reframe(kind, func(fr *frame) { fr.first = fr.first&0xf0 | flags })
}

// stray sends one more packet after the first CONNACK, and so leaves the echoes intact.
func stray(bytesOf func(packet.Version) []byte) injection {
	return func(f *faults) {
		sent := false
		f.established.add(func(c *connection) {
			if b := bytesOf(c.version); !sent && len(b) <= c.limits.packetSize {
				sent = true
				c.write(b)
			}
		})
	}
}

// strayPacket is stray for a packet that the codec can encode.
func strayPacket(p packet.Packet) injection {
	return stray(func(v packet.Version) []byte { return packet.Append(nil, v, p) })
}

// Bytes that no string may hold.
const (
	illFormed = "\xc3\x28"
	surrogate = "\xed\xa0\x80"
	nul       = "\x00"
)
