package family

import (
	"context"

	"github.com/mqttcheck/mqttcheck/internal/base/playqueue"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Play plays the scenarios of the family that apply to a broker, within the running spec. If the target has a queue
// for all families, the first call only puts the scenarios into it and returns false. The spec has to end then.
func (f *Family) Play(ctx context.Context, b *probe.Broker) (_ Result, played bool) {
	queued := playqueue.Of(b)
	switch {
	case queued == nil:
		return f.playIn(ctx, b, playqueue.New(b.ScenariosAtOnce).Lane(b.ScenariosAtOnce, 0)), true
	case queued.Resumed():
		return queued.Result.(Result), true
	}
	queued.Play = func(ctx context.Context) { queued.Result = f.playIn(ctx, b, queued.Lane) }
	return Result{}, false
}
