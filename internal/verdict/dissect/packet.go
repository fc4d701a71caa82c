package dissect

import (
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Field is one field of a packet, under its name in the specification.
type Field struct {
	Name, Value string // visible text; of a long string both ends and its size
	From, To    int    // its bytes are Bytes[From:To]; flags share their byte
	Routine     bool   // a default or a length: a one-line form leaves it out
	Deciding    bool   // the verdict rests on it: never Routine

	Text    *string // of a string or Binary Data: what was recorded of it
	Size    int     // and its length on the wire
	Illegal bool    // no packet may have this value
}

// dissector names the fields of a packet as far as its bytes go. Unlike a codec it
// keeps their positions, and what it has read before a fault.
type dissector struct {
	raw     []byte // the recorded beginning of the packet
	at, end int    // end is that of the packet or property list, and may lie beyond raw
	v5      bool
	fields  []Field
	stopped bool
}

// packetFields returns the fields of the whole packet of size bytes that begins with raw.
func packetFields(raw []byte, size int, v wire.Version) []Field {
	d := &dissector{raw: raw, end: size, v5: v == wire.V5}
	first, ok := d.take(1, "Packet Type")
	if !ok {
		return nil
	}
	t := wire.Type(first[0] >> 4)
	d.header(t, first[0]&0x0f)
	d.length("Remaining Length")
	d.body(t, first[0])
	if !d.stopped && d.at < d.end {
		d.rest("Surplus bytes").Illegal = true
	}
	return d.fields
}

func (d *dissector) header(t wire.Type, flags byte) {
	d.add("Packet Type", t.String(), 0).Routine = true
	if t == wire.PUBLISH {
		d.add("QoS", fmt.Sprint(flags>>1&3), 0).Illegal = flags>>1&3 == 3
		d.flag("DUP", flags>>3&1)
		d.flag("RETAIN", flags&1)
		return
	}
	var fixed byte
	if t == wire.PUBREL || t == wire.SUBSCRIBE || t == wire.UNSUBSCRIBE {
		fixed = 2
	}
	f := d.add("Fixed header flags", fmt.Sprintf("%04b", flags), 0)
	f.Routine, f.Illegal = flags == fixed, flags != fixed
}

func (d *dissector) body(t wire.Type, first byte) {
	switch t {
	case wire.CONNECT:
		d.connect()
	case wire.CONNACK:
		if b, ok := d.take(1, "Connect Acknowledge Flags"); ok {
			d.add("Session Present", fmt.Sprint(b[0]&1), d.at-1)
			d.reserved(b[0] & 0xfe)
		}
		d.code(t)
		d.properties("")
	case wire.PUBLISH:
		d.string("Topic Name")
		if first&6 != 0 {
			d.number("Packet Identifier", 2)
		}
		d.properties("")
		d.rest("Payload")
	case wire.PUBACK, wire.PUBREC, wire.PUBREL, wire.PUBCOMP:
		d.number("Packet Identifier", 2)
		d.optionalCode(t)
	case wire.SUBSCRIBE, wire.SUBACK, wire.UNSUBSCRIBE, wire.UNSUBACK:
		d.number("Packet Identifier", 2)
		d.properties("")
		for d.more() && (d.v5 || t != wire.UNSUBACK) {
			d.element(t)
		}
	case wire.DISCONNECT, wire.AUTH:
		d.optionalCode(t)
	}
}

// element reads one entry of the list in a packet about subscriptions.
func (d *dissector) element(t wire.Type) {
	if t == wire.SUBACK || t == wire.UNSUBACK {
		d.code(t)
		return
	}
	if d.string("Topic Filter"); t == wire.UNSUBSCRIBE {
		return
	}
	b, ok := d.take(1, "Subscription Options")
	if !ok {
		return
	}
	d.add("QoS", fmt.Sprint(b[0]&3), d.at-1).Illegal = b[0]&3 == 3
	if !d.v5 {
		d.reserved(b[0] & 0xfc)
		return
	}
	d.flag("No Local", b[0]>>2&1)
	d.flag("Retain As Published", b[0]>>3&1)
	d.flag("Retain Handling", b[0]>>4&3).Illegal = b[0]>>4&3 == 3
	d.reserved(b[0] & 0xc0)
}

func (d *dissector) connect() {
	name := d.string("Protocol Name")
	name.Routine = name.Text != nil && *name.Text == "MQTT"
	d.v5 = d.number("Protocol Level", 1).Value == "5"
	b, ok := d.take(1, "Connect Flags")
	if !ok {
		return
	}
	flags, clean := b[0], "Clean Session"
	if d.v5 {
		clean = "Clean Start"
	}
	d.add(clean, fmt.Sprint(flags>>1&1), d.at-1)
	d.flag("Will Flag", flags>>2&1).Routine = true
	d.flag("Will QoS", flags>>3&3).Illegal = flags>>3&3 == 3
	d.flag("Will Retain", flags>>5&1)
	d.flag("User Name Flag", flags>>7).Routine = true
	d.flag("Password Flag", flags>>6&1).Routine = true
	d.reserved(flags & 1)
	keepAlive := d.number("Keep Alive", 2)
	keepAlive.Routine = keepAlive.Value == "600" || keepAlive.Value == "60" // the defaults of checks and of scripts
	d.properties("")
	d.string("Client Identifier")
	if flags&0x04 != 0 {
		d.properties("Will ")
		d.string("Will Topic")
		d.binary("Will Payload")
	}
	if flags&0x80 != 0 {
		d.string("User Name")
	}
	if flags&0x40 != 0 {
		d.binary("Password")
	}
}

func (d *dissector) optionalCode(t wire.Type) {
	if d.v5 && d.more() {
		d.code(t)
	}
	if !d.more() {
		return
	}
	d.properties("")
	if last := &d.fields[len(d.fields)-1]; last.Name == "Property Length" {
		last.Routine = false // it could have been left out
	}
}

func (d *dissector) code(t wire.Type) {
	name := "Return Code"
	if d.v5 {
		name = "Reason Code"
	}
	if b, ok := d.take(1, name); ok {
		d.add(name, words.Code(t.String(), b[0], d.v5), d.at-1)
	}
}

// properties reads a property list of MQTT 5.0. The names of Will Properties get a prefix.
func (d *dissector) properties(prefix string) {
	if !d.v5 {
		return
	}
	n := d.length(prefix + "Property Length")
	if !d.stopped && n > d.end-d.at {
		d.fields[len(d.fields)-1].Illegal = true
		d.fault("the properties are longer than the packet")
	}
	outer := d.end
	for d.end = d.at + n; d.more(); {
		from := d.at
		if id, ok := d.take(1, "property"); ok {
			d.property(wire.PropertyID(id[0]), prefix).From = from
		}
	}
	d.end = outer
}

func (d *dissector) property(id wire.PropertyID, prefix string) *Field {
	name := prefix + strings.TrimPrefix(id.String(), prefix)
	switch id {
	case wire.ContentType, wire.ResponseTopic, wire.AssignedClientIdentifier, wire.AuthenticationMethod,
		wire.ResponseInformation, wire.ServerReference, wire.ReasonString:
		return d.string(name)
	case wire.CorrelationData, wire.AuthenticationData:
		return d.binary(name)
	case wire.UserProperty:
		d.string(name+" name").From--
		d.string(name + " value")
		return &Field{}
	case wire.SubscriptionIdentifier:
		if d.length(name); d.stopped {
			return &Field{}
		}
		f := &d.fields[len(d.fields)-1]
		f.Routine = false
		return f
	}
	if size := (wire.Property{ID: id}).Size() - 1; !strings.HasPrefix(id.String(), "property") {
		return d.number(name, size)
	}
	f := d.rest("Unknown " + id.String())
	f.Illegal = true
	return f
}

func (d *dissector) more() bool { return !d.stopped && d.at < d.end }

// take returns the next n bytes. Where the packet or its record ends before, it says so
// in a last field.
func (d *dissector) take(n int, name string) ([]byte, bool) {
	switch {
	case d.stopped:
	case n > d.end-d.at:
		d.fault("it ends before its " + name + " is complete")
	case n > len(d.raw)-d.at:
		d.stopped = true
		d.add("Not recorded", fmt.Sprintf("the bytes after the first %d", len(d.raw)), d.at)
	default:
		d.at += n
		return d.raw[d.at-n : d.at], true
	}
	return nil, false
}

func (d *dissector) fault(text string) {
	from := d.at
	d.at, d.stopped = max(d.at, d.end), true
	d.add("Malformed", text, from).Illegal = true
}

// add appends a field that ends where the dissector stands. The pointer is valid until the next one.
func (d *dissector) add(name, value string, from int) *Field {
	d.fields = append(d.fields, Field{Name: name, Value: value, From: min(from, len(d.raw)), To: min(d.at, len(d.raw))})
	return &d.fields[len(d.fields)-1]
}

// flag adds some bits of the byte that was read last.
func (d *dissector) flag(name string, value byte) *Field {
	f := d.add(name, fmt.Sprint(value), d.at-1)
	f.Routine = value == 0
	return f
}

func (d *dissector) reserved(bits byte) {
	if bits != 0 {
		d.add("Reserved bits", fmt.Sprintf("%08b", bits), d.at-1).Illegal = true
	}
}

func (d *dissector) number(name string, size int) *Field {
	b, ok := d.take(size, name)
	if !ok {
		return &Field{}
	}
	n := binary.BigEndian.Uint32(append(make([]byte, 4-size, 4), b...))
	f := d.add(name, fmt.Sprint(n), d.at-size)
	f.Illegal = n == 0 && name == "Packet Identifier"
	return f
}

// length reads a Variable Byte Integer.
func (d *dissector) length(name string) (n int) {
	from := d.at
	for shift := 0; shift < 28; shift += 7 {
		b, ok := d.take(1, name)
		if !ok {
			return 0
		}
		if n |= int(b[0]&0x7f) << shift; b[0] < 0x80 {
			f := d.add(name, fmt.Sprint(n), from)
			if f.Routine = shift == 0 || b[0] != 0; !f.Routine {
				f.Value, f.Illegal = fmt.Sprintf("%d in %d bytes", n, d.at-from), true
			}
			return n
		}
	}
	d.fault("its " + name + " has more than four bytes")
	return 0
}

func (d *dissector) string(name string) *Field {
	f := d.binary(name)
	if f.Text != nil && len(*f.Text) == f.Size {
		f.Illegal = !utf8.ValidString(*f.Text) || strings.Contains(*f.Text, "\x00")
	}
	return f
}

func (d *dissector) binary(name string) *Field {
	b, ok := d.take(2, name)
	if !ok {
		return &Field{}
	}
	n := int(binary.BigEndian.Uint16(b))
	if d.at -= 2; n > d.end-d.at-2 {
		d.fault(fmt.Sprintf("its %s announces %d bytes, and %d follow", name, n, d.end-d.at-2))
		return &Field{}
	}
	return d.bytes(name, 2, n)
}

func (d *dissector) rest(name string) *Field {
	if d.stopped {
		return &Field{}
	}
	return d.bytes(name, 0, d.end-d.at)
}

// bytes adds n bytes that follow a length of skip bytes. Their record may end early.
func (d *dissector) bytes(name string, skip, n int) *Field {
	from := d.at
	d.at += skip + n
	text := string(d.raw[min(from+skip, len(d.raw)):min(d.at, len(d.raw))])
	f := d.add(name, "", from)
	f.Text, f.Size = &text, n
	return f
}
