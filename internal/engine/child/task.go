package child

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
	"github.com/mqttcheck/mqttcheck/internal/base/retainrate"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs"
)

// task is a batch of a broker's checks that a child has begun. Its target is complete.
type task struct {
	Batch
	watch *hazard.Watch

	// These are for a batch with Queued.
	spec        *playqueue.Spec
	began       time.Time
	interrupted bool
}

// newTask adds to the target of a batch what does not travel as JSON.
func (c *executor) newTask(b Batch) *task {
	t := &task{Batch: b, watch: &hazard.Watch{Avoid: b.Avoid}, began: time.Now()}
	target := &t.Target
	target.Permits = permit.Of(b.Permits)
	pacer := retainedPacer{share: c.retained}
	if b.Queued {
		pacer.lane = c.families.queue.Lane(target.ScenariosAtOnce, b.Rank)
		t.spec = &playqueue.Spec{Lane: pacer.lane}
		playqueue.Set(target, t.spec)
	}
	if b.PaceRetained {
		retainrate.Set(target, pacer)
	}
	if b.Restart {
		hazard.Set(target, t.watch)
		target.Restart = func(kill bool) error { return c.ask(Line{Shard: target.Shard, Restart: true, Kill: kill}) }
	}
	if b.KeepEvidence {
		evidence.Set(target, &evidence.Store{})
	}
	return t
}

// runTask has Ginkgo run the specs of a task. A family spec that is suspended goes on with its scenarios, and
// its task comes here once more when they are played.
func (c *executor) runTask(t *task) error {
	resumed, shard := t.spec.Resumed(), t.Target.Shard
	register := func() { specs.RegisterSections(t.Target, t.Sections, protocol.Of(t.Version).Wire) }
	enough := func() bool { return !resumed && c.enough.Load() }
	start := func(name string) {
		if !resumed {
			c.host.began(name)
			_ = c.write(Line{Shard: shard, Start: name})
		}
	}
	done := func(name string, a record.Attempt) {
		if !t.spec.Suspended() {
			_ = c.write(t.report(name, a))
		}
	}
	err := runSpecs(t.Batch, register, enough, start, done)
	if t.spec.Suspended() {
		c.families.play(t)
		return nil
	}
	end := Line{Shard: shard, Done: true, Permits: surrender(t.Target.Permits)}
	if err != nil {
		end.Fault = err.Error()
	}
	return c.write(end)
}

// report returns the line with the attempt of a spec.
func (t *task) report(name string, a record.Attempt) Line {
	if t.spec.Resumed() {
		a.Duration = time.Since(t.began)
		a.Interrupted = a.Interrupted || t.interrupted
	}
	exchanges := t.watch.Take()
	if len(exchanges) > 1 && !t.Frail && !a.Interrupted && a.Played.Unplayed == 0 {
		exchanges = nil // those of a whole family are too many to send without a sign of trouble
	}
	return Line{Shard: t.Target.Shard, End: name, Attempt: &a, Exchanges: exchanges, Evidence: evidence.Of(&t.Target).Take(a)}
}

// returnTime bounds the wait for the connections of a batch to end.
const returnTime = 4 * time.Second

// surrender returns the permits of a child's batch, or nil if some are still in use.
func surrender(pool *permit.Pool) *permit.Share {
	if pool == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), returnTime)
	defer cancel()
	share, err := pool.Close(ctx)
	if err != nil {
		return nil
	}
	return &share
}
