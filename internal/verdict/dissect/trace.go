// Package dissect decodes a recorded trace into connections, packets and named fields. Findings and all report
// formats read a trace through it. It accepts any bytes, and bounds its work.
package dissect

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Event is a recorded event with its mark.
type Event struct {
	record.Event
	Role wire.Role
	// Awaited is what an event with wire.RoleMissing stands for: a packet type, record.Close, or "" if that is unknown.
	Awaited string
}

// Conn is one network connection.
type Conn struct {
	Name    string // distinct within the trace
	Version wire.Version
}

// Trace makes a row of each event, and tells the connections apart. In the trace of
// a released version several may have one name: a CONNECT after the end of one begins the next.
func Trace(events []Event, key string) (conns []Conn, rows []Row) {
	version := wire.V311
	if strings.HasPrefix(key, "v5/") {
		version = wire.V5
	}
	type use struct {
		conn, count  int
		begun, ended bool
	}
	uses, fields := map[string]*use{}, 0
	for i, e := range events {
		row := e.row()
		row.Index = i
		if e.Client != "" {
			u := cmp.Or(uses[e.Client], &use{})
			uses[e.Client] = u
			connects := row.Dir == "send" && row.Type == "CONNECT"
			if u.count == 0 || connects && u.ended {
				name := words.Visible(words.Clip(e.Client, maxConnName))
				if u.count++; u.count > 1 {
					name += fmt.Sprintf(" #%d", u.count)
				}
				u.conn, u.begun, u.ended, conns = len(conns), false, false, append(conns, Conn{name, version})
			}
			if connects && !u.begun {
				u.begun, conns[u.conn].Version = true, connectVersion(row, version)
			}
			row.Conn, row.Client, u.ended = u.conn, conns[u.conn].Name, u.ended || row.Ends()
		}
		if row.Type != "" && row.Conn >= 0 && fields < maxFields {
			row.Fields = packetFields(row.Bytes, row.Size, conns[row.Conn].Version)
			fields += len(row.Fields)
		}
		rows = append(rows, row)
	}
	return conns, rows
}

// maxFields bounds the decoded fields of a trace. Later packets are shown by their text.
const maxFields = 50_000

// Bounds in bytes.
const (
	maxConnName = 60
	maxRecorded = 4096 // of a packet
)

// row returns what can be said of an event without knowing its connection.
func (e Event) row() Row {
	row := Row{Ms: e.Ms, Conn: -1, Dir: "note", Label: e.Text, Role: e.Role, Note: e.Note, Awaited: e.Awaited}
	if e.Dir != "send" && e.Dir != "recv" {
		return row
	}
	row.Bytes = parseHex(e.Hex[:min(len(e.Hex), 2*maxRecorded)])
	row.Dir = e.Dir
	row.Size = max(e.Size, len(row.Bytes))
	if size, ok := wire.FrameSize(row.Bytes); ok && e.Type != "" && (size == row.Size || size > row.Size && e.Size == 0) {
		row.Type, row.Size = wire.Type(row.Bytes[0]>>4).String(), size
	} else if !strings.HasPrefix(e.Text, e.Type) {
		row.Label = e.Type + " " + e.Text
	}
	return row
}

func connectVersion(connect Row, otherwise wire.Version) wire.Version {
	connect.Fields = packetFields(connect.Bytes, connect.Size, otherwise)
	switch connect.Value("Protocol Level") {
	case "4":
		return wire.V311
	case "5":
		return wire.V5
	}
	return otherwise
}

// parseHex returns the bytes at the start of the hex field of an event. A masked byte, "**" or "xx", becomes '*'.
func parseHex(field string) []byte {
	for _, mask := range []string{"**", "xx"} {
		field = strings.ReplaceAll(field, mask, "2a")
	}
	raw, _ := hex.DecodeString(strings.ReplaceAll(field, " ", "")) // a remark may follow the bytes
	return raw
}
