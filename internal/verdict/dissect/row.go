package dissect

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Row is one event.
type Row struct {
	Index   int // of its event in the trace
	Ms      float64
	PauseMs float64   // since the event before, if that was long
	Conn    int       // index in Conns; -1: a note on no connection
	Client  string    // the name of that connection
	Dir     string    // "send" to the broker, "recv" from it, or "note"
	Role    wire.Role // "" or one of the three
	Type    string    // "PUBLISH"; "" for a note, and for bytes that are no whole packet
	Label   string    // the text of an event that has no fields
	Remark  string    // it follows the text in parentheses
	Note    wire.NoteKind
	Awaited string // as in Event
	Fields  []Field
	Bytes   []byte // credentials masked; of a long packet the beginning
	Size    int    // of the whole packet
}

// Value returns the first field of a name as it was on the wire, or "".
func (row Row) Value(name string) string {
	for _, f := range row.Fields {
		if f.Name == name {
			return f.Raw()
		}
	}
	return ""
}

// Raw returns the value as it was on the wire.
func (f Field) Raw() string {
	if f.Text != nil {
		return *f.Text
	}
	return f.Value
}

// Has tells whether some field meets a condition.
func (row Row) Has(is func(Field) bool) bool { return slices.ContainsFunc(row.Fields, is) }

// Malformed tells whether only its bytes describe a packet in full.
func (row Row) Malformed() bool {
	return row.Dir != "note" && (len(row.Fields) == 0 || row.Has(func(f Field) bool { return f.Illegal }))
}

// Refusal returns the code with which a packet of the broker refuses something, or "".
func (row Row) Refusal() string {
	if row.Dir != "recv" {
		return ""
	}
	for _, f := range row.Fields {
		isCode := f.Name == "Reason Code" || f.Name == "Return Code"
		if isCode && (f.Value >= "0x80" || row.Type == "DISCONNECT" || row.Type == "CONNACK" && f.Value >= "0x01") {
			return f.Value
		}
	}
	return ""
}

// IsAid tells whether a packet belongs to a sentinel: a message with which a check only
// learns that the broker has dealt with all before it.
func (row Row) IsAid() bool {
	return strings.HasPrefix(row.Value("Payload"), "sentinel-") || strings.HasSuffix(row.Value("Topic Filter"), "/sentinel")
}

// Ends tells whether the row is the note that a side has closed or reset the connection.
func (row Row) Ends() bool {
	return row.EndedByServer() || row.Note == wire.NoteClientClose || row.Note == wire.NoteClientReset
}

// EndedByServer tells whether the row is the note that the server has closed or reset the connection.
func (row Row) EndedByServer() bool {
	return row.Note == wire.NoteServerClose || row.Note == wire.NoteServerReset
}
