package child

import (
	"context"
	"runtime"
	"runtime/debug"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// families are the family specs whose scenarios a child is playing from its queue. Only the goroutine of the
// executor uses them.
type families struct {
	queue   *playqueue.Queue
	ctx     context.Context // of all plays
	stop    context.CancelFunc
	playing int
	played  chan *task
}

func newFamilies() *families {
	f := &families{queue: playqueue.New(1), played: make(chan *task)}
	f.ctx, f.stop = context.WithCancel(context.Background())
	return f
}

// play plays the scenarios of a suspended spec, and then sends its task to f.played.
func (f *families) play(t *task) {
	f.playing++
	go func() {
		t.spec.Play(f.ctx)
		t.interrupted = f.ctx.Err() != nil
		f.played <- t
	}()
}

// Children that compute allocate much and keep little, so they collect garbage less often. Few have families, but
// every child may get a batch of many checks, and their spare heaps add up.
const (
	familiesGCPercent = 400
	batchGCPercent    = 120
)

// The soft limits on the memory of a child with families, in bytes.
const (
	familiesMemory     = 128 << 20
	deepFamiliesMemory = 1 << 30
)

// mostProcessors bounds the processors of a child with families. A default run keeps about one busy.
const mostProcessors = 4

// tuneRuntime adapts the garbage collector and the processors of this process to a batch.
func tuneRuntime(b Batch) {
	percent, memory := childGCPercent, int64(childMemory)
	switch {
	case b.Queued && b.Target.Depth == probe.DepthDeep:
		percent, memory = familiesGCPercent, deepFamiliesMemory
	case b.Queued:
		percent, memory = familiesGCPercent, familiesMemory
	case len(b.Names) > 1:
		percent = batchGCPercent
	}
	debug.SetGCPercent(percent)
	debug.SetMemoryLimit(memory)
	if b.Queued {
		useProcessors()
	}
}

// useProcessors undoes the limit of one processor with which each child begins.
var useProcessors = sync.OnceFunc(func() {
	runtime.SetDefaultGOMAXPROCS()
	runtime.GOMAXPROCS(min(runtime.GOMAXPROCS(0), mostProcessors))
})

// pulse is how often a child looks for a shortage, and leastDelay the shortest delay that it reports.
const (
	pulse      = 200 * time.Millisecond
	leastDelay = 50 * time.Millisecond
)

// reportShortages tells the parent what this process lacks, until the context ends. The control round trips of
// the parent cannot show that the plays of a child wait for CPU time.
func (c *executor) reportShortages(ctx context.Context) {
	for {
		due := time.Now().Add(pulse)
		select {
		case <-ctx.Done():
			return
		case <-time.After(pulse):
		}
		runtime.Gosched() // a timer goes ahead of the goroutines that are ready
		l := Line{Shortage: c.families.queue.Shortage()}
		if delay := time.Since(due); delay >= leastDelay {
			l.Delay = delay
		}
		if l.Shortage || l.Delay > 0 {
			_ = c.write(l)
		}
	}
}
