package wire

import (
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
)

var typeNames = [16]string{"type 0", "CONNECT", "CONNACK", "PUBLISH", "PUBACK", "PUBREC", "PUBREL", "PUBCOMP",
	"SUBSCRIBE", "SUBACK", "UNSUBSCRIBE", "UNSUBACK", "PINGREQ", "PINGRESP", "DISCONNECT", "AUTH"}

// String returns the name of the packet type.
func (t Type) String() string { return typeNames[t&0x0f] }

func hexByte(b byte) string { return hex.EncodeToString([]byte{b}) }

var quote = words.Quote

// most is how many elements of a list are shown.
const most = 16

// short cuts text that is longer than n bytes.
func short(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n], "") + "..."
}

// brief describes a packet on one line of bounded length.
func brief(p Packet) string {
	if raw, ok := p.(Raw); ok && len(raw) <= most {
		return fmt.Sprintf("% x", []byte(raw))
	}
	return short(fmt.Sprint(p), maxEventText)
}

// line is a packet in words: its type, then its fields.
type line []string

func (l line) add(shown bool, format string, args ...any) line {
	if !shown {
		return l
	}
	return append(l, fmt.Sprintf(format, args...))
}

// of returns the line of a packet of a type with its properties.
func (l line) of(t Type, ps Properties) string {
	return strings.TrimSpace(t.String() + " " + strings.Join(l.add(len(ps) > 0, "%s", ps), ", "))
}

// code adds a code of a packet. A packet does not know its version, but only one of the two
// defines a CONNACK code from 1 to 5, and a code of 0x80 means the same in both.
func (l line) code(t Type, code byte) line {
	return append(l, words.Code(t.String(), code, t != CONNACK || code == 0 || code >= 0x80))
}

// codes adds the codes of a SUBACK or UNSUBACK, and counts a code that is repeated. Of a long list it adds
// only the number.
func (l line) codes(t Type, list []byte) line {
	if len(list) > most {
		return l.add(true, "%d codes", len(list))
	}
	for len(list) > 0 {
		times := 1
		for times < len(list) && list[times] == list[0] {
			times++
		}
		l = l.code(t, list[0])
		if times > 1 {
			l[len(l)-1] += fmt.Sprintf(" (%d times)", times)
		}
		list = list[times:]
	}
	return l
}

func (p Raw) String() string { return fmt.Sprintf("%d raw bytes", len(p)) }

func (p Frame) String() string {
	return fmt.Sprintf("%s flags 0x%x, %d bytes that do not parse", p.Type, p.Flags, len(p.Body))
}

func (p Connect) String() string {
	l := line{quote(p.ClientID)}.add(true, "Clean Start %d", bit(p.CleanStart, 0)).add(true, "Keep Alive %d", p.KeepAlive).
		add(p.ProtocolName != "" && p.ProtocolName != "MQTT", "Protocol Name %s", quote(p.ProtocolName)).add(p.Level != 0, "Protocol Level %d", p.Level)
	if w := p.Will; w != nil {
		will := line{}.add(true, "QoS %d", w.QoS).add(w.Retain, "RETAIN 1").add(true, "%s, payload %s", quote(w.Topic), quote(string(w.Payload)))
		l = l.add(true, "will (%s)", strings.Join(will.add(len(w.Properties) > 0, "%s", w.Properties), ", "))
	}
	return l.add(p.Username != nil, "User Name %s", mask).add(p.Password != nil, "Password %s", mask).of(CONNECT, p.Properties)
}

func (p Connack) String() string {
	return line{}.code(CONNACK, p.Code).add(true, "Session Present %d", p.Flags&1).add(p.Flags > 1, "flags 0x%02x", p.Flags).of(CONNACK, p.Properties)
}

func (p Publish) String() string {
	return line{}.add(true, "QoS %d", p.QoS).add(p.Dup, "DUP 1").add(p.Retain, "RETAIN 1").add(true, "%s", quote(p.Topic)).
		add(p.QoS > 0, "id %d", p.ID).add(true, "payload %s", quote(p.Payload)).of(PUBLISH, p.Properties)
}

// String leaves the code out where it is 0, which MQTT 5.0 may do and MQTT 3.1.1 always does.
func (p Ack) String() string {
	l := line{}.add(true, "id %d", p.ID)
	if p.Code != 0 {
		l = l.code(p.Type, p.Code)
	}
	return l.of(p.Type, p.Properties)
}

func (p Subscribe) String() string {
	l := line{}.add(true, "id %d", p.ID)
	for _, s := range p.Subscriptions[:min(len(p.Subscriptions), most)] {
		l = l.add(true, "%s, QoS %d", quote(s.Filter), s.QoS).add(s.NoLocal, "No Local 1").add(s.RetainAsPublished, "Retain As Published 1").
			add(s.RetainHandling != 0, "Retain Handling %d", s.RetainHandling).add(s.Reserved != 0, "reserved bits 0x%02x", s.Reserved)
	}
	return l.add(len(p.Subscriptions) > most, "... (%d filters)", len(p.Subscriptions)).of(SUBSCRIBE, p.Properties)
}

func (p Suback) String() string {
	return line{}.add(true, "id %d", p.ID).codes(SUBACK, p.Codes).of(SUBACK, p.Properties)
}

func (p Unsubscribe) String() string {
	l := line{}.add(true, "id %d", p.ID)
	for _, f := range p.Filters[:min(len(p.Filters), most)] {
		l = append(l, quote(f))
	}
	return l.add(len(p.Filters) > most, "... (%d filters)", len(p.Filters)).of(UNSUBSCRIBE, p.Properties)
}

func (p Unsuback) String() string {
	return line{}.add(true, "id %d", p.ID).codes(UNSUBACK, p.Codes).of(UNSUBACK, p.Properties)
}

func (Pingreq) String() string  { return "PINGREQ" }
func (Pingresp) String() string { return "PINGRESP" }

// String leaves the code out as that of [Ack] does.
func (p Disconnect) String() string {
	var l line
	if p.Code != 0 {
		l = l.code(DISCONNECT, p.Code)
	}
	return l.of(DISCONNECT, p.Properties)
}

func (p Auth) String() string { return line{}.code(AUTH, p.Code).of(AUTH, p.Properties) }

// String lists the properties; Authentication Data is a secret.
func (ps Properties) String() string {
	var l line
	for _, p := range ps[:min(len(ps), most)] {
		value := fmt.Sprint(p.Int)
		switch kind := kindOf(p.ID); {
		case p.ID == AuthenticationData:
			value = mask
		case kind == kindString:
			value = quote(p.Str)
		case kind == kindPair:
			value = quote(p.Pair[0]) + ": " + quote(p.Pair[1])
		case kind == kindBinary, kind == kindUnknown:
			value = quote(string(p.Bin))
		}
		l = l.add(true, "%s %s", p.ID, value)
	}
	return strings.Join(l.add(len(ps) > most, "... (%d properties)", len(ps)), ", ")
}

// GomegaString methods are what a failed assertion shows of a packet.

// GomegaString returns the packet on one line, and not its bytes.
func (r Received) GomegaString() string { return brief(r.Packet) }

// GomegaString returns the packet on one line.
func (p Connack) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Publish) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Ack) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Suback) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Unsuback) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Disconnect) GomegaString() string { return p.String() }

// GomegaString returns the packet on one line.
func (p Auth) GomegaString() string { return p.String() }
