package campaign

import (
	"context"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
)

// compare plays a test case on the other broker as well, and returns where the two differ.
func (c *campaign) compare(ctx context.Context, p played) (list []sighting) {
	other := c.withOther(ctx, p)
	if other.Refused() {
		c.note("the other broker accepts no connection: differences are no longer checked")
	}
	if other.Refused() || p.log.Refused() || other.Truncated || p.log.Truncated || ctx.Err() != nil {
		return nil
	}
	for _, f := range model.Compare(p.log, other, p.as) {
		list = append(list, p.sighting(oracle.Finding{Oracle: oracle.Differ, Key: f.Key, Text: f.Text, Step: f.Step}))
	}
	return list
}

// withOther repeats a play on the other broker, and clears it away.
func (c *campaign) withOther(ctx context.Context, p played) *play.Log {
	o := oracle.Options{Address: *c.o.Against, Login: c.o.AsOther, Patience: c.o.Patience}
	log := play.Play(ctx, renamed(p.Script, p.Prefix, p.as), playing(o))
	oracle.Tidy(ctx, log, p.as, o)
	return log
}

// differs tells whether the two brokers differ in one way, two times of two.
func (c *campaign) differs(ctx context.Context, k generate.Case, f oracle.Finding) (s sighting, ok bool) {
	for range 2 {
		ok = false
		for _, now := range c.compare(ctx, c.replay(ctx, k, c.looking(c.o.Patience, ""))) {
			if now.f.Same(f) {
				s, ok = now, true
			}
		}
		if !ok {
			break
		}
	}
	return s, ok
}
