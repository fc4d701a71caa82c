package findings

import (
	"cmp"
	_ "embed"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// client_causes.tsv has the faults that the checks of a client name. The id of a row is the Cause of a violation.
//
//go:embed client_causes.tsv
var clientCausesFile string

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
func clientOffence(v Violation) *offence {
	o := &offence{Violation: v, v5: statementInV5(v.Statement)}
	for _, e := range v.Trace {
		switch e.Role {
		case wire.RoleTrigger:
			o.trigger = e.Type
		case wire.RoleViolation:
			o.act = record.Sends
		case wire.RoleMissing:
			o.act = record.Omits
		}
	}
	id := cmp.Or(v.Identity.Rule, strings.ReplaceAll(cmp.Or(o.v5, v.Statement), "/", "-"))
	row, known := clientCauses()[id]
	if !known {
		row = cause{id: id, category: WrongResponse, title: "violates " + v.Statement, plain: true}
	}
	o.cause = &row
	return o
}
