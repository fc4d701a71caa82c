package probe

import (
	"github.com/mqttcheck/mqttcheck/internal/verdict/assess"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// committed is a breach with its place in the history.
type committed struct {
	judge.Breach
	strict     bool
	conn, from int
}

// Violate sends a packet that violates a statement. A broker that does not detect that is graded
// as by Reaction; if strict, it fails whatever the basis of the statement.
func (s *Stage) Violate(a *Actor, b judge.Breach, strict bool, raw []byte) {
	s.breaches = append(s.breaches, committed{b, strict, a.c.conn.Index(), len(s.b.spec.trace.History().Steps)})
	a.SendBytes(raw)
}

func (s *Stage) undetected(h wire.History) (violations []record.Outcome) {
	for _, b := range s.breaches {
		if v, ok := b.Undetected(h, b.conn, b.from); ok {
			o := assess.Outcome(v)
			if !b.strict && reaction(known(v.Statement)) == "warn" {
				o.Verdict, o.Reason = record.Warn, "lenient: "+o.Reason
			}
			violations = append(violations, o)
		}
	}
	return violations
}

// Concerns names the statement about what sets the scenario apart from a plain one that has
// passed. It fails too for a violation that is general or rests on absence, if that is evidence against it.
func (s *Stage) Concerns(key string) { s.subject = key }
