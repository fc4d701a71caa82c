package proof

import (
	"cmp"
	"flag"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/embedded"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

var update = flag.Bool("update", false, "write what the proof has seen to "+matrix)

// everydayShare is what `go test` tries without MQTTCHECK_PROOF: about 16 defects.
const everydayShare = "sample:1/50"

// TestDefectsAreCaught holds that a defect fails the statements that it declares and no
// other, by the checks that the kill matrix records.
//
// With MQTTCHECK_PROOF=all or i/n each defect meets the whole suite (see bundles); with
// sample:all or sample:i/n its own checks and a few others. Single defects are chosen
// with -run 'TestDefectsAreCaught/^(NAME|NAME)$'.
func TestDefectsAreCaught(t *testing.T) {
	t.Parallel()
	share, sampled := strings.CutPrefix(cmp.Or(os.Getenv("MQTTCHECK_PROOF"), everydayShare), "sample:")
	defects := chosenDefects(t, share)
	var p prover
	var trials []trial
	if sampled {
		p, trials = newProver(t, runner.Config{}), make([]trial, len(defects))
		inParallel(len(defects), trialsAtATime, func(i int) { trials[i] = p.trySample(defects[i]) })
	} else {
		p = newProver(t, fast)
		trials = p.tryAll(defects)
	}
	for _, tr := range trials {
		t.Run(tr.defect.Name, func(t *testing.T) {
			for _, problem := range tr.problems() {
				t.Error(problem)
			}
			for _, k := range p.lost(tr) {
				if !*update {
					t.Errorf("%s is no longer %s for %s; if that is meant, prove the defect with -update", k.check, k.verdict, k.statement)
				}
			}
		})
	}
	if *update && !sampled {
		writeMatrix(t, trials)
	}
}

// TestReferenceConforms is one whole run on the healthy reference broker. Every
// numbered statement that a client can observe passes, some defect kills each check
// that passes, and nothing is left on the broker.
func TestReferenceConforms(t *testing.T) {
	var c runner.Config
	fleet, err := embedded.Start(&c, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer fleet.Close()

	result := soundRun(t, c, nil)

	killed := readMatrix(t).targets()
	for _, st := range result.Statements {
		if known, _ := normative.Lookup(st.ID); known.Numbered && known.Observable() && st.Verdict != reports.Pass && st.Verdict != reports.Inconclusive {
			t.Errorf("%s is %s: %s", st.ID, st.Verdict, st.Reason)
		}
		for _, c := range st.Checks {
			if target := (kill{statement: st.ID, check: c.ID}).target(); c.Verdict == reports.Pass && !killed[target] {
				t.Errorf("no defect kills %s", target)
			}
		}
	}
	for _, problem := range misreported(result) {
		t.Error(problem)
	}
	brokertest.FleetHoldsNothing(t, fleet)
}

// provable returns the defects that show in a run of the suite.
func provable() []core.Defect {
	return slices.DeleteFunc(slices.Clone(core.Defects()), func(d core.Defect) bool { return d.Shows == core.Fuzz })
}

// chosenDefects returns a share of the provable defects, as far as -run leaves them: all
// are tried before their subtests begin.
func chosenDefects(t *testing.T, share string) []core.Defect {
	t.Helper()
	mine := shareOf(t, share)
	_, named, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")
	name, err := regexp.Compile(named)
	if err != nil {
		t.Fatal(err)
	}
	chosen := slices.DeleteFunc(provable(), func(d core.Defect) bool { return !mine(d.Name) || !name.MatchString(d.Name) })
	if len(chosen) == 0 {
		t.Fatalf("no defect of the share %s matches %q: MQTTCHECK_PROOF=all has them all", share, named)
	}
	return chosen
}
