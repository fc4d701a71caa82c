package campaign

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// generous is a wait that runs out only when something hangs, also on a loaded machine.
const generous = 30 * time.Second

// quick is the timing of tests. Waits that end with an answer are generous, and pauses
// that always run out are short.
func quick() *timing {
	t := defaultTiming
	t.onlyQuick = true
	t.quickPatience, t.sureTime = generous, 10*generous
	t.progressEvery, t.verifyTime = time.Millisecond, generous
	t.restTime, t.busyWindow = 300*time.Millisecond, 150*time.Millisecond
	t.lateEnd, t.lateTick, t.unhurry = 20*time.Millisecond, 20*time.Millisecond, 10*time.Millisecond
	return &t
}

// run runs a campaign with the timing of tests.
func run(ctx context.Context, o Options) (Summary, error) {
	o.Patience, o.timing = generous, quick()
	return Run(ctx, o)
}

// inMemory runs a test in virtual time, beside the others.
func inMemory(t *testing.T, f func(*testing.T, network.Network)) {
	t.Parallel()
	virtual.Test(t, f)
}

// at is the address of a URL on a network.
func at(nw network.Network, url string) wire.Address {
	a := wire.Address{URL: url}
	network.Set(&a, nw)
	return a
}

func start(t testing.TB, nw network.Network, o reference.Options) wire.Address {
	return at(nw, brokertest.Reference(brokertest.On(t, nw), o).URL())
}

func TestAHealthyBrokerIsNotAccused(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		s, err := run(t.Context(), Options{Address: start(t, nw, reference.Options{}), Seed: 5, Most: 200, Warnings: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range s.Findings {
			t.Errorf("%s %s: %s\n%s", f.Oracle, f.Key, f.About, f.Script)
		}
		if s.Conversations != 200 || s.Packets < 2000 || s.Cells < 100 {
			t.Errorf("%d conversations, %d packets, %d cells", s.Conversations, s.Packets, s.Cells)
		}
		t.Logf("%d conversations, %d packets, %.1f s", s.Conversations, s.Packets, s.Seconds)
	})
}

func TestAWarningOfTheJudgeIsFoundAndReplayed(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		broker := start(t, nw, reference.Options{Defects: []string{"resend-reversed"}})
		o := Options{Address: broker, Versions: []wire.Version{wire.V5}, Seed: 1, Most: 150, Shrink: generous, Warnings: true}
		files := map[string]finding.File{}
		o.Found = func(f finding.File) { files[f.ID] = f }

		s, err := run(t.Context(), o)

		i := slices.IndexFunc(s.Findings, func(f Found) bool { return f.Warning })
		if err != nil || i < 0 {
			t.Fatalf("no warning among %v (%v)", s.Seen, err)
		}
		id := s.Findings[i].ID
		if !strings.HasPrefix(id, "model-warning-retransmitted-out-of-order/v5") {
			t.Errorf("the warning has the key %s", id)
		}
		again, err := Replay(t.Context(), files[id], ReplayOptions{Address: broker, Patience: generous, timing: quick()})
		if err != nil || !again.Happened || again.Other || !again.Warning {
			t.Errorf("replayed as %+v (%v), want the same warning", again, err)
		}
	})
}

// This test compares two reference brokers: one is healthy.
func TestAgainstFindsADifference_Integration(t *testing.T) {
	tier.Integration(t)
	inMemory(t, func(t *testing.T, nw network.Network) {
		for _, k := range []struct {
			defect string
			key    string // "" for none
		}{{"", ""}, {"second-connect-accepted", "reaction-connect"}} {
			other := reference.Options{}
			if k.defect != "" {
				other.Defects = []string{k.defect}
			}
			against := start(t, nw, other)
			s, err := run(t.Context(), Options{Address: start(t, nw, reference.Options{}), Against: &against, Seed: 1, Most: 100, Shrink: generous})
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range s.Findings {
				if f.Oracle != oracle.Differ || f.Key != k.key {
					t.Errorf("%s %s: %s\n%s", f.Oracle, f.Key, f.About, f.Script)
				}
			}
			if k.key != "" && len(s.Findings) == 0 {
				t.Errorf("%s is no difference", k.defect)
			}
		}
	})
}

// This test has a campaign in two ranges and merges what they found.
func TestShardsAreTheWhole_Integration(t *testing.T) {
	tier.Integration(t)
	inMemory(t, func(t *testing.T, nw network.Network) {
		o := Options{Address: start(t, nw, reference.Options{Defects: []string{"delivered-at-granted-qos"}}), Seed: 1, Most: 20, Shrink: generous}
		var dirs []string
		for n := range uint64(2) {
			o.First, o.Dir = 20*n, t.TempDir()
			dirs = append(dirs, o.Dir)
			if err := os.Mkdir(FindingsDir(o.Dir), 0o755); err != nil {
				t.Fatal(err)
			}
			if s, err := run(t.Context(), o); err != nil || s.Conversations != 20 || s.Seen["model-qos-too-high"] == 0 {
				t.Fatalf("shard %d: %d conversations, %v, %v", n, s.Conversations, s.Seen, err)
			}
		}
		all := t.TempDir()
		if err := os.Mkdir(FindingsDir(all), 0o755); err != nil {
			t.Fatal(err)
		}
		n, err := Merge(all, dirs)
		if err != nil || n < 1 {
			t.Fatalf("%d findings, %v", n, err)
		}
		f, err := finding.Load(filepath.Join(FindingsDir(all), "model-qos-too-high.mqr"))
		if err != nil {
			t.Fatal(err)
		}
		for _, dir := range dirs {
			if other, err := finding.Load(filepath.Join(FindingsDir(dir), f.Name())); err != nil || other.ID == f.ID && other.Script.Size() < f.Script.Size() {
				t.Errorf("a smaller one was left: %d bytes of %d, %v", other.Script.Size(), f.Script.Size(), err)
			}
		}
	})
}

// TestInterruptedCampaignKeepsItsFindings ends a campaign in the middle.
func TestInterruptedCampaignKeepsItsFindings(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		dir := t.TempDir()
		if err := os.Mkdir(FindingsDir(dir), 0o755); err != nil {
			t.Fatal(err)
		}
		o := Options{Address: start(t, nw, reference.Options{Defects: []string{"delivered-at-granted-qos"}}), Seed: 1, Dir: dir, Shrink: time.Minute, Duration: 5 * time.Minute}
		o.Progress = func(s Summary) {
			if s.Conversations >= 40 { // the first has the fault
				stop()
			}
		}
		s, err := run(ctx, o)
		if err != nil {
			t.Fatal(err)
		}
		files, _ := filepath.Glob(filepath.Join(FindingsDir(dir), "*.mqr"))
		if len(s.Findings) == 0 || len(files) != len(s.Findings) {
			t.Errorf("%d findings, %d files", len(s.Findings), len(files))
		}
	})
}
