package proof

import (
	"cmp"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/embedded"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// everydayPolicies is the run that `go test` has without MQTTCHECK_POLICIES. It sets
// 28 policies at once.
const everydayPolicies = "^covering-02$"

// TestPoliciesAreNoFailure holds that the suite fails no broker for what the
// specification permits. Each value of each policy is tried on a broker of which the suite
// knows only the address (but see ofUsers), and an observation that belongs to the policy
// has to report it. Some further runs have a value of each policy about deliveries, so that
// every two values meet.
//
// MQTTCHECK_POLICIES is all, a share i/n, or a regular expression for NAME=VALUE, default,
// data or covering-NUMBER.
func TestPoliciesAreNoFailure(t *testing.T) {
	t.Parallel()
	var wanted func(name string) bool
	if asked := cmp.Or(os.Getenv("MQTTCHECK_POLICIES"), everydayPolicies); asked == "all" || strings.Contains(asked, "/") {
		wanted = shareOf(t, asked)
	} else {
		wanted = regexp.MustCompile(asked).MatchString
	}
	tried := 0
	try := func(name string, policies map[string]string) {
		if wanted(name) {
			tried++
			t.Run(name, func(t *testing.T) { soundUnder(t, name, policies) })
		}
	}
	try(defaults, nil)
	try(withData, nil)
	for _, info := range core.Policies() {
		for _, value := range info.Values[1:] {
			try(info.Name+"="+value, map[string]string{info.Name: value})
		}
	}
	try(together, map[string]string{"welcome": "later", "overtaking": "freely"})
	for i, policies := range covering(t) {
		try(fmt.Sprintf("covering-%02d", i+1), policies)
	}
	if tried == 0 {
		t.Error("MQTTCHECK_POLICIES names no run")
	}
}

// together names the run where a retained message may be ahead of itself: what a
// subscription gets of it because it was there may come behind what it gets because
// it is new.
const together = "welcome=later,overtaking=freely"

// The runs on a broker without policies: in memory, and with a store.
const (
	defaults = "default"
	withData = "data"
)

// soundUnder runs the suite on a broker with the policies given: nothing fails, and
// what is observed is what was set.
func soundUnder(t *testing.T, name string, policies map[string]string) {
	t.Helper()
	result := soundRun(t, underPolicies(t, name, policies), policies)
	problems := unreported(result, name)
	if name == defaults {
		problems = append(problems, misreported(result)...)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
	if t.Failed() && len(policies) > 1 {
		t.Logf("policies: %v", policies)
	}
}

// soundRun runs the suite on a broker that violates nothing, and demands that nothing is
// held against it. A check that is inconclusive gets a second run, without the others.
func soundRun(t *testing.T, c runner.Config, policies map[string]string) reports.Result {
	t.Helper()
	result := judge(t, c)
	problems := accusations(result, policies)
	if c.Select = inconclusive(result); len(c.Select) > 0 {
		t.Logf("run again, since they were inconclusive: %q", c.Select)
		again := judge(t, c)
		problems = append(problems, accusations(again, policies)...)
		for _, id := range inconclusive(again) {
			problems = append(problems, id+" is inconclusive twice")
		}
	}
	if result.Run.Partial {
		problems = append(problems, "the run ended early: "+result.Run.PartialReason)
	}
	for _, left := range result.Leftovers {
		problems = append(problems, fmt.Sprintf("reported as left on the broker: %+v", left))
	}
	for _, problem := range problems {
		t.Error(problem)
	}
	return result
}

// ofUsers are the policies that show, or show more, where users are known: they are tried
// on the embedded broker, which has all variants.
var ofUsers = []string{"denied-publish", "denied-subscribe", "denied-unsubscribe", "share-strangers", "suback-refusal"}

// underPolicies starts a broker with the policies, and returns a run on it.
func underPolicies(t *testing.T, name string, policies map[string]string) (c runner.Config) {
	t.Helper()
	if policy, _, _ := strings.Cut(name, "="); slices.Contains(ofUsers, policy) {
		fleet, err := embedded.Start(&c, nil, policies)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = fleet.Close() })
		return c
	}
	o := reference.Options{Listen: []string{"mqtt://127.0.0.1:0", "ws://127.0.0.1:0"}, Policies: policies}
	if name == withData {
		o.Data = t.TempDir()
	}
	broker := brokertest.Reference(t, o)
	return runner.Config{URL: broker.URL(), Also: broker.URLs()[1:], Exclusive: true}
}

// accusations lists what the result holds against a broker that violates nothing. A
// warning may be about a SHOULD, or about what a lenient broker does not validate.
func accusations(result reports.Result, policies map[string]string) []string {
	var problems, unchecked []string
	if policies["rigor"] == "lenient" {
		for _, d := range core.Omissions() {
			unchecked = append(unchecked, d.Breaks...)
		}
	}
	for _, st := range result.Statements {
		known, _ := normative.Lookup(st.ID)
		should := known.Keyword == "SHOULD" || slices.Contains(unchecked, st.ID)
		for _, c := range st.Checks {
			bad := c.Verdict == reports.Fail || c.Verdict == reports.Error
			if c.Elsewhere || !bad && (c.Verdict != reports.Warn || should) {
				continue
			}
			problems = append(problems, fmt.Sprintf("%s %s: %s\n\t%s\n\texpected %s\n\tobserved %s", c.Verdict, st.ID, c.ID, c.Reason, c.Expected, c.Observed))
		}
	}
	return problems
}
