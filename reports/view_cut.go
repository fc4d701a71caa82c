package reports

import "strings"

// rowsToShow picks the rows of a view.
func rowsToShow(rows []traceRow, most int) []bool {
	events := make([]Event, len(rows))
	for i, row := range rows {
		events[i].Role = row.Role
	}
	if most == everyEvent {
		most = len(rows)
	}
	return toShow(events, most)
}

// decideFields marks the fields of marked packets that are illegal, or that about names.
func decideFields(rows []traceRow, about string) {
	for _, row := range rows {
		for i, f := range row.Fields {
			if f.illegal || row.Role != "" && strings.Contains(about, f.Name) {
				row.Fields[i].Deciding, row.Fields[i].Routine = true, false
			}
		}
	}
}
