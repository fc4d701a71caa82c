package scheduler

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
)

// hunt looks for the culprit of each death that came some time after its cause, when all
// checks have their verdicts. It halves the suspects by running them again.
func (c *coordinator) hunt(ctx context.Context) {
	c.incidents.hunting = true
	defer func() { c.incidents.hunting = false }()
	done := map[string]bool{} // one culprit or one search is enough for each site
	for _, in := range c.incidents.list {
		done[in.Site] = done[in.Site] || len(in.suspects) == 1
	}
	for _, in := range slices.Clone(c.incidents.list) {
		if in.Kind != reports.Died || !in.Restarted || len(in.suspects) < 2 || c.stop != "" || done[in.Site] {
			continue
		}
		done[in.Site] = true
		c.Progress.Say("running %d checks again to find the one that the broker dies of", len(in.suspects))
		for left := in.suspects; len(left) > 0 && c.stop == ""; {
			half := left[:(len(left)+1)/2]
			if i := slices.IndexFunc(left, func(a attempt) bool { return a.facts.Waits.Aftermath > 0 }); i >= 0 {
				left = slices.Concat(left[i:i+1], left[:i], left[i+1:]) // the likeliest is worth a run of its own
				half = left[:1]
			}
			if !c.kills(ctx, half, in.at) {
				left = left[len(half):]
				continue
			}
			if left, in.suspects, in.Likely = half, half, false; len(half) == 1 {
				c.record(in)
				break
			}
		}
	}
}

// kills runs checks, and waits for as long as the broker lived after the first of them
// when it died at that time. It restarts a broker that has died again.
func (c *coordinator) kills(ctx context.Context, suspects []attempt, died time.Time) bool {
	var delay time.Duration
	for _, a := range suspects {
		c.queues.again(last, a.Check)
		delay = max(delay, died.Sub(a.began))
	}
	c.drive()
	c.linger(time.Now().Add(min(delay, suspectFor) + c.Target.Timeout/4))
	if c.watch.fault == nil || c.stop != "" {
		return false
	}
	c.closeAll()
	c.watch.void()
	c.queues.waiting[last] = nil
	if c.probe(ctx) == nil || ctx.Err() != nil {
		return false
	}
	_ = c.restart(true, false) // a failure ends the run
	return true
}
