package record

import (
	"encoding/hex"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Event is one event of a redacted trace. Marks refer to it by N.
type Event struct {
	N      wire.EventID `json:"n"`
	Ms     float64      `json:"ms"`
	Client string       `json:"client"`
	Node   int          `json:"node,omitempty"`
	Dir    string       `json:"dir"` // "send", "recv" or "note"
	Type   string       `json:"type"`
	Text   string       `json:"text"`
	Hex    string       `json:"hex"`
	Size   int          `json:"size"`

	Note wire.NoteKind `json:"note,omitempty"`
}

// Events returns the redacted events of a trace. Call Trace.Keep with the marks first.
func Events(trace *wire.Trace) []Event {
	var list []Event
	for _, e := range trace.Events() {
		list = append(list, Event{
			N: e.ID, Ms: float64(e.At.Microseconds()) / 1000, Client: e.Client, Node: e.Node, Dir: e.Dir,
			Type: e.Type, Text: e.Text, Hex: hex.EncodeToString(e.Bytes), Size: e.Size, Note: e.Note,
		})
	}
	return list
}

// Close stands for the close of a connection where a trace names the type of a missing packet.
const Close = "close"

// Awaited returns what a mark with wire.RoleMissing stands for: a packet type, [Close], or "" if that is unknown.
func Awaited(m wire.Mark) string {
	if m.AwaitsClose {
		return Close
	}
	return TypeName(m.Awaited)
}
