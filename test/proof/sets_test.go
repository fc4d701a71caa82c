package proof

import (
	"flag"
	"fmt"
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
	setSize = 5
	// narrowPercent is the largest share of the suite's checks that a narrow defect disturbs.
	narrowPercent = 5
	// caughtPercent is the least share of the sets in which the last defect has to fail the baseline of the others.
	caughtPercent = 95
)

// This test runs the suite on brokers with five random narrow defects. Nothing fails that they
// do not violate. A baseline for four of them holds for those four, and nearly always fails with the
// fifth: one defect can hide another. Without -all one set meets the checks of its own statements.
func TestSetsOfDefects_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	if !*all {
		var set []core.Defect
		var selectors []string
		for _, name := range []string{"dup-forwarded", "quota-grows", "no-local-ignored", "share-gets-retained", "unsubscribe-case-blind"} {
			d := lookup(t, name)
			set, selectors = append(set, d), append(selectors, p.own(d)...)
		}
		if !trySet(t, set, quick(selectors)) {
			t.Error("the baseline of four defects accepts the fifth")
		}
		return
	}
	names := make([]string, *sets)
	for n := range names {
		names[n] = strconv.Itoa(n)
	}
	const caught = "caught"
	pool := &narrowDefects{prover: p, disturbed: map[string]map[string]bool{}}
	outcomes := spread(t, names, func(t *testing.T, name string) string {
		set := pool.draw(t, rand.New(rand.NewPCG(*seed, hash("set", name))))
		t.Logf("defects: %s", defectNames(set))
		if trySet(t, set, quick(pool.selectors(set))) {
			return caught
		}
		return fmt.Sprint(defectNames(set))
	})
	tried := len(outcomes)
	if tried == 0 { // in a worker
		return
	}
	maps.DeleteFunc(outcomes, func(_, outcome string) bool { return outcome == caught })
	for _, name := range sortedKeys(outcomes) {
		t.Logf("set %s: the baseline accepts the last of %s", name, outcomes[name])
	}
	failed := tried - len(outcomes)
	t.Logf("the fifth defect fails the baseline in %d of %d sets", failed, tried)
	if 100*failed < caughtPercent*tried {
		t.Errorf("want at least %d %%", caughtPercent)
	}
}

// trySet writes a baseline for all defects but the last, and demands that it holds for them in
// another order of the checks. It tells whether the last defect then fails the run.
func trySet(t *testing.T, set []core.Defect, c runner.Config) (caught bool) {
	t.Helper()
	known, file := withDefects(set[:len(set)-1]...), filepath.Join(t.TempDir(), "known.txt")
	writing := c
	writing.Reports.Baseline = file
	known.judge(t, writing)

	c.Baseline = file
	shuffled := c
	shuffled.Shuffle, shuffled.Seed = true, int64(hash(known.defects...))
	if again := known.judge(t, shuffled); again.ExitCode() != 0 {
		t.Errorf("exit code %d on the broker of the baseline, which lacks %q", again.ExitCode(), unknown(again))
	}

	result := withDefects(set...).judge(t, c)
	demandOnlyViolated(t, result, set)
	return result.ExitCode() == 1
}

// unknown lists the checks that decide against their statements, and that the baseline does not accept.
func unknown(result reports.Result) (list []string) {
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			against := c.Verdict == reports.Fail || c.Verdict == reports.Inconclusive || c.Verdict == reports.Error
			if against && c.Verdict == st.Verdict && !c.Known && !c.Elsewhere {
				list = append(list, fmt.Sprint(c.Verdict, " ", st.ID, " ", c.ID, " ", c.Cause, ": ", c.Reason))
			}
		}
	}
	return list
}

// narrowDefects draws from the narrow defects. A defect is narrow if it fails a plain run, and the
// screen finds that it changes the broker's packets in at most narrowPercent of the checks. The rule
// looks at no verdict of a set, and the defects of a set may violate the same statement.
type narrowDefects struct {
	prover
	screen    *recorder
	disturbed map[string]map[string]bool // by defect: the names of checks
}

func (n *narrowDefects) draw(t *testing.T, random *rand.Rand) (set []core.Defect) {
	defects := provable()
	for _, i := range random.Perm(len(defects)) {
		if len(set) < setSize && n.isNarrow(t, defects[i]) {
			set = append(set, defects[i])
		}
	}
	return set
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
	for _, d := range set {
		maps.Copy(names, n.disturbed[d.Name])
		ids = append(ids, slices.DeleteFunc(n.own(d), n.isDeep)...)
	}
	maps.Copy(names, n.screen.company(n.all, names))
	return append(ids, n.named(names)...)
}

// A baseline for one fault does not accept a second that only scenarios show, under the same statement.
func TestASecondFaultOfAStatementFailsTheBaseline_Integration(t *testing.T) {
	tier.Integration(t)
	for _, tc := range []struct{ known, added, statement, family string }{
		{"quota-by-pubrec", "receive-maximum-carried-over", "v5/MQTT-3.3.4-9", "v5/journey/in-flight"},
		{"unsubscribe-undone-by-resume", "replaced-survives-removal", "v5/MQTT-3.10.4-2", "v5/sequence/subscriptions"},
	} {
		t.Run(tc.added, func(t *testing.T) {
			set := []core.Defect{lookup(t, tc.known), lookup(t, tc.added)}
			if !violates(set[0], tc.statement) || !violates(set[1], tc.statement) {
				t.Fatalf("both defects have to violate %s", tc.statement)
			}

			if !trySet(t, set, runner.Config{Select: append(newProver(t).own(set[0]), tc.family)}) {
				t.Errorf("the baseline of %s accepts it", tc.known)
			}
		})
	}
}
