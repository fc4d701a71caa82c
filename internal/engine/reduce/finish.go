package reduce

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// End is what the checks have shown about the broker.
type End struct {
	// Obstacle, if set, is why the broker cannot be used any more.
	Obstacle error
	// FirstIncident is when the broker first stopped serving during the checks, or zero.
	FirstIncident time.Time
	// Crowded tells that the broker has room for few connections.
	Crowded bool
	Avoid   hazard.Avoid
	// Permits are the limits on connections, or nil.
	Permits *permit.Pool
}

// longestFinish bounds the time after the last check, unless the user has limited the connections.
const longestFinish = 3 * time.Minute

// How many timeouts it takes to make a script of an exchange without shrinking it. The failures share that time.
const (
	timeoutsForACrash   = 3
	timeoutsForFailures = 8
)

// Reserve returns the time that the checks should leave for the failures so far, after a number of deaths of the broker.
// It allows for one further death.
func (r *Reducer) Reserve(deaths int) (reserve time.Duration) {
	if r.o.Revive != nil {
		reserve = r.timeouts((deaths + 1) * timeoutsForACrash)
	}
	for _, j := range r.jobs {
		if !j.ended() {
			return reserve + r.timeouts(timeoutsForFailures)
		}
	}
	return reserve
}

func (r *Reducer) timeouts(n int) time.Duration { return time.Duration(n) * r.o.Target.Timeout }

// Finish reduces the failures of the final result. If the time is short, the crashes come first. Otherwise they
// come last, because their reduction needs the broker alone while other reductions are under way.
func (r *Reducer) Finish(result reports.Result, end End) (list []record.Reduction) {
	r.Yield()
	deaths, violations := newFailures(result, string(reports.Died)), newFailures(result, reports.Violation)
	latest := time.Now().Add(longestFinish)
	deadline, limited := r.ctx.Deadline()
	crashesFirst := limited && deadline.Before(latest) && len(deaths) > 0
	if !limited || end.Permits == nil && latest.Before(deadline) {
		deadline = latest
	}
	defer time.AfterFunc(time.Until(deadline), func() { r.stop(errTimeUp) }).Stop()
	if crashesFirst || r.mayBeMisled(end) {
		r.abandonJobs(nil)
	}
	if end.Obstacle != nil {
		r.stop(end.Obstacle)
	} else if err := r.turns.resume(r.ctx, end); err != nil {
		r.stop(err)
	}

	var done atomic.Int64
	count := func(n int64) {
		r.o.Status("reducing failures: %d of %d done", done.Add(n), len(deaths)+len(violations))
	}
	count(0)
	if crashesFirst {
		forViolations := r.timeouts(min(1, len(violations)) * timeoutsForFailures)
		list = r.reduceDeaths(deaths, deadline.Add(-forViolations), count)
		list = append(list, r.reduceViolations(result, violations, deadline, count)...)
	} else {
		forDeaths := min(r.timeouts(2*len(deaths)*timeoutsForACrash), longestFinish/2)
		list = r.reduceViolations(result, violations, deadline.Add(-forDeaths), count)
		list = append(list, r.reduceDeaths(deaths, deadline, count)...)
	}
	return slices.DeleteFunc(list, func(red record.Reduction) bool { return red.Check == "" })
}

// mayBeMisled tells whether the broker may have stopped serving while plays were under way.
func (r *Reducer) mayBeMisled(end End) bool {
	const timeoutsToNotice = 5
	return !end.FirstIncident.IsZero() && end.FirstIncident.Before(r.yielded.Add(r.timeouts(timeoutsToNotice)))
}

// reduceViolations reduces all findings side by side, and has the jobs stop shrinking in time for a deadline.
func (r *Reducer) reduceViolations(result reports.Result, list []reports.Finding, deadline time.Time, count func(int64)) []record.Reduction {
	defer time.AfterFunc(time.Until(deadline)-r.timeouts(timeoutsForFailures*2/3), r.hurry).Stop()
	r.Follow(result)
	var starting sync.Mutex
	return concurrently(list, func(f reports.Finding) record.Reduction {
		defer count(1)
		return best(leadsOf(result, f), func(l claimed) record.Reduction {
			starting.Lock()
			j := r.job(l, r.unhurried)
			starting.Unlock()
			<-j.done
			return j.result
		})
	})
}

// reduceDeaths reduces one crash after the other. Each gets an equal share of the time until a deadline.
func (r *Reducer) reduceDeaths(deaths []reports.Finding, deadline time.Time, count func(int64)) (list []record.Reduction) {
	for i, f := range deaths {
		share := time.Until(deadline) / time.Duration(len(deaths)-i)
		list = append(list, r.reduceDeath(f, share-r.timeouts(timeoutsForACrash)))
		count(1)
	}
	return list
}

// best returns the first reduction of a finding's leads that has a script, or else the first that has an exchange.
func best(leads []claimed, reduce func(claimed) record.Reduction) (found record.Reduction) {
	for _, l := range leads {
		red := reduce(l)
		if red.Script != "" {
			return red
		}
		if found.Check == "" || found.Obstacle != "" && red.Obstacle == "" {
			found = red
		}
	}
	return found
}

// reduceDeath reduces the exchange that has killed the broker, and shrinks it for some time at most.
func (r *Reducer) reduceDeath(f reports.Finding, most time.Duration) record.Reduction {
	l := lead{check: f.Checks[0], crash: true}
	if r.o.Revive == nil {
		return record.Reduction{Check: l.check, Obstacle: errNoHook.Error()}
	}
	shrinking, cancel := context.WithTimeout(r.ctx, most)
	defer cancel()
	j := r.job(claimed{lead: l}, shrinking)
	<-j.done
	return j.result
}
