package generate

import (
	"crypto/sha256"
	"fmt"
	"runtime"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const firstCases = 10_000

// everything has the options for the whole grammar.
func everything(seed uint64) Options {
	return Options{Seed: seed, Timed: true, Restarts: true, WebSocket: true, Methods: []string{"method"}}
}

// digest is the sum over the first conversations, made by several goroutines.
func digest(seed uint64, workers int) string {
	g := New(everything(seed))
	sums := make([][sha256.Size]byte, firstCases)
	var wg sync.WaitGroup
	for k := range workers {
		wg.Go(func() {
			for i := k; i < firstCases; i += workers {
				h := sha256.New()
				for _, st := range g.Case(uint64(i)).Script {
					fmt.Fprint(h, st.Client, st.Op, st.Version, st.Split, st.Pause, st.Code, st.Frames)
					h.Write(st.Bytes)
				}
				sums[i] = [sha256.Size]byte(h.Sum(nil))
			}
		})
	}
	wg.Wait()
	h := sha256.New()
	for _, sum := range sums {
		h.Write(sum[:])
	}
	return fmt.Sprintf("%x", h.Sum(nil))
}

// sumOfSeed1 is the sum of seed 1. It stands here so that it is the same in another
// process too, with and without the race detector. A change of the generator changes
// it: then seeds that were noted somewhere mean other conversations, and the figures
// of docs/contributing/fuzzer.md are to be measured again.
const sumOfSeed1 = "417f87db07b4a60a1396bbe14aae9d1d712b5ad21400b8c93cd58cac92feb016"

func TestSameSeedSameConversations_Integration(t *testing.T) {
	tier.Integration(t)
	before := runtime.GOMAXPROCS(0)
	defer runtime.GOMAXPROCS(before)
	for processors, workers := range map[int]int{1: 1, 2: 8} {
		runtime.GOMAXPROCS(processors)
		if got := digest(1, workers); got != sumOfSeed1 {
			t.Errorf("GOMAXPROCS %d, %d workers: the sum is %s", processors, workers, got)
		}
	}
	if a, b := New(Options{Seed: 1}).Case(0), New(Options{Seed: 2}).Case(0); slices.Equal(a.Cells, b.Cells) {
		t.Error("another seed makes the same conversation")
	}
}

// TestLegalConversationsAreLegal holds every packet that is called legal to the
// strict codec of the reference.
func TestLegalConversationsAreLegal(t *testing.T) {
	t.Parallel()
	o := everything(7)
	o.Legal = true
	g := New(o)
	for n := range uint64(3000) {
		c := g.Case(n)
		versions := map[int]wire.Version{}
		for _, st := range c.Script {
			switch st.Op {
			case script.Open:
				versions[st.Client] = st.Version
			case script.Send:
				d := packet.Decoder{Version: packet.Version(versions[st.Client]), From: packet.FromClient}
				size, _ := wire.FrameSize(st.Bytes) // of the first packet: the others are like it
				if _, err := d.Decode(st.Bytes[0], wire.Body(st.Bytes[:size])); err != nil || st.Misframed() {
					t.Fatalf("case %d: % x: %v\n%s", n, st.Bytes, err, c.Script)
				}
			}
		}
	}
}

func TestConversationsReachTheCells_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	g := New(Options{Seed: 3})
	seen := map[Cell]int{}
	legal := 0
	for n := range uint64(20_000) {
		c := g.Case(n)
		if c.Broken < 0 {
			legal++
		}
		for _, cell := range c.Cells {
			seen[cell]++
		}
	}
	if share := float64(legal) / 20_000; share < 0.55 || share > 0.65 {
		t.Errorf("%.2f of the conversations are legal, want about %.2f", share, legalShare)
	}
	if len(seen) < 250 {
		t.Errorf("%d cells are reached", len(seen))
	}
	t.Logf("%d cells", len(seen))
}

// What needs more than a broker's address, or holds up a worker, is made only on request.
func TestOptionsDecideWhatIsMade(t *testing.T) {
	t.Parallel()
	count := func(o Options) (timed, restarting, framed int) {
		for n := range uint64(1000) {
			s := New(o).Case(n).Script
			if s.Duration() > time.Second {
				timed++
			}
			if s.Restarts() {
				restarting++
			}
			if s.Framed() {
				framed++
			}
		}
		return timed, restarting, framed
	}
	if timed, restarting, framed := count(Options{Seed: 1}); timed+restarting+framed > 0 {
		t.Errorf("without options: %d timed, %d with a restart, %d with frames", timed, restarting, framed)
	}
	if timed, restarting, framed := count(everything(1)); timed != 11 || restarting != 8 || framed < 300 {
		t.Errorf("with all options: %d timed, %d with a restart, %d with frames", timed, restarting, framed)
	}
}

func BenchmarkCase(b *testing.B) {
	g := New(Options{Seed: 1})
	for n := uint64(0); b.Loop(); n++ {
		g.Case(n)
	}
}
