package proof

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// onlyQoS0 are the policies of a broker that delivers at QoS 0 in both versions.
const onlyQoS0 = "maximum-qos=0,granted-qos-311=0"

func atQoS0(defects ...string) broker {
	return broker{defects: defects, policies: settingsOf(onlyQoS0), setUp: setUp{plain: true}}
}

func declaredBy(defects ...string) (keys []string) {
	for _, d := range core.Defects() {
		if slices.Contains(defects, d.Name) {
			keys = append(keys, d.Breaks...)
		}
	}
	return keys
}

func demandFailures(t *testing.T, result reports.Result, keys []string) {
	t.Helper()
	verdicts := map[string]reports.Verdict{}
	for _, st := range result.Statements {
		verdicts[st.ID] = st.Verdict
	}
	for _, key := range keys {
		want := reports.Fail
		if key == "v5/3.1.3.2.2-no-will-on-takeover-with-delay" { // its check only warns, at any QoS
			want = reports.Warn
		}
		named := slices.ContainsFunc(result.Findings, func(f reports.Finding) bool { return slices.Contains(f.Statements, key) })
		if verdicts[key] != want || !named {
			t.Errorf("%s is %q, and in a finding: %v", key, verdicts[key], named)
		}
	}
}

func TestDefectsAreFoundAtQoS0_Integration(t *testing.T) {
	tier.Integration(t)
	for _, name := range []string{
		"will-after-disconnect", "will-never-retained", "will-delay-ignored", "will-despite-return", "session-never-expires",
		"no-local-lost-on-resume", "no-local-not-replaced", "retain-handling-1-always", "identifiers-missing",
		"retained-plus-matches-parent", "plus-many-levels", "alias-never-changed", "aliases-carried-over",
		"content-type-lower-case", "user-properties-sorted",
	} {
		t.Run(name, func(t *testing.T) {
			keys := declaredBy(name)
			demandFailures(t, atQoS0(name).judge(t, runner.Config{Select: keys}), keys)
		})
	}
}

func TestAnUnfinishedBrokerIsJudgedAtQoS0_Integration(t *testing.T) {
	tier.Integration(t)
	b := atQoS0("identifiers-missing", "no-local-ignored", "retain-as-published-ignored", "retain-handling-ignored",
		"session-never-expires", "will-delay-ignored")

	result := b.judge(t, runner.Config{Versions: []string{"v5"}})

	if result.Run.Partial {
		t.Errorf("the run ended early: %s", result.Run.PartialReason)
	}
	demandFailures(t, result, []string{
		"v5/MQTT-3.3.4-3", "v5/MQTT-3.8.3-3", "v5/MQTT-3.3.1-13", "v5/MQTT-3.3.1-10", "v5/MQTT-3.3.1-11",
		"v5/MQTT-4.1.0-2", "v5/MQTT-3.1.3-9",
	})
}

func TestPoliciesAreNoFailureAtQoS0_Integration(t *testing.T) {
	tier.Integration(t)
	allowed := map[string]allowance{
		onlyQoS0: {},
		onlyQoS0 + ",retain-qos0=drop,qos0-offline=keep,share-qos0-sent=repeated": {},
		onlyQoS0 + ",qos0-while-blocked=hold," + together:                         {},
		onlyQoS0 + ",qos0-pace=slow":                                              {finding: "late-qos0", blocked: 50}, // they wait for many such messages
		"granted-qos-5=0,granted-qos-311=0":                                       {},
		// The set-up of four checks counts copies.
		"granted-qos-5=0,granted-qos-311=0,downgraded-duplicates=yes,retain-qos0=drop": {blocked: 4},
	}
	names, c := sortedKeys(allowed), runner.Config{}
	if !*all {
		names, c.Depth = []string{onlyQoS0}, probe.DepthQuick
	}
	spread(t, names, func(t *testing.T, name string) string {
		soundRun(t, broker{policies: settingsOf(name), setUp: setUp{plain: true}}, c, allowed[name])
		return ""
	})
}
