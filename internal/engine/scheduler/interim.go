package scheduler

import (
	"maps"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Interim is what a run has found so far.
type Interim struct {
	// Record has the attempts of the checks with a violation.
	Record    record.Run
	Incidents []reports.Incident
	// Settled has the ids of those whose failures no later attempt can withdraw or explain.
	Settled map[string]bool
}

// interim is what Options.Interim has been told.
type interim struct {
	violating map[string]bool // by id
	unsettled map[string]bool // by name
	settled   map[string]bool // by id
	found     bool            // there is a new attempt with a violation
	next      time.Time       // before which it is not called again
}

// The grading of interim results takes a fiftieth of the time. Once the run fails it may take a tenth,
// because a failure is reduced only from the interim result that has it.
const (
	interimShare        = 50
	interimShareIfFails = 10
)

// note takes in the attempt that counts for a check.
func (in *interim) note(r *result) {
	culprit := r.facts.Obstacle == record.BrokerDied || r.facts.Obstacle == record.BrokerStalled
	if culprit || len(r.facts.Violations())+len(r.facts.Validation.Malformed) > 0 {
		in.violating[r.ID], in.unsettled[r.Name], in.found = true, true, true
	}
}

// settled tells whether the violations of a check will hold. While ordinary checks run, the broker may
// yet turn out to be full, and a general violation to be the consequence of another.
func (c *coordinator) settled(r *result, quiet bool) bool {
	unexplained := slices.ContainsFunc(r.facts.Violations(), func(o record.Outcome) bool { return o.General && o.FollowsFrom == "" })
	return !r.pending && len(c.log.Open(r.ID)) == 0 && !c.limited(r) && (quiet || !r.facts.Waits.NoRoom && !unexplained)
}

// reportInterim calls Options.Interim if there is news, and ends the run if that says so.
func (c *coordinator) reportInterim(now time.Time) {
	in := &c.interim
	if c.Interim == nil || c.stop != "" || c.purpose != regular || now.Before(in.next) {
		return
	}
	news, quiet := in.found, c.quiet(now)
	in.found = false
	for name := range in.unsettled {
		if r := c.results[name]; c.settled(r, quiet) {
			delete(in.unsettled, name)
			in.settled[r.ID], news = true, true
		}
	}
	if !news {
		return
	}
	found := Interim{Settled: maps.Clone(in.settled)}
	found.Record.Timeout = c.recorded.Timeout
	found.Incidents = c.Investigator.Incidents()
	for _, a := range c.recorded.Attempts {
		if in.violating[a.ID] {
			found.Record.Attempts = append(found.Record.Attempts, a)
		}
	}
	share := time.Duration(interimShare)
	if failed := c.Interim(found); failed && c.FailFast {
		c.end(StopFailFast)
	} else if failed {
		share = interimShareIfFails
	}
	in.next = now.Add(share * time.Since(now))
}
