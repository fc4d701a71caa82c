package scheduler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Under a limit on connections, a batch begins only when it has been given its permits, and
// gives them back when it ends. Its checks wait for nobody else, and a child whose parent has
// gone still keeps to its share while it cleans up.

// growth is how many times the permits a check gets after it was short of them.
const growth = 3

// ration is what an ordinary batch gets: enough for most checks, and more under a wide limit.
func (c *coordinator) ration() permit.Size {
	all := c.Target.Permits.Size()
	return permit.Size{
		Connections: max(3, min(all.Connections/24, 8), all.Connections/MaxProcs),
		Rate:        max(4, all.Rate/32),
	}.Within(all)
}

// rations returns how many times a size fits into another, and at most most.
func rations(all, each permit.Size, most int) int {
	if each.Connections > 0 {
		most = min(most, all.Connections/each.Connections)
	}
	if each.Rate > 0 {
		most = min(most, all.Rate/each.Rate)
	}
	return max(1, most)
}

// permitsFor returns how many permits a batch is to have.
func (c *coordinator) permitsFor(checks []Check) permit.Size {
	want, all := c.ration(), c.Target.Permits.Size()
	grow := func(s permit.Size) {
		want = permit.Size{Connections: max(want.Connections, s.Connections), Rate: max(want.Rate, s.Rate)}
	}
	if first := checks[0]; first.Family || first.spec != "" {
		n := c.queues.familySlots()
		grow(permit.Size{Connections: all.Connections / n, Rate: all.Rate / n})
	}
	for _, ch := range checks {
		grow(c.capacity.needs[ch.Name])
	}
	return want
}

// allot takes the permits of a batch; false if others have yet to give them back.
func (c *coordinator) allot(checks []Check) (permit.Share, bool) {
	if c.Target.Permits == nil {
		return permit.Share{}, true
	}
	return c.Target.Permits.TryTake(c.permitsFor(checks))
}

// rests tells whether the checks of a batch should begin with all their permits usable.
func (c *coordinator) rests(checks []Check) bool {
	return slices.ContainsFunc(checks, func(ch Check) bool {
		_, again := c.capacity.needs[ch.Name]
		return again || ch.Timing || ch.Slow
	})
}

// collect takes back the permits of a worker. Without a share they stay with its process,
// which has to end first.
func (c *coordinator) collect(w *worker, share *permit.Share) {
	switch {
	case w.permits == permit.Size{}:
	case share == nil:
		w.finish()
	default:
		c.Target.Permits.Put(*share)
		w.permits = permit.Size{}
	}
}

// outgrew runs a check again that was short of permits, if it can have more.
func (c *coordinator) outgrew(a attempt) bool {
	if !a.facts.Waits.ShortOfPermits {
		return false
	}
	had, again := c.capacity.needs[a.Name]
	all := c.Target.Permits.Size()
	// With the same permits it can only gain by beginning when all of the rate are usable.
	if had = cmp.Or(had, c.ration()); had == all && (again || all.Rate == 0) {
		return false
	}
	c.capacity.needs[a.Name] = had.Times(growth).Within(all)
	c.setAside(a, record.TooFewPermits, "the check had to wait for the limit on connections")
	c.queues.again(a.kind, a.Check)
	return true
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
