package proof

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// prover decides which checks a defect meets.
type prover struct {
	all      []scheduler.Check
	recorded map[string]kills // by defect
	// run runs the suite on a broker.
	run func(broker, *testing.T, runner.Config) (reports.Result, error)
}

func newProver(t *testing.T) prover {
	return prover{allChecks(t), readMatrix(t).byDefect(), broker.attempt}
}

func isExample(c scheduler.Check) bool { return !c.Family && !c.Slow }

// isQuickFamily tells the family specs that a quick run plays beside other checks.
func isQuickFamily(c scheduler.Check) bool {
	return c.Family && !c.Timing && !c.Disruptive && !c.Serial && !c.Deep
}

// ids selects the checks of some kind.
func (p prover) ids(wanted func(scheduler.Check) bool) (ids []string) {
	for _, c := range p.all {
		if wanted(c) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// named returns the ids of the checks with these names.
func (p prover) named(names map[string]bool) []string {
	return p.ids(func(c scheduler.Check) bool { return names[c.Name] })
}

// citing selects the checks of some kind that cite one of the statements.
func (p prover) citing(keys []string, wanted func(scheduler.Check) bool) []string {
	return p.ids(func(c scheduler.Check) bool {
		return wanted(c) && !c.Slow && slices.ContainsFunc(c.Keys, func(key string) bool { return slices.Contains(keys, key) })
	})
}

// existing selects those of the ids that name a check or a scenario of today's suite.
func (p prover) existing(wanted map[string]bool) []string {
	ids := p.ids(func(c scheduler.Check) bool { return wanted[c.ID] })
	for _, id := range sortedKeys(wanted) {
		if _, generated := checkid.FamilySpec(id); !generated {
			continue
		}
		if _, exists := specs.Scenario(id); exists {
			ids = append(ids, id)
		}
	}
	return ids
}

// own selects the checks and scenarios that the matrix records for a defect, and the hand-written
// checks of its statements.
func (p prover) own(d core.Defect) []string {
	return append(p.existing(p.recorded[d.Name].places()), p.citing(d.Breaks, isExample)...)
}

// quick is the run in which the quick families play their scenarios. It has the usual timeout, so
// that a defect's own checks come out as in any other run.
func quick(selectors []string) runner.Config {
	return runner.Config{Select: selectors, Depth: probe.DepthQuick, Timeout: probe.DefaultTimeout}
}

// try runs the suite with the defect of the trial.
func (p prover) try(t *testing.T, tr *trial, c runner.Config) {
	if len(c.Select) == 0 || tr.declined {
		return
	}
	if slices.ContainsFunc(p.all, func(check scheduler.Check) bool { return check.Deep && slices.Contains(c.Select, check.ID) }) {
		c.Depth = probe.DepthDeep
	}
	b := withDefects(tr.defect)
	b.reduces = hash("reduces", tr.defect.Name)%reducedOneIn == 0
	tr.add(p.run(b, t, c))
}

// One defect in reducedOneIn is tried with reduction on, as users have it. The same kill matrix holds for it.
const reducedOneIn = 12

// prove tries a defect on its own checks, and on the hand-written checks and quick families that
// meets accepts. The families run together with the defect's own checks, as they do for a user: a
// violation that several statements could explain is left to the check that is exact about it.
func (p prover) prove(t *testing.T, d core.Defect, meets func(scheduler.Check) bool) trial {
	tr, own := trial{defect: d}, p.own(d)
	examples := p.ids(func(c scheduler.Check) bool { return isExample(c) && meets(c) })
	p.try(t, &tr, runner.Config{Select: append(examples, own...)})
	if families := p.ids(func(c scheduler.Check) bool { return isQuickFamily(c) && meets(c) }); len(families) > 0 {
		shallow := slices.DeleteFunc(own, p.isDeep)
		p.try(t, &tr, quick(append(families, shallow...)))
	}
	p.complete(t, &tr)
	return tr
}

// isDeep tells whether an id is that of a check or scenario of a deep run.
func (p prover) isDeep(id string) bool {
	if spec, generated := checkid.FamilySpec(id); generated {
		id = spec
	}
	return slices.ContainsFunc(p.all, func(c scheduler.Check) bool { return c.Deep && c.ID == id })
}

// complete looks for the kills that a trial lacks where they cost more: in the families of a
// statement that is not caught, and in the family of a recorded scenario that has changed.
func (p prover) complete(t *testing.T, tr *trial) {
	deep := tr.defect.Shows == core.Deep
	selectors := p.citing(tr.missing(), func(c scheduler.Check) bool { return c.Deep == deep && (c.Family || deep) })
	for _, k := range p.lost(*tr) {
		if k.generated() && slices.ContainsFunc(p.all, func(c scheduler.Check) bool { return c.ID == k.check }) {
			selectors = append(selectors, k.check)
		}
	}
	p.try(t, tr, runner.Config{Select: selectors})
	// The judge's violation of a statement is left to a hand-written check that fails for it too.
	// So such a kill shows only in a run without that check.
	for _, k := range p.lost(*tr) {
		if k.ofAll() {
			p.try(t, tr, runner.Config{Select: p.existing(map[string]bool{k.where(): true})})
		}
	}
}

// lost returns the kills of the matrix that the trial has not shown.
func (p prover) lost(tr trial) kills {
	return slices.DeleteFunc(slices.Clone(p.recorded[tr.defect.Name]), tr.kills.has)
}

// record runs the hand-written checks and the quick families on the healthy broker, for the screen.
func (p prover) record(t *testing.T) *recorder {
	healthy := broker{recorder: new(recorder)}
	healthy.judge(t, runner.Config{Select: p.ids(isExample)})
	healthy.judge(t, quick(p.ids(isQuickFamily)))
	healthy.recorder.finish(t)
	return healthy.recorder
}

// screens tells whether the screen can stand in for the checks that it finds undisturbed. It cannot
// for a defect that needs another set-up, lies in the shell, shows by chance, or lets one check
// harm another.
func screens(t *testing.T, d core.Defect) bool {
	return withDefects(d).setUp == setUp{} && !changesShell(t, d) && certain(d) && !d.HarmsOthers
}

// A statement that no hand-written check catches is looked for in the families of the defect's
// depth, and the kill is that of the family's spec.
func TestAFamilyCatchesADefect(t *testing.T) {
	const key, plain, deep = "v5/MQTT-2.2.1-4", "v5/journey/plain", "v5/endurance/long"
	all := append(checksOf(key),
		scheduler.Check{ID: plain, Keys: []string{key}, Family: true},
		scheduler.Check{ID: deep, Keys: []string{key}, Family: true, Deep: true})
	run := func(_ broker, _ *testing.T, c runner.Config) (reports.Result, error) {
		st := reports.Statement{ID: key}
		for _, spec := range []string{plain, deep} {
			if slices.Contains(c.Select, spec) {
				st.Checks = append(st.Checks, reports.Check{ID: spec + "/smallest", Verdict: reports.Fail})
			}
		}
		return reports.Result{Statements: []reports.Statement{st}}, nil
	}
	for shows, spec := range map[string]string{core.Run: plain, core.Deep: deep} {
		tr := prover{all: all, run: run}.prove(t, core.Defect{Name: "d", Breaks: []string{key}, Shows: shows}, noCheck)

		if want := (kills{{"d", key, spec, reports.Fail, spec + "/smallest"}}); !slices.Equal(tr.kills, want) {
			t.Errorf("%s: kills %v, want %v", shows, tr.kills, want)
		}
	}
}

// A false accusation in any run of a trial stands, whatever later runs show.
func TestASurplusFailureStands(t *testing.T) {
	const own, other = "v5/MQTT-3.12.4-1", "v5/MQTT-3.3.1-1"
	results := []reports.Result{
		resultOf(map[string]reports.Verdict{own: reports.Fail, other: reports.Fail}),
		resultOf(map[string]reports.Verdict{own: reports.Fail, other: reports.Pass}),
	}
	run := func(broker, *testing.T, runner.Config) (next reports.Result, _ error) {
		next, results = results[0], results[1:]
		return next, nil
	}
	p := prover{all: append(checksOf(own, other), scheduler.Check{ID: "v5/journey/plain", Family: true}), run: run}

	got := p.prove(t, core.Defect{Name: "d", Breaks: []string{own}}, everyCheck).problems()

	if len(results) > 0 || len(got) != 1 || !strings.HasPrefix(got[0], "surplus: "+other) {
		t.Errorf("%d runs were not made; problems: %q, want the failure of %s", len(results), got, other)
	}
}

func everyCheck(scheduler.Check) bool { return true }
func noCheck(scheduler.Check) bool    { return false }
