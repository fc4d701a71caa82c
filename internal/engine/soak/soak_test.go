package soak

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/soak/ledger"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

var (
	all       = flag.Bool("all", false, "also run the long tests")
	duration  = flag.Duration("for", 20*time.Second, "how long the load of BenchmarkMemory lasts, and that of each policy in virtual time")
	brokerURL = flag.String("url", "", "a broker for the benchmarks in place of the reference broker")
)

// inMemory runs a test in virtual time, beside the others.
func inMemory(t *testing.T, f func(*testing.T, network.Network)) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T, n network.Network) { f(t, &paced{Network: n}) })
}

// config returns a test of some messages that meets many faults. It is not bounded by time.
func config(s *served, messages int64) Config {
	c := Config{
		Target:   probe.Target{URL: s.URL(), Timeout: probe.DefaultTimeout, RunID: "soaked"},
		Profile:  preflight.Profile{Offered: map[string]bool{"v311": true, "v5": true}},
		Versions: []string{"v311", "v5"}, Duration: time.Hour, Messages: messages, Clients: 30, Backlog: 100, Seed: 1,
		Faults: Faults, FaultEvery: 150,
	}
	network.Set(&c.Target, network.Of(&s.options))
	return c
}

func soak(t testing.TB, c Config) reports.Result {
	t.Helper()
	result, err := Run(t.Context(), c, reports.RunInfo{ID: c.Target.RunID, Started: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func text(r reports.Result) string {
	var b strings.Builder
	_ = reports.Text(&b, r, reports.TextOptions{Verbose: true}) // a Builder does not fail
	return b.String()
}

func wantClean(t *testing.T, r reports.Result) {
	t.Helper()
	if len(r.Findings) > 0 || r.ExitCode() != 0 || len(r.Leftovers) > 0 {
		t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
	}
}

// wantText demands some words in the report.
func wantText(t *testing.T, r reports.Result, words ...string) {
	t.Helper()
	all := strings.Join(strings.Fields(text(r)), " ")
	for _, want := range words {
		if !strings.Contains(all, want) {
			t.Errorf("%q is missing:\n%s", want, text(r))
		}
	}
}

func TestAHealthyClusterKeepsItsGuarantees(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		// Two listeners of one broker are a cluster that shares everything.
		s := serve(t, n, reference.Options{Listen: []string{"mqtt://127.0.0.1:0", "ws://127.0.0.1:0"}})
		c := config(s, 2000)
		c.Target.Nodes, c.FaultEvery = s.URLs(), 50
		r := soak(t, c)
		wantClean(t, r)
		wantText(t, r, "cut ", "takeover ", "stall ", "move ", "groups 4")
		if len(r.Observations) > 0 {
			t.Errorf("observed: %v", r.Observations)
		}
		brokertest.HoldsNothing(t, s.Broker)
	})
}

func statements(r reports.Result) (keys []string) {
	for _, f := range r.Findings {
		keys = append(keys, f.Statements...)
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}

func TestTheLoadFitsTheBroker(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		s := serve(t, n, reference.Options{Policies: map[string]string{"connections": "16", "maximum-qos": "1", "shared": "no", "receive-maximum": "2"}})
		c := config(s, 500)
		c.Profile.Features = map[string]probe.Support{"v5:qos2": {State: probe.Absent}, "v311:qos2": {State: probe.Absent}, "v5:shared": {State: probe.Absent}}
		r := soak(t, c)
		wantClean(t, r)
		wantText(t, r, "clients are used instead of 30", "no working QoS 2", "groups 0")

		c.Profile.Features = map[string]probe.Support{"v5:qos1": {State: probe.Absent}, "v311:qos1": {State: probe.Broken}}
		if _, err := Run(t.Context(), c, reports.RunInfo{}); !errors.Is(err, ErrNothing) {
			t.Errorf("without QoS 1: %v", err)
		}
	})
}

func TestALossFailsUnlessTheMeasuredQueueMayOverflow(t *testing.T) {
	for limit, want := range map[int]reports.Severity{40: reports.Failure, 10: reports.Warning, 1: reports.Failure} {
		run := func(t *testing.T, n network.Network) {
			c := config(serve(t, n, reference.Options{Defects: []string{"offline-queue-of-one"}}), 600)
			c.Clients, c.Faults, c.FaultEvery, c.Profile.QueueLimit = 4, []Fault{ledger.Cut}, 20, limit
			r := soak(t, c)
			if len(r.Findings) != 1 || r.Findings[0].ID != "lost-message" || r.Findings[0].Severity != want {
				t.Errorf("want a %s:\n%s", want, text(r))
			}
			if limit > 1 {
				wantText(t, r, "that is the backlog instead of 100")
			}
		}
		t.Run(fmt.Sprint(limit), func(t *testing.T) { inMemory(t, run) })
	}
}

func TestStrictFailsALossThatAnOverflowMayExplain(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		c := config(serve(t, n, reference.Options{Defects: []string{"offline-queue-of-one"}}), 600)
		c.Clients = 4
		c.Faults = []Fault{ledger.Cut}
		c.FaultEvery = 20
		c.Profile.QueueLimit = 10
		r, err := Run(t.Context(), c, reports.RunInfo{Started: time.Now(), Strict: true})
		if err != nil || r.ExitCode() != 1 {
			t.Errorf("want exit code 1 (%v):\n%s", err, text(r))
		}
	})
}

func TestADeathIsAFinding(t *testing.T) {
	inMemory(t, func(t *testing.T, n network.Network) {
		c := config(serve(t, n, reference.Options{}), 300)
		c.Clients, c.Broker, c.Durable = 6, &dying{}, true
		c.Target.Username, c.Target.Password = "user", []byte("sesame")
		r := soak(t, c)
		wantText(t, r, "The broker died", "exit status 2", "panic: full")
		if r.ExitCode() != 3 || len(r.Findings) != 1 || strings.Contains(text(r), "sesame") {
			t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
		}
	})
}

// proofs say how each defect for soak tests is found. Those of a take-over run without -all:
// 200 take-overs meet traffic often enough however the clients are scheduled.
var proofs = map[string]struct {
	messages int64
	cause    string
	fault    Fault
}{
	"rare-loss":                      {25_000, "lost-message", ""},
	"rare-qos2-duplicate":            {40_000, "too-many-copies", ""},
	"rare-reordering":                {45_000, "out-of-order", ""},
	"rare-corruption":                {15_000, "unknown-message", ""},
	"rare-group-miss":                {40_000, "shared-lost", ""},
	"takeover-under-load-loses":      {6000, "lost-message", ledger.TakeOver},
	"takeover-under-load-duplicates": {6000, "too-many-copies", ledger.TakeOver},
	"restart-loses-in-flight":        {6000, "lost-message", ledger.Kill},
}

func TestDefectsAreFoundOnTheirStatementsAlone_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, d := range core.CurrentDefects() {
		proof, ok := proofs[d.Name]
		if ok != (d.Shows == core.Soak) {
			t.Errorf("%s shows as %s; it has a proof: %v", d.Name, d.Shows, ok)
		}
		if !ok || proof.fault != ledger.TakeOver && !*all {
			continue
		}
		t.Run(d.Name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, n network.Network) {
				o := reference.Options{Defects: []string{d.Name}}
				if proof.fault == ledger.Kill {
					o.Data = t.TempDir()
				}
				s := serve(t, n, o)
				c := config(s, proof.messages)
				c.FaultEvery = 1000
				switch proof.fault {
				case ledger.TakeOver:
					c.Faults, c.FaultEvery = []Fault{proof.fault}, 30
				case ledger.Kill:
					c.Durable, c.Broker = true, s
				}
				r := soak(t, c)
				foreign := func(key string) bool { return !slices.Contains(d.Breaks, key) }
				if r.ExitCode() != 1 || len(r.Findings) != 1 || r.Findings[0].ID != proof.cause || slices.ContainsFunc(statements(r), foreign) {
					t.Errorf("exit code %d:\n%s", r.ExitCode(), text(r))
				}
			})
		})
	}
}

// long skips a test without -all, and returns the time of -for.
func long(t *testing.T) time.Duration {
	if !*all {
		t.Skip("a long test: add -all")
	}
	return *duration
}

// Each value of each policy, and some random combinations, are tested for the time of -for.
func TestNoPolicyIsAFinding(t *testing.T) {
	d := long(t)
	var sets []map[string]string
	for _, p := range core.CurrentPolicies() {
		for _, value := range p.Values[1:] {
			sets = append(sets, map[string]string{p.Name: value})
		}
	}
	singles, random := len(sets), rand.New(rand.NewPCG(1, 1))
	for range 40 {
		combination := map[string]string{}
		for range 25 {
			maps.Copy(combination, sets[random.IntN(singles)])
		}
		delete(combination, "topic-access") // it admits no client
		delete(combination, "resumption")   // it can take minutes
		sets = append(sets, combination)
	}
	for i, policy := range sets {
		name := fmt.Sprint("combination-", i-singles)
		if i < singles {
			name = strings.NewReplacer("map[", "", ":", "=", "]", "").Replace(fmt.Sprint(policy))
		}
		t.Run(name, func(t *testing.T) {
			inMemory(t, func(t *testing.T, n network.Network) {
				s := serve(t, n, reference.Options{Policies: policy})
				c := config(s, 0)
				c.Duration, c.Seed = d, int64(i)
				if level := policy["topic-access"]; level != "" {
					c.Target.TopicPrefix = level + "/"
				}
				var err error
				if c.Profile, err = preflight.Run(t.Context(), c.Target, c.Versions); err != nil {
					t.Skipf("no client can use the broker: %v", err)
				}
				r, err := Run(t.Context(), c, reports.RunInfo{ID: c.Target.RunID, Started: time.Now()})
				if errors.Is(err, ErrNothing) {
					t.Skip(err)
				} else if err != nil {
					t.Fatal(err)
				}
				if t.Log(policy, r.Campaign.Facts[1:], r.Campaign.Notes); !strings.HasPrefix(r.Run.PartialReason, "no subscription was granted") {
					wantClean(t, r)
				}
			})
		})
	}
}

func TestTheTimelineKeepsItsSizeAndItsSums(t *testing.T) {
	line := timeline{width: 1}
	const ticks = 10*maxIntervals + 3
	for i := range int64(ticks) {
		line.add(reports.Interval{EndMs: float64(i + 1), Acknowledged: 2 * (i + 1)})
	}
	var sum reports.Interval
	for _, in := range line.intervals {
		sum = join(sum, in)
	}
	if n := len(line.intervals); n > maxIntervals || n < maxIntervals/2 || sum.EndMs != ticks || sum.Acknowledged != 2*ticks {
		t.Errorf("%d intervals add up to %+v", n, sum)
	}
}
