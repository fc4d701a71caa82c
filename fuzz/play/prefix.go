package play

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// prefixed returns a script with the prefixes of an address in front of its topics and Client
// Identifiers. It changes the lengths around a name by as much as the name, and nothing else, so
// that a malformed packet stays malformed in the same way. A packet may span several steps.
func prefixed(s script.Script, a wire.Address) script.Script {
	if a.TopicPrefix == "" && a.IDPrefix == "" {
		return s
	}
	s = slices.Clone(s)
	for i, open := range s {
		if open.Want != nil {
			want := open.Want.Mapped(func(f fields.Field) string {
				if f.Name == "topic" && f.Value != "" {
					return a.TopicPrefix + f.Value
				}
				return f.Value
			})
			s[i].Want = &want
		}
		if open.Op != script.Open {
			continue
		}
		var sends []*script.Step
		var stream []byte
		for j := i + 1; j < len(s) && (s[j].Op != script.Open || s[j].Client != open.Client); j++ {
			if s[j].Op == script.Send && s[j].Client == open.Client {
				sends, stream = append(sends, &s[j]), append(stream, s[j].Bytes...)
			}
		}
		edits, start := editsOf(stream, open.Version, a), 0
		for _, st := range sends {
			end := start + len(st.Bytes)
			st.Bytes, start = edited(stream, start, end, edits), end
		}
	}
	return s
}

// An edit replaces the bytes of a stream from one offset up to another.
type edit struct {
	from, to int
	with     []byte
}

// edited returns a part of a stream. The new bytes of an edit go into the part where it begins.
func edited(stream []byte, at, end int, edits []edit) (part []byte) {
	for _, e := range edits {
		if e.from >= at && e.from < end {
			part = slices.Concat(part, stream[at:e.from], e.with)
		}
		if e.from < end {
			at = max(at, min(e.to, end))
		}
	}
	return append(part, stream[at:end]...)
}

// largestLength is that of a Remaining Length of four bytes.
const largestLength = 1<<28 - 1

// editsOf returns the edits for the packets of one connection, in their order.
func editsOf(stream []byte, v wire.Version, a wire.Address) (edits []edit) {
	for at := 0; at+1 < len(stream); {
		length, used, err := wire.Varint(stream[at+1:])
		if err != nil {
			break
		}
		body := at + 1 + used
		n := namer{Address: a, b: stream[:min(body+length, len(stream))], at: body, five: v == wire.V5}
		n.packet(stream[at])
		if len(n.edits) > 0 {
			grown := wire.AppendVarint(nil, min(length+n.growth, largestLength))
			if padded := used > len(wire.AppendVarint(nil, length)); padded && len(grown) < 4 {
				grown[len(grown)-1] |= 0x80
				grown = append(grown, 0)
			}
			edits = slices.Concat(edits, []edit{{at + 1, body, grown}}, n.edits)
		}
		at, v = body+length, wire.V311
		if n.five {
			v = wire.V5
		}
	}
	return edits
}

// namer goes through one packet as far as it can be read, and puts prefixes before its names.
type namer struct {
	wire.Address
	b      []byte
	at     int
	five   bool
	edits  []edit
	growth int
}

func (n *namer) packet(first byte) {
	switch kind := wire.Type(first >> 4); kind {
	case wire.CONNECT:
		n.connect()
	case wire.PUBLISH:
		n.name(n.topic)
	case wire.SUBSCRIBE, wire.UNSUBSCRIBE:
		n.at += 2
		for n.properties(); n.at < len(n.b); {
			if n.name(n.filter); kind == wire.SUBSCRIBE {
				n.at++
			}
		}
	}
}

func (n *namer) connect() {
	const willFlag = 0x04
	n.name(func(protocol []byte) []byte { return protocol })
	if n.at+2 > len(n.b) {
		return
	}
	level, flags := n.b[n.at], n.b[n.at+1]
	n.five, n.at = wire.Version(level) == wire.V5, n.at+4
	from := n.at
	n.properties()
	n.packetSize(from)
	n.name(n.clientID)
	if flags&willFlag != 0 {
		n.properties()
		n.name(n.topic)
	}
}

// roomForPublish is a Maximum Packet Size below which no message of a script fits.
const roomForPublish = 32

// packetSize raises the client's Maximum Packet Size, among the properties just passed, by as
// much as its messages grow: the same ones fit.
func (n *namer) packetSize(from int) {
	if n.at > len(n.b) || n.at == from {
		return
	}
	// A DISCONNECT is a Reason Code and a list of properties.
	p, err := wire.Parse(byte(wire.DISCONNECT)<<4, append([]byte{0}, n.b[from:n.at]...), wire.V5)
	size := wire.PropertiesOf(p).Number(wire.MaximumPacketSize, 0)
	encoded := func(size uint32) []byte {
		return binary.BigEndian.AppendUint32([]byte{byte(wire.MaximumPacketSize)}, size)
	}
	if at := bytes.Index(n.b[from:n.at], encoded(size)); err == nil && at >= 0 && size >= roomForPublish && size < largestLength {
		raised := encoded(size + uint32(len(n.TopicPrefix)))
		n.edits = append(n.edits, edit{from + at, from + at + len(raised), raised})
	}
}

func (n *namer) properties() {
	if !n.five || n.at >= len(n.b) {
		return
	}
	length, used, err := wire.Varint(n.b[n.at:])
	if n.at += used + length; err != nil {
		n.at = len(n.b)
	}
}

// name changes the next string. One that gets too long loses its end.
func (n *namer) name(change func([]byte) []byte) {
	from := n.at
	if n.at += 2; n.at <= len(n.b) {
		n.at += int(binary.BigEndian.Uint16(n.b[from:]))
	}
	if n.at > len(n.b) {
		return
	}
	old := n.b[from+2 : n.at]
	if name := change(old); !bytes.Equal(name, old) {
		name = name[:min(len(name), math.MaxUint16)]
		n.edits, n.growth = append(n.edits, edit{from, n.at, wire.AppendString(nil, name)}), n.growth+len(name)-len(old)
	}
}

// topic leaves an empty one as it is: it is invalid, or has a Topic Alias.
func (n *namer) topic(name []byte) []byte {
	if len(name) == 0 {
		return name
	}
	return append([]byte(n.TopicPrefix), name...)
}

func (n *namer) filter(filter []byte) []byte {
	group, shared := bytes.CutPrefix(filter, []byte("$share/"))
	if !shared {
		return n.topic(filter)
	}
	_, inner, _ := bytes.Cut(group, []byte("/"))
	return slices.Concat(filter[:len(filter)-len(inner)], n.topic(inner))
}

func (n *namer) clientID(id []byte) []byte {
	if len(id) == 0 && n.IDPrefix != "" {
		id = []byte(grammar.Unnamed + rand.Text()[:8])
	}
	return append([]byte(n.IDPrefix), id...)
}
