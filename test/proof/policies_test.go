package proof

import (
	"cmp"
	"errors"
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
// To save time, values of different policies meet the whole suite in groups. Each then meets
// alone the checks that did not pass there, and those that observe it. That misses a check
// that fails under one value and passes when another is added.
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
	var runs []func()
	alone := func(name string, policies map[string]string) {
		if wanted(name) {
			runs = append(runs, func() { t.Run(name, func(t *testing.T) { soundUnder(t, name, policies, nil) }) })
		}
	}
	for _, name := range slices.Concat(sortedKeys(allowances), []string{defaults, withData, together}) {
		alone(name, settingsOf(name))
	}
	var plain []string
	for _, name := range policyValues() {
		_, special := allowances[name]
		switch {
		case special:
		case needsUsers(name):
			alone(name, settingsOf(name))
		case wanted(name):
			plain = append(plain, name)
		}
	}
	for _, group := range groups(plain) {
		runs = append(runs, func() { soundTogether(t, group) })
	}
	for i, policies := range covering(t) {
		alone(fmt.Sprintf("covering-%02d", i+1), policies)
	}
	if len(runs) == 0 {
		t.Error("MQTTCHECK_POLICIES names no run")
	}
	inParallel(len(runs), int(largeRuns.most), func(i int) { runs[i]() })
}

// policyValues lists each value but the default of each policy, as NAME=VALUE.
func policyValues() (list []string) {
	for _, info := range core.CurrentPolicies() {
		for _, value := range info.Values[1:] {
			list = append(list, info.Name+"="+value)
		}
	}
	return list
}

// settingsOf reads NAME=VALUE,NAME=VALUE.
func settingsOf(list string) map[string]string {
	policies := map[string]string{}
	for setting := range strings.SplitSeq(list, ",") {
		if name, value, ok := strings.Cut(setting, "="); ok {
			policies[name] = value
		}
	}
	return policies
}

// allowance is what a run may come to, short of a failure, on a broker that violates nothing.
type allowance struct {
	declined string // the suite does not run, and its error has these words
	finding  string // the result has a finding of this kind
	blocked  int    // at most so many checks stay inconclusive
}

// allowances has the policies that change a whole run, each of which meets the suite alone.
var allowances = map[string]allowance{
	"resumption=paced":            {finding: "late-resume", blocked: 50}, // a long backlog takes minutes
	"empty-will=refused":          {},                                    // with refusals=close it is the defect empty-will-closes
	"qos0-pace=slow":              {finding: "late-qos0", blocked: 27},   // they wait for many such messages
	"throughput=1000":             {},
	"subscribe-timing=uneven":     {blocked: 3}, // one request in 500 is late, also in the second run
	"closes=delayed":              {},
	"limits=narrow":               {},
	"connections=100":             {},
	"connections=100,full-code=5": {},
	"reconnects=once-a-second":    {},
	"retained-topics=16":          {},
	"topic-access=bench":          {declined: "access"},
	"topic-access=mqttcheck":      {blocked: 2}, // their topics begin with U+FEFF
	"versions=3.1.1":              {},
	"versions=5":                  {},
	"server-reference=connect":    {},
	"maximum-qos=0":               {},
	"maximum-qos=1":               {},
	"granted-qos-311=0":           {},
	"granted-qos-5=0":             {},
	"retain=no":                   {},
	"shared=no":                   {},
	"wildcards=no":                {},
	"validation=lenient":          {},
}

// disputed are the statements that a value may be warned of, since opinions on it differ.
var disputed = map[string][]string{
	"disconnects=never":         {"v5/MQTT-3.1.4-3"},
	"session-sweep=10":          {"v5/MQTT-4.1.0-2", "v5/3.2.2.3.2-session-expiry-override"},
	"expired-retained-311=sent": {"v5/3.3.1.3-retained-message-expiry"},
}

// groupSize is how many values meet the whole suite together.
const groupSize = 8

// groups deals out settings in turn. Those of one policy are neighbours, and so come apart.
func groups(settings []string) [][]string {
	n, values := (len(settings)+groupSize-1)/groupSize, map[string]int{}
	for _, setting := range settings {
		name, _, _ := strings.Cut(setting, "=")
		values[name]++
		n = max(n, values[name])
	}
	list := make([][]string, n)
	for i, setting := range settings {
		list[i%n] = append(list[i%n], setting)
	}
	return list
}

func TestGroupsHaveEachValueOnce(t *testing.T) {
	var dealt []string
	for _, group := range groups(policyValues()) {
		if dealt = append(dealt, group...); len(settingsOf(strings.Join(group, ","))) != len(group) || len(group) > groupSize {
			t.Errorf("%q is too large, or has a policy twice", group)
		}
	}
	if !slices.Equal(slices.Sorted(slices.Values(dealt)), slices.Sorted(slices.Values(policyValues()))) {
		t.Errorf("the groups have %q", dealt)
	}
}

// soundTogether tries a group of values, and then each alone on what is left to show of it.
func soundTogether(t *testing.T, group []string) {
	name := strings.Join(group, ",")
	var result reports.Result
	t.Run(name, func(t *testing.T) { result = soundUnder(t, name, settingsOf(name), nil) })
	if len(group) == 1 {
		return
	}
	p := prover{all: allChecks(t)}
	open := p.selecting(p.uncleared(result, nil))
	inParallel(len(group), len(group), func(i int) {
		selectors := slices.Clone(open)
		for _, want := range observed[group[i]] {
			selectors = append(selectors, observers(t, want.key, result)...)
		}
		if len(selectors) > 0 || len(result.Statements) == 0 {
			t.Run(group[i], func(t *testing.T) { soundUnder(t, group[i], settingsOf(group[i]), selectors) })
		}
	})
}

// observers returns the checks that make an observation in a result, and those of the statement
// of that name. One that the group has kept from observing did not pass there.
func observers(t *testing.T, key string, result reports.Result) (ids []string) {
	for _, o := range result.Observations {
		if o.Key == key {
			ids = append(ids, o.CheckID)
		}
	}
	for _, c := range allChecks(t) {
		if slices.Contains(c.Keys, key) && len(result.Statements) > 0 {
			ids = append(ids, c.ID)
		}
	}
	return ids
}

// together names the run where a retained message may be ahead of itself: what a
// subscription gets of it because it was there may come behind what it gets because
// it is new.
const together = "retained-delivery=later,reordering=freely"

// The runs on a broker without policies: in memory, and with a store.
const (
	defaults = "default"
	withData = "data"
)

// soundUnder runs the suite on a broker with the policies given: nothing fails, and
// what is observed is what was set.
func soundUnder(t *testing.T, name string, policies map[string]string, selectors []string) reports.Result {
	t.Helper()
	defer admit(runner.Config{Select: selectors})()
	c := underPolicies(t, name, policies)
	if c.Select = selectors; len(selectors) > 0 {
		c.Procs = procsFor(selectors)
	}
	result := soundRun(t, c, policies, allowances[name])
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
	return result
}

// soundRun runs the suite on a broker that violates nothing, and demands that nothing is
// held against it. A check that is inconclusive gets a second run, without the others.
func soundRun(t *testing.T, c runner.Config, policies map[string]string, may allowance) reports.Result {
	t.Helper()
	result, err := attempt(t, c)
	if may.declined != "" || err != nil {
		if may.declined == "" || !errors.Is(err, runner.ErrNoBroker) || !strings.Contains(err.Error(), may.declined) {
			t.Errorf("the error of the run is %v, want %q", err, may.declined)
		}
		return result
	}
	problems := accusations(result, policies, may)
	if may.finding != "" && !slices.ContainsFunc(result.Findings, func(f reports.Finding) bool { return f.Kind == may.finding }) {
		problems = append(problems, "there is no finding "+may.finding)
	}
	if c.Select = inconclusive(result); len(c.Select) > may.blocked {
		t.Logf("run again, since they were inconclusive: %q", c.Select)
		again := judge(t, c)
		problems = append(problems, accusations(again, policies, may)...)
		if twice := inconclusive(again); len(twice) > may.blocked {
			problems = append(problems, fmt.Sprintf("inconclusive twice, and at most %d may be: %q", may.blocked, twice))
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
var ofUsers = []string{"denied-publish", "denied-subscribe", "denied-unsubscribe", "share-cross-user", "suback-refusal"}

func needsUsers(setting string) bool {
	policy, _, _ := strings.Cut(setting, "=")
	return slices.Contains(ofUsers, policy) && !strings.Contains(setting, ",")
}

// underPolicies starts a broker with the policies, and returns a run on it.
func underPolicies(t *testing.T, name string, policies map[string]string) (c runner.Config) {
	t.Helper()
	if needsUsers(name) {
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
// warning may be about a SHOULD, about what a lenient broker does not validate, or say that
// something came late or in a second run.
func accusations(result reports.Result, policies map[string]string, may allowance) []string {
	var problems []string
	for _, f := range result.Findings {
		if f.Kind != may.finding && f.Kind != reports.Violation {
			problems = append(problems, "finding: "+f.Title)
		}
	}
	var unchecked []string
	for name, value := range policies {
		unchecked = append(unchecked, disputed[name+"="+value]...)
	}
	if policies["validation"] == "lenient" {
		for _, d := range core.Omissions() {
			unchecked = append(unchecked, d.Breaks...)
		}
	}
	for _, st := range result.Statements {
		known, _ := normative.Lookup(st.ID)
		should := known.Keyword == "SHOULD" || slices.Contains(unchecked, st.ID)
		for _, c := range st.Checks {
			bad := c.Verdict == reports.Fail || c.Verdict == reports.Error
			if c.Elsewhere || !bad && (c.Verdict != reports.Warn || should || late(c) || intermittent(c)) {
				continue
			}
			problems = append(problems, fmt.Sprintf("%s %s: %s\n\t%s\n\texpected %s\n\tobserved %s", c.Verdict, st.ID, cmp.Or(c.SeenIn, c.ID), c.Reason, c.Expected, c.Observed))
		}
	}
	return problems
}
