package reports

import (
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// maxExchangeRows is the number of packets that an exchange shows.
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
	v := newView(events, s.ID, r.names(), about, everyEvent)
	rows := worthShowing(v.Rows, about)
	clients := 0
	for _, row := range rows {
		clients = min(max(clients, layout.Columns(row.Client)), maxClientColumns)
	}
	t := newText(w, r, o)
	left := len(rows) - maxExchangeRows
	for i, row := range rows {
		if at := i - maxExchangeRows/2; at >= 0 && at < left {
			if at == 0 {
				t.printf("  %s\n", t.paint(layout.Dim, "⋮ "+plural(left, "event", "events")+" left out"))
			}
			continue
		}
		text := row.line()
		if pause := row.Ms - rows[max(i-1, 0)].Ms; pause > pauseMs {
			text += " (" + duration(pause) + " later)"
		}
		t.hang("  "+layout.Pad(clipName(row.Client, clients), clients)+" "+ways[row.Dir]+"  ", text, nil)
	}
	return t.b.Flush()
}

// worthShowing leaves out sentinels with their acknowledgements, and routine packets
// unless the text about names their type.
func worthShowing(rows []traceRow, about string) []traceRow {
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
		show := row.weight() != routine
		switch row.Type {
		case "CONNECT":
			show = show || named("CONNECT") || named("CONNACK")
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
