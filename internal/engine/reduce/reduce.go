// Package reduce finds, for each new failure of a run, the smallest exchange that still shows it on the
// broker. It replays the failing check's history as a script, leaves out steps and fields while the judge
// sees the same violation, and ends the script with an assertion. It changes no verdict.
//
// One of three oracles decides whether an edit has kept the fault:
//
//   - The judge, if it or a packet rule sees the violation. All edits are allowed that leave the clients valid.
//   - An assertion that the broker fails and the reference broker passes, if only the check sees the violation.
//     This lets a script drift into permitted behaviour, such as a loss at QoS 0. So only whole connections, pings
//     and short pauses are removed, unless the assertion is "must close".
//   - A failed control round trip, if the broker has died and can be restarted. Edits are tried one at a time.
//
// Otherwise the reference brokers only help to word an assertion and to veto it. The suite may not import them,
// so the command passes them in with embedded.CheckScripts.
//
// Reductions run beside the checks until those need the broker to themselves, and go on after the last check.
// An exchange with a root wildcard or a fixed name waits until nothing else runs. The number of plays is bounded,
// and a reduction that is unfinished three minutes after the last check is given up.
package reduce

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Options of a Reducer.
type Options struct {
	// Target is the broker, with its profile.
	Target   probe.Target
	Evidence *evidence.Store
	// Avoid is the input that is known to crash the broker before the first check.
	Avoid hazard.Avoid
	// Idle is the time of a control round trip on the idle broker.
	Idle time.Duration
	// Disturbs tells whether a check or scenario cannot share the broker with others.
	Disturbs func(id string) bool
	// References may be nil. No reduction has a script then.
	References References
	// Revive restarts the broker if it has stopped serving, and tells whether it had. It is nil without a restart hook.
	Revive func(context.Context) bool
	Say    func(format string, args ...any)
}

// Reducer reduces the failures of one run. Its methods are for one goroutine.
type Reducer struct {
	o    Options
	ctx  context.Context
	stop context.CancelCauseFunc
	jobs map[lead]*job
	all  sync.WaitGroup

	references     func() []replay.Broker
	stopReferences func()

	turns *turns

	mu        sync.Mutex
	leftovers []record.Leftover
}

// lead is a check whose exchange can stand for a finding.
type lead struct {
	check, statement, cause string
	crash                   bool
}

// New returns a Reducer that has begun nothing. Call Close when the run is over.
func New(ctx context.Context, o Options) *Reducer {
	r := &Reducer{o: o, jobs: map[lead]*job{}, stopReferences: func() {}, turns: newTurns(o.Avoid)}
	r.ctx, r.stop = context.WithCancelCause(ctx)
	r.references = once(r.startReferences)
	if o.Target.Permits != nil { // the checks need all permits
		r.Yield()
	}
	return r
}

var errSuperseded = errors.New("another check stands for the finding")

// Follow begins to reduce the failures of an interim result, and gives up those that no longer lead a finding.
func (r *Reducer) Follow(result reports.Result) {
	wanted := map[lead]bool{}
	for _, f := range newFailures(result, reports.Violation) {
		for _, l := range leadsOf(result, f) {
			wanted[l] = true
			if j := r.job(l); !j.ended() || j.result.Script != "" {
				break
			}
		}
	}
	for l, j := range r.jobs {
		if !wanted[l] && !j.ended() {
			j.abandon(errSuperseded)
			delete(r.jobs, l)
		}
	}
}

// Yield returns when no play uses the broker. None does so again before Finish.
func (r *Reducer) Yield() {
	r.turns.yield()
}

// End is what the checks have shown about the broker.
type End struct {
	// Obstacle, if set, is why the broker cannot be used any more.
	Obstacle error
	// Disturbed tells that the broker has stopped serving at some time, which may have misled a reduction.
	Disturbed bool
	// Crowded tells that the broker has room for few connections.
	Crowded bool
	Avoid   hazard.Avoid
	// Permits are the limits on connections, or nil.
	Permits *permit.Pool
}

// longestFinish bounds the time after the last check, unless the user has limited the connections.
const longestFinish = 3 * time.Minute

var (
	errTimeUp   = errors.New("the time for reducing failures was up")
	errNoPermit = errors.New("the limits on connections leave no room for it")
)

// Finish reduces the failures of the final result.
func (r *Reducer) Finish(result reports.Result, end End) (list []record.Reduction) {
	r.Yield()
	for l, j := range r.jobs {
		if end.Disturbed && !j.ended() {
			j.abandon(errSuperseded)
			delete(r.jobs, l)
		}
	}
	if end.Obstacle != nil {
		r.stop(end.Obstacle)
	} else if err := r.turns.resume(r.ctx, end); err != nil {
		r.stop(err)
	}
	if end.Permits == nil {
		timer := time.AfterFunc(longestFinish, func() { r.stop(errTimeUp) })
		defer timer.Stop()
	}
	r.Follow(result)
	var starting sync.Mutex
	list = concurrently(newFailures(result, reports.Violation), func(f reports.Finding) record.Reduction {
		return best(leadsOf(result, f), func(l lead) record.Reduction {
			starting.Lock()
			j := r.job(l)
			starting.Unlock()
			<-j.done
			return j.result
		})
	})
	for _, f := range newFailures(result, string(reports.Died)) {
		list = append(list, r.reduceDeath(f))
	}
	return slices.DeleteFunc(list, func(red record.Reduction) bool { return red.Check == "" })
}

// best returns the first reduction of a finding's leads that has a script, or else the first that has an exchange.
func best(leads []lead, reduce func(lead) record.Reduction) (found record.Reduction) {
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

func (r *Reducer) reduceDeath(f reports.Finding) record.Reduction {
	l := lead{check: f.Checks[0], crash: true}
	if r.o.Revive == nil {
		return record.Reduction{Check: l.check, Obstacle: errNoHook.Error()}
	}
	j := r.job(l)
	<-j.done
	return j.result
}

// Close ends all reductions, and returns what their clean-up could not remove from the broker.
func (r *Reducer) Close() []record.Leftover {
	r.stop(context.Canceled)
	r.all.Wait()
	r.stopReferences()
	return r.leftovers
}

// newFailures returns the findings of a kind that the baseline does not accept.
func newFailures(result reports.Result, kind string) []reports.Finding {
	return slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool {
		return f.Kind != kind || f.Known || f.Severity == reports.Warning || len(f.Checks) == 0
	})
}

// mostLeads is how many checks of a finding are tried.
const mostLeads = 3

// leadsOf returns the first check of a finding, and further ones that fail in the same way.
func leadsOf(result reports.Result, f reports.Finding) (leads []lead) {
	failed := map[string]lead{}
	for _, key := range slices.Backward(f.Statements) {
		i := slices.IndexFunc(result.Statements, func(s reports.Statement) bool { return s.ID == key })
		if i < 0 {
			continue
		}
		for _, c := range result.Statements[i].Checks {
			if id := cmp.Or(c.SeenIn, c.ID); c.Verdict == reports.Fail && !c.Elsewhere && !c.Known {
				failed[id] = lead{check: id, statement: key, cause: c.Cause}
			}
		}
	}
	for _, id := range f.Checks {
		l, fails := failed[id]
		alike := len(leads) == 0 || l.statement == leads[0].statement || l.cause == leads[0].cause
		if fails && alike && len(leads) < mostLeads {
			leads = append(leads, l)
		}
	}
	return leads
}

// job returns the job of a lead, which it starts if there is none.
func (r *Reducer) job(l lead) *job {
	if j := r.jobs[l]; j != nil {
		return j
	}
	j := &job{Reducer: r, lead: l, done: make(chan struct{})}
	j.ctx, j.abandon = context.WithCancelCause(r.ctx)
	r.jobs[l] = j
	r.all.Go(j.run)
	return j
}

func (j *job) ended() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// play plays a script on the broker. A play that had to yield to the checks begins again after them.
func (j *job) play(s script.Script, o replay.Options) *replay.Played {
	if j.alone {
		j.brokerTurn.Lock()
		defer j.brokerTurn.Unlock()
	}
	for {
		ctx, avoid, leave := j.turns.enter(j.ctx)
		if j.ctx.Err() != nil {
			leave()
			return &replay.Played{Script: s, Log: &play.Log{Script: s}, Trace: wire.NewTrace(), Refusal: j.ctx.Err()}
		}
		b := j.broker
		if !j.crash {
			b.Avoid = avoid
		}
		p := b.Play(ctx, s, o)
		yielded := ctx.Err() != nil && j.ctx.Err() == nil
		j.mu.Lock()
		j.leftovers = append(j.leftovers, p.Leftovers...)
		j.mu.Unlock()
		if leave(); !yielded {
			return p
		}
	}
}
