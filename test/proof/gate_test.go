package proof

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// changes describes the changes of a kind since the baseline of a run, or all of them.
func changes(result reports.Result, kind string) (list []string) {
	if result.Baseline == nil || result.Baseline.Gate == nil {
		return nil
	}
	for _, c := range result.Baseline.Gate.Changes {
		if kind == "" || c.Kind == kind {
			list = append(list, fmt.Sprintf("%s %s: was %s, now %s", c.Kind, strings.Join(c.Cases, " "), c.Was, c.Now))
		}
	}
	return list
}

func named(t *testing.T, names ...string) broker {
	var defects []core.Defect
	for _, name := range names {
		defects = append(defects, lookup(t, name))
	}
	return withDefects(defects...)
}

// recorded writes the baseline of a broker, and returns the configuration of a run against it.
func recorded(t *testing.T, b broker, c runner.Config) runner.Config {
	t.Helper()
	file := filepath.Join(t.TempDir(), "known.txt")
	writing := c
	writing.Reports.Baseline = file
	b.judge(t, writing)
	c.Baseline = file
	return c
}

// Each row has the kind of a bug that a real broker has had, and that a list of failures does not notice.
func TestARegressionFailsTheGate_Integration(t *testing.T) {
	tier.Integration(t)
	for _, tc := range []struct{ name, known, added, selectors, want string }{
		{"a loss beside a known loss", "beyond-window-lost", "inbound-window-of-one", "v311/sequence/qos2-in", "lost-message"},
		{"a refusal within the window", "", "inbound-window-of-one", "v5/4.9", "false-quota-exceeded"},
		{"another encoding", "short-will-request-ignored", "disconnect-with-will-ignored", "v5/3.14.2/will-published", "0x04-with-property-length"},
		{"a share without a filter", "share-of-empty-filter-granted", "share-filter-malformed-granted", "v5/MQTT-4.8.2-2", "now warning"},
		{"No Local on a share", "", "shared-no-local-accepted", "v5/MQTT-3.8.3-4", "now warning"},
		{"a wildcard in a Response Topic", "", "response-topic-wildcard-accepted", "v5/MQTT-3.3.2-14", "now warning"},
		{"no DISCONNECT on a take-over", "", "takeover-without-disconnect", "v5/MQTT-3.1.4-3", "now warning"},
		{"a restart loses Sessions", "", "restart-ends-lasting-sessions", "v311/journey/restart", "now unsupported"},
		{"a transient Session survives a kill", "", "restart-keeps-transient-sessions", "v5/journey/kill", `now "damaged"`},
		{"a loss that looks like a limit", "", "offline-queue-of-16", "v311/3.12", `now "16" (queued-messages)`},
		{"a worse fault in one check", "auth-refusal-stays-open", "-auth-failure-accepted", "v5/4.12", "now failing v5/MQTT-4.12.0-4"},
		{"another fault in one check", "denied-publish-unanswered", "-denied-publish-delivered", "v311/MQTT-3.3.5-2", "now failing"},
		{"a second fault of a window", "quota-by-pubrec", "receive-maximum-carried-over", "v5/journey/in-flight", "v5/MQTT-3.3.4-9"},
		{"a second fault of UNSUBSCRIBE", "unsubscribe-undone-by-resume", "replaced-survives-removal", "v5/sequence/subscriptions", "now failing"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			known := strings.Fields(tc.known)
			later := append(slices.Clone(known), tc.added)
			if instead, replaces := strings.CutPrefix(tc.added, "-"); replaces {
				later = []string{instead}
			}
			before, after := named(t, known...), named(t, later...)
			before.setUp = after.setUp
			c := recorded(t, before, runner.Config{Select: strings.Fields(tc.selectors)})

			if same := before.judge(t, c); same.ExitCode() != 0 || len(changes(same, "")) > 0 {
				t.Errorf("the unchanged broker gives exit code %d and %q", same.ExitCode(), changes(same, ""))
			}
			result := after.judge(t, c)

			regressions := changes(result, "regression")
			if result.ExitCode() != 1 || !strings.Contains(strings.Join(regressions, "\n"), tc.want) {
				t.Errorf("got exit code %d and %q, want a regression with %q", result.ExitCode(), changes(result, ""), tc.want)
			}
		})
	}
}

func TestAFixIsListedAndThenGuarded(t *testing.T) {
	faulty, healthy := named(t, "dup-forwarded"), broker{}
	c := recorded(t, faulty, quick([]string{"v5/3.3.1/dup-first-delivery", "v5/journey/live/dup"}))
	updating := c
	updating.Reports.Baseline = c.Baseline
	first := contents(t, c.Baseline)

	faulty.judge(t, updating)
	if again := contents(t, c.Baseline); again != first {
		t.Errorf("the same broker changes the baseline from\n%s\nto\n%s", first, again)
	}

	fixed := healthy.judge(t, updating)
	if list := strings.Join(changes(fixed, "fixed"), "\n"); fixed.ExitCode() != 0 || !strings.Contains(list, "v5/journey/live/dup") {
		t.Errorf("the fixed broker gives exit code %d and %q", fixed.ExitCode(), changes(fixed, ""))
	}
	if text := contents(t, c.Baseline); strings.Contains(text, "\nknown ") {
		t.Errorf("the update keeps a fixed fault:\n%s", text)
	}

	if back := faulty.judge(t, c); back.ExitCode() != 1 {
		t.Errorf("the fault returns with exit code %d", back.ExitCode())
	}
}

func contents(t *testing.T, path string) string {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(data)
}

func TestANewRaceFailsOnlyAStrictRun(t *testing.T) {
	c := recorded(t, broker{}, quick([]string{"v5/3.10", "v5/3.11"}))
	racy := named(t, "unsuback-code-race")
	for strict, want := range map[bool]int{false: 0, true: 1} {
		c.Strict = strict
		result := racy.judge(t, c)
		if result.ExitCode() != want || len(changes(result, "flaky")) == 0 || len(changes(result, "regression")) > 0 {
			t.Errorf("strict %v: got exit code %d and %q", strict, result.ExitCode(), changes(result, ""))
		}
	}
}

func TestAKnownCrashPassesAndANewOneDoesNot_Integration(t *testing.T) {
	tier.Integration(t)
	for _, restarts := range []bool{true, false} {
		crashing := named(t, "huge-filter-kills-later")
		crashing.setUp = setUp{plain: true, restarts: restarts}
		healthy := broker{setUp: crashing.setUp}
		selection := runner.Config{Select: []string{"v5/3.12", "v5/4.7.3/deepest-topic-isolation"}}

		known := crashing.judge(t, recorded(t, crashing, selection))
		if known.ExitCode() != 0 || !slices.ContainsFunc(known.Findings, func(f reports.Finding) bool { return f.Kind == "died" && f.Known }) {
			t.Errorf("restarts %v: the known crash gives exit code %d and %q", restarts, known.ExitCode(), changes(known, ""))
		}
		fresh := crashing.judge(t, recorded(t, healthy, selection))
		if fresh.ExitCode() != 3 || len(changes(fresh, "regression")) == 0 {
			t.Errorf("restarts %v: the new crash gives exit code %d and %q", restarts, fresh.ExitCode(), changes(fresh, ""))
		}
	}
}

// The scenario with the known fault is no part of a quick run, so the update has to play it.
func TestAnUpdatePlaysAKnownScenarioThatItsFamilyLeavesOut_Integration(t *testing.T) {
	tier.Integration(t)
	family := []string{"v5/sweep/invalid-strings"}
	c := quick(family)
	c.Reports.Baseline = recorded(t, named(t, "unsubscribe-nul-accepted"), runner.Config{Select: family}).Baseline
	before := contents(t, c.Reports.Baseline)

	broker{}.judge(t, c)

	if after := contents(t, c.Reports.Baseline); !strings.Contains(before, "\nknown ") || strings.Contains(after, "\nknown ") {
		t.Errorf("the update changes\n%s\ninto\n%s", before, after)
	}
}

func TestANewDelayIsARegression(t *testing.T) {
	c := recorded(t, broker{}, runner.Config{Select: []string{"v5/3.12.4"}})

	result := broker{policies: settingsOf("qos0-pace=slow")}.judge(t, c)

	if list := strings.Join(changes(result, "regression"), "\n"); result.ExitCode() != 1 || !strings.Contains(list, "late-qos0") {
		t.Errorf("got exit code %d and %q", result.ExitCode(), list)
	}
}
