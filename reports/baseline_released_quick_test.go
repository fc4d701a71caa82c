package reports

import (
	"strings"
	"testing"
)

func TestAListOfFailuresAcceptsOnlyTheCasesThatQuickRunsHaveGained(t *testing.T) {
	const (
		formerCheck    = "v5/3.12.4/pingresp"
		addedCheck     = "v5/3.3.2/expired-keeps-order"
		formerScenario = "v5/journey/backlog/plain"
		addedScenario  = "v5/sweep/unusual-input/cycle.refused-qos2"
		timedScenario  = "v5/journey/message-expiry/last-second"
	)
	for _, tc := range []struct {
		depth, selector, fails string
		exit                   int
	}{
		{"quick", "", formerCheck, 1},
		{"quick", "", formerScenario + " lost", 1},
		{"quick", "", "v5/profile/retain", 1},
		{"quick", "", "v5/all/history lost", 1},
		{"quick", "", addedCheck, 0},
		{"quick", "", addedScenario + " lost", 0},
		{"quick", "v5", addedCheck, 0},
		{"quick", "v5/3.3.2", addedCheck, 0},
		{"quick", "v5/sweep", addedScenario + " lost", 0},
		{"quick", addedCheck, addedCheck, 1},
		{"quick", addedScenario, addedScenario + " lost", 1},
		{"quick", "v5/journey", timedScenario + " lost", 1},
		{"default", "", addedCheck, 1},
		{"default", "", addedScenario + " lost", 1},
	} {
		r := failuresOf(tc.fails)
		r.Run.Depth = tc.depth
		r.Run.Selectors = strings.Fields(tc.selector)

		got := heldAgainst(t, r, "fail "+keyA+" only v5/3.3/other\n").ExitCode()

		if got != tc.exit {
			t.Errorf("--depth %s %s, with a failure of %s: exit code %d, want %d", tc.depth, tc.selector, tc.fails, got, tc.exit)
		}
	}
}
