package proof

import (
	"flag"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

var sets = flag.Int("sets", 100, "how many sets TestSetsOfDefects draws with -all")

const (
	// knownDefects is the number of narrow defects that a baseline is recorded with, beside one race.
	knownDefects = 3
	// narrowPercent is the largest share of the suite's checks that a narrow defect disturbs.
	narrowPercent = 5
	// caughtPercent is the least share of the sets in which the last defect has to fail the baseline of the others.
	// Sets in which it is hidden do not count.
	caughtPercent = 95
)

// setOutcome is what a baseline has made of the last defect of a set.
type setOutcome string

const (
	lastCaught setOutcome = "caught"
	lastHidden setOutcome = "hidden" // every case that it fails on its own is already failing or blocked
	lastMissed setOutcome = "missed"
)

// races are the defects that strike only now and then.
var races = []string{"connack-race", "unsuback-code-race", "takeover-race", "disconnect-race"}

// This test runs the suite on brokers with a race and four random narrow defects. Nothing fails that they do not
// violate. A baseline without the last defect holds for the others, and nearly always fails with the last, although
// that violates a statement which fails already. One defect can hide another, so not every set has to fail.
// Without -all one set meets the checks of its own statements.
func TestSetsOfDefects_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	if !*all {
		var set []core.Defect
		var selectors []string
		for _, name := range []string{"unsuback-code-race", "dup-forwarded", "no-local-ignored", "quota-grows", "quota-by-pubrec"} {
			d := lookup(t, name)
			set, selectors = append(set, d), append(selectors, p.own(d)...)
		}
		if trySet(t, set, quick(append(selectors, set[0].Breaks[0]))) != lastCaught {
			t.Error("the baseline of four defects accepts the fifth")
		}
		return
	}
	names := make([]string, *sets)
	for n := range names {
		names[n] = strconv.Itoa(n)
	}
	pool := &narrowDefects{prover: p, disturbed: map[string]map[string]bool{}}
	outcomes := spread(t, names, func(t *testing.T, name string) string {
		set := pool.draw(t, rand.New(rand.NewPCG(*seed, hash("set", name))))
		t.Logf("set %s has the defects %s", name, defectNames(set))
		return string(trySet(t, set, quick(pool.selectors(set))))
	})
	if len(outcomes) == 0 { // in a worker
		return
	}
	setsWith := map[setOutcome][]string{}
	for _, name := range sortedKeys(outcomes) {
		outcome := setOutcome(outcomes[name])
		setsWith[outcome] = append(setsWith[outcome], name)
	}
	caught, missed := len(setsWith[lastCaught]), len(setsWith[lastMissed])
	t.Logf("the fifth defect fails the baseline in %d of %d sets; it is hidden in the sets %s, and missed in %s",
		caught, len(outcomes), setsWith[lastHidden], setsWith[lastMissed])
	if 100*caught < caughtPercent*(caught+missed) {
		t.Errorf("want at least %d %% of the sets in which it is not hidden", caughtPercent)
	}
}

// trySet writes a baseline for all defects but the last, and demands that it holds for them in
// another order of the checks. Then it adds the last defect.
func trySet(t *testing.T, set []core.Defect, c runner.Config) setOutcome {
	t.Helper()
	known, file := withDefects(set[:len(set)-1]...), filepath.Join(t.TempDir(), "known.txt")
	writing := c
	writing.Reports.Baseline = file
	before := known.judge(t, writing)

	plain := c
	c.Baseline = file
	shuffled := c
	shuffled.Shuffle, shuffled.Seed = true, int64(hash(known.defects...))
	if again := known.judge(t, shuffled); again.ExitCode() != 0 {
		t.Errorf("exit code %d on the broker of the baseline, with %q", again.ExitCode(), changes(again, ""))
	}

	result := withDefects(set...).judge(t, c)
	demandOnlyViolated(t, result, set)
	if result.ExitCode() == 1 {
		return lastCaught
	}
	alone := withDefects(set[len(set)-1]).judge(t, plain)
	if overlap(casesWith(alone, reports.Fail), casesWith(before, reports.Pass)) {
		return lastMissed
	}
	return lastHidden
}

// casesWith returns the cases that had a verdict in every play.
func casesWith(result reports.Result, verdict reports.Verdict) (ids []string) {
	for _, g := range result.Recording.Groups {
		if !slices.ContainsFunc(g.Plays, func(p reports.Play) bool { return p.Verdict != verdict }) {
			ids = append(ids, g.Cases...)
		}
	}
	return ids
}

// narrowDefects draws from the narrow defects. A defect is narrow if it fails a plain run, and the
// screen finds that it changes the broker's packets in at most narrowPercent of the checks. The rule
// looks at no verdict of a set, and the defects of a set may violate the same statement.
type narrowDefects struct {
	prover
	screen    *recorder
	disturbed map[string]map[string]bool // by defect: the names of checks
}

// draw returns a race, some narrow defects, and last a narrow defect that shares a statement with one of those. No
// two of them override the same decision of the server, because only the later one would act.
func (n *narrowDefects) draw(t *testing.T, random *rand.Rand) []core.Defect {
	defects := provable()
	for {
		set := []core.Defect{lookup(t, races[random.IntN(len(races))])}
		fits := func(d core.Defect) bool {
			clashes := func(other core.Defect) bool { return other.Name == d.Name || overlap(other.Replaces(), d.Replaces()) }
			return !slices.ContainsFunc(set, clashes) && n.isNarrow(t, d)
		}
		for _, i := range random.Perm(len(defects)) {
			if len(set) <= knownDefects && fits(defects[i]) {
				set = append(set, defects[i])
			}
		}
		for _, i := range random.Perm(len(defects)) {
			shares := func(known core.Defect) bool { return overlap(known.Breaks, defects[i].Breaks) }
			if slices.ContainsFunc(set[1:], shares) && fits(defects[i]) {
				return append(set, defects[i])
			}
		}
	}
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(s string) bool { return slices.Contains(b, s) })
}

func (n *narrowDefects) isNarrow(t *testing.T, d core.Defect) bool {
	if d.Shows != core.Run || !screens(t, d) {
		return false
	}
	if n.screen == nil {
		n.screen = n.record(t)
	}
	if n.disturbed[d.Name] == nil {
		n.disturbed[d.Name] = n.screen.disturbed(t, d.Name)
	}
	return 100*len(n.disturbed[d.Name]) <= narrowPercent*len(n.all)
}

// selectors returns the checks that any defect of a drawn set disturbs or is known to fail. All runs of
// the set have the same, so the baseline has met every check that the last defect can fail.
func (n *narrowDefects) selectors(set []core.Defect) (ids []string) {
	names := map[string]bool{}
	ids = []string{set[0].Breaks[0]} // the race
	for _, d := range set[1:] {
		maps.Copy(names, n.disturbed[d.Name])
		ids = append(ids, slices.DeleteFunc(n.own(d), n.isDeep)...)
	}
	maps.Copy(names, n.screen.company(n.all, names))
	return append(ids, n.named(names)...)
}
