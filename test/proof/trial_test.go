package proof

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// trial is a defect and all that its runs have shown. Runs only add to it.
type trial struct {
	defect   core.Defect
	kills    kills
	evidence map[kill]string // what the check said
	errors   []string        // of the suite itself
	whole    bool            // it has met the whole suite
}

// add takes in the result of a run with the defect.
func (tr *trial) add(all []shard.Check, result reports.Result) {
	if len(result.Statements) == 0 {
		tr.errors = append(tr.errors, "the run has no result")
	}
	if tr.evidence == nil {
		tr.evidence = map[kill]string{}
	}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			k := kill{tr.defect.Name, st.ID, c.ID, c.Verdict, ""}
			if k.ofFormat() && c.Source != "" {
				k.seenIn = seenIn(all, st.Version(), c)
			}
			switch {
			case c.Elsewhere, tr.kills.has(k):
			case c.Verdict == reports.Error:
				tr.errors = append(tr.errors, fmt.Sprintf("%s: %s is an error: %s", st.ID, c.ID, c.Reason))
			case c.Verdict == reports.Fail, c.Verdict == reports.Warn:
				tr.kills = append(tr.kills, k)
				tr.evidence[k] = fmt.Sprintf("%s (observed: %.200s)", c.Reason, c.Observed)
			}
		}
	}
}

// seenIn returns the id of the check in which packet validation has seen its first
// violation. A result has that check's source and name.
func seenIn(all []shard.Check, version string, validation reports.Check) (id string) {
	for _, c := range all {
		name := strings.TrimPrefix(c.Name, reports.VersionName(c.Version)+" ")
		if c.Source == validation.Source && strings.Contains(validation.Reason, strconv.Quote(name)) && (id == "" || c.Version == version) {
			id = c.ID
		}
	}
	return id
}

// catches tells whether a statement that the defect declares has the verdict of the
// defect's grade. The first statement of an ordinary defect has to fail; a version
// that leaves validation free may only warn of the others.
func (tr trial) catches(key string) bool {
	fails, warns := tr.kills.of(key, reports.Fail), tr.kills.of(key, reports.Warn)
	switch {
	case tr.defect.Shows == core.Warn:
		return warns && !fails
	case tr.defect.Shows != core.Hook && key == tr.defect.Breaks[0]:
		return fails
	}
	return fails || warns
}

// missing returns the declared statements that were not caught.
func (tr trial) missing() []string {
	return slices.DeleteFunc(slices.Clone(tr.defect.Breaks), tr.catches)
}

// problems holds what was seen against what the defect declares.
func (tr trial) problems() []string {
	problems := slices.Clone(tr.errors)
	for _, key := range tr.missing() {
		problems = append(problems, fmt.Sprintf("missing: the checks of %s do not come out as declared", key))
	}
	for _, k := range tr.kills {
		if !slices.Contains(tr.defect.Breaks, k.statement) {
			problems = append(problems, fmt.Sprintf("surplus: %s is not declared, and %s is %s: %s", k.statement, k.check, k.verdict, tr.evidence[k]))
		}
	}
	return problems
}

// prover tries defects.
type prover struct {
	t        *testing.T
	all      []shard.Check
	recorded map[string]kills // by defect
	// run judges the reference broker with defects; without selectors by the whole suite.
	run func(defects []core.Defect, selectors []string) reports.Result
}

// trialsAtATime is how many defects or bundles are tried beside each other. Much of a
// trial is waiting.
const trialsAtATime = 6

// crossesClients names the defects by which what one client does harms another. Under
// them a check can fail for what the check beside it does, so they meet one at a time.
var crossesClients = regexp.MustCompile(`-(ends?|cuts)-others$|^(aliases-of-everybody|assigned-ids-alike|identifiers-for-5-only|sessions-mixed-up|will-of-another|will-of-the-last)$`)

// fast is the pace of the whole proof: protocol seconds are shorter than real ones.
var fast = runner.Config{Timeout: time.Second, Second: 250 * time.Millisecond}

// newProver returns a prover whose runs have the timeout and second of pace.
func newProver(t *testing.T, pace runner.Config) prover {
	wholeSuites := make(chan bool, 2) // more would starve each other of CPU
	run := func(defects []core.Defect, selectors []string) reports.Result {
		c := pace
		c.Select, c.Procs = selectors, 1
		if len(selectors) == 0 && !crossesClients.MatchString(defects[0].Name) {
			c.Procs = 8
			wholeSuites <- true
			defer func() { <-wholeSuites }()
		}
		var names []string
		for _, d := range defects {
			names = append(names, d.Name)
		}
		return judgeEmbedded(t, c, names, nil)
	}
	return prover{t, allChecks(t), readMatrix(t).byDefect(), run}
}

// try judges the reference broker with the defect of the trial alone.
func (p prover) try(tr *trial, selectors []string) {
	if tr.whole {
		return
	}
	tr.whole = len(selectors) == 0
	alone := []core.Defect{tr.defect}
	result := p.run(alone, selectors)
	tr.add(p.all, result)
	if again := slices.DeleteFunc(inconclusive(result), func(id string) bool { return !p.awaited(*tr, id) }); len(again) > 0 {
		p.t.Logf("%s: run again, since they were inconclusive: %q", tr.defect.Name, again)
		tr.add(p.all, p.run(alone, again))
	}
}

// awaited tells whether the trial still lacks a kill that this check should give.
func (p prover) awaited(tr trial, id string) bool {
	for _, k := range p.recorded[tr.defect.Name] {
		if cmp.Or(k.seenIn, k.check) == id && !tr.kills.has(k) {
			return true
		}
	}
	i := slices.IndexFunc(p.all, func(c shard.Check) bool { return c.ID == id })
	return i >= 0 && slices.ContainsFunc(tr.missing(), func(key string) bool { return slices.Contains(p.all[i].Keys, key) })
}

// own selects the checks that should catch a defect.
func (p prover) own(d core.Defect) []string {
	selectors := slices.Clone(d.Breaks)
	for _, k := range p.recorded[d.Name] {
		if !k.ofFormat() || k.seenIn != "" {
			selectors = append(selectors, cmp.Or(k.seenIn, k.check))
		}
	}
	return selectors
}

// sampleSize is how many other checks a defect meets when it does not meet all.
const sampleSize = 20

// trySample tries a defect on its own checks and on some that it should leave alone.
// Those have the lowest hashes of its name and theirs, so that a new check changes
// the sample of few defects.
func (p prover) trySample(d core.Defect) trial {
	others := slices.DeleteFunc(slices.Clone(p.all), func(c shard.Check) bool { return c.Timing || c.Slow })
	slices.SortFunc(others, func(a, b shard.Check) int { return cmp.Compare(hash(d.Name, a.ID), hash(d.Name, b.ID)) })
	selectors := p.own(d)
	for _, c := range others[:min(sampleSize, len(others))] {
		selectors = append(selectors, c.ID)
	}
	tr := trial{defect: d}
	p.try(&tr, selectors)
	return tr
}

// lost returns the kills of the matrix that the trial has not shown.
func (p prover) lost(tr trial) kills {
	return slices.DeleteFunc(slices.Clone(p.recorded[tr.defect.Name]), tr.kills.has)
}

// A false accusation in any run of a trial stands, whatever later runs show.
func TestASurplusFailureIsNotRetriedAway(t *testing.T) {
	const own, other = "v5/MQTT-3.12.4-1", "v5/MQTT-3.3.1-1"
	var runs [][]string
	run := func(_ []core.Defect, selectors []string) reports.Result {
		if runs = append(runs, selectors); len(runs) > 1 {
			return resultOf(map[string]reports.Verdict{own: reports.Fail, other: reports.Pass})
		}
		return resultOf(map[string]reports.Verdict{own: reports.Inconclusive, other: reports.Fail})
	}
	p := prover{t: t, all: checksOf(own, other), run: run}
	tr := trial{defect: core.Defect{Name: "d", Breaks: []string{own}}}

	p.try(&tr, nil)

	if len(runs) != 2 || !slices.Equal(runs[1], []string{idOf(own)}) {
		t.Errorf("runs: %q, want a second one of the inconclusive check alone", runs)
	}
	if got := tr.problems(); len(got) != 1 || !strings.HasPrefix(got[0], "surplus: "+other) {
		t.Errorf("problems: %q, want the failure of %s", got, other)
	}
}

// idOf, checksOf and resultOf make up a suite with one check for each statement.
func idOf(key string) string { return key + "/check" }

func checksOf(keys ...string) (all []shard.Check) {
	for _, key := range keys {
		all = append(all, shard.Check{ID: idOf(key), Keys: []string{key}})
	}
	return all
}

func resultOf(verdicts map[string]reports.Verdict) (r reports.Result) {
	for key, v := range verdicts {
		r.Statements = append(r.Statements, reports.Statement{ID: key, Checks: []reports.Check{{ID: idOf(key), Verdict: v}}})
	}
	return r
}
