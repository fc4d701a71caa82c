package scheduler

import (
	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
)

// isolation keeps the checks apart that were running during an outage, or that a full broker has rejected.
type isolation struct {
	level map[string]incident.Isolation
	// voided are the checks that an outage has left without a verdict.
	voided map[string]bool
	// interrupted are the checks that have run again because the broker may have been restarted.
	interrupted map[string]bool
}

func newIsolation() isolation {
	return isolation{level: map[string]incident.Isolation{}, voided: map[string]bool{}, interrupted: map[string]bool{}}
}

func (i isolation) solitary(name string) bool { return i.level[name] >= incident.Solitary }

func (i isolation) makeSolitary(name string) { i.level[name] = incident.Solitary }

// raise isolates a check further after an outage, and returns its new queue.
func (i isolation) raise(name string, k kind, least incident.Isolation) kind {
	i.voided[name] = true
	i.level[name] = max(i.level[name]+1, least)
	if k == last {
		i.makeSolitary(name)
	}
	if i.level[name] >= incident.Apart {
		return last
	}
	return k
}

// suspect describes an attempt for package incident.
func (i isolation) suspect(a attempt) incident.Suspect {
	return incident.Suspect{
		Name: a.Name, Facts: a.facts, Exchanges: a.exchanges, Began: a.began,
		Family: a.Family, Timing: a.Timing, Last: a.kind == last, Shared: a.shared,
		Isolated: i.solitary(a.Name) && i.voided[a.Name],
	}
}
