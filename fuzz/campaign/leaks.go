package campaign

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
)

// The playings by which a leak is found: a few of each suspect, then several
// rounds of one that takes more.
const (
	fewPlays   = 12
	sureRounds = 5  // at least, before anything is accused
	suspected  = 48 // of the latest conversations
)

// lookForLeak looks for the conversation that makes a resource rise each time.
func (c *campaign) lookForLeak(ctx context.Context, m metric) {
	f := oracle.Finding{Oracle: oracle.Leak, Key: m.key}
	if c.known(f.Name()) {
		c.usage.inVain(m)
		return
	}
	until := time.Now().Add(c.timing.searchTime)
	suspects := c.suspects()
	suspects = suspects[:min(len(suspects), suspected)]
	for _, k := range suspects {
		if ctx.Err() != nil || time.Now().After(until) {
			break
		}
		k.Script = whole(k.Script)
		if !c.suspicious(ctx, k, m) {
			continue
		}
		each, ok := c.leaks(ctx, k.Script, k.Prefix, m, 0)
		if ok && c.grows(ctx, k.Script, k.Prefix, m, each) {
			c.once("not reported: " + m.what + " that also rise with idle connections, as for a cache or a pool")
			break
		}
		if !ok || !c.isNew(f.Name()) {
			continue
		}
		f.Text = fmt.Sprintf("each time the test case is repeated and cleaned up, the broker has about %d more %s", max(1, each), m.what)
		file := c.fileOf(f, k)
		take(&file, shrink.Script(c.shrinks, k.Script, shrink.Limits{Time: 2 * c.o.Shrink}, func(s script.Script) bool {
			same := each / 8 // less than that is another leak, or none
			if c.rise(c.shrinks, s, k.Prefix, m, fewPlays) < fewPlays*max(m.by(s), same) {
				return false // soon seen, while it takes a while to be sure
			}
			_, ok := c.leaks(c.shrinks, s, k.Prefix, m, same)
			return ok
		}))
		c.save(file)
		c.usage.forget()
		return
	}
	c.usage.forget()
	c.usage.inVain(m)
}

// suspicious tells whether a resource rises with a few playings of a conversation. One
// that takes its time is let pass: to make sure of it would hold everything up.
func (c *campaign) suspicious(ctx context.Context, k generate.Case, m metric) bool {
	limit, cancel := context.WithTimeout(ctx, c.timing.sureTime*fewPlays/time.Duration(m.warm+sureRounds*m.plays))
	defer cancel()
	return c.rise(limit, k.Script, k.Prefix, m, fewPlays) >= fewPlays*m.by(k.Script) && limit.Err() == nil
}

// whole is a script that writes each packet at once: it is had hundreds of times.
func whole(s script.Script) script.Script {
	s = slices.Clone(s)
	for i := range s {
		s[i].Split = 0
	}
	return s
}

// again has a conversation so many times, each cleared away before the next.
func (c *campaign) again(ctx context.Context, s script.Script, prefix string, times int) {
	for range times {
		if ctx.Err() != nil {
			return
		}
		log := play.Play(ctx, s, play.Options{Address: c.o.Address, Login: c.o.Login, Patience: c.timing.quickPatience})
		oracle.Tidy(ctx, log, prefix, oracle.Options{Address: c.o.Address, Login: c.o.Login, Patience: c.timing.quickPatience})
	}
}

// rise is by how much a resource is more after so many playings.
func (c *campaign) rise(ctx context.Context, s script.Script, prefix string, m metric, times int) int64 {
	before, err := c.process.Usage()
	if err != nil {
		return 0
	}
	c.again(ctx, s, prefix, times)
	c.settleTo(ctx, before.Descriptors, c.timing.settleTime)
	after, err := c.process.Usage()
	if err != nil {
		return 0
	}
	return m.of(after) - m.of(before)
}

// leaks starts the broker again and tells whether a resource rises in each of
// several rounds then, by no less than so much each time the conversation is had. What a
// garbage collector lets grow comes to rest; a leak does not, and goes on until it would
// be looked into.
func (c *campaign) leaks(ctx context.Context, s script.Script, prefix string, m metric, least int64) (each int64, ok bool) {
	if c.restart() != nil {
		return 0, false
	}
	ctx, cancel := context.WithTimeout(ctx, 2*c.timing.sureTime) // all conversations wait meanwhile
	defer cancel()
	c.again(ctx, s, prefix, m.warm)
	plays := int64(m.plays)
	least = max(least*plays, m.by(s)*plays/2)
	var rises []int64
	for all := int64(0); len(rises) < sureRounds || all < m.least; {
		n := c.rise(ctx, s, prefix, m, m.plays)
		if n < least {
			return 0, false
		}
		rises = append(rises, n)
		all += n
	}
	return slices.Min(rises) / plays, ctx.Err() == nil
}

// grows tells whether a resource that rises by so much with a conversation rises half as
// much, or more, with as many connections on which nothing happens. That is the way of
// caches, pools and garbage collectors; descriptors have none.
func (c *campaign) grows(ctx context.Context, s script.Script, prefix string, m metric, each int64) bool {
	if m.key == "descriptors" || c.restart() != nil {
		return false
	}
	s = oracle.Idle(s, prefix)
	c.again(ctx, s, prefix, m.warm)
	times := sureRounds * m.plays
	return 2*c.rise(ctx, s, prefix, m, times) >= each*int64(times)
}
