package dissect

import (
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Marks are the rows of a trace that have a role: the last trigger, and the first row with each other role.
type Marks struct{ Trigger, Violation, Missing Row }

// MarksOf finds the marks of a trace. A role that no row has gets the zero Row.
func MarksOf(rows []Row) (m Marks) {
	for _, row := range rows {
		switch {
		case row.Role == wire.RoleTrigger && (row.Dir == "send" || m.Trigger.Role == ""):
			m.Trigger = row
		case row.Role == wire.RoleViolation && m.Violation.Role == "":
			m.Violation = row
		case row.Role == wire.RoleMissing && m.Missing.Role == "":
			m.Missing = row
		}
	}
	return m
}

// Signs returns the facts at the marks in the trace of a broker.
func (m Marks) Signs() record.Signs {
	s := record.Signs{
		Trigger: m.Trigger.Type, Sent: m.Violation.Type, Refusal: m.Violation.Refusal() != "",
		Closed: m.Violation.Dir == "note", LeftOpen: m.Missing.Awaited == record.Close,
	}
	if m.Missing.Role != "" && !s.LeftOpen {
		s.Missing = true
		s.Awaited = m.Missing.Awaited
	}
	return s
}
