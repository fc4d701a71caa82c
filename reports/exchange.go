package reports

import (
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// maxExchangeRows is the number of packets that [Exchange] shows.
const maxExchangeRows = 24

// Link returns the address of the section of a statement in the OASIS text, or ""
// for an unknown key.
func Link(key string) string { return specLink(key) }

// Exchange writes the packets of one check of a statement, a line each, without the
// routine of connecting. A check that passed has packets only if its run recorded them.
func Exchange(w io.Writer, r Result, s Statement, c Check, o TextOptions) error {
	about := s.Summary + "\n" + c.Name
	events := slices.Clone(c.Trace)
	for i := range events {
		events[i].Role = RoleTrigger // a view shows the fields that the text names only in marked packets
	}
	rows := worthShowing(newView(events, s.ID, r.names(), about).Rows, about, r.subject())
	clients := clientColumns(rows)
	t := newText(w, r, o)
	left := len(rows) - maxExchangeRows
	for i, row := range rows {
		if at := i - maxExchangeRows/2; at >= 0 && at < left {
			if at == 0 {
				t.printf("  %s\n", t.paint(layout.Dim, "⋮ "+plural(left, "event", "events")+" left out"))
			}
			continue
		}
		if pause := row.Ms - rows[max(i-1, 0)].Ms; pause > pauseMs {
			row.Remark = duration(pause) + " later"
		}
		t.event("  ", row, clients, nil)
	}
	return t.b.Flush()
}

// worthShowing leaves out sentinels with their acknowledgements, and routine packets
// unless the text about names their type. No CONNECT of a client under test is routine, nor is its answer.
func worthShowing(rows []traceRow, about string, s subject) []traceRow {
	aids := map[flow]bool{}
	named := func(kind string) bool {
		return slices.Contains(strings.FieldsFunc(about, func(r rune) bool { return r < 'A' || r > 'Z' }), kind)
	}
	var kept []traceRow
	special := map[int]bool{} // connections whose CONNECT is shown
	for _, row := range rows {
		if !row.acknowledges() && row.Type != "" {
			aids[row.flow()] = row.isAid()
		}
		show := true
		switch row.Type {
		case "CONNECT":
			show = s.IsClient() || !row.plainConnect() || named("CONNECT") || named("CONNACK")
			special[row.Conn] = show
		case "CONNACK":
			show = special[row.Conn] || row.refusal() != ""
		case "PINGREQ", "PINGRESP":
			show = named("PINGREQ") || named("PINGRESP")
		}
		if show && !row.isAid() && !(row.acknowledges() && aids[row.flow()]) {
			kept = append(kept, row)
		}
	}
	if len(kept) == 0 {
		return rows
	}
	return kept
}

// flow is a packet with its acknowledgements.
type flow struct {
	conn     int
	outbound bool // the broker began it
	id       string
}

func (row traceRow) flow() flow {
	reply := row.acknowledges() && row.Type != "PUBREL"
	return flow{row.Conn, (row.Dir == "recv") != reply, row.value("Packet Identifier")}
}

func (row traceRow) acknowledges() bool {
	return slices.Contains([]string{"PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "SUBACK", "UNSUBACK"}, row.Type)
}

// isAid tells whether a packet belongs to a sentinel: a message with which a check only
// learns that the broker has dealt with all before it.
func (row traceRow) isAid() bool {
	return strings.HasPrefix(row.value("Payload"), "sentinel-") || strings.HasSuffix(row.value("Topic Filter"), "/sentinel")
}

// plainConnect tells whether a CONNECT asks for nothing but a clean Session.
func (row traceRow) plainConnect() bool {
	usual := []string{"Protocol Level", "Client Identifier", "User Name", "Password"}
	return !row.has(func(f packetField) bool {
		clean := strings.HasPrefix(f.Name, "Clean ") && f.Value == "1"
		return f.Deciding || !f.Routine && !clean && !slices.Contains(usual, f.Name)
	})
}
