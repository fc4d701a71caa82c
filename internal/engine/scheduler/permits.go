package scheduler

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// permits divides a limit on connections. A batch begins only when it has been given its permits, and
// gives them back when it ends. Its checks wait for nobody else, and a child whose parent has
// gone still keeps to its share while it cleans up.
type permits struct {
	pool   *permit.Pool // nil without a limit
	queues *queues
	needs  map[string]permit.Size // of the checks that were short of permits
}

// growth is how many times the permits a check gets after it was short of them.
const growth = 3

// ration is what an ordinary batch gets: enough for most checks, and more under a wide limit.
func ration(all permit.Size) permit.Size {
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

// sizeFor returns how many permits a batch is to have.
func (p *permits) sizeFor(checks []Check) permit.Size {
	all := p.pool.Size()
	want := ration(all)
	grow := func(s permit.Size) {
		want = permit.Size{Connections: max(want.Connections, s.Connections), Rate: max(want.Rate, s.Rate)}
	}
	if checks[0].plays() {
		n := p.queues.familySlots()
		grow(permit.Size{Connections: all.Connections / n, Rate: all.Rate / n})
	}
	for _, ch := range checks {
		grow(p.needs[ch.Name])
	}
	return want
}

// allot takes the permits of a batch; false if others have yet to give them back.
func (p *permits) allot(checks []Check) (permit.Share, bool) {
	if p.pool == nil {
		return permit.Share{}, true
	}
	return p.pool.TryTake(p.sizeFor(checks))
}

// rests tells whether the checks of a batch should begin with all their permits usable.
func (p *permits) rests(checks []Check) bool {
	return slices.ContainsFunc(checks, func(ch Check) bool {
		_, again := p.needs[ch.Name]
		return again || ch.Timing || ch.Slow
	})
}

// collect takes back the permits of a batch. Without a share they stay with its process, which has to end first.
func (p *permits) collect(b *batch, share *permit.Share) {
	switch w := b.worker; {
	case b.permits == permit.Size{}:
	case share == nil:
		w.unreturned.Connections += b.permits.Connections
		w.unreturned.Rate += b.permits.Rate
		w.finished = true
	default:
		p.pool.Put(*share)
	}
}

// grow gives a check that was short of permits more of them, and tells whether that can help.
func (p *permits) grow(name string) bool {
	had, again := p.needs[name]
	all := p.pool.Size()
	had = cmp.Or(had, ration(all))
	// With the same permits it can only gain by beginning when all of the rate are usable.
	if had == all && (again || all.Rate == 0) {
		return false
	}
	p.needs[name] = had.Times(growth).Within(all)
	return true
}
