package proof

import (
	"flag"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

var (
	update     = flag.Bool("update", false, "write what TestDefectsAreCaught has seen to "+matrix)
	unscreened = flag.Uint64("unscreened", 40, "one in so many defects meets all checks, whatever the screen says")
)

// TestDefectsAreCaught holds that a defect fails the statements that it declares and no other, by
// the checks that the kill matrix records. Each defect meets all hand-written checks and the quick
// families alone, as far as the screen finds them disturbed.
func TestDefectsAreCaught(t *testing.T) {
	if !*all {
		t.Skip("it takes minutes: make proof")
	}
	p := newProver(t)
	var screen *recorder
	rows := spread(t, defectNames(provable()), func(t *testing.T, name string) string {
		d := lookup(t, name)
		if !screens(t, d) {
			return p.report(t, p.prove(t, d, everyCheck))
		}
		if screen == nil {
			screen = p.record(t)
		}
		disturbed := screen.disturbed(t, name)
		if hash("unscreened", name)%*unscreened != 0 {
			company := screen.company(p.all, disturbed)
			return p.report(t, p.prove(t, d, func(c scheduler.Check) bool { return disturbed[c.Name] || company[c.Name] }))
		}
		tr := p.prove(t, d, everyCheck)
		seen := p.named(disturbed)
		for _, k := range tr.kills {
			if !slices.Contains(seen, k.where()) && !slices.Contains(seen, k.check) && !p.recorded[name].has(k) {
				t.Errorf("the screen would have missed that %s is %s for %s", k.where(), k.verdict, k.statement)
			}
		}
		return p.report(t, tr)
	})
	if *update && rows != nil {
		writeMatrix(t, rows)
	}
}

// This test is the quick part of TestDefectsAreCaught: each defect meets the
// checks that the kill matrix records for it, and the hand-written ones of its statements.
func TestDefectsFailTheirOwnChecks_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	spread(t, sample(defectNames(provable()), 20), func(t *testing.T, name string) string {
		return p.report(t, p.prove(t, lookup(t, name), noCheck))
	})
}

// This test judges the reference broker with one defect as a user would: by its
// addresses alone, without variants.
func TestPlainRunCatchesDefects_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	defects := slices.DeleteFunc(provable(), func(d core.Defect) bool { return d.Shows != core.Run })
	spread(t, sample(defectNames(defects), 50), func(t *testing.T, name string) string {
		d := lookup(t, name)

		b := broker{defects: []string{name}, setUp: setUp{plain: true, webSocket: true}}
		failed := func(st reports.Statement) bool { return st.ID == d.Breaks[0] && st.Verdict == reports.Fail }
		caughtBy := func(checks []string) bool {
			return slices.ContainsFunc(b.judge(t, runner.Config{Select: checks}).Statements, failed)
		}

		// The checks that the matrix records may need a variant, although others show the defect too.
		if !caughtBy(p.own(d)) && !caughtBy(p.ids(isExample)) {
			t.Errorf("%s does not fail: the defect shows in the variants only, if at all", d.Breaks[0])
		}
		return ""
	})
}

// report fails the test for what is wrong with a finished trial, and returns its rows of the matrix.
func (p prover) report(t *testing.T, tr trial) (rows string) {
	t.Helper()
	for _, problem := range tr.problems() {
		t.Error(problem)
	}
	for _, k := range p.lost(tr) {
		if !*update {
			t.Errorf("lost: %s is no longer %s for %s; if that is meant, prove the defect with -update", k.check, k.verdict, k.statement)
		}
	}
	if tr.findings != 1 {
		t.Logf("%d findings", tr.findings)
	}
	return p.rows(tr)
}

// This test is one whole run on the healthy reference broker. Every
// numbered statement that a client can observe passes, some defect kills each check
// that passes, and nothing is left on the broker.
func TestReferenceConforms_Integration(t *testing.T) {
	tier.Integration(t)
	result := soundRun(t, broker{cleans: true}, runner.Config{}, allowance{})

	killed := readMatrix(t).targets()
	for _, st := range result.Statements {
		if known, _ := normative.Lookup(st.ID); known.Numbered && known.Observable() && st.Verdict != reports.Pass {
			t.Errorf("%s is %s: %s", st.ID, st.Verdict, st.Reason)
		}
		for _, c := range st.Checks {
			if target := (kill{statement: st.ID, check: c.ID}).target(); c.Verdict == reports.Pass && !killed[target] {
				t.Errorf("no defect kills %s", target)
			}
		}
	}
	if unplayed := result.Run.Scenarios.Unplayed; unplayed > 0 {
		t.Errorf("%d scenarios were not played", unplayed)
	}
	for _, problem := range misreported(result) {
		t.Error(problem)
	}
}

// provable returns the defects that show in a run of the suite.
func provable() []core.Defect {
	return slices.DeleteFunc(slices.Clone(core.CurrentDefects()), func(d core.Defect) bool { return d.Shows == core.Fuzz || d.Shows == core.Soak })
}

func defectNames(defects []core.Defect) (names []string) {
	for _, d := range defects {
		names = append(names, d.Name)
	}
	return names
}

func lookup(t *testing.T, name string) core.Defect {
	t.Helper()
	d, err := core.LookupDefect(name)
	if err != nil {
		t.Fatal(err)
	}
	return d
}
