package proof

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// failures returns the failed checks of a result, each with its statement.
func failures(r reports.Result) (list []string) {
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if c.Verdict == reports.Fail {
				list = append(list, s.ID+" "+c.ID)
			}
		}
	}
	return list
}

func TestALongLinkChangesNoScenarioAndNoFailure_Integration(t *testing.T) {
	tier.Integration(t)
	over := func(roundTrip time.Duration) reports.Result {
		b := broker{defects: []string{"unsubscribe-first-only", "no-local-ignored"}, setUp: setUp{roundTrip: roundTrip}}
		return b.judge(t, runner.Config{Select: []string{"v5/journey/live"}})
	}

	near, far := over(time.Millisecond), over(300*time.Millisecond)

	if n := near.Run.Scenarios; n != far.Run.Scenarios || n.Blocked == 0 || n.Unplayed > 0 {
		t.Errorf("the scenarios are %+v nearby, and %+v far away", n, far.Run.Scenarios)
	}
	if len(failures(near)) == 0 || !slices.Equal(failures(near), failures(far)) {
		t.Errorf("the failures are %q nearby, and %q far away", failures(near), failures(far))
	}
}

func TestARunThatLeavesScenariosIsPartial_Integration(t *testing.T) {
	tier.Integration(t)
	far := broker{setUp: setUp{roundTrip: 300 * time.Millisecond}}

	r := far.judge(t, runner.Config{Select: []string{"v5/journey/live"}, MaxTime: time.Minute})

	if n := r.Run.Scenarios; n.Played == 0 || n.Unplayed == 0 || r.Run.PartialReason != scheduler.StopTimeUp || r.Run.ExitCode != 4 {
		t.Errorf("scenarios %+v, ended by %q, exit code %d", n, r.Run.PartialReason, r.Run.ExitCode)
	}
}

func TestAWrongFlagDoesNotStopAFamily(t *testing.T) {
	const hidden = "v5/journey/queued/relatives-unsubscribed"
	b := broker{defects: []string{"session-present-always", "unsubscribe-first-only"}}
	for _, selector := range []string{"v5/journey/queued", hidden} {
		got := failures(b.judge(t, quick([]string{selector})))

		if !slices.ContainsFunc(got, func(f string) bool { return strings.HasSuffix(f, hidden) && !strings.Contains(f, "3.2.2") }) {
			t.Errorf("%s does not show the fault of UNSUBSCRIBE: %q", selector, got)
		}
		if selector != hidden && !slices.Contains(got, "v5/MQTT-3.2.2-3 v5/journey/queued/plain") {
			t.Errorf("%s does not show the wrong flag: %q", selector, got)
		}
	}
}

func TestFailFastEndsAtTheFirstNewFailure(t *testing.T) {
	for _, defect := range []string{"dup-forwarded", "early-ping-unanswered"} { // a packet proves the one, and a second run the other
		b, progress := broker{defects: []string{defect}}, new(strings.Builder)
		whole := quick([]string{"v5/3.12", "v5/3.3.1.1", "v5/sequence/wills"})
		fast := whole
		fast.FailFast, fast.Progress = true, progress

		r := b.judge(t, fast)

		if r.Run.PartialReason != scheduler.StopFailFast || r.Run.ExitCode != 1 || r.Run.Scenarios.Played > 0 {
			t.Fatalf("%s: ended by %q with exit code %d after %d scenarios", defect, r.Run.PartialReason, r.Run.ExitCode, r.Run.Scenarios.Played)
		}
		if strings.Count(progress.String(), "found: "+r.Findings[0].Title) != 1 {
			t.Errorf("%s: the progress does not name %q once:\n%s", defect, r.Findings[0].Title, progress)
		}

		fast.Baseline = filepath.Join(t.TempDir(), "baseline")
		whole.Reports.Baseline = fast.Baseline
		b.judge(t, whole)
		if r = b.judge(t, fast); r.Run.Partial || r.Run.ExitCode != 0 {
			t.Errorf("%s: with its baseline the run is ended by %q with exit code %d", defect, r.Run.PartialReason, r.Run.ExitCode)
		}
	}
}
