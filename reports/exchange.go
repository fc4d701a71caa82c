package reports

import (
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
	"github.com/mqttcheck/mqttcheck/internal/verdict/dissect"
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
func worthShowing(rows []dissect.Row, about string, s subject) []dissect.Row {
	aids := map[flow]bool{}
	named := func(kind string) bool {
		return slices.Contains(strings.FieldsFunc(about, func(r rune) bool { return r < 'A' || r > 'Z' }), kind)
	}
	var kept []dissect.Row
	special := map[int]bool{} // connections whose CONNECT is shown
	for _, row := range rows {
		if !acknowledges(row) && row.Type != "" {
			aids[flowOf(row)] = row.IsAid()
		}
		show := true
		switch row.Type {
		case "CONNECT":
			show = s.IsClient() || !plainConnect(row) || named("CONNECT") || named("CONNACK")
			special[row.Conn] = show
		case "CONNACK":
			show = special[row.Conn] || row.Refusal() != ""
		case "PINGREQ", "PINGRESP":
			show = named("PINGREQ") || named("PINGRESP")
		}
		if show && !row.IsAid() && !(acknowledges(row) && aids[flowOf(row)]) {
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

func flowOf(row dissect.Row) flow {
	reply := acknowledges(row) && row.Type != "PUBREL"
	return flow{row.Conn, (row.Dir == "recv") != reply, row.Value("Packet Identifier")}
}

func acknowledges(row dissect.Row) bool {
	return slices.Contains([]string{"PUBACK", "PUBREC", "PUBREL", "PUBCOMP", "SUBACK", "UNSUBACK"}, row.Type)
}

// plainConnect tells whether a CONNECT asks for nothing but a clean Session.
func plainConnect(row dissect.Row) bool {
	usual := []string{"Protocol Level", "Client Identifier", "User Name", "Password"}
	return !row.Has(func(f dissect.Field) bool {
		clean := strings.HasPrefix(f.Name, "Clean ") && f.Value == "1"
		return f.Deciding || !f.Routine && !clean && !slices.Contains(usual, f.Name)
	})
}
