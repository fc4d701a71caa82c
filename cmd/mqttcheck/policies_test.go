package main

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// The suite is sound: it fails no broker for what the specification permits.
// Each freedom of the reference broker is tried with each of its values, as a
// broker that the suite knows nothing of, but for some [ofUsers].
//
// Where an observation belongs to a policy it reports the value that was set
// [observed]. Beside single values some runs have a value of each policy that is
// about deliveries, so that every two values meet [coveringRuns].
//
// A plain test run tries those values that change most of what the suite sees;
// MQTTCHECK_POLICIES=all tries every one, i/n a share of them, and a regular
// expression those that it matches: NAME=VALUE, default, or covering-NUMBER.

// everydayPolicies are tried in every test run, which has ten minutes for
// everything: those that change most of what is seen. .ci/run tries a third of all.
var everydayPolicies = regexp.MustCompile(`^(versions=5|maximum-qos=1|retain=no|overlap=each|window=1|covering-02)$`)

// policyRunTime is what one run under a policy may take.
const policyRunTime = 45 * time.Second

func TestPoliciesAreNoFailure(t *testing.T) {
	if testing.Short() {
		t.Skip("it runs the suite many times: leave -short out")
	}
	t.Setenv("MQTTCHECK_URL", "")
	wanted, mine := everydayPolicies, shareOf(t, "")
	switch asked := os.Getenv("MQTTCHECK_POLICIES"); {
	case asked == "":
	case asked == "all", strings.Contains(asked, "/"):
		wanted = regexp.MustCompile(".")
		mine = shareOf(t, asked)
	default:
		wanted = regexp.MustCompile(asked)
	}
	at := 0
	try := func(name string, policies map[string]string) {
		if at++; mine(at) && wanted.MatchString(name) {
			t.Run(name, func(t *testing.T) { soundUnder(t, name, policies) })
		}
	}
	try(defaults, nil)
	for _, info := range core.Policies() {
		for _, value := range info.Values[1:] {
			try(info.Name+"="+value, map[string]string{info.Name: value})
		}
	}
	try(together, map[string]string{"welcome": "later", "overtaking": "freely"})
	for i, policies := range covering(t) {
		try(fmt.Sprintf("covering-%02d", i+1), policies)
	}
}

// together names the run where a retained message may be ahead of itself: what a
// subscription gets of it because it was there may come behind what it gets because
// it is new.
const together = "welcome=later,overtaking=freely"

// defaults names the run on a broker without policies.
const defaults = "default"

// soundUnder runs the suite on a broker with the policies given: nothing fails,
// nothing is left undecided, what is warned of is a SHOULD, and what is observed
// is what was set.
func soundUnder(t *testing.T, name string, policies map[string]string) {
	t.Helper()
	on, stop := underPolicies(t, name, policies)
	defer stop()

	start := time.Now()
	code, result, _ := judged(t, on)
	took := time.Since(start)
	problems := append(unsound(result, policies), unreported(result, name)...)
	if open := undecided(result); code == exitUnsure && len(open) > 0 {
		// The machine may have been too busy: they are judged once more, without the rest.
		t.Logf("judged again, since the first run ended so: %q", problems)
		var again reports.Result
		code, again, _ = judged(t, append(slices.Clone(on), open...))
		problems = slices.DeleteFunc(problems, func(p string) bool { return strings.HasPrefix(p, string(reports.Inconclusive)+" ") })
		problems = append(problems, unsound(again, policies)...)
	}
	if code != exitOK {
		t.Errorf("exit %d, want 0", code)
	}
	if took > policyRunTime {
		t.Errorf("the run takes %s, more than %s", took, policyRunTime)
	}
	if name == defaults {
		problems = append(problems, misreported(result)...)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
	if len(policies) > 1 {
		t.Logf("policies: %v", policies)
	}
	t.Logf("%s: %s", took.Round(time.Millisecond), verdictCounts(result))
}

// ofUsers are the policies that show, or show more, where users are known: they are tried
// on the embedded broker, which has all variants.
var ofUsers = []string{"denied-publish", "denied-subscribe", "denied-unsubscribe", "share-strangers", "suback-refusal"}

// underPolicies returns the arguments of a run on a broker with the policies, and how to
// stop it.
func underPolicies(t *testing.T, name string, policies map[string]string) (args []string, stop func()) {
	t.Helper()
	if policy, _, _ := strings.Cut(name, "="); slices.Contains(ofUsers, policy) {
		return []string{"--policy", name}, func() {}
	}
	broker, err := reference.Start(reference.Options{Listen: []string{"mqtt://127.0.0.1:0", "ws://127.0.0.1:0"}, Policies: policies})
	if err != nil {
		t.Fatal(err)
	}
	return []string{broker.URL(), "--also", broker.URLs()[1]}, func() { _ = broker.Close() }
}

// unsound lists what the result holds against a broker that breaks nothing. What a
// lenient one does not check is warned of.
func unsound(result reports.Result, policies map[string]string) []string {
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
			bad := slices.Contains([]reports.Verdict{reports.Fail, reports.Error, reports.Inconclusive}, c.Verdict)
			if c.Elsewhere || !bad && (c.Verdict != reports.Warn || should) {
				continue
			}
			problems = append(problems, fmt.Sprintf("%s %s: %s\n\t%s\n\texpected %s\n\tobserved %s", c.Verdict, st.ID, c.Name, c.Reason, c.Expected, c.Observed))
		}
	}
	return problems
}

// undecided lists the statements with a check that is inconclusive, if nothing is worse.
func undecided(result reports.Result) []string {
	var ids []string
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			switch {
			case c.Elsewhere:
			case c.Verdict == reports.Error:
				return nil
			case c.Verdict == reports.Inconclusive && !slices.Contains(ids, st.ID):
				ids = append(ids, st.ID)
			}
		}
	}
	return ids
}

// verdictCounts tells how many statements have which verdict.
func verdictCounts(result reports.Result) string {
	counts := map[reports.Verdict]int{}
	for _, st := range result.Statements {
		counts[st.Verdict]++
	}
	return tally(counts)
}
