package proof

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// What $share means in MQTT 3.1.1 is observed, and what MQTT 5.0 settles is no freedom
// there that a policy has. These observations are seen to change under defects.
var observedUnderDefects = []struct {
	defects []string // that do not get in each other's way
	seen    map[string]string
}{
	{[]string{"share-name-ignored", "share-not-beside-plain", "share-counts-twice", "share-qos2-redelivered", "share-leading-slash-lost", "dollar-shared-matched"}, map[string]string{
		"identity":      "groups of different names do not get a copy each",
		"plain":         "a client with a shared and a non-shared subscription gets each message once",
		"resubscribe":   "a member that subscribed twice is still a member after UNSUBSCRIBE",
		"qos2-begun":    "a QoS 2 delivery in flight goes to another member when the Session ends",
		"leading-slash": "$share/g//t matches t",
		"root-wildcard": "$share/g/+/t matches $x/t",
	}},
	{[]string{"share-name-case-blind", "share-once-per-client", "share-survives-members"}, map[string]string{
		"case":    "groups whose names differ in case do not get a copy each",
		"several": "a client alone in two groups gets each message once",
		"last":    "queued messages survive the last member",
	}},
	{[]string{"share-filter-ignored", "share-remembers-session", "share-takes-from-plain"}, map[string]string{
		"filters":         "groups of one name with different filters do not get a copy each",
		"leaving":         "some messages are lost when a member's Session ends",
		"plain-elsewhere": "a non-shared subscriber that joins later competes with the group for messages",
	}},
}

func TestALateKeepAliveTimeoutIsObserved(t *testing.T) {
	for _, tc := range []struct {
		broker broker
		want   string
	}{
		{broker{}, "prompt"},
		{broker{policies: map[string]string{"keep-alive-slack": "2"}}, "prompt"},
		{broker{defects: []string{"keep-alive-late"}}, "late"},
	} {
		result := tc.broker.judge(t, runner.Config{Select: []string{"v311/3.1.2/keep-alive-lateness"}})

		isLateness := func(o reports.Observation) bool { return o.Key == "v311/3.1.2.10-keep-alive-lateness" }
		if i := slices.IndexFunc(result.Observations, isLateness); i < 0 || result.Observations[i].Choice != tc.want {
			t.Errorf("%+v: the observations are %+v, want the choice %s", tc.broker, result.Observations, tc.want)
		}
	}
}

func TestObservationsChangeUnderDefects_Integration(t *testing.T) {
	tier.Integration(t)
	for _, tc := range observedUnderDefects {
		t.Run(tc.defects[0], func(t *testing.T) {
			result := broker{defects: tc.defects}.judge(t, runner.Config{Select: []string{"v311/4.7.2-dollar-other-use"}})
			for _, name := range sortedKeys(tc.seen) {
				want := reports.Observation{Key: "v311/4.7.2-share-" + name, Value: "shared subscriptions: " + tc.seen[name]}
				if !slices.ContainsFunc(result.Observations, func(o reports.Observation) bool { return o.Key == want.Key && o.Value == want.Value }) {
					t.Errorf("want %v under %q, in %v", want, tc.defects, result.Observations)
				}
			}
		})
	}
}
