package reports

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"html/template"
	"slices"
	"strings"
)

// Bounds of what the page shows of one trace.
const (
	diagramRows    = 18
	lanesOnOneSide = 3
	decodedPackets = 4
	decodedRows    = 24 // of one packet, beside the deciding ones
	fieldBytes     = 16
	decidingBytes  = 96
)

// diagram is a trace as a sequence diagram, and its marked packets decoded. The broker
// stands in the middle, and the connections take turns on its left and right.
type diagram struct {
	Lanes    []lane
	Arrows   []arrow
	GapAfter int
	Routine  int
	Packets  []decodedPacket
}

// lane is the lifeline of a connection, or of all that have no room for their own.
type lane struct {
	Name  string
	Place string // "l0" is the outermost on the left, "r2" the innermost on the right
}

// arrow is one event in a diagram.
type arrow struct {
	Gap        int
	Ms         float64
	Place      string // of its lane; "" for a note on no connection
	Way        string // "send", "recv" or "note"
	Role       Role
	Client     string
	Shared     bool // its lane does not name the client
	Close      bool
	Type, Text string
}

// decodedPacket is a marked packet, field by field.
type decodedPacket struct {
	arrow
	Size    int
	Spans   []byteSpan
	LeftOut int // spans
}

// byteSpan is some bytes of a packet and the fields that they hold.
type byteSpan struct {
	Hex      string
	Fields   []packetField
	Deciding bool
}

func newDiagram(v traceView) diagram {
	const lanes = 2 * lanesOnOneSide
	d := diagram{GapAfter: v.GapAfter, Routine: v.Routine}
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
		a := arrow{Gap: row.Gap, Ms: row.Ms, Way: row.Dir, Role: row.Role, Client: row.Client, Type: row.Type}
		a.Text = strings.TrimSpace(strings.TrimPrefix(row.line(), row.Type))
		if row.Conn >= 0 {
			a.Place, a.Shared = place(row.Conn), crowded && row.Conn >= lanes-1
		}
		switch byBroker, closes := row.closes(); {
		case closes && byBroker:
			a.Way, a.Close = "recv", true
		case closes:
			a.Way, a.Close = "send", true
		case row.Role == RoleMissing && row.Conn >= 0:
			a.Way = "recv"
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
func packetsToDecode(rows []traceRow) []int {
	var violations, triggers []int
	for i, row := range rows {
		switch {
		case len(row.Bytes) == 0:
		case row.Role == RoleViolation && len(violations) < decodedPackets/2:
			violations = append(violations, i)
		case row.Role == RoleTrigger && (violations == nil || triggers == nil):
			triggers = append(triggers, i)
		}
	}
	return append(violations, triggers[max(0, len(triggers)-decodedPackets/2):]...)
}

func decodePacket(a arrow, row traceRow) decodedPacket {
	fields := row.Fields
	if len(fields) == 0 {
		fields = []packetField{{Value: row.Label, To: len(row.Bytes), Deciding: true}}
	}
	p := decodedPacket{arrow: a, Size: row.Size}
	for len(fields) > 0 {
		from, to := fields[0].From, fields[0].To
		n := 1
		for n < len(fields) && fields[n].From == from && fields[n].To == to {
			n++
		}
		span := byteSpan{Fields: fields[:n], Deciding: slices.ContainsFunc(fields[:n], func(f packetField) bool { return f.Deciding })}
		fields = fields[n:]
		most, room := fieldBytes, decodedRows
		if span.Deciding {
			most, room = decidingBytes, 2*decodedRows
		}
		if len(p.Spans) >= room {
			p.LeftOut++
			continue
		}
		span.Hex = spacedHex(row.Bytes[from:max(from, to)], most)
		p.Spans = append(p.Spans, span)
	}
	return p
}

// spacedHex returns at most most bytes in hexadecimal: of more, both ends.
func spacedHex(b []byte, most int) string {
	if len(b) <= most {
		return fmt.Sprintf("% x", b)
	}
	return fmt.Sprintf("% x … % x", b[:most/2-1], b[len(b)-most/2:])
}

// captureLink returns the capture of a finding as an address that holds its bytes.
func (r Result) captureLink(f Finding) (template.URL, error) {
	var b bytes.Buffer
	if err := r.pcapng(&b, f); err != nil {
		return "", fmt.Errorf("reports: write a capture: %w", err)
	}
	return template.URL("data:application/x-pcapng;base64," + base64.StdEncoding.EncodeToString(b.Bytes())), nil
}
