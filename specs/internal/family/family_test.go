package family

import (
	"context"
	"regexp"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func eachSpec(visit func(*Family, wire.Version)) {
	for _, f := range All() {
		for _, v := range []wire.Version{wire.V311, wire.V5} {
			if f.In(v) {
				visit(f, v)
			}
		}
	}
}

func TestTheIDOfEachScenarioNamesIt(t *testing.T) {
	level := regexp.MustCompile(`^[a-z0-9]+([.-][a-z0-9]+)*$`)
	total := 0
	eachSpec(func(f *Family, v wire.Version) {
		for _, token := range f.tokens {
			if !level.MatchString(token.id) || token.id == plain {
				t.Errorf("%s: %q cannot be a level of an id", f.ID, token.id)
			}
		}
		list := f.scenarios(probe.Target{Depth: probe.DepthDefault}, v)
		seen := map[string]bool{}
		for _, s := range list {
			id := f.SpecID(v) + "/" + f.levels(s)
			if got, ok := f.parse(v, id); !ok || !slices.Equal(got, s) || seen[id] {
				t.Fatalf("%s is generated twice or reads as %v, %t; want %v", id, got, ok, s)
			}
			seen[id] = true
		}
		if !f.Deep {
			total += len(list)
		}
		t.Logf("%s: %d", f.SpecID(v), len(list))
	})
	t.Logf("in all: %d", total)
}

func TestAWrongIDNamesNoScenario(t *testing.T) {
	for _, id := range []string{
		"v5/journey/live", "v5/journey/live/", "v5/journey/live/no-such-choice", "v5/journey/live/plain/qos2",
		"v5/journey/live/qos2/qos0", "v5/journey/live/qos2/qos2", "v5/journey/live/hash/qos2", "v311/journey/live/no-local",
		"v311/sequence/shared/plain", "v5/sequence/qos2-in/release", "v5/journey/session-expiry/plain",
	} {
		eachSpec(func(f *Family, v wire.Version) {
			if f.Has(v, id) {
				t.Errorf("%s names a scenario of %s", id, f.SpecID(v))
			}
		})
	}
}

func TestAFamilyLeavesOutWhatTheBrokerLacks(t *testing.T) {
	target := probe.Target{Depth: probe.DepthDefault, Features: map[string]probe.Support{"v5:qos2": {State: probe.Absent}}}
	f := journeys()[0]
	for _, s := range f.scenarios(target, wire.V5) {
		for _, token := range s {
			if slices.Contains(f.tokens[token].needs, probe.QoS2) {
				t.Fatalf("%s needs QoS 2", f.levels(s))
			}
		}
	}
}

func TestCoverHasEveryCombinationThatDoesNotClash(t *testing.T) {
	var tokens []int
	for i := range 20 {
		tokens = append(tokens, 2*i)
	}
	clash := func(a, b int) bool { return a/6 == b/6 }
	masks := func(t int) bool { return t == 8 || t == 30 }
	for strength := 2; strength <= 3; strength++ {
		rows := cover(tokens, clash, masks, strength, 5)
		wanted := coverage{n: len(tokens), strength: strength, clash: make([]bool, 400)}.combinations()
		for _, combination := range wanted {
			for i, n := range combination {
				combination[i] = tokens[n]
			}
			possible := !clash(combination[0], combination[1]) && !clash(combination[strength-2], combination[strength-1])
			shows := func(row scenario) bool {
				return row.contains(combination) && !slices.ContainsFunc(row, func(t int) bool { return masks(t) && !slices.Contains(combination, t) })
			}
			if has := slices.ContainsFunc(rows, shows); has != possible {
				t.Errorf("some row has %v: %t, want %t", combination, has, possible)
			}
		}
		if len(rows) > len(wanted)/4 || slices.ContainsFunc(rows, func(row scenario) bool { return len(row) > 5 }) {
			t.Errorf("strength %d: %d rows for %d combinations, or one is too wide", strength, len(rows), len(wanted))
		}
	}
}

func TestAWalkIsCutToTheStepsThatMatter(t *testing.T) {
	f := subscriptionSequences()
	list := f.scenarios(probe.Target{Depth: probe.DepthDefault}, wire.V311)
	fault, _ := f.parse(wire.V311, "v311/sequence/subscriptions/subscribe-wildcard/resume/unsubscribe-wildcard/resume")
	first := slices.IndexFunc(list, func(s scenario) bool { return s.contains(fault) })
	if first < 0 || !list[first].long() {
		t.Fatalf("scenario %d is the first with these steps, want a walk", first)
	}
	e := withFault(f, list[first], fault)

	if got := e.cut(e.resultOf(list[first])); got.long() || !got.contains(fault) {
		t.Errorf("cut to %v, want a short scenario with %v", got, fault)
	}
}

func TestAReductionEndsWithTheSmallestPartThatExplainsIt(t *testing.T) {
	f := journeys()[0]
	row, _ := f.parse(wire.V5, "v5/journey/live/alias/qos2/hash/twin/window-1/count-7")
	fault, _ := f.parse(wire.V5, "v5/journey/live/qos2/window-1")
	e := withFault(f, row, fault)
	for _, larger := range row.parts(3) {
		delete(e.results, f.levels(larger)) // the explorer has no broker to play it on
	}

	e.reduce(e.resultOf(row))

	if got := e.smallest(); len(got) != 1 || got[0].ID != "v5/journey/live/qos2/window-1" {
		t.Errorf("reduced to %v, want %v", got, fault)
	}
}

func TestOnlyTheSimplestOfTwoScenariosWithOneFaultIsReported(t *testing.T) {
	f := journeys()[0]
	e := &explorer{Family: f, b: &probe.Broker{Version: wire.V5}, results: map[string]*result{}}
	for levels, statement := range map[string]string{"will/empty-payload": "plain", "will-error/empty-payload": "guessed", "will-takeover/qos2": "unrelated"} {
		s, _ := f.parse(wire.V5, "v5/journey/live/"+levels)
		r := e.resultOf(s)
		r.played, r.ending = true, violated
		r.violations = []probe.Outcome{{Verdict: "fail", Statement: statement, Cause: "will-missing", General: true}}
		r.report.Outcomes = r.violations
	}

	var got []string
	for _, report := range e.smallest() {
		got = append(got, report.Outcomes[0].Statement)
	}

	if want := []string{"plain", "unrelated"}; !slices.Equal(got, want) {
		t.Errorf("reported: %q, want %q", got, want)
	}
}

// withFault returns an explorer that has played a scenario and its parts. Those that contain the fault have failed.
func withFault(f *Family, whole, fault scenario) *explorer {
	e := newExplorer(context.Background(), f, &probe.Broker{Version: wire.V5}, nil)
	for size := range len(whole) + 1 {
		for _, s := range whole.parts(size) {
			if r := e.resultOf(s); !r.begun.Swap(true) {
				if s.contains(fault) {
					r.ending, r.violations = violated, []probe.Outcome{{Verdict: "fail", Cause: "lost"}}
				}
				r.played, r.report.Outcomes = true, r.violations
				close(r.done)
			}
		}
	}
	return e
}
