package proof

import (
	"cmp"
	"flag"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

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
// With MQTTCHECK_PROOF=all or i/n each defect meets all hand-written checks (see bundles); with
// sample:all or sample:i/n its own checks and a few others. Single defects are chosen
// with -run 'TestDefectsAreCaught/^(NAME|NAME)$'. MQTTCHECK_PROVEN names a file to which each
// defect is added that comes out as declared; those that it has already are left out.
func TestDefectsAreCaught(t *testing.T) {
	t.Parallel()
	share, sampled := strings.CutPrefix(cmp.Or(os.Getenv("MQTTCHECK_PROOF"), everydayShare), "sample:")
	proven := openJournal(t, os.Getenv("MQTTCHECK_PROVEN"))
	defects := slices.DeleteFunc(chosenDefects(t, share), func(d core.Defect) bool { return slices.Contains(proven.before, d.Name) })
	finish := func(p prover, trials ...trial) {
		if *update {
			writeMatrix(t, trials)
		}
		for _, tr := range trials {
			if p.report(tr) {
				proven.add(t, tr.defect.Name)
			}
		}
	}
	if sampled {
		p := newProver(t, runner.Config{})
		defects = slices.DeleteFunc(defects, func(d core.Defect) bool { return !certain(d) || d.Shows == core.Deep })
		inParallel(len(defects), int(smallRuns.most), func(i int) { finish(p, p.trySample(defects[i])) })
		return
	}
	p, began := newProver(t, fast), time.Now()
	var tried, single atomic.Int64
	p.tryAll(defects, func(trials []trial) {
		for _, tr := range trials {
			if tr.findings == 1 {
				single.Add(1)
			} else {
				t.Logf("%s gives %d findings", tr.defect.Name, tr.findings)
			}
		}
		finish(p, trials...)
		t.Logf("%d of %d defects after %v, in %d runs of %d checks in all; %d scenarios played, %d left for lack of time", tried.Add(int64(len(trials))), len(defects),
			time.Since(began).Round(time.Second), runsMade.Load(), checksRun.Load(), scenariosPlayed.Load(), scenariosUnplayed.Load())
	})
	t.Logf("%d of %d defects give exactly one finding", single.Load(), tried.Load())
}

// journal is a file with the names of the defects that are proven.
type journal struct {
	file   *os.File // nil for none
	before []string
}

func openJournal(t *testing.T, path string) journal {
	if path == "" {
		return journal{}
	}
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = file.Close() })
	names, err := io.ReadAll(file)
	if err != nil {
		t.Fatal(err)
	}
	return journal{file, strings.Fields(string(names))}
}

func (j journal) add(t *testing.T, name string) {
	if j.file == nil {
		return
	}
	if _, err := j.file.WriteString(name + "\n"); err != nil {
		t.Error(err)
	}
}

// report makes a subtest of a trial that is finished, and tells whether it passes.
func (p prover) report(tr trial) bool {
	return p.t.Run(tr.defect.Name, func(t *testing.T) {
		for _, problem := range tr.problems() {
			t.Errorf("%s: %s", tr.defect.Name, problem)
		}
		for _, k := range p.lost(tr) {
			if !*update {
				t.Errorf("%s: lost: %s is no longer %s for %s; if that is meant, prove the defect with -update", k.defect, k.check, k.verdict, k.statement)
			}
		}
	})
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

	result := soundRun(t, c, nil, allowance{})

	killed := map[string]bool{}
	for _, k := range readMatrix(t) {
		killed[kill{statement: k.statement, check: k.check}.target()] = true // one kill is enough for a family's spec
	}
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
	return slices.DeleteFunc(slices.Clone(core.CurrentDefects()), func(d core.Defect) bool { return d.Shows == core.Fuzz || d.Shows == core.Soak })
}

// chosenDefects returns a share of the provable defects, as far as -run leaves them: each
// is tried before its subtest begins.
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
