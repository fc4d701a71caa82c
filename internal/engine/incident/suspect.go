package incident

import (
	"cmp"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Suspect is an attempt that may have harmed the broker.
type Suspect struct {
	Name      string // by which the scheduler knows the check
	Facts     record.Attempt
	Exchanges []hazard.Exchange
	Began     time.Time

	Family bool // the check plays scenarios
	Timing bool // it waits for a timer of the broker
	Last   bool // it ran in the last phase
	Shared bool // other checks ran meanwhile
	// Isolated tells that the check ran strictly alone, and had been running in an earlier outage.
	Isolated bool
}

// named returns suspects of which only the ids are known.
func named(ids ...string) (list []Suspect) {
	for _, id := range ids {
		list = append(list, Suspect{Name: id, Facts: record.Attempt{Check: record.Check{ID: id}}})
	}
	return list
}

func ids(suspects []Suspect) (list []string) {
	for _, s := range suspects {
		list = append(list, s.Facts.ID)
	}
	return list
}

func among(list []Suspect, name string) bool {
	return slices.ContainsFunc(list, func(s Suspect) bool { return s.Name == name })
}

// withoutExchanges returns a copy that is small enough to be kept for the whole run.
func withoutExchanges(list []Suspect) []Suspect {
	list = slices.Clone(list)
	for i := range list {
		list[i].Exchanges = nil
	}
	return list
}

// killsLate tells whether the check sends input of which brokers are known to die later.
func (s Suspect) killsLate() bool { return s.Facts.Waits.Aftermath > 0 }

// suspectFor is how long after a check a death may still be its effect.
const suspectFor = 15 * time.Second

// recent has the dangerous checks that the broker has survived since it started.
type recent struct {
	checks    []Suspect
	aftermath time.Time
}

// Survived takes in an attempt after which the broker has passed a control round trip.
func (v *Investigator) Survived(s Suspect) {
	v.Hazards.Survived(s.Exchanges...)
	s.Exchanges = nil
	if s.Last && grade.Alone(s.Facts, false) != record.Skip || s.killsLate() {
		v.recent.checks = append(v.recent.checks, s)
	}
	until := s.Began.Add(s.Facts.Duration + s.Facts.Waits.Aftermath)
	if s.killsLate() && until.After(v.recent.aftermath) {
		v.recent.aftermath = until
	}
}

// Aftermath is the time until which the broker may yet die of a check that has ended.
func (v *Investigator) Aftermath() time.Time { return v.recent.aftermath }

// suspects returns the checks that may have caused an outage, in the order of the search. A death may come
// late, so the checks that ran shortly before it are suspects too.
func (r recent) suspects(o *Outage) []Suspect {
	list := withoutExchanges(o.Void)
	slices.SortStableFunc(list, compareRunning)
	if kindOf(o.Fault) != reports.Died && len(list) > 0 {
		return list
	}
	for _, s := range slices.SortedFunc(slices.Values(r.checks), compareEnded) {
		if o.at.Sub(s.Began) <= suspectFor+s.Facts.Duration && !among(list, s.Name) {
			list = append(list, s)
		}
	}
	return list
}

// compareRunning puts the latest check first. A check that got no packet probably began after the outage.
func compareRunning(a, b Suspect) int {
	if len(a.Facts.Waits.Seen) == 0 || len(b.Facts.Waits.Seen) == 0 {
		return cmp.Or(cmp.Compare(len(b.Facts.Waits.Seen), len(a.Facts.Waits.Seen)), a.Began.Compare(b.Began))
	}
	return b.Began.Compare(a.Began)
}

// compareEnded puts the checks that kill late first, and then the checks that did not pass.
func compareEnded(a, b Suspect) int {
	if a.killsLate() && b.killsLate() {
		return a.Began.Compare(b.Began) // the first cause takes effect first
	}
	passed := func(s Suspect) int {
		if grade.Alone(s.Facts, false) == record.Pass {
			return 1
		}
		return 0
	}
	byAftermath := cmp.Compare(b.Facts.Waits.Aftermath, a.Facts.Waits.Aftermath)
	return cmp.Or(byAftermath, passed(a)-passed(b), b.Began.Compare(a.Began))
}
