package scheduler

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// clientProcs is how many checks of a client run at a time by default. They wait far more than they compute.
const clientProcs = 8

// ClientOptions say how the checks of a client are run.
type ClientOptions struct {
	Target   testserver.Target
	Procs    int // 0 for the default
	Network  network.Network
	Start    testserver.Starter // or nil
	Abort    <-chan struct{}
	Progress ClientProgress
}

// ClientProgress is told how the run of a client goes, by one goroutine at a time.
type ClientProgress interface {
	// Begin is told the number of checks once the client's versions are known.
	Begin(total int)
	Done()
	// Awaiting says what a check waits for that the user of a device may have to cause.
	Awaiting(check, what string)
	// Remark passes on why the first connection in a version has not gone well. It may have several lines.
	Remark(version, text string)
}

// Contact is what the first connection in a version has shown.
type Contact struct {
	testserver.Profile
	// Problem says why the client is not usable or is no echo client. Further lines have the program's output.
	Problem string
}

// ClientOutcome is what came of the run of a client.
type ClientOutcome struct {
	Record   record.Run
	Contacts map[string]Contact // by version; a device may have none for a version
	Stopped  string             // why the run ended early; empty if it did not
}

// clientRun is the scheduler of a client's checks. Each check has a port and a program of its own, so none can
// disturb another.
type clientRun struct {
	ClientOptions
	workers []*clientWorker

	mu       sync.Mutex
	log      *grade.Log
	attempts []record.Attempt
	contacts map[string]Contact
}

// RunClient runs checks on a client, in three phases: the first connection in each version, which measures the
// profile; the checks; and second attempts. all is the whole suite.
func RunClient(ctx context.Context, o ClientOptions, all, checks []Check) ClientOutcome {
	r := &clientRun{ClientOptions: o, log: grade.NewLog(o.Target.Timeout), contacts: map[string]Contact{}}
	procs := cmp.Or(o.Procs, clientProcs)
	if r.device() || o.Network != network.System { // one address, or one Ginkgo
		procs = 1
	}
	for range procs {
		w := &clientWorker{ClientOptions: &r.ClientOptions}
		r.workers = append(r.workers, w)
		defer w.stop(ctx)
	}

	first := slices.DeleteFunc(slices.Clone(all), func(c Check) bool {
		return !isFirst(c) || !slices.ContainsFunc(checks, func(other Check) bool { return other.Version == c.Version })
	})
	r.each(first, func(w *clientWorker, c Check) { r.meet(ctx, w, c, slices.ContainsFunc(checks, isFirst)) })

	checks = slices.DeleteFunc(slices.Clone(checks),
		func(c Check) bool { return isFirst(c) || !r.contacts[c.Version].Connected })
	slices.SortStableFunc(checks, func(a, b Check) int { return r.rank(a) - r.rank(b) })
	if slices.ContainsFunc(checks, func(c Check) bool { return r.contacts[c.Version].Usable }) {
		r.Progress.Begin(len(checks))
		together := len(checks)
		if r.device() { // its time may be up long before the last check, and what is not confirmed by then is lost
			together = 1
		}
		for part := range slices.Chunk(checks, together) {
			r.each(part, func(w *clientWorker, c Check) { r.firstAttempt(ctx, w, c) })
			r.secondAttempts(ctx, part)
		}
	}

	out := ClientOutcome{Record: record.Run{Timeout: o.Target.Timeout, Attempts: r.attempts}, Contacts: r.contacts}
	if ctx.Err() != nil {
		out.Stopped = StopOf(ctx)
	}
	return out
}

// rank orders the checks. The long waits begin first. A device meets them late, since its user is waiting, and meets
// last the checks after which it may not come back.
func (r *clientRun) rank(c Check) int {
	switch {
	case r.device() && c.Disruptive:
		return 2
	case r.device() == c.Timing:
		return 1
	}
	return 0
}

func isFirst(c Check) bool { return c.ID == c.Version+"/"+testserver.FirstCheck }

func (r *clientRun) device() bool { return r.Target.Listen != "" }

// each hands the checks, in their order, to the workers.
func (r *clientRun) each(checks []Check, do func(*clientWorker, Check)) {
	queue := make(chan Check, len(checks))
	for _, c := range checks {
		queue <- c
	}
	close(queue)
	var busy sync.WaitGroup
	for _, w := range r.workers {
		busy.Go(func() {
			for c := range queue {
				do(w, c)
			}
		})
	}
	busy.Wait()
}

func (r *clientRun) locked(do func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	do()
}

func (r *clientRun) add(a record.Attempt) {
	r.attempts = append(r.attempts, a)
	r.log.Add(a)
}

// play runs a check, which the progress of a device calls by a name.
func (r *clientRun) play(
	ctx context.Context, w *clientWorker, c Check, t testserver.Target, name string,
) (record.Attempt, testserver.Profile) {
	awaited := ""
	a, profile := w.play(ctx, c, t, func(what string) {
		if awaited = what; r.device() {
			r.locked(func() { r.Progress.Awaiting(name, what) })
		}
	})
	if r.device() && a.Interrupted && awaited != "" && len(a.Violations()) == 0 {
		a.Obstacle, a.Why = record.RunEnded, StopOf(ctx)+" while waiting for "+awaited
	}
	return a, profile
}

// meet runs the first check of a version. A device is tested in the first version that it speaks.
func (r *clientRun) meet(ctx context.Context, w *clientWorker, c Check, selected bool) {
	if r.device() {
		for _, other := range r.contacts {
			if other.Connected {
				return
			}
		}
	}
	a, profile := r.play(ctx, w, c, r.Target, "first connection")
	contact := Contact{Profile: profile, Problem: a.Why}
	if len(a.Faults) > 0 {
		contact.Problem = a.Faults[0]
	}
	for _, o := range a.Outcomes {
		if !o.Verdict.IsViolation() {
			contact.Problem = o.Reason
		}
	}
	ourFault := grade.Alone(a, false) == record.Error || a.Obstacle == record.ChildFailed
	endsVersion := profile.Connected && !profile.Usable
	counts := selected && profile.Connected || endsVersion || ourFault
	if !counts {
		a.Void = true
		a.Obstacle = cmp.Or(a.Obstacle, record.Experiment)
		a.Why = cmp.Or(a.Why, "the connection only served to measure the client's profile")
	}
	tagFirstConnection(a.Outcomes, counts)
	tagFirstConnection(a.Validation.Judged, counts)
	r.locked(func() {
		r.contacts[c.Version] = contact
		r.add(a)
		if contact.Problem != "" && profile.Usable {
			r.Progress.Remark(c.Version, contact.Problem)
		}
	})
}

// tagFirstConnection gives an excuse to the violations that the first connection leaves to other checks.
func tagFirstConnection(outcomes []record.Outcome, counts bool) {
	for i, o := range outcomes {
		switch {
		case !o.Verdict.IsViolation():
		case !counts:
			outcomes[i].Excuse = record.Excuse{Rule: record.NotSelected, Why: "the first connection was not selected"}
		case o.Absence:
			const why = "the first connection is not repeated, so the check of this statement decides"
			outcomes[i].Excuse = record.Excuse{Rule: record.FirstConnection, Why: why}
		}
	}
}

// targetOf returns the target with the profile of a check's version.
func (r *clientRun) targetOf(c Check) testserver.Target {
	t := r.Target
	t.Profile = r.contacts[c.Version].Profile
	return t
}

// excused returns the verdict of a check that cannot run.
func (r *clientRun) excused(c Check) (record.Outcome, bool) {
	if contact := r.contacts[c.Version]; !contact.Usable {
		problem, _, _ := strings.Cut(contact.Problem, "\n")
		return record.Outcome{Verdict: record.Inconclusive, Reason: problem}, true
	}
	return r.targetOf(c).Lacks(c.ClientNeeds)
}

func (r *clientRun) firstAttempt(ctx context.Context, w *clientWorker, c Check) {
	outcome, excused := r.excused(c)
	a := record.Attempt{Check: c.listed, Outcomes: []record.Outcome{outcome}}
	if !excused {
		a, _ = r.play(ctx, w, c, r.targetOf(c), c.ID)
	}
	r.locked(func() {
		if r.add(a); ctx.Err() == nil {
			r.Progress.Done()
		}
	})
}

// mostRepeats allows for a repeat that gets further than an inconclusive attempt, for another that proves a failure,
// and for the confirmation of an absence beside that failure.
const mostRepeats = 3

// secondAttempts runs checks again with twice the timeout, until no absence is left to confirm.
func (r *clientRun) secondAttempts(ctx context.Context, checks []Check) {
	repeats := map[string]int{}
	for {
		round := r.dueAgain(ctx, checks, repeats)
		if len(round) == 0 {
			return
		}
		r.each(round, func(w *clientWorker, c Check) {
			t := r.targetOf(c)
			t.Timeout *= 2
			a, _ := r.play(ctx, w, c, t, c.ID+", second attempt")
			a.Repeat = true
			if a.Interrupted {
				a.Obstacle = record.RunEnded
				a.Why = StopOf(ctx)
			}
			r.locked(func() {
				r.add(a)
				repeats[c.ID]++
			})
		})
	}
}

// dueAgain returns each check whose only attempt was inconclusive, and one check for each absence. If an absence
// has not recurred in that check, it returns the other checks that have the absence too.
func (r *clientRun) dueAgain(ctx context.Context, checks []Check, repeats map[string]int) (round []Check) {
	taken := map[grade.Absence]bool{}
	for _, c := range checks {
		if _, excused := r.excused(c); excused || repeats[c.ID] == mostRepeats {
			continue
		}
		due := repeats[c.ID] == 0 && r.log.Verdict(c.ID) == record.Inconclusive && ctx.Err() == nil
		for _, absence := range r.log.Open(c.ID) {
			due = due || !taken[absence] || r.log.Tried(absence)
			taken[absence] = true
		}
		if due {
			round = append(round, c)
		}
	}
	return round
}
