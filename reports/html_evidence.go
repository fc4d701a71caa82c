package reports

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Bounds of what the page shows of one trace.
const (
	lanesOnOneSide = 3
	decodedPackets = 4
	decodedRows    = 24 // of one packet, beside the deciding ones
	fieldBytes     = 16
	decidingBytes  = 96
)

// diagram is a trace as a sequence diagram, and its marked packets decoded. The server
// stands in the middle, and the connections take turns on its left and right.
type diagram struct {
	Server  string // the heading of its lifeline
	Lanes   []lane
	Arrows  []arrow
	Packets []decodedPacket
}

// lane is the lifeline of a connection, or of all that have no room for their own.
type lane struct {
	Name  string
	Place string // "l0" is the outermost on the left, "r2" the innermost on the right
}

// arrow is one event in a diagram.
type arrow struct {
	Ms         float64
	PauseMs    float64 // before it, if that was long
	Place      string  // of its lane; "" for a note on no connection
	Way        string  // "send", "recv" or "note"
	Role       Role
	Client     string
	Server     string
	Shared     bool // its lane does not name the client
	Close      bool
	Type, Text string
	Hex        string // of a malformed packet
}

// decodedPacket is a marked packet, field by field.
type decodedPacket struct {
	arrow
	Size    int
	Spans   []byteSpan
	LeftOut int // fields
}

// byteSpan is some bytes of a packet and the fields that they hold.
type byteSpan struct {
	Hex      string
	Fields   []dissect.Field
	Deciding bool
	Times    int // that the same follows in a row
}

func newDiagram(v traceView) diagram {
	const lanes = 2 * lanesOnOneSide
	d := diagram{Server: v.Subject.ServerHeading()}
	place := func(conn int) string {
		conn = min(conn, lanes-1)
		return fmt.Sprintf("%c%d", "lr"[conn%2], conn/2)
	}
	for i, c := range v.Conns[:min(len(v.Conns), lanes)] {
		d.Lanes = append(d.Lanes, lane{c.Name, place(i)})
	}
	crowded := len(v.Conns) > lanes
	if crowded {
		d.Lanes[lanes-1].Name = fmt.Sprintf("%d others", len(v.Conns)-lanes+1)
	}
	decoded := packetsToDecode(v.Rows)
	for i, row := range v.Rows {
		a := arrow{Ms: row.Ms, PauseMs: row.PauseMs, Way: row.Dir, Role: Role(row.Role), Client: row.Client, Type: row.Type}
		a.Server = v.Subject.Server()
		a.Text = strings.TrimSpace(strings.TrimPrefix(row.Line(), row.Type))
		if row.Malformed() && !slices.Contains(decoded, i) {
			a.Hex = spacedHex(row.Bytes, maxDumped)
		}
		if row.Conn >= 0 {
			a.Place, a.Shared = place(row.Conn), crowded && row.Conn >= lanes-1
		}
		byBroker := row.EndedByServer()
		closes := row.Ends() && row.Conn >= 0
		switch {
		case closes && byBroker:
			a.Way, a.Close = "recv", true
		case closes:
			a.Way, a.Close = "send", true
		case row.Role == wire.RoleMissing && row.Conn >= 0:
			a.Way = v.Subject.sends()
		}
		d.Arrows = append(d.Arrows, a)
		if slices.Contains(decoded, i) {
			d.Packets = append(d.Packets, decodePacket(a, row))
		}
	}
	return d
}

// Sides is 1 while the broker has connections only on its left, else 2.
func (d diagram) Sides() int { return min(max(len(d.Lanes), 1), 2) }

// packetsToDecode picks the first violations, and the last triggers before them.
func packetsToDecode(rows []dissect.Row) []int {
	var violations, triggers []int
	for i, row := range rows {
		switch {
		case len(row.Bytes) == 0:
		case row.Role == wire.RoleViolation && len(violations) < decodedPackets/2:
			violations = append(violations, i)
		case row.Role == wire.RoleTrigger && (violations == nil || triggers == nil):
			triggers = append(triggers, i)
		}
	}
	return append(violations, triggers[max(0, len(triggers)-decodedPackets/2):]...)
}

func decodePacket(a arrow, row dissect.Row) decodedPacket {
	p := decodedPacket{arrow: a, Size: row.Size}
	for _, span := range byteSpans(row) {
		if n := len(p.Spans); n < decodedRows || span.Deciding && n < 2*decodedRows {
			p.Spans = append(p.Spans, span)
		} else {
			p.LeftOut += span.Times * len(span.Fields)
		}
	}
	return p
}

// byteSpans groups the fields of a packet by the bytes that hold them.
func byteSpans(row dissect.Row) []byteSpan {
	fields := slices.Clone(row.Fields)
	if len(fields) == 0 {
		fields = []dissect.Field{{Value: row.Label, To: len(row.Bytes), Deciding: true}}
	}
	for i, f := range fields {
		if f.Text != nil { // beside its bytes a topic keeps the prefix of the run
			fields[i].Value = quoted(*f.Text, len(*f.Text) == f.Size, f.Size, maxValue)
		}
	}
	var spans []byteSpan
	for len(fields) > 0 {
		from, to, n := fields[0].From, fields[0].To, 1
		for n < len(fields) && fields[n].From == from && fields[n].To == to {
			n++
		}
		span, most := byteSpan{Fields: fields[:n], Times: 1}, fieldBytes
		if fields = fields[n:]; slices.ContainsFunc(span.Fields, func(f dissect.Field) bool { return f.Deciding }) {
			span.Deciding, most = true, decidingBytes
		}
		span.Hex = spacedHex(row.Bytes[from:max(from, to)], most)
		if last := len(spans) - 1; last >= 0 && spans[last].same(span) {
			spans[last].Times++
		} else {
			spans = append(spans, span)
		}
	}
	return spans
}

func (s byteSpan) same(other byteSpan) bool {
	return s.Hex == other.Hex && slices.EqualFunc(s.Fields, other.Fields, func(a, b dissect.Field) bool {
		return a.Name == b.Name && a.Value == b.Value && a.Deciding == b.Deciding
	})
}

// spacedHex returns at most most bytes in hexadecimal: of more, both ends.
func spacedHex(b []byte, most int) string {
	if len(b) <= most {
		return fmt.Sprintf("% x", b)
	}
	return fmt.Sprintf("% x … % x", b[:most/2-1], b[len(b)-most/2:])
}
