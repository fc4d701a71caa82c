package reports

import (
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// formerName is a variable so that a test can merge a check away.
var formerName = checkid.Successor

// successor returns the id of the check that a released version knew by this
// name. The id is "" where the check was merged into others of its statement.
func successor(version, name string) (id string, released bool) {
	id, released = formerName(version, name)
	if _, merged := normative.Lookup(id); merged {
		return "", true
	}
	return id, released
}

// fillIDs adds the ids of checks to a result that has only their names.
func (r *Result) fillIDs() {
	for _, s := range r.Statements {
		for i, c := range s.Checks {
			if c.ID == "" {
				s.Checks[i].ID, _ = successor(s.Version(), c.Name)
			}
		}
	}
	for i, o := range r.Observations {
		if o.CheckID == "" {
			r.Observations[i].CheckID, _ = successor(versionOf(o.Key), o.Check)
		}
	}
}
