package reports

import (
	"cmp"
	_ "embed"
	"strings"
	"sync"
)

// client_causes.tsv has the faults that the checks of a client name. The id of a row is the Cause of a violation.
//
//go:embed client_causes.tsv
var clientCausesFile string

// clientCauses is a variable so that a test can bring its own rows.
var clientCauses = sync.OnceValue(func() map[string]cause { return parseClientCauses(clientCausesFile) })

func parseClientCauses(file string) map[string]cause {
	byID := map[string]cause{}
	_, rows, _ := strings.Cut(file, "\n")
	for row := range strings.Lines(rows) {
		var f [4]string // a row may end before its hint
		copy(f[:], strings.Split(strings.TrimRight(row, "\r\n"), "\t"))
		byID[f[0]] = cause{id: f[0], category: Category(f[1]), title: f[2], hint: f[3]}
	}
	return byID
}

// clientOffence returns the offence of a client. Its check names the cause, so the trace only tells how clearly
// it shows the fault.
func clientOffence(s *Statement, c *Check) *offence {
	o := &offence{subject: aClient, statement: s, check: c, v5: statementInV5(s)}
	for _, e := range c.Trace {
		switch e.Role {
		case RoleTrigger:
			o.trigger = e.Type
		case RoleViolation:
			o.act = sends
		case RoleMissing:
			o.act = omits
		}
	}
	id := cmp.Or(clip(c.Cause, maxKeyBytes), strings.ReplaceAll(cmp.Or(o.v5, s.ID), "/", "-"))
	row, known := clientCauses()[id]
	if !known {
		row = cause{id: id, category: wrongResponse, title: "violates " + Visible(s.ID), plain: true}
	}
	o.cause = &row
	return o
}
