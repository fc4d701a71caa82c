package client_test

import (
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/testkit/hidden"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

var all = flag.Bool("all", false, "run the whole suite on each defect and policy of the reference client")

// sampled tells whether a quick test has the i-th of many cases.
func sampled(i int) bool { return *all || i%16 == 0 }

// run runs the suite on the reference client in virtual time.
func run(t *testing.T, c runner.ClientConfig, defects []string, policies map[string]string) reports.Result {
	t.Helper()
	result, _ := runWith(t, c, func(c *runner.ClientConfig) error { return embedded.UseClient(c, defects, policies) })
	return result
}

// runWith runs the suite in virtual time, on the client that use puts into the configuration. The result
// may hide nothing of the record.
func runWith(
	t *testing.T, c runner.ClientConfig, use func(*runner.ClientConfig) error,
) (result reports.Result, recorded record.Run) {
	t.Helper()
	checks(t) // listing needs a process, and so real time
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		network.Set(&c, n)
		err := use(&c)
		if err == nil {
			ctx := record.WithObserver(t.Context(), func(r record.Run) { recorded = r })
			result, err = runner.RunClient(ctx, c)
		}
		if err != nil {
			t.Error(err)
		}
	})
	for _, problem := range append(hidden.In(recorded, result), hidden.InSummary(result)...) {
		t.Error(problem)
	}
	return result, recorded
}

func checks(t *testing.T) []scheduler.Check {
	t.Helper()
	list, err := scheduler.ClientChecks()
	if err != nil {
		t.Fatal(err)
	}
	return list
}

// each visits the checks of a result that count for their statement.
func each(r reports.Result, visit func(reports.Statement, reports.Check)) {
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if !c.Elsewhere {
				visit(s, c)
			}
		}
	}
}

func exchange(r reports.Result, s reports.Statement, c reports.Check) string {
	text := fmt.Sprintf("%s: %s in %s %s: %s%s\n", s.ID, c.Verdict, c.ID, c.SeenIn, c.Reason, c.Observed)
	for _, e := range c.Trace {
		text += fmt.Sprintf("  %-9s %-9s %s %s\n", e.Role, e.Client, e.Dir, e.Text)
	}
	return text
}

func expectNoAccusation(t *testing.T, transport string, policies map[string]string) {
	t.Helper()
	result := run(t, runner.ClientConfig{Transport: transport}, nil, policies)
	expectNoFinding(t, result, policies)
	if result.Summary.ByVerdict.Pass < 80 {
		t.Errorf("only %d statements passed", result.Summary.ByVerdict.Pass)
	}
}

func expectNoFinding(t *testing.T, result reports.Result, policies map[string]string) {
	t.Helper()
	each(result, func(s reports.Statement, c reports.Check) {
		if slices.Contains([]reports.Verdict{reports.Fail, reports.Warn, reports.Inconclusive, reports.Error}, c.Verdict) {
			t.Errorf("%v: %s", policies, exchange(result, s, c))
		}
	})
	for _, f := range result.Findings {
		t.Errorf("%v: %s", policies, f.Title)
	}
}

func TestTheReferenceClientPassesOverEachTransport_Integration(t *testing.T) {
	tier.Integration(t)
	for _, transport := range []string{"tcp", "tls", "ws", "wss"} {
		t.Run(transport, func(t *testing.T) { expectNoAccusation(t, transport, nil) })
	}
}

func TestClientPoliciesAreNoFailure_Integration(t *testing.T) {
	tier.Integration(t)
	n := 0
	for _, p := range client.Policies() {
		for _, value := range p.Values[1:] {
			if n++; sampled(n) {
				t.Run(p.Name+"="+value, func(t *testing.T) {
					expectNoAccusation(t, "tcp",
						map[string]string{p.Name: value})
				})
			}
		}
	}
	for seed := range 48 {
		random, policies := rand.New(rand.NewPCG(uint64(seed), 0)), map[string]string{}
		for _, p := range client.Policies() {
			if random.IntN(2) == 0 {
				policies[p.Name] = p.Values[random.IntN(len(p.Values))]
			}
		}
		if sampled(seed) {
			t.Run(fmt.Sprint("mixed-", seed), func(t *testing.T) { expectNoAccusation(t, "tcp", policies) })
		}
	}
}

// The deep checks are costly, so one run has a value of each policy. The policies that make a deep check unsupported
// have runs of their own.
func TestClientPoliciesAreNoFailureInDeepChecks_Integration(t *testing.T) {
	tier.Integration(t)
	c := runner.ClientConfig{Depth: probe.DepthDeep}
	for _, check := range checks(t) {
		if check.Deep {
			c.Select = append(c.Select, check.ID)
		}
	}
	combined := map[int]map[string]string{} // by the index of the values
	var runs []map[string]string
	for _, p := range client.Policies() {
		for i, value := range p.Values {
			if i > 0 && (p.Name == "window" || p.Name == "highest-qos") {
				runs = append(runs, map[string]string{p.Name: value})
				continue
			}
			if combined[i] == nil {
				combined[i] = map[string]string{}
				runs = append(runs, combined[i])
			}
			combined[i][p.Name] = value
		}
	}
	for i, policies := range runs {
		if sampled(i) {
			t.Run(fmt.Sprint(i), func(t *testing.T) { expectNoFinding(t, run(t, c, nil, policies), policies) })
		}
	}
}

// A defect is caught if, in each version, its first statement has the recorded grade, and no statement fails that it
// does not declare. With -all, each check has to see the violation of some defect, in a statement that it is about.
func TestClientDefectsAreCaught_Integration(t *testing.T) {
	tier.Integration(t)
	grades := readGrades(t)
	spared, ran := map[string]scheduler.Check{}, 0
	for _, c := range checks(t) {
		spared[c.ID] = c
	}
	for i, d := range client.Defects() {
		if !sampled(i) {
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			ran++
			result := expectCaught(t, d)
			grade := gradeOf(d, result)
			if grade != grades[d.Name] && !*update {
				t.Errorf("got %q, and %s has %q; if that is meant, prove the defect with -update", grade, gradesFile, grades[d.Name])
			}
			grades[d.Name] = grade
			each(result, func(s reports.Statement, c reports.Check) {
				if (c.Verdict == reports.Fail || c.Verdict == reports.Warn) && slices.Contains(spared[c.ID].Keys, s.ID) {
					delete(spared, c.ID)
				}
			})
		})
	}
	if *update {
		writeGrades(t, grades)
	}
	if ran == len(client.Defects()) && len(spared) > 0 {
		t.Errorf("no defect makes these checks fail:\n%s", strings.Join(slices.Sorted(maps.Keys(spared)), "\n"))
	}
}

func expectCaught(t *testing.T, d client.Defect) reports.Result {
	t.Helper()
	subjects := subjectsOf(d)
	c := runner.ClientConfig{Versions: slices.Sorted(maps.Keys(subjects))}
	if d.WebSocket {
		c.Transport = "ws"
	}
	if d.Deep {
		c.Depth = probe.DepthDeep
	}
	result := run(t, c, []string{d.Name}, nil)
	reported := map[string]bool{}
	each(result, func(s reports.Statement, c reports.Check) {
		if c.Verdict == reports.Fail || c.Verdict == reports.Warn {
			if subjects[s.Version()] == s.ID {
				delete(subjects, s.Version())
			}
		}
		missing := slices.ContainsFunc(c.Trace, func(e reports.Event) bool { return e.Role == reports.RoleMissing })
		if c.Verdict == reports.Fail && missing && c.Confirmation == "" {
			t.Errorf("not confirmed: %s", exchange(result, s, c))
		}
		surplus := c.Verdict == reports.Fail && !slices.Contains(d.Violates, s.ID) || c.Verdict == reports.Error
		if surplus && !reported[s.ID] {
			reported[s.ID] = true
			t.Errorf("not declared: %s", exchange(result, s, c))
		}
	})
	for _, key := range subjects {
		t.Errorf("missed: %s (%s)", key, d.Summary)
	}
	for _, f := range result.Findings {
		if strings.HasPrefix(f.Title, "The client violates") {
			t.Errorf("the finding %s has no title in client_causes.tsv", f.ID)
		}
	}
	return result
}

// These faults are known from real libraries. Each has its grade also if only its statement is selected.
func TestKnownFaultsHaveTheirGrade(t *testing.T) {
	for _, tc := range []struct {
		defect, key string
		verdict     reports.Verdict
	}{
		{"qos2-stale-copy-delivered", "v5/MQTT-4.3.3-12", reports.Fail},
		{"qos2-delivered-twice", "v311/MQTT-4.3.3-2", reports.Fail},
		{"publish-after-pubrel", "v311/MQTT-4.3.3-1", reports.Fail},
		{"retransmits-shuffled", "v311/MQTT-4.6.0-1", reports.Fail},
		{"ignores-receive-maximum", "v5/MQTT-3.3.4-7", reports.Fail},
		{"retransmits-above-receive-maximum", "v5/MQTT-4.9.0-2", reports.Fail},
		{"ignores-server-keep-alive", "v5/MQTT-3.1.2-21", reports.Fail},
		{"publish-after-session-lost", "v5/MQTT-3.2.2-5", reports.Fail},
		{"qos2-kept-after-session-lost", "v5/MQTT-3.2.2-5", reports.Fail},
		{"accepts-qos-3", "v311/MQTT-3.3.1-4", reports.Fail},
		{"accepts-identifier-zero", "v311/MQTT-4.8.0-1", reports.Fail},
		{"accepts-qos-3", "v5/3.3.1.2-qos-3", reports.Warn},
		{"accepts-unknown-session", "v5/MQTT-3.2.2-4", reports.Warn},
		{"ignores-maximum-qos", "v5/MQTT-3.2.2-11", reports.Warn},
		{"ignores-retain-available", "v5/MQTT-3.2.2-14", reports.Warn},
		{"ignores-maximum-packet-size", "v5/MQTT-3.2.2-15", reports.Warn},
		{"pubrel-after-error", "v5/MQTT-4.4.0-2", reports.Warn},
		{"puback-at-next-message", "v5/MQTT-4.3.2-4", reports.Warn},
		{"qos1-identifier-remembered", "v5/MQTT-4.3.2-5", reports.Warn},
	} {
		result := run(t, runner.ClientConfig{Select: []string{tc.key}}, []string{tc.defect}, nil)
		if got := verdictOf(result, tc.key); got != tc.verdict {
			t.Errorf("%s: %s is %s, want %s", tc.defect, tc.key, got, tc.verdict)
		}
	}
}

func verdictOf(r reports.Result, key string) reports.Verdict {
	if i := slices.IndexFunc(r.Statements, func(s reports.Statement) bool { return s.ID == key }); i >= 0 {
		return r.Statements[i].Verdict
	}
	return ""
}

func TestARuleIsUntestedUntilItsFeatureIsUsed(t *testing.T) {
	for _, tc := range []struct{ key, policy string }{
		{"v5/MQTT-3.1.2-9", "will"}, {"v311/MQTT-3.1.3-11", "credentials"}, {"v311/MQTT-3.10.3-2", "extras"},
		{"v5/MQTT-3.2.2-17", "outgoing-aliases"}, {"v5/MQTT-3.4.2-2", "ack-properties"},
	} {
		policies := client.Policies()
		p := policies[slices.IndexFunc(policies, func(p client.Policy) bool { return p.Name == tc.policy })]
		for value, want := range map[string]reports.Verdict{p.Values[0]: reports.Untested,
			p.Values[len(p.Values)-1]: reports.Pass} {
			result := run(t, runner.ClientConfig{Select: []string{tc.key}}, nil, map[string]string{p.Name: value})
			if got := verdictOf(result, tc.key); got != want {
				t.Errorf("%s=%s: %s is %s, want %s", p.Name, value, tc.key, got, want)
			}
		}
	}
}

func observes(r reports.Result, key string) bool {
	return slices.ContainsFunc(r.Observations, func(o reports.Observation) bool { return o.Key == key })
}

func TestAFloodOfPingsIsObserved(t *testing.T) {
	c := runner.ClientConfig{Select: []string{"v5/4.4/long-wait"}, Depth: probe.DepthDeep}
	for value, want := range map[string]bool{"half-interval": false, "often": true} {
		result := run(t, c, nil, map[string]string{"ping": value})
		if got := observes(result, "v5/3.1.2.10-ping-rate"); got != want || len(result.Findings) > 0 {
			t.Errorf("ping=%s: got %+v and the findings %+v", value, result.Observations, result.Findings)
		}
	}
}

func TestAClientThatRetransmitsNothingDoesNotPassTheOrderOfRetransmissions(t *testing.T) {
	const key = "v311/MQTT-4.6.0-1"
	defects := []string{"no-qos1-retransmission", "no-qos2-retransmission"}
	if got := verdictOf(run(t, runner.ClientConfig{Select: []string{key}}, defects, nil), key); got == reports.Pass {
		t.Errorf("%s passes", key)
	}
}
