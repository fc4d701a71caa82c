package proof

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/shard"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// TestFamiliesBlameWhatIsViolated holds that generated scenarios charge a defect only with the
// statements that it declares. Each defect meets them alone, beside its own checks: in a bundle
// one failure would keep most scenarios from being played. They are those of a quick run, to
// which most failures are reduced anyway. MQTTCHECK_FAMILIES is all or a share i/n, and
// MQTTCHECK_PROVEN is as for TestDefectsAreCaught.
func TestFamiliesBlameWhatIsViolated(t *testing.T) {
	share := os.Getenv("MQTTCHECK_FAMILIES")
	if share == "" {
		t.Skip("make families runs it")
	}
	proven := openJournal(t, os.Getenv("MQTTCHECK_PROVEN"))
	defects := slices.DeleteFunc(chosenDefects(t, share), func(d core.Defect) bool {
		return d.Shows != core.Run && d.Shows != core.Warn || d.HarmsOthers || slices.Contains(proven.before, d.Name)
	})
	pace := fast
	pace.Depth = probe.DepthQuick
	p := newProver(t, pace)
	inParallel(len(defects), int(smallRuns.most), func(i int) {
		tr := trial{defect: defects[i]}
		tr.add(p.run(defects[i:i+1], append(p.own(tr.defect), p.familiesFor(tr.defect)...)))
		if t.Run(tr.defect.Name, func(t *testing.T) {
			for _, k := range tr.kills {
				if k.generated() {
					t.Logf("caught: %s", k.line())
				}
			}
			for _, problem := range slices.Concat(tr.errors, tr.surplus()) {
				t.Errorf("%s: %s", tr.defect.Name, problem)
			}
		}) {
			proven.add(t, tr.defect.Name)
		}
	})
}

// familiesFor selects the families of a quick run that a defect can disturb: in the versions that
// it declares, the sweeps of invalid input if it is about a reaction to that, and else the others.
func (p prover) familiesFor(d core.Defect) (ids []string) {
	disturbs := func(c shard.Check) bool {
		return slices.ContainsFunc(d.Breaks, func(key string) bool {
			st, _ := normative.Lookup(key)
			return st.Version == c.Version && (st.Basis != "") == strings.Contains(c.ID, "/sweep/invalid-")
		})
	}
	for _, c := range p.all {
		if c.Family && !c.Timing && !c.Disruptive && !c.Serial && !c.Deep && disturbs(c) {
			ids = append(ids, c.ID)
		}
	}
	return ids
}
