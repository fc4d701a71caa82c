package family

import (
	"cmp"
	"context"
	"maps"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Result is what a family has found.
type Result struct {
	Played probe.Played
	// Completed counts the scenarios that ran to their end without a violation.
	Completed int
	// Reason says why the simplest of the others did not, if it has no violation.
	Reason string
	// Reports has the smallest scenario for each statement and cause that failed, or those
	// that the target asks for.
	Reports []probe.ScenarioReport
	// Survival is set for a family with a restart.
	Survival
}

// Play plays the scenarios of the family that apply to a broker, within the running spec.
func (f *Family) Play(ctx context.Context, b *probe.Broker) Result {
	e := &explorer{
		Family: f, ctx: ctx, b: b, results: map[string]*result{}, causes: map[cause]bool{},
		scheduler: newScheduler(b.ScenariosAtOnce, f.Timed),
	}
	var asked []scenario
	for _, id := range b.Scenarios {
		if s, ok := f.parse(b.Version, id); ok {
			asked = append(asked, s)
		}
	}
	if len(asked) == 0 {
		list := f.scenarios(b.Target, b.Version)
		e.until, e.starved = time.Now().Add(b.ScenarioTime), proc.Starved(os.Getpid())
		if f.Restarts {
			e.survival = e.playAcross(list, e.until)
			return e.summary(list, e.smallest())
		}
		var cancel func()
		e.ctx, cancel = context.WithDeadline(ctx, e.until.Add(overtime))
		defer cancel()
		e.explore(list)
		return e.summary(list, e.smallest())
	}
	if f.Restarts {
		e.survival = e.playAcross(asked, time.Time{})
	} else {
		e.playAll(asked)
	}
	var reports []probe.ScenarioReport
	for _, s := range asked {
		reports = append(reports, e.report(e.resultOf(s), func(probe.Outcome) bool { return true }))
	}
	return e.summary(asked, reports)
}

// overtime is how long after its time a family may still finish and reduce scenarios. The
// engine takes a spec for hung after 90 seconds.
const overtime = 75 * time.Second

// explorer plays the scenarios of one family in one version.
type explorer struct {
	*Family
	*scheduler
	ctx   context.Context
	b     *probe.Broker
	until time.Time // no scenario begins later, but to reduce another
	// starved is for how long the process had waited for a processor when until was set.
	starved time.Duration
	// extension is for how long it had waited since, when that was last measured.
	extension atomic.Int64

	claims claims
	// cutting is held while a walk is cut, and guards causes: those of the walks so far.
	cutting waitlock.Mutex
	causes  map[cause]bool

	resultsMu sync.Mutex
	results   map[string]*result
	cleared   cleared
	store     store
	survival  Survival
}

// result is how a scenario came out. It is played once.
type result struct {
	scenario
	begun atomic.Bool
	done  chan struct{} // the fields below are set
	stop
	played     bool
	violations []probe.Outcome
	report     probe.ScenarioReport
}

func (e *explorer) resultOf(s scenario) *result {
	e.resultsMu.Lock()
	defer e.resultsMu.Unlock()
	id := e.levels(s)
	if e.results[id] == nil {
		e.results[id] = &result{scenario: s, done: make(chan struct{})}
	}
	return e.results[id]
}

// explore plays the scenarios and reduces those that fail. It leaves out those that contain
// one that has failed: they would wait for the same missing packet, and show nothing new.
func (e *explorer) explore(list []scenario) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for pending := slices.Clone(list); e.ctx.Err() == nil && e.inTime(); {
		var t *ticket
		if t, pending = e.next(pending); t == nil {
			return
		}
		wg.Go(func() {
			defer e.finish(t)
			r := e.resultOf(t.scenario)
			if r.begun.Swap(true) { // as a part of another
				e.leave()
			} else if e.play(t, r); len(r.violations) > 0 || r.ending == blocked {
				e.reduce(r)
			}
		})
	}
}

// inTime tells whether another scenario may begin. The limit is for slow brokers, so the wait
// for a processor on a busy machine does not count, as far as the overtime allows.
func (e *explorer) inTime() bool {
	over := time.Since(e.until)
	if over >= time.Duration(e.extension.Load()) {
		e.extension.Store(int64(min(proc.Starved(os.Getpid())-e.starved, overtime*2/3)))
	}
	return over < time.Duration(e.extension.Load())
}

// playAll returns when each of the scenarios has been played, here or elsewhere.
func (e *explorer) playAll(list []scenario) {
	for _, s := range list {
		if r := e.resultOf(s); !r.begun.Swap(true) {
			t := e.admit(s)
			go func() {
				e.play(t, r)
				e.finish(t)
			}()
		}
	}
	for _, s := range list {
		<-e.resultOf(s).done
	}
}

// tries is how often a scenario begins on a broker that refuses its connections.
const tries = 3

// play fills in the result of the ticket's scenario, and gives up the turn.
func (e *explorer) play(t *ticket, r *result) {
	defer close(r.done)
	defer e.leave()
	for try := 1; ; try++ {
		roomy := !e.store.small.Load()
		e.playPaced(t, r)
		if roomy && slices.ContainsFunc(r.violations, missesRetained) && e.smallStore(t) {
			e.playPaced(t, r)
		}
		if r.ending != noRoom || len(r.violations) > 0 || try == tries {
			return
		}
		e.backOff(e.ctx, try)
	}
}

// playPaced plays a scenario quickly, and again with pauses if only that can tell.
func (e *explorer) playPaced(t *ticket, r *result) {
	if e.playOnce(t, r, 0); r.ending != unproved {
		return
	}
	cause := r.reason
	if e.playOnce(t, r, paceOf(e.b.Target)); r.ending != violated {
		e.cleared.add(cause)
	}
}

// playOnce begins a scenario anew only while it is short of permits that it can have.
func (e *explorer) playOnce(t *ticket, r *result, pace time.Duration) {
	for round := 0; e.playWith(round, t, r, pace) && r.ending == short; round++ {
	}
	if r.ending == short {
		r.ending = skipped
	}
}

func (e *explorer) playWith(round int, t *ticket, r *result, pace time.Duration) (morePermits bool) {
	var stage *probe.Stage
	if e.ctx.Err() == nil {
		stage = e.b.NewStage()
	}
	if stage == nil {
		r.stop = timeOver
		return false
	}
	defer stage.End()
	morePermits, err := stage.Reserve(e.ctx, round, e.Timed)
	if err != nil {
		r.stop = timeOver
		return false
	}
	ctx, cancel := context.WithTimeout(e.ctx, e.longest())
	defer cancel()
	p := &play{
		v: e.b.Version, target: e.b.Target, ctx: ctx, stage: stage, turn: t, pacing: pacing{pace: pace, cleared: &e.cleared},
		scenario: r.scenario, claims: &e.claims,
	}
	stage.Pace(pace)
	stage.Spread(e.SpecID(p.v)+"/"+e.levels(r.scenario), e.Timed, e.needs(r.scenario)...)
	if e.store.small.Load() {
		stage.Cramp()
	}
	r.stop = p.perform(func() { e.run(p, r.scenario) })
	r.played, r.violations = r.ending != interrupted, p.violations
	if p.failed() {
		r.ending = violated
	}
	if r.played {
		r.report = stage.Report(r.violations)
	}
	return morePermits
}

var timeOver = stop{interrupted, "the time for the scenarios was over"}

// longest bounds one scenario: a broker that answers each packet at the last moment must not
// hold up the run.
func (e *explorer) longest() time.Duration {
	if e.Deep {
		return 60 * e.b.Timeout
	}
	return 15*e.b.Timeout + 3*e.b.ResumeDelay
}

// A cause is what makes violations the same.
type cause struct {
	statement, rule string
}

func causeOf(o probe.Outcome) cause { return cause{o.Statement, o.Cause} }

// smallest returns for each cause the simplest scenario that shows it.
func (e *explorer) smallest() []probe.ScenarioReport {
	failing := slices.DeleteFunc(slices.Collect(maps.Values(e.results)), func(r *result) bool { return !r.played || len(r.violations) == 0 })
	slices.SortFunc(failing, func(a, b *result) int { return simpler(a.scenario, b.scenario) })
	var reports, larger []probe.ScenarioReport
	var minimal []*result
	seen := map[cause]bool{}
	for _, r := range failing {
		if slices.ContainsFunc(minimal, func(m *result) bool { return r.contains(m.scenario) }) {
			larger = append(larger, e.unreduced(r))
			continue
		}
		first := func(o probe.Outcome) bool {
			return !seen[causeOf(o)] && !slices.ContainsFunc(minimal, func(m *result) bool { return m.explains(r.scenario, o) })
		}
		if slices.ContainsFunc(r.violations, first) {
			reports = append(reports, e.report(r, first))
		}
		if r.ending == violated {
			minimal = append(minimal, r)
		}
		for _, o := range r.violations {
			seen[causeOf(o)] = seen[causeOf(o)] || !o.General
		}
	}
	return withNewRules(withoutRepeatedGeneral(reports), larger)
}

// unreduced reports a scenario that contains a failing one. It is no evidence for a narrower statement.
func (e *explorer) unreduced(r *result) probe.ScenarioReport {
	report := e.report(r, func(o probe.Outcome) bool { return !o.General || o.Broad != "" })
	for i, o := range report.Outcomes {
		if o.General {
			report.Outcomes[i].Statement = o.Broad
		}
	}
	return report
}

// withNewRules adds to some reports the violations in further ones that they do not show yet.
func withNewRules(reports, further []probe.ScenarioReport) []probe.ScenarioReport {
	shown := map[cause]bool{}
	repeats := func(o probe.Outcome) bool {
		c := cause{cmp.Or(o.Broad, o.Statement), o.Cause}
		before := shown[c]
		shown[c] = true
		return before
	}
	for _, r := range reports {
		for _, o := range r.Outcomes {
			repeats(o)
		}
	}
	for _, r := range further {
		if r.Outcomes = slices.DeleteFunc(r.Outcomes, repeats); len(r.Outcomes) > 0 {
			reports = append(reports, r)
		}
	}
	return reports
}

// explains tells whether a result is likely to have the same fault as a general violation in another
// scenario: it fails by the same rule, and both need one token. The other's statement is a guess
// from the tokens that they do not share.
func (r *result) explains(other scenario, o probe.Outcome) bool {
	return o.General && slices.ContainsFunc(other, func(t int) bool { return slices.Contains(r.scenario, t) }) &&
		slices.ContainsFunc(r.violations, func(own probe.Outcome) bool { return own.Cause == o.Cause && own.Verdict == "fail" })
}

// withoutRepeatedGeneral leaves of the general violations the first of each cause, if no exact
// one has that cause.
func withoutRepeatedGeneral(reports []probe.ScenarioReport) []probe.ScenarioReport {
	seen := map[cause]bool{}
	for _, r := range reports {
		for _, o := range r.Outcomes {
			seen[causeOf(o)] = seen[causeOf(o)] || !o.General
		}
	}
	for i, r := range reports {
		reports[i].Outcomes = slices.DeleteFunc(r.Outcomes, func(o probe.Outcome) bool {
			repeated := o.General && seen[causeOf(o)]
			seen[causeOf(o)] = true
			return repeated
		})
	}
	return slices.DeleteFunc(reports, func(r probe.ScenarioReport) bool { return len(r.Outcomes) == 0 })
}

// report returns a scenario with some of its violations.
func (e *explorer) report(r *result, wanted func(probe.Outcome) bool) probe.ScenarioReport {
	report := r.report
	report.ID, report.Name = e.SpecID(e.b.Version)+"/"+e.levels(r.scenario), e.name(r.scenario)
	report.Outcomes = slices.DeleteFunc(slices.Clone(report.Outcomes), func(o probe.Outcome) bool { return !wanted(o) })
	if len(r.violations) == 0 && (r.ending != completed || !r.played) {
		report.Outcomes = []probe.Outcome{{Verdict: "inconclusive", Reason: r.reason}}
		switch r.ending {
		case unsupported:
			report.Outcomes[0].Verdict = "unsupported"
		case skipped:
			report.Outcomes[0].Verdict = "skip"
		}
	}
	return report
}

func (e *explorer) summary(list []scenario, reports []probe.ScenarioReport) Result {
	sum, remedy := Result{Reports: reports, Survival: e.survival}, ""
	for _, s := range list {
		r := e.resultOf(s)
		switch {
		case r.played && r.ending == completed:
			sum.Completed++
			sum.Played.Played++
		case r.ending == violated:
			sum.Played.Played++
		case r.ending == unsupported:
			sum.Played.Unsupported++
		case r.ending == skipped:
			sum.Played.Skipped++
			remedy = cmp.Or(remedy, r.reason)
		case r.ending == blocked, !r.played && e.excluded(s):
			sum.Played.Blocked++
		default:
			sum.Played.Unplayed++
		}
		if sum.Reason == "" {
			sum.Reason = r.reason
		}
	}
	if sum.Played.Played+sum.Played.Blocked == 0 { // the spec is skipped if a scenario is
		sum.Reason = cmp.Or(remedy, sum.Reason)
	}
	return sum
}
