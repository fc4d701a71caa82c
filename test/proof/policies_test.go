package proof

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// everydayPolicies is the run that `go test` has without -all. It sets 28 policies at once.
const everydayPolicies = "covering-02"

// This test holds that the suite fails no broker for what the
// specification permits. Each value of each policy is tried on a broker of which the suite
// knows only the address (but see ofUsers), and an observation that belongs to the policy
// has to report it. Some further runs have a value of each policy about deliveries, so that
// every two values meet.
//
// To save time, values of different policies meet the whole suite in groups. Each then meets
// alone the checks that did not pass there, and those that observe it. That misses a check
// that fails under one value and passes when another is added.
//
// A case is named NAME=VALUE, by the list of a group, default, data or covering-NUMBER.
func TestPoliciesAreNoFailure_Integration(t *testing.T) {
	tier.Integration(t)
	alone, grouped := slices.Concat(sortedKeys(allowances), []string{defaults, withData, together}), map[string][]string{}
	var plain []string
	for _, name := range policyValues() {
		switch _, special := allowances[name]; {
		case special:
		case needsUsers(name):
			alone = append(alone, name)
		default:
			plain = append(plain, name)
		}
	}
	for _, group := range groups(plain) {
		grouped[strings.Join(group, ",")] = group
	}
	covered := map[string]map[string]string{}
	for i, policies := range covering(t) {
		covered[fmt.Sprintf("covering-%02d", i+1)] = policies
	}
	names := slices.Concat(sortedKeys(grouped), alone, sortedKeys(covered))
	if !*all {
		names = []string{everydayPolicies}
	}
	spread(t, names, func(t *testing.T, name string) string {
		switch {
		case grouped[name] != nil:
			soundTogether(t, grouped[name])
		case covered[name] != nil:
			soundUnder(t, name, covered[name], nil)
		default:
			soundUnder(t, name, settingsOf(name), nil)
		}
		return ""
	})
}

// This test holds the checks that need a store or nodes against each
// value of each policy, in groups.
func TestPoliciesAreNoFailureInSetUps_Integration(t *testing.T) {
	tier.Integration(t)
	c := runner.Config{Select: newProver(t).ids(func(c scheduler.Check) bool {
		return strings.HasSuffix(c.ID, "-across-nodes") || strings.HasSuffix(c.ID, "/journey/restart")
	})}
	var names, plain []string
	for _, name := range policyValues() {
		if may, special := allowances[name]; !special && !needsUsers(name) {
			plain = append(plain, name)
		} else if may.declined == "" && special {
			names = append(names, name)
		}
	}
	for _, group := range groups(plain) {
		names = append(names, strings.Join(group, ","))
	}
	if !*all {
		names = names[len(names)-1:]
	}
	spread(t, names, func(t *testing.T, name string) string {
		b := broker{policies: settingsOf(name), setUp: setUp{restarts: true, stores: true, cluster: true}}
		for _, problem := range accusations(b.judge(t, c), b.policies, allowances[name]) {
			t.Error(problem)
		}
		return ""
	})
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
	delayed  int    // at most so many warn that a packet was late, or came only in a second run
}

// allowances has the policies that change a whole run, each of which meets the suite alone.
var allowances = map[string]allowance{
	"resumption=paced":            {finding: "late-resume", blocked: 50}, // a long backlog takes minutes
	"empty-will=refused":          {},                                    // with refusals=close it is the defect empty-will-closes
	"qos0-pace=slow":              {finding: "late-qos0", blocked: 27},   // they wait for many such messages
	"throughput=1000":             {},
	"subscribe-timing=uneven":     {blocked: 10, delayed: 50}, // one request in 500 is late, and a run has tens of thousands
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
	result := soundUnder(t, name, settingsOf(name), nil)
	if len(group) == 1 || len(result.Statements) == 0 {
		return
	}
	open := newProver(t).existing(notPassed(result))
	for _, setting := range group {
		selectors := slices.Clone(open)
		for _, want := range observed[setting] {
			selectors = append(selectors, observers(t, want.key, result)...)
		}
		if len(selectors) > 0 {
			t.Run(setting, func(t *testing.T) { soundUnder(t, setting, settingsOf(setting), selectors) })
		}
	}
}

// notPassed returns the ids of the checks that did not come out as on a broker without policies.
func notPassed(result reports.Result) map[string]bool {
	ids := map[string]bool{}
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			if c.Verdict != reports.Pass && c.Verdict != reports.Info && c.Verdict != reports.Skip {
				ids[cmp.Or(c.SeenIn, c.ID)] = true
			}
		}
	}
	return ids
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
		if slices.Contains(c.Keys, key) {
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
	b := broker{policies: policies}
	if !needsUsers(name) {
		b.setUp = setUp{webSocket: true, stores: name == withData}
	}
	result := soundRun(t, b, runner.Config{Select: selectors}, allowances[name])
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
// held against it.
func soundRun(t *testing.T, b broker, c runner.Config, may allowance) reports.Result {
	t.Helper()
	result, err := b.attempt(t, c)
	if may.declined != "" || err != nil {
		if may.declined == "" || !errors.Is(err, runner.ErrNoBroker) || !strings.Contains(err.Error(), may.declined) {
			t.Errorf("the error of the run is %v, want %q", err, may.declined)
		}
		return result
	}
	problems := accusations(result, b.policies, may)
	if may.finding != "" && !slices.ContainsFunc(result.Findings, func(f reports.Finding) bool { return f.Kind == may.finding }) {
		problems = append(problems, "there is no finding "+may.finding)
	}
	if blocked := inconclusive(result); len(blocked) > may.blocked {
		problems = append(problems, fmt.Sprintf("%d checks are inconclusive, and at most %d may be: %q", len(blocked), may.blocked, blocked))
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

// accusations lists what the result holds against a broker that violates nothing. A
// warning may be about a SHOULD or about what a lenient broker does not validate. That a packet
// came late, or only in a second run, takes an allowance.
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
	var delays []string
	for _, st := range result.Statements {
		known, _ := normative.Lookup(st.ID)
		should := known.Keyword == "SHOULD" || slices.Contains(unchecked, st.ID)
		for _, c := range st.Checks {
			problem := fmt.Sprintf("%s %s: %s: %s", c.Verdict, st.ID, cmp.Or(c.SeenIn, c.ID), evidenceOf(c))
			switch {
			case c.Elsewhere:
			case intermittent(c) && slices.Contains(unchecked, st.ID): // a periodic sweep can fall either way
			case late(c), intermittent(c):
				delays = append(delays, problem)
			case c.Verdict == reports.Fail, c.Verdict == reports.Error, c.Verdict == reports.Warn && !should:
				problems = append(problems, problem)
			}
		}
	}
	if len(delays) > may.delayed {
		problems = append(problems, delays...)
	}
	return problems
}
