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
	Conns   []traceConn // in the order of their first row
	Rows    []traceRow
	Subject subject
}

// traceConn is one network connection.
type traceConn struct {
	Name    string // distinct within the trace
	Version wire.Version
}

// traceRow is one event.
type traceRow struct {
	Ms      float64
	PauseMs float64 // since the event before, if that was long
	Conn    int     // index in Conns; -1: a note on no connection
	Client  string  // the name of that connection
	Dir     string  // "send" to the broker, "recv" from it, or "note"
	Role    Role    // "" or one of the three
	Type    string  // "PUBLISH"; "" for a note, and for bytes that are no whole packet
	Label   string  // the text of an event that has no fields
	Remark  string  // it follows the text in parentheses
	Fields  []packetField
	Bytes   []byte // credentials masked; of a long packet the beginning
	Size    int    // of the whole packet
}

// view returns the exchange of a finding.
func (r Result) view(f Finding) traceView {
	return r.exchange(f.Trace, f.statement(), f.Title+"\n"+f.Expected, f.Observed)
}

// viewOfCheck is view for one check of a statement.
func (r Result) viewOfCheck(s Statement, c Check) traceView {
	return r.exchange(c.Trace, s.ID, s.Summary+"\n"+c.Expected, r.inWords(c.Observed, nil))
}

// exchange returns the view of every event up to the fault. A missing event has the time of the event before
// it, so the length of the wait comes from the text observed, or else from the next event.
func (r Result) exchange(trace []Event, key, about, observed string) traceView {
	shown, wait := untilFault(trace), waited(observed)
	if marksAreGuessed(observed) {
		shown = trace
	}
	if n := len(shown); wait == "" && n < len(trace) && trace[n].Ms-trace[n-1].Ms > pauseMs {
		wait = duration(trace[n].Ms - trace[n-1].Ms)
	}
	v := newView(shown, key, r.names(), about)
	v.Subject = r.subject()
	for i, row := range v.Rows {
		switch pause := row.Ms - v.Rows[max(i-1, 0)].Ms; {
		case row.Role == RoleMissing && wait != "":
			v.Rows[i].Remark = "not within " + wait
		case pause > pauseMs:
			v.Rows[i].PauseMs = pause
		}
	}
	return v
}

// pauseMs is the longest time between two events that is not worth mentioning.
const pauseMs = 300

// untilFault returns the events up to the last marked one. If no mark shows a fault, as after a crash, it
// returns all.
func untilFault(trace []Event) []Event {
	if !slices.ContainsFunc(trace, func(e Event) bool { return e.Role == RoleViolation || e.Role == RoleMissing }) {
		return trace
	}
	for !trace[len(trace)-1].marked() {
		trace = trace[:len(trace)-1]
	}
	return trace
}

// newView makes the view of a trace that is evidence on the statement key. The fields
// that about names are the deciding ones.
func newView(events []Event, key string, run runNames, about string) traceView {
	if left := len(events) - maxViewEvents; left > 0 {
		first, last := events[:maxViewEvents/2], events[len(events)-maxViewEvents/2:]
		note := Event{Ms: last[0].Ms, Dir: "note", Text: plural(left, "more event", "more events")}
		events = slices.Concat(first, []Event{note}, last)
	}
	conns, rows := decode(events, key)
	decideFields(rows, about)
	addSizes(rows, about)
	for i := range rows {
		rows[i].word(run)
	}
	return traceView{Conns: conns, Rows: rows}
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

// maxViewEvents bounds the rows of a view. A run records about 300 events of a check.
const maxViewEvents = 1000

// Bounds in bytes of what a view shows.
const (
	maxConnName = 60
	maxNote     = 1000
	maxRecorded = 4096 // of a packet
	maxValue    = 120  // of a string
	longValue   = 36   // of a string that is longer than maxValue and does not decide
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
		text, most := withoutRun(*f.text, run), maxValue
		if !f.Deciding && len(text) > maxValue {
			most = longValue
		}
		row.Fields[i].Value = quoted(text, len(*f.text) == f.size, f.size, most)
	}
	row.Label = Visible(clip(withoutRun(row.Label, run), maxNote))
}

// malformed tells whether only its bytes describe a packet in full.
func (row traceRow) malformed() bool {
	return row.Dir != "note" && (len(row.Fields) == 0 || row.has(func(f packetField) bool { return f.illegal }))
}

// line returns the event on one line, with all fields that are not routine.
func (row traceRow) line() string {
	text := row.Label
	if len(row.Fields) > 0 {
		var parts []string
		for _, f := range counted(row.Fields) {
			if !f.Routine {
				parts = append(parts, f.brief())
			}
		}
		text = strings.TrimSpace(row.Type + " " + strings.Join(parts, ", "))
	}
	if row.Remark != "" {
		text += " (" + row.Remark + ")"
	}
	return text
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

var levelNames = map[string]string{"4": "MQTT 3.1.1", "5": "MQTT 5.0"}

// brief returns the field as it stands in a line.
func (f packetField) brief() string {
	switch f.Name {
	case "Reason Code", "Return Code", "Topic Name", "Topic Filter":
		return f.Value
	case "Protocol Level":
		return cmp.Or(levelNames[f.Value], f.Name+" "+f.Value)
	case "Client Identifier":
		return "client id " + f.Value
	case "Packet Identifier":
		return "id " + f.Value
	case "Payload":
		return "payload " + f.Value
	case "Malformed", "Not recorded":
		return strings.ToLower(f.Name) + ": " + f.Value
	}
	return f.Name + " " + f.Value
}
