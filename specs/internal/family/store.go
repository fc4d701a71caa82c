package family

import (
	"context"
	"slices"
	"strconv"
	"sync/atomic"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// store is what is known of the size of the broker's retained store. Scenarios that are played
// side by side fill a small one, and a message that found no room is not lost.
type store struct {
	measured waitlock.Once
	small    atomic.Bool
}

// roomyTopics is for how many further topics a store has room that scenarios do not fill.
const roomyTopics = 64

func missesRetained(o probe.Outcome) bool { return o.General && o.Cause == causes.RetainedMissing }

// smallStore retains many messages, once, and tells whether the first or the last is missing.
func (e *explorer) smallStore(t *ticket) bool {
	e.store.measured.Do(func() {
		stage := e.b.NewStage()
		if stage == nil {
			return
		}
		defer stage.End()
		if _, err := stage.Reserve(e.ctx, 0, false); err != nil {
			return
		}
		stage.Cramp()
		ctx, cancel := context.WithTimeout(e.ctx, e.longest())
		defer cancel()
		p := &play{v: e.b.Version, target: e.b.Target, ctx: ctx, stage: stage, turn: t}
		p.perform(func() {
			c := p.connect("client")
			e.store.small.Store(true) // a broker may also close the connection when its store is full
			for i := range roomyTopics {
				c.publish(retained(p.message(strconv.Itoa(i), 1)))
			}
			p.until(paceOf(p.target), func() bool { return false })
			e.store.small.Store(slices.ContainsFunc([]int{0, roomyTopics - 1}, func(i int) bool {
				before := len(c.deliveries)
				c.subscribe(p.filter(strconv.Itoa(i), 1))
				return !p.until(p.target.Timeout, func() bool { return len(c.deliveries) > before })
			}))
		})
	})
	return e.store.small.Load()
}
