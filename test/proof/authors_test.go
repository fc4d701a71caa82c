package proof

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

var faultyBrokers = flag.Int("brokers", 50, "how many brokers TestAnAuthorCanFixEachFinding draws with -all")

const (
	defectsOfABroker  = 3
	policiesOfABroker = 2
	// fixablePercent is the least share of the scripts that the removal of one defect has to turn green.
	fixablePercent = 95
)

// This test meets findings as the author of a broker with several faults does. Each script fails on that broker, and
// passes on the broker with the same policies and no defect. Nearly always, the removal of one defect makes the script
// pass, and the finding go from the run of its own check.
func TestAnAuthorCanFixEachFinding_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	names := []string{"0", "1"}
	for n := len(names); *all && n < *faultyBrokers; n++ {
		names = append(names, strconv.Itoa(n))
	}
	rows := spread(t, names, func(t *testing.T, name string) (row string) {
		b, selectors := p.drawBroker(t, rand.New(rand.NewPCG(*seed, hash("broker", name))))
		result, err := b.attempt(t, runner.Config{Select: selectors})
		if err != nil { // it is unfit for a run
			return ""
		}
		for _, f := range failedFindings(result) {
			row += string(tryAsAuthor(t, b, f)) + "\n"
		}
		return row
	})
	if rows == nil {
		return
	}
	table := strings.Join(slices.Collect(maps.Values(rows)), "")
	count := func(e experience) int { return strings.Count(table, string(e)+"\n") }
	scripts := count(fixed) + count(notFixedAlone)
	t.Logf("of %d findings, %d have a script; one defect explains %d of these", scripts+count(noScript), scripts, count(fixed))
	if scripts == 0 || 100*count(fixed) < fixablePercent*scripts {
		t.Errorf("want at least %d %% of the scripts to be explained by one defect", fixablePercent)
	}
}

// experience is what an author can do with a finding.
type experience string

const (
	noScript      experience = "no script"
	fixed         experience = "fixed by one"
	notFixedAlone experience = "needs several"
)

func tryAsAuthor(t *testing.T, b broker, f reports.Finding) experience {
	t.Helper()
	about := fmt.Sprintf("%s in %s, with %v and %v", f.ID, f.Checks, b.defects, b.policies)
	if f.Script == "" {
		t.Logf("no script: %s: %s", about, f.NotReduced)
		return noScript
	}
	s := scriptOf(t, f)
	if got := playOn(t, s, b.defects, b.policies); got != fails {
		t.Errorf("%s: the script %s:\n%s", about, got, f.Script)
	}
	if got := playOn(t, s, nil, b.policies); got != passes {
		t.Errorf("%s: without the defects the script %s:\n%s", about, got, f.Script)
	}
	for i := range b.defects {
		repaired := broker{defects: slices.Delete(slices.Clone(b.defects), i, i+1), policies: b.policies, setUp: b.setUp}
		if playOn(t, s, repaired.defects, b.policies) != passes {
			continue
		}
		selector := f.Checks[0]
		if strings.Contains(selector, "/profile/") {
			selector = f.Statements[0]
		}
		again, _ := repaired.attempt(t, runner.Config{Select: []string{selector}})
		if !slices.ContainsFunc(failedFindings(again), func(other reports.Finding) bool { return other.ID == f.ID }) {
			return fixed
		}
	}
	t.Logf("no single defect explains %s:\n%s", about, f.Script)
	return notFixedAlone
}

// drawBroker returns a broker with random defects and policies, and the checks that each of its defects fails alone.
// No two of the defects override the same decision of the server.
func (p prover) drawBroker(t *testing.T, random *rand.Rand) (b broker, selectors []string) {
	b = broker{policies: map[string]string{}, setUp: setUp{plain: true}, reduces: true}
	var drawn []core.Defect
	defects := provable()
	for _, i := range random.Perm(len(defects)) {
		d := defects[i]
		clashes := func(other core.Defect) bool { return overlap(other.Replaces(), d.Replaces()) }
		if len(drawn) < defectsOfABroker && d.Shows == core.Run && screens(t, d) && !slices.ContainsFunc(drawn, clashes) {
			drawn = append(drawn, d)
			selectors = append(selectors, slices.DeleteFunc(p.own(d), p.isDeep)...)
		}
	}
	b.defects = defectNames(drawn)
	values := slices.DeleteFunc(policyValues(), needsUsers)
	for len(b.policies) < policiesOfABroker {
		maps.Copy(b.policies, settingsOf(values[random.IntN(len(values))]))
	}
	return b, selectors
}
