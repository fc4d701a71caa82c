package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// trial is a defect and all that its runs have shown. Runs only add to it.
type trial struct {
	defect   core.Defect
	kills    kills
	evidence map[kill]string // what the check said
	errors   []string        // of the suite itself
	whole    bool            // it has met all hand-written checks
	suspect  []string        // checks that its bundle disturbs, and no longer without it

	declined  bool // a run had no result
	incidents []reports.Finding
	findings  int // the most that one run had, without those that a second run did not confirm
}

// alsoViolated are statements that a defect does violate, and that a run charges or not as
// its connections happen to fall, or as the families get to a rare combination. The matrix
// leaves them out.
var alsoViolated = map[string][]string{
	"retained-local-to-node": {
		"v311/MQTT-3.3.1-5", "v311/MQTT-3.3.1-7", "v311/MQTT-3.3.1-10", "v311/3.8.4-new-subscription-retained",
		"v5/MQTT-3.3.1-5", "v5/MQTT-3.3.1-6", "v5/MQTT-3.3.1-10", "v5/3.8.4-retained-for-new-subscription",
	},
	"short-packets-accepted":   {"v311/MQTT-2.3.1-6", "v5/MQTT-2.2.1-5"}, // it answers a truncated PUBREC with PUBREL 0
	"packet-id-constant":       {"v5/MQTT-3.3.1-1", "v5/MQTT-4.4.0-1"},   // a second copy is then a retransmission
	"unsubscribe-first-only":   {"v311/MQTT-3.10.4-1", "v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-1", "v5/MQTT-3.10.4-2"},
	"takeover-cleans-up-late":  {"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"}, // if a check is still running by then
	"qos2-unacknowledged":      {"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-8"},
	"empty-topic-to-everybody": {"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3", "v5/4.13.1-other-sessions-unharmed"},

	"will-of-another": {
		"v311/MQTT-3.1.2-8", "v311/MQTT-3.1.2-10", "v311/MQTT-3.14.4-3", "v5/MQTT-3.1.2-8", "v5/MQTT-3.1.2-10", "v5/MQTT-3.14.4-3",
	},
	"will-of-the-last":                   {"v311/MQTT-3.14.4-3", "v5/MQTT-3.1.2-8", "v5/MQTT-3.14.4-3"},
	"empty-payload-dropped":              {"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
	"queued-has-dup":                     {"v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1", "v5/MQTT-4.3.2-2", "v5/MQTT-4.3.3-2"},
	"in-flight-survives-session":         {"v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4"},
	"publish-retransmitted-after-pubrel": {"v5/MQTT-3.3.4-9"},
	"retain-qos0-ignored":                {"v5/MQTT-3.3.1-5"},
	"identifier-kept-by-subscribe":       {"v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"}, // nor is the message acknowledged
	"alias-forwarded":                    {"v5/MQTT-3.1.2-26"},
	"qos2-properties-lost":               {"v5/3.3.1.3-retained-properties-kept", "v5/3.1.3.2-will-properties-forwarded"},
}

// violates tells whether a run may hold a statement against a defect.
func violates(d core.Defect, key string) bool {
	return slices.Contains(d.Breaks, key) || slices.Contains(alsoViolated[d.Name], key)
}

// sureCheck names, for a defect that most checks meet only by chance, the one that always does.
var sureCheck = map[string]string{"retained-local-to-node": "/retained-for-every-connection"}

// incidental tells whether a kill is true but need not recur, and so stays out of the matrix.
func (tr trial) incidental(k kill) bool {
	return slices.Contains(alsoViolated[tr.defect.Name], k.statement) || !strings.HasSuffix(k.check, sureCheck[tr.defect.Name])
}

// certain tells whether a run has to catch all that the defect declares.
func certain(d core.Defect) bool { return d.Shows != core.Incident && d.Shows != core.Rare }

// add takes in the result of a run with the defect.
func (tr *trial) add(result reports.Result, err error) {
	if err != nil {
		tr.declined = true
		tr.errors = append(tr.errors, fmt.Sprintf("the run has no result: %v", err))
	}
	if tr.evidence == nil {
		tr.evidence = map[kill]string{}
	}
	tr.incidents = append(tr.incidents, incidents(result)...)
	tr.findings = max(tr.findings, len(slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool { return f.Confirmation == "intermittent" })))
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			k := killOf(tr.defect.Name, st.ID, c)
			switch {
			case c.Elsewhere, tr.kills.has(k), intermittent(c):
			case late(c) && !slices.Contains(tr.defect.Breaks, st.ID):
			case c.Verdict == reports.Error:
				tr.errors = append(tr.errors, fmt.Sprintf("%s: %s is an error: %s", st.ID, c.ID, c.Reason))
			case c.Verdict == reports.Fail, c.Verdict == reports.Warn:
				tr.kills = append(tr.kills, k)
				tr.evidence[k] = evidenceOf(c)
			}
		}
	}
}

// evidenceOf has the end of the trace too, since a failure under load may not recur.
func evidenceOf(c reports.Check) string {
	const events = 25
	text := fmt.Sprintf("expected %.200s; observed %.200s; second run %q", cmp.Or(c.Expected, c.Reason), c.Observed, c.Confirmation)
	for _, e := range c.Trace[max(0, len(c.Trace)-events):] {
		text += fmt.Sprintf("\n\t%9.1f %-9s %s %s %.120s", e.Ms, e.Role, e.Client, e.Dir, e.Text)
	}
	return text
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
	if !certain(tr.defect) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(tr.defect.Breaks), tr.catches)
}

// problems holds what was seen against what the defect declares.
func (tr trial) problems() []string {
	problems := slices.Clone(tr.errors)
	for _, key := range tr.missing() {
		problems = append(problems, fmt.Sprintf("missing: the checks of %s do not come out as declared", key))
	}
	problems = append(problems, tr.surplus()...)
	named := slices.ContainsFunc(tr.incidents, func(f reports.Finding) bool { return len(f.Checks) > 0 })
	switch {
	case causesIncident(tr.defect) && !named:
		problems = append(problems, "missing: no finding names a check after which the broker died or stalled")
	case !causesIncident(tr.defect) && !tr.defect.HarmsOthers && len(tr.incidents) > 0:
		problems = append(problems, "surplus: "+tr.incidents[0].Title)
	}
	return problems
}

// surplus names the kills of statements that the defect does not violate.
func (tr trial) surplus() (problems []string) {
	for _, k := range tr.kills {
		if !violates(tr.defect, k.statement) {
			problems = append(problems, fmt.Sprintf("surplus: %s is not declared, and %s is %s: %s", k.statement, k.where(), k.verdict, tr.evidence[k]))
		}
	}
	return problems
}

// prover tries defects.
type prover struct {
	t        *testing.T
	all      []shard.Check
	recorded map[string]kills // by defect
	// run judges the reference broker with defects; without selectors by all hand-written checks.
	run func(defects []core.Defect, selectors []string) (reports.Result, error)
}

// fast is the pace of the whole proof: protocol seconds are shorter than real ones.
var fast = runner.Config{Timeout: time.Second, Second: 250 * time.Millisecond}

// newProver returns a prover whose runs have the timeout and second of pace.
func newProver(t *testing.T, pace runner.Config) prover {
	all := allChecks(t)
	var families []string
	for _, check := range all {
		if check.Family {
			families = append(families, check.ID)
		}
	}
	run := func(defects []core.Defect, selectors []string) (reports.Result, error) {
		c := pace
		c.Select, c.Procs = selectors, procsFor(selectors)
		if len(selectors) == 0 {
			c.Skip = families
		}
		if slices.ContainsFunc(defects, harmsOthers) {
			c.Procs = 1
		}
		if slices.ContainsFunc(all, func(check shard.Check) bool { return check.Deep && slices.Contains(selectors, check.ID) }) {
			c.Depth = probe.DepthDeep
		}
		defer admit(c)()
		return attemptWith(t, c, defects, nil)
	}
	return prover{t, all, readMatrix(t).byDefect(), run}
}

// try judges the reference broker with the defect of the trial alone.
func (p prover) try(tr *trial, selectors []string) {
	if tr.whole {
		return
	}
	tr.whole = len(selectors) == 0
	alone := []core.Defect{tr.defect}
	result, err := p.run(alone, selectors)
	tr.add(result, err)
	if again := slices.DeleteFunc(inconclusive(result), func(id string) bool { return !p.awaited(*tr, id) }); len(again) > 0 {
		p.t.Logf("%s: run again, since they were inconclusive: %q", tr.defect.Name, again)
		tr.add(p.run(alone, again))
	}
}

// awaited tells whether the trial still lacks a kill that this check should give.
func (p prover) awaited(tr trial, id string) bool {
	for _, k := range p.recorded[tr.defect.Name] {
		if k.where() == id && !tr.kills.has(k) {
			return true
		}
	}
	i := slices.IndexFunc(p.all, func(c shard.Check) bool { return c.ID == id })
	return i >= 0 && slices.ContainsFunc(tr.missing(), func(key string) bool { return slices.Contains(p.all[i].Keys, key) })
}

// own selects the checks and scenarios that the matrix records for a defect, or else the
// examples of its statements.
func (p prover) own(d core.Defect) []string {
	recorded := map[string]bool{}
	for _, k := range p.recorded[d.Name] {
		recorded[k.where()] = true
	}
	if ids := p.selecting(recorded); len(ids) > 0 {
		return ids
	}
	return p.citing(d.Breaks, isExample)
}

func isExample(c shard.Check) bool { return !c.Family }

// citing selects the checks of some kind that cite one of the statements.
func (p prover) citing(keys []string, wanted func(shard.Check) bool) (ids []string) {
	for _, c := range p.all {
		if wanted(c) && !c.Slow && slices.ContainsFunc(c.Keys, func(key string) bool { return slices.Contains(keys, key) }) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// complete looks for the kills that a trial lacks where they cost more: in the recorded scenarios,
// in all checks and families of a statement that is not caught, and in the family of a scenario
// that has changed.
func (p prover) complete(tr *trial) {
	deep := tr.defect.Shows == core.Deep
	if tr.declined {
		return
	}
	if tr.whole && slices.ContainsFunc(p.lost(*tr), kill.generated) {
		tr.add(p.run([]core.Defect{tr.defect}, p.own(tr.defect)))
	}
	selectors := p.citing(tr.missing(), func(c shard.Check) bool { return c.Deep == deep && (c.Family || deep || !tr.whole) })
	for _, k := range p.lost(*tr) {
		if k.generated() && slices.ContainsFunc(p.all, func(c shard.Check) bool { return c.ID == k.check }) {
			selectors = append(selectors, k.check)
		}
	}
	if len(selectors) > 0 {
		tr.add(p.run([]core.Defect{tr.defect}, selectors))
	}
}

// sampleSize is how many other checks a defect meets when it does not meet all.
const sampleSize = 20

// trySample tries a defect on its own checks and on some that it should leave alone.
// Those have the lowest hashes of its name and theirs, so that a new check changes
// the sample of few defects.
func (p prover) trySample(d core.Defect) trial {
	others := slices.DeleteFunc(slices.Clone(p.all), func(c shard.Check) bool { return c.Timing || c.Slow || c.Family })
	slices.SortFunc(others, func(a, b shard.Check) int { return cmp.Compare(hash(d.Name, a.ID), hash(d.Name, b.ID)) })
	selectors := append(p.own(d), p.citing(d.Breaks, isExample)...)
	for _, c := range others[:min(sampleSize, len(others))] {
		selectors = append(selectors, c.ID)
	}
	tr := trial{defect: d}
	p.try(&tr, selectors)
	p.complete(&tr)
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
	run := func(_ []core.Defect, selectors []string) (reports.Result, error) {
		if runs = append(runs, selectors); len(runs) > 1 {
			return resultOf(map[string]reports.Verdict{own: reports.Fail, other: reports.Pass}), nil
		}
		return resultOf(map[string]reports.Verdict{own: reports.Inconclusive, other: reports.Fail}), nil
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

// A statement that no example catches is looked for in the families of the defect's depth,
// and the kill is that of the family's spec.
func TestAFamilyCatchesADefect(t *testing.T) {
	const key, plain, deep = "v5/MQTT-2.2.1-4", "v5/journey/plain", "v5/endurance/long"
	all := append(checksOf(key),
		shard.Check{ID: plain, Keys: []string{key}, Family: true},
		shard.Check{ID: deep, Keys: []string{key}, Family: true, Deep: true})
	run := func(_ []core.Defect, selectors []string) (reports.Result, error) {
		st := reports.Statement{ID: key}
		for _, spec := range []string{plain, deep} {
			if slices.Contains(selectors, spec) {
				st.Checks = append(st.Checks, reports.Check{ID: spec + "/smallest", Verdict: reports.Fail})
			}
		}
		return reports.Result{Statements: []reports.Statement{st}}, nil
	}
	for shows, spec := range map[string]string{core.Run: plain, core.Deep: deep} {
		tr := prover{t: t, all: all, run: run}.trySample(core.Defect{Name: "d", Breaks: []string{key}, Shows: shows})

		if want := (kills{{"d", key, spec, reports.Fail, spec + "/smallest"}}); !slices.Equal(tr.kills, want) {
			t.Errorf("%s: kills %v, want %v", shows, tr.kills, want)
		}
	}
}

func TestWhatATrialCounts(t *testing.T) {
	const own, other = "v5/MQTT-3.12.4-1", "v5/MQTT-3.3.1-1"
	warning := func(key, confirmation string) reports.Result {
		r := resultOf(map[string]reports.Verdict{key: reports.Warn})
		r.Statements[0].Checks[0].Confirmation = confirmation
		return r
	}
	death := func(checks ...string) reports.Result {
		return reports.Result{Findings: []reports.Finding{{Title: "died", Severity: reports.Critical, Checks: checks}}}
	}
	for _, tc := range []struct {
		name, shows string
		result      reports.Result
		want        string
	}{
		{"an intermittent warning kills nothing", core.Warn, warning(own, "intermittent"), "missing"},
		{"a late one of the declared statement does", core.Warn, warning(own, "late"), ""},
		{"a late one of another accuses nobody", core.Rare, warning(other, "late"), ""},
		{"a confirmed one does", core.Rare, warning(other, "confirmed"), "surplus"},
		{"a death names its check", core.Incident, death(idOf(own)), ""},
		{"a death without a check is not enough", core.Incident, death(), "missing"},
		{"other defects cause no death", core.Rare, death(idOf(own)), "surplus"},
	} {
		tr := trial{defect: core.Defect{Name: "d", Breaks: []string{own}, Shows: tc.shows}}

		tr.add(tc.result, nil)

		if got, _, _ := strings.Cut(strings.Join(tr.problems(), ""), ":"); got != tc.want {
			t.Errorf("%s: problems %q, want %q", tc.name, tr.problems(), tc.want)
		}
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
