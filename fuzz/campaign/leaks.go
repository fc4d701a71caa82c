package campaign

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
)

// The playings by which a leak is found: a few of each suspect, then several
// rounds of one that takes more.
const (
	urgentMemory = 96 << 20
	fewPlays     = 12
	sureRounds   = 5  // at least, before anything is accused
	suspected    = 48 // of the latest conversations
)

// lookForLeaks looks into the resources that rise, as far as the budget allows.
func (c *campaign) lookForLeaks(ctx context.Context) {
	for _, m := range c.usage.rising() {
		// Memory rises in most brokers for a while. The other resources do not, nor memory so much.
		t := &turns{c: c, purpose: measuring, urgent: m.key != "memory" || c.usage.growth(m) >= urgentMemory}
		limited, cancel := context.WithCancel(ctx)
		// Only the turns count against the budget, and only an urgent leak gets overtime.
		within := func(do func(context.Context) bool) bool {
			if t.urgent {
				return t.take(limited) && do(limited) && limited.Err() == nil
			}
			if c.budget(measuring) <= 0 || c.searching.Err() != nil && c.o.Duration > 0 && time.Since(c.begun) > c.o.Duration || !t.take(limited) {
				cancel()
				return false
			}
			defer time.AfterFunc(c.budget(measuring), cancel).Stop()
			return do(limited) && limited.Err() == nil
		}
		switch found := c.lookForLeak(limited, m, t, within); {
		case found, c.whole.Err() != nil:
		case limited.Err() != nil: // it is no try: an urgent rise is still looked into
			c.note("not reported: the broker's %s rose, and there was no time to find out why: raise --duration", m.key)
		default:
			c.usage.inVain(m)
		}
		cancel()
		t.end()
		c.usage.forget()
	}
}

// lookForLeak looks for the test case that makes a resource rise each time, and tells whether it
// found a new one. within runs one measurement with the broker alone.
func (c *campaign) lookForLeak(ctx context.Context, m metric, t *turns, within func(func(context.Context) bool) bool) bool {
	f := oracle.Finding{Oracle: oracle.Leak, Key: m.key}
	// A test case is played hundreds of times. The megabytes for a slow reader would drown the measurement.
	suspects := slices.DeleteFunc(c.suspects(), func(k generate.Case) bool {
		return !isQuick(k.Script) || trait.Of(k.Script).Has([]string{"stall"})
	})
	for _, k := range suspects[:min(len(suspects), suspected)] {
		if ctx.Err() != nil || t.spent() > c.timing.searchTime {
			break
		}
		k.Script = whole(k.Script)
		s := sighting{Case: k, f: f, key: key{rule: f.Name(), traits: trait.Of(k.Script).Routes()}}
		var each int64
		leaks := func(candidate script.Script, least int64) bool {
			return within(func(ctx context.Context) bool {
				now, ok := c.leaks(ctx, candidate, k.Prefix, m, least)
				if ok {
					each = now
				}
				return ok
			})
		}
		grows := func(candidate script.Script) bool {
			return within(func(ctx context.Context) bool { return c.grows(ctx, candidate, k.Prefix, m, each) })
		}
		if isSlow(k.Script) || !c.isNew(s) || !within(func(ctx context.Context) bool { return c.suspicious(ctx, k, m) }) || !leaks(k.Script, 0) {
			continue
		}
		idle := grows(k.Script)
		file, same := c.fileOf(s), each/8 // less than that is another leak, or none
		if !idle && ctx.Err() != nil {
			break
		} else if !idle {
			take(&file, shrink.Script(ctx, k.Script, shrink.Limits{Time: 4 * c.o.Shrink, Fits: below(k.Script, k.Prefix)}, func(candidate script.Script) bool {
				// The first is soon seen, while it takes a while to be sure.
				return within(func(ctx context.Context) bool {
					return c.rise(ctx, candidate, k.Prefix, m, fewPlays) >= fewPlays*max(m.by(candidate), same)
				}) && leaks(candidate, same)
			}))
		}
		if idle || grows(file.Script) {
			c.note("not reported: %s that also rise with idle connections, as for a cache or a pool", m.what)
			break
		}
		s.f.Text = fmt.Sprintf("each time the test case is repeated and cleaned up, the broker has about %d more %s", max(1, each), m.what)
		file.Recurs = finding.Recurrence(1, 1, true) // the measurement that it passed began with a restart
		if s.key.traits = trait.Of(file.Script).Routes(); file.Minimised != finding.Fully {
			if s.key.traits = nil; c.countedLoosely(s) {
				break
			}
		}
		c.report(s, file)
		return true
	}
	return false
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
		o := c.looking(c.timing.quickPatience, "")
		oracle.Tidy(ctx, play.Play(ctx, s, playing(o)), prefix, o)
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
	if c.restart(true) != nil {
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
	if m.key == "descriptors" || c.restart(true) != nil {
		return false
	}
	s = oracle.Idle(s, prefix)
	c.again(ctx, s, prefix, m.warm)
	times := sureRounds * m.plays
	return 2*c.rise(ctx, s, prefix, m, times) >= each*int64(times)
}
