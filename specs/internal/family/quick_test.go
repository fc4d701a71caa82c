package family_test

import (
	"os"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/catalog"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/internal/family"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// casesOf returns the ids of the checks and scenarios of a whole run.
func casesOf(t *testing.T, depth probe.Depth) map[string]bool {
	t.Helper()
	all, err := scheduler.Checks()
	if err != nil {
		t.Fatal(err)
	}
	checks, err := catalog.Selection{Versions: []string{"v311", "v5"}, Depth: depth}.Checks(all)
	if err != nil {
		t.Fatal(err)
	}
	cases := map[string]bool{}
	scenarios := family.ScenarioIDs(depth)
	for _, c := range checks {
		cases[c.ID] = true
		for _, id := range scenarios[c.ID] {
			if cases[id] {
				t.Errorf("a %s run has %s twice", depth, id)
			}
			cases[id] = true
		}
	}
	return cases
}

func TestADefaultRunHasEveryCaseOfAQuickRun(t *testing.T) {
	inDefault := casesOf(t, probe.DepthDefault)
	for id := range casesOf(t, probe.DepthQuick) {
		if !inDefault[id] {
			t.Errorf("only a quick run has %s", id)
		}
	}
}

// The kill matrix records only some of the scenarios that catch a defect, so a quick run catches more than this.
func TestAQuickRunCatchesMostDefectsOfTheKillMatrix(t *testing.T) {
	const least = 800
	matrix, err := os.ReadFile("../../../test/proof/testdata/kills.tsv")
	if err != nil {
		t.Fatal(err)
	}
	inQuick := casesOf(t, probe.DepthQuick)

	caught := map[string]bool{}
	for line := range strings.Lines(string(matrix)) {
		columns := strings.Split(strings.TrimSpace(line), "\t")
		defect, check, seenIn := columns[0], columns[2], columns[4]
		if inQuick[seenIn] || seenIn == "-" && inQuick[check] {
			caught[defect] = true
		}
	}

	t.Logf("%d checks and scenarios catch %d defects", len(inQuick), len(caught))
	if len(caught) < least {
		t.Errorf("a quick run has a recorded catch for %d defects, want at least %d", len(caught), least)
	}
}
