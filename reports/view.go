package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// traceView is a trace as every format shows it. All its texts are visible.
type traceView struct {
	Conns    []traceConn // those that Rows refer to, in the order of their first row
	Rows     []traceRow
	GapAfter int // events left out after the last row
	Routine  int // further events left out, which no gap counts: set-up, clean-up and round trips
}

// traceConn is one network connection.
type traceConn struct {
	Name    string // distinct within the trace
	Version wire.Version
}

// traceRow is one event.
type traceRow struct {
	Gap    int // events left out before this one
	Ms     float64
	Conn   int    // index in Conns; -1: a note on no connection
	Client string // the name of that connection
	Dir    string // "send" to the broker, "recv" from it, or "note"
	Role   Role   // "" or one of the three
	Type   string // "PUBLISH"; "" for a note, and for bytes that are no whole packet
	Label  string // for an arrow: the type and what matters most; the whole text of a note
	Fields []packetField
	Bytes  []byte // credentials masked; of a long packet the beginning
	Size   int    // of the whole packet
}

// everyEvent, as the limit of a view, also keeps set-up and clean-up.
const everyEvent = -1

// view returns the trace of a finding in about most rows. Marked events are always among them.
func (r Result) view(f Finding, most int) traceView {
	var first string
	if len(f.Statements) > 0 {
		first = f.Statements[0]
	}
	return newView(f.Trace, first, r.names(), f.Title+"\n"+f.Expected, most)
}

// viewOfCheck is view for one check of a statement.
func (r Result) viewOfCheck(s Statement, c Check, most int) traceView {
	return newView(c.Trace, s.ID, r.names(), s.Summary+"\n"+c.Expected, most)
}

// newView makes the view of a trace that is evidence on the statement key. The fields
// that about names are the deciding ones.
func newView(events []Event, key string, run runNames, about string, most int) traceView {
	conns, rows := decode(events, key)
	decideFields(rows, about)
	var v traceView
	index := map[int]int{}
	weights := weigh(rows)
	for i, shown := range rowsToShow(weights, most) {
		switch {
		case shown || most == everyEvent:
		case weights[i] == routine:
			v.Routine++
			continue
		default:
			v.GapAfter++
			continue
		}
		row := rows[i]
		if row.Conn >= 0 {
			if _, ok := index[row.Conn]; !ok {
				index[row.Conn] = len(v.Conns)
				v.Conns = append(v.Conns, conns[row.Conn])
			}
			row.Conn = index[row.Conn]
		}
		row.word(run)
		row.Gap, v.GapAfter = v.GapAfter, 0
		v.Rows = append(v.Rows, row)
	}
	return v
}

// decode makes a row of each event, and tells the connections apart. In the trace of
// a released version several may have one name: a CONNECT after the end of one begins the next.
func decode(events []Event, key string) (conns []traceConn, rows []traceRow) {
	version := wire.V311
	if versionOf(key) == "v5" {
		version = wire.V5
	}
	type use struct {
		conn, count  int
		begun, ended bool
	}
	uses, fields := map[string]*use{}, 0
	for _, e := range events {
		row := e.row()
		if e.Client != "" {
			u := cmp.Or(uses[e.Client], &use{})
			uses[e.Client] = u
			connects := row.Dir == "send" && row.Type == "CONNECT"
			if u.count == 0 || connects && u.ended {
				name := Visible(clip(e.Client, maxConnName))
				if u.count++; u.count > 1 {
					name += fmt.Sprintf(" #%d", u.count)
				}
				u.conn, u.begun, u.ended, conns = len(conns), false, false, append(conns, traceConn{name, version})
			}
			if connects && !u.begun {
				u.begun, conns[u.conn].Version = true, connectVersion(row, version)
			}
			row.Conn, row.Client, u.ended = u.conn, conns[u.conn].Name, u.ended || row.ends()
		}
		if row.Type != "" && row.Conn >= 0 && fields < maxFields {
			row.Fields = dissect(row.Bytes, row.Size, conns[row.Conn].Version)
			fields += len(row.Fields)
		}
		rows = append(rows, row)
	}
	return conns, rows
}

// maxFields bounds the decoded fields of a trace. Later packets are shown by their text.
const maxFields = 50_000

// Bounds in bytes of what a view shows.
const (
	maxConnName      = 60
	maxNote          = 1000
	maxRecorded      = 4096 // of a packet
	maxValue         = 36   // of a string
	maxDecidingValue = 120
	maxLineFields    = 10 // fields, beside the deciding ones
)

// row returns what can be said of an event without knowing its connection.
func (e Event) row() traceRow {
	row := traceRow{Ms: e.Ms, Conn: -1, Dir: "note", Label: e.Text}
	if e.marked() {
		row.Role = e.Role
	}
	if e.Dir != "send" && e.Dir != "recv" {
		return row
	}
	cells, _ := parseHex(e.Hex[:min(len(e.Hex), 2*maxRecorded)])
	for _, c := range cells {
		if c == maskedByte {
			c = '*'
		}
		row.Bytes = append(row.Bytes, byte(c))
	}
	row.Dir, row.Size = e.Dir, max(e.Size, len(cells))
	if size, ok := wire.FrameSize(row.Bytes); ok && e.Type != "" && (size == row.Size || size > row.Size && e.Size == 0) {
		row.Type, row.Size = wire.Type(row.Bytes[0]>>4).String(), size
	} else if !strings.HasPrefix(e.Text, e.Type) {
		row.Label = e.Type + " " + e.Text
	}
	return row
}

func connectVersion(connect traceRow, otherwise wire.Version) wire.Version {
	connect.Fields = dissect(connect.Bytes, connect.Size, otherwise)
	switch connect.value("Protocol Level") {
	case "4":
		return wire.V311
	case "5":
		return wire.V5
	}
	return otherwise
}

// value returns the first field of a name as it was on the wire, or "".
func (row traceRow) value(name string) string {
	for _, f := range row.Fields {
		if f.Name == name {
			return f.raw()
		}
	}
	return ""
}

func (f packetField) raw() string {
	if f.text != nil {
		return *f.text
	}
	return f.Value
}

// word gives a row its texts.
func (row *traceRow) word(run runNames) {
	for i, f := range row.Fields {
		if f.text == nil {
			continue
		}
		most := maxValue
		if f.Deciding {
			most = maxDecidingValue
		}
		row.Fields[i].Value = quoted(withoutRun(*f.text, run), len(*f.text) == f.size, f.size, most)
	}
	if len(row.Fields) == 0 {
		row.Label = Visible(clip(withoutRun(row.Label, run), maxNote))
		return
	}
	row.Label = row.say(func(f packetField) bool { return !f.Routine && slices.Contains(headFields[row.Type], f.Name) }, 3)
}

// headFields are the fields that a label has beside the deciding ones.
var headFields = map[string][]string{
	"CONNECT": {"Client Identifier", "Will Topic"}, "CONNACK": {"Reason Code", "Return Code"},
	"PUBLISH": {"QoS", "DUP", "RETAIN", "Topic Name"}, "SUBSCRIBE": {"Topic Filter", "QoS"}, "UNSUBSCRIBE": {"Topic Filter"},
	"PUBACK": {"Packet Identifier"}, "PUBREC": {"Packet Identifier"}, "PUBREL": {"Packet Identifier"}, "PUBCOMP": {"Packet Identifier"},
	"SUBACK": {"Reason Code", "Return Code"}, "UNSUBACK": {"Reason Code"}, "DISCONNECT": {"Reason Code"}, "AUTH": {"Reason Code"},
}

// line returns the event on one line, with all fields that are not routine.
func (row traceRow) line() string {
	if len(row.Fields) == 0 {
		return row.Label
	}
	return row.say(func(f packetField) bool { return !f.Routine }, maxLineFields)
}

// say returns the type, the deciding fields, and at most most of the wanted ones.
func (row traceRow) say(wanted func(packetField) bool, most int) string {
	var parts []string
	deciding, others := 0, 0
	for _, f := range counted(row.Fields) {
		if f.Deciding {
			deciding++
		} else if wanted(f) {
			others++
		}
		if f.Deciding && deciding <= maxLineFields || !f.Deciding && wanted(f) && others <= most {
			parts = append(parts, f.brief())
		}
	}
	if n := max(0, others-most) + max(0, deciding-maxLineFields); n > 0 && most == maxLineFields {
		parts = append(parts, plural(n, "more field", "more fields"))
	}
	return strings.TrimSpace(row.Type + " " + strings.Join(parts, ", "))
}

// counted makes one field of each run of equal ones.
func counted(fields []packetField) (list []packetField) {
	for len(fields) > 0 {
		f, n := fields[0], 1
		for n < len(fields) && fields[n].Name == f.Name && fields[n].Value == f.Value {
			n++
		}
		if n > 1 {
			f.Value += fmt.Sprintf(" (%d times)", n)
		}
		list, fields = append(list, f), fields[n:]
	}
	return list
}

// brief returns the field as it stands in a line.
func (f packetField) brief() string {
	switch f.Name {
	case "Reason Code", "Return Code", "Topic Name", "Topic Filter", "Client Identifier":
		return f.Value
	case "Packet Identifier":
		return "id " + f.Value
	case "Payload":
		return "payload " + f.Value
	case "Malformed", "Not recorded":
		return strings.ToLower(f.Name) + ": " + f.Value
	}
	return f.Name + " " + f.Value
}
