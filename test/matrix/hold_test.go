package main

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

var all = flag.Bool("all", false, "also run the whole suite on two brokers and two client libraries")

// familiesOfValidInput are left out of these runs: how many of their scenarios are played
// depends on the machine's speed, and they meet a broker's races by chance.
var familiesOfValidInput = []string{"journey", "sequence", "sweep/unusual-input", "sweep/bounds", "sweep/matching"}

// The checks of MQTT 3.1.1 run again over TLS and WebSocket, where the verdicts must be those of TCP.
// Only the run over TCP reduces its failures, so the comparison also shows that reduction changes no verdict.
func TestMosquittoIsJudgedAsArgued(t *testing.T) {
	p := newPeer(t, "mosquitto")

	tcp := p.judge(nil)

	p.hold(tcp, map[string]int{"v311": 121, "v5": 188})
	if len(tcp.also) < 2 {
		t.Fatalf("the target file has the further listeners %q, want TLS and WebSocket", tcp.also)
	}
	for _, url := range tcp.also {
		other := p.judge([]string{url, "-V", "3.1.1", "--no-reduce"})
		for _, key := range slices.Sorted(maps.Keys(other.statements)) {
			_, steady := p.argued(key)
			if got, want := other.statements[key], tcp.statements[key]; steady && got.Verdict != want.Verdict {
				t.Errorf("%s: %s is %s (%s), over TCP %s (%s)", url, key, got.Verdict, got.Reason, want.Verdict, want.Reason)
			}
		}
	}
}

// The checks that crash mochi-mqtt run apart from the others.
func TestMochiIsJudgedAsArgued(t *testing.T) {
	p := newPeer(t, "mochi")
	crashes := p.Product.Incidents[0].Statements
	var skips []string
	for _, key := range crashes {
		if !slices.ContainsFunc(p.run(key).Findings, func(f reports.Finding) bool { return f.Kind == string(reports.Died) }) {
			t.Errorf("the checks of %s do not crash the broker", key)
		}
		skips = append(skips, "--skip", key)
	}

	whole := p.judge(skips)

	for _, key := range crashes {
		if whole.statements[key].Verdict == reports.Untested {
			delete(whole.statements, key)
		}
	}
	p.hold(whole, map[string]int{"v311": 96, "v5": 153})
}

// The libraries are the two that are quickest to install.
func TestClientIsJudgedAsArgued(t *testing.T) {
	for _, name := range []string{"libmosquitto", "paho-mqtt-golang"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newPeer(t, name)

			v := p.judge(nil)

			for _, key := range slices.Sorted(maps.Keys(v.statements)) {
				st := v.statements[key]
				want := cmp.Or(p.Record.Verdicts[key], reports.Untested)
				_, steady := p.argued(key)
				// After a second run, the checks that pass outrank one that is inconclusive again.
				stillInconclusive := want == reports.Inconclusive && st.Verdict == reports.Pass &&
					slices.ContainsFunc(st.Checks, func(c reports.Check) bool { return c.Verdict == reports.Inconclusive })
				if steady && p.Record.Broker.Offered[st.Version()] && st.Verdict != want && !stillInconclusive {
					t.Errorf("%s is %s, and %s has %s: %s%s", key, st.Verdict, p.path(".json"), want, st.Reason, evidence(st))
				}
			}
			for key := range p.Record.Verdicts {
				if _, ok := v.statements[key]; !ok {
					t.Errorf("%s is in %s, and not in the result", key, p.path(".json"))
				}
			}
			if !maps.Equal(v.choices, p.Record.Choices) {
				t.Errorf("the choices are %v, and %s has %v", v.choices, p.path(".json"), p.Record.Choices)
			}
		})
	}
}

// peer is a broker or client library under test.
type peer struct {
	*subject
	t *testing.T
	m matrix
}

// newPeer skips the test unless it is asked for: `make test` depends on no race of a real broker.
func newPeer(t *testing.T, name string) peer {
	if !*all {
		t.Skip("a whole run on a real broker or library needs -all")
	}
	m := matrix{root: repository(t), program: filepath.Join(t.TempDir(), "mqttcheck"), log: t.Output()}
	if out, err := exec.Command("go", "build", "-C", m.root, "-o", m.program, "./cmd/mqttcheck").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	products, err := loadProducts(m.root)
	if err != nil {
		t.Fatal(err)
	}
	chosen, err := choose(subjectsOf(products), []string{name})
	if err != nil {
		t.Fatal(err)
	}
	b := chosen[0]
	if version, err := m.install(b); err != nil || version != b.Record.Version {
		t.Fatalf("%s is %q (%v), and %s is about %s: install that version, or run make matrix", name, version, err, b.path(".json"), b.Record.Version)
	}
	return peer{b, t, m}
}

func (p peer) run(args ...string) reports.Result {
	p.t.Helper()
	path := filepath.Join(p.t.TempDir(), "result.json")
	if err := p.m.suite(p.subject, path, args...); err != nil {
		p.t.Fatal(err)
	}
	r, err := readResult(path)
	if err != nil {
		p.t.Fatal(err)
	}
	return r
}

// verdicts is what a run has found.
type verdicts struct {
	statements map[string]reports.Statement
	choices    map[string]string // by the key of an observation
	also       []string          // the further listeners
}

// judge runs the suite. A check that is inconclusive gets a second run; what is held
// against the peer in either run stands.
func (p peer) judge(args []string) verdicts {
	p.t.Helper()
	if !p.IsClient() {
		for _, id := range familiesOfValidInput {
			args = append(slices.Clip(args), "--skip", "v311/"+id, "--skip", "v5/"+id)
		}
	}
	v := verdicts{statements: map[string]reports.Statement{}, choices: map[string]string{}}
	if again := v.add(p.t, p.run(args...)); len(again) > 0 {
		p.t.Logf("run again, since they were inconclusive: %q", again)
		v.add(p.t, p.run(append(args, again...)...))
	}
	return v
}

// add enters a run and returns the ids of its inconclusive checks.
func (v *verdicts) add(t *testing.T, result reports.Result) (inconclusive []string) {
	t.Helper()
	if result.Run.Partial {
		t.Fatalf("the run ended early: %s", result.Run.PartialReason)
	}
	for _, f := range incidentsOf(result) {
		if f.Severity == reports.Critical || result.Run.Role == reports.ClientRole {
			t.Fatal(f.Title)
		}
	}
	for _, st := range result.Statements {
		for _, check := range st.Checks {
			if check.Verdict == reports.Inconclusive && !check.Elsewhere && !slices.Contains(inconclusive, check.ID) {
				inconclusive = append(inconclusive, check.ID)
			}
		}
		if first, ok := v.statements[st.ID]; ok {
			st = merged(first, st)
		}
		v.statements[st.ID] = st
	}
	choices, _ := choicesOf(result)
	maps.Copy(choices, v.choices)
	v.choices, v.also = choices, result.Target.Also
	return inconclusive
}

// merged returns a statement with its checks of a second run in place of the
// inconclusive ones of the first.
func merged(first, second reports.Statement) reports.Statement {
	first.Checks = slices.DeleteFunc(slices.Clone(first.Checks), func(c reports.Check) bool {
		return c.Verdict == reports.Inconclusive && slices.ContainsFunc(second.Checks, func(again reports.Check) bool { return again.ID == c.ID })
	})
	first.Checks = append(first.Checks, second.Checks...)
	order := []reports.Verdict{reports.Fail, reports.Error, reports.Warn, reports.Pass, reports.Inconclusive, reports.Info, reports.Unsupported, reports.Skip}
	// A check that failed for another statement counts only where there is no other.
	rank := func(c reports.Check) int {
		if c.Elsewhere {
			return len(order)
		}
		return slices.Index(order, c.Verdict)
	}
	if len(first.Checks) > 0 {
		worst := slices.MinFunc(first.Checks, func(a, b reports.Check) int { return rank(a) - rank(b) })
		first.Verdict, first.Reason = worst.Verdict, worst.Reason
	}
	return first
}

// hold demands that each failure and warning is argued, that each argued one still occurs, that so
// many numbered statements of each version pass, and that the choices are those of choices.tsv.
func (p peer) hold(v verdicts, passes map[string]int) {
	t := p.t
	t.Helper()
	folder := p.Product.Folder
	passed := map[string]int{}
	for _, key := range slices.Sorted(maps.Keys(v.statements)) {
		st := v.statements[key]
		want, steady := p.argued(key)
		if p.counted(key) && (st.Verdict == reports.Pass || !steady) {
			passed[st.Version()]++
		}
		switch {
		case st.Verdict == reports.Error, st.Verdict == reports.Untested && p.counted(key) && len(st.Checks) == 0:
			t.Errorf("%s is %s: %s%s", key, st.Verdict, st.Reason, evidence(st))
		case !steady:
		case want != "" && slices.ContainsFunc(st.Checks, func(c reports.Check) bool { return c.Elsewhere && c.Verdict == want }) &&
			!slices.ContainsFunc(st.Checks, accuses): // it restates another statement, which is held in its place
		case want != "" && st.Verdict != want:
			t.Errorf("%s is %s, and %s/arguments.yaml argues that it is %s: %s", key, st.Verdict, folder, want, st.Reason)
		case want == "" && slices.ContainsFunc(st.Checks, accuses):
			t.Errorf("%s is %s, which %s/arguments.yaml does not argue%s", key, st.Verdict, folder, evidence(st))
		}
	}
	for version, want := range passes {
		if passed[version] < want {
			t.Errorf("%d numbered statements of %s pass, want %d", passed[version], version, want)
		}
	}
	choices, err := os.ReadFile(filepath.Join(p.m.root, folder, "choices.tsv"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(choices)) {
		switch f := strings.Split(line, "\t"); {
		case strings.HasPrefix(line, "#"):
		case len(f) != 3:
			t.Fatalf("not a key, a choice and its source: %q", line)
		case v.choices[f[0]] != f[1]:
			t.Errorf("%s is observed as %q, want %q", f[0], v.choices[f[0]], f[1])
		}
	}
}

// accuses tells whether a check fails or warns for the statement that it stands under.
func accuses(c reports.Check) bool {
	return !c.Elsewhere && (c.Verdict == reports.Fail || c.Verdict == reports.Warn)
}

// evidence shows the checks of a statement that did not hold, with their packets.
func evidence(st reports.Statement) string {
	var text strings.Builder
	for _, c := range st.Checks {
		if !slices.Contains([]reports.Verdict{reports.Fail, reports.Warn, reports.Error}, c.Verdict) {
			continue
		}
		fmt.Fprintf(&text, "\n%s: expected %s, observed %s", c.ID, c.Expected, c.Observed)
		for _, e := range c.Trace {
			fmt.Fprintf(&text, "\n%10.1f %s %s %s", e.Ms, e.Client, e.Dir, e.Text)
		}
	}
	return text.String()
}

// counted tells whether a statement counts towards the least number of passes. The result of a client has only
// statements that bind it.
func (b *subject) counted(key string) bool {
	st, _ := normative.Lookup(key)
	return st.Numbered && (b.IsClient() || st.Observable())
}
