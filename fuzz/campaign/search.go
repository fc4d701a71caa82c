package campaign

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// search plays the corpus and then new test cases, and watches the broker meanwhile.
func (c *campaign) search(ctx context.Context) {
	var workers sync.WaitGroup
	c.tasks.Go(func() { c.watch(ctx) })
	if c.process != nil {
		c.tasks.Go(func() { c.watchResources(ctx) })
	}
	// The corpus is finished first: a new test case may have the prefix of one in it.
	for phase, work := range []func(context.Context, int){c.playCorpus, c.converse} {
		for k := range c.o.Workers {
			workers.Go(func() { work(ctx, k) })
		}
		workers.Wait()
		c.slow.Wait()
		c.mu.Lock()
		c.phases[phase] = &moment{time.Since(c.begun), c.gate.times()}
		c.mu.Unlock()
	}
}

// playCorpus plays a worker's share of the corpus.
func (c *campaign) playCorpus(ctx context.Context, worker int) {
	for _, k := range c.corpus.share(worker, c.o.Workers) {
		if ctx.Err() != nil {
			return
		}
		c.one(ctx, k)
	}
}

// converse plays new test cases as one worker.
func (c *campaign) converse(ctx context.Context, _ int) {
	for ctx.Err() == nil {
		number := c.next.Add(1) - 1
		if c.o.Most > 0 && number >= c.o.First+c.o.Most {
			return
		}
		if c.o.Rate > 0 {
			idle(ctx, time.Until(c.begun.Add(time.Duration(float64(number-c.o.First)/c.o.Rate*float64(time.Second)))))
		}
		c.dispatch(ctx, c.gen.Case(number))
	}
}

// one plays a test case, and leaves what it shows to others.
func (c *campaign) one(ctx context.Context, k generate.Case) {
	if c.avoids(k.Script) {
		return
	}
	incidents := c.incidents.Load()
	p := c.play(ctx, k, c.looking(c.o.Patience, ""))
	if ctx.Err() != nil && len(p.found) == 0 {
		return
	}
	c.count(k, p.log)
	if p.log.Truncated {
		c.note("some test cases ended early, because they need more connections than --max-connections allows")
	}
	if p.log.Short {
		c.note("this machine ran out of ports or file descriptors for a while, and the campaign waited")
	}
	var sightings []sighting
	for _, f := range p.found {
		if f.Oracle != oracle.Crash {
			sightings = append(sightings, p.sighting(f))
		}
	}
	suspicious := p.log.Refused() || p.log.Stuck() || slices.ContainsFunc(sightings, c.isNew)
	if c.reports.pending() || suspicious && c.unwell(ctx) {
		c.examineBroker(ctx, incidents)
		return // whatever else was seen may come of that, also when it has passed
	}
	if c.incidents.Load() != incidents {
		return
	}
	conforms := !slices.ContainsFunc(p.found, func(f oracle.Finding) bool { return !isWarning(f.Key) })
	if c.o.Against != nil && conforms {
		sightings = append(sightings, c.compare(ctx, p)...)
	}
	for _, s := range sightings {
		c.sighted(s)
	}
}

// played is one play of a test case.
type played struct {
	generate.Case
	as    string // the prefix that it was played under
	log   *play.Log
	found []oracle.Finding
}

// play plays a test case beside the others, and clears away what it leaves behind. One
// that had to give way is played again, unless the broker has died or hung meanwhile.
func (c *campaign) play(ctx context.Context, k generate.Case, o oracle.Options) played {
	return c.playAs(ctx, k, k.Prefix, o)
}

// replay is play under a new prefix, so that the test case meets nothing of an earlier play.
func (c *campaign) replay(ctx context.Context, k generate.Case, o oracle.Options) played {
	prefix := c.newPrefix(k.Prefix)
	if prefix == k.Prefix {
		c.handWritten.Lock()
		defer c.handWritten.Unlock()
	}
	return c.playAs(ctx, k, prefix, o)
}

func (c *campaign) playAs(ctx context.Context, k generate.Case, prefix string, o oracle.Options) played {
	p := played{Case: k, as: prefix}
	if k.Script.Restarts() && c.process != nil {
		return c.playAlone(ctx, p, o)
	}
	for incidents := c.incidents.Load(); ; p.as = c.newPrefix(k.Prefix) {
		undisturbed := c.gate.beside(ctx, func(ctx context.Context) {
			p.log, p.found = oracle.Examine(ctx, renamed(k.Script, k.Prefix, p.as), p.as, o)
			c.remember(k)
		})
		c.tidy(ctx, p.log, p.as, o)
		if undisturbed {
			return p
		}
		if p.found = nil; ctx.Err() != nil || c.incidents.Load() != incidents {
			return p
		}
	}
}

// tidy is oracle.Tidy beside the others.
func (c *campaign) tidy(ctx context.Context, log *play.Log, prefix string, o oracle.Options) {
	if len(oracle.TidyScript(log, prefix)) > 0 {
		c.gate.whole(context.WithoutCancel(ctx), func(ctx context.Context) { oracle.Tidy(ctx, log, prefix, o) })
	}
}

// looking is how the oracles look on at a test case. Only a finding of the given name is
// confirmed with pauses.
func (c *campaign) looking(patience time.Duration, name string) oracle.Options {
	o := oracle.Options{
		Address: c.o.Address, Login: c.o.Login, Patience: patience, Profile: &c.profile, Warnings: c.o.Warnings,
		Known: func(other string) bool { return other != name }, Tidied: c.tidied,
	}
	if c.process != nil {
		o.Restart = c.restartInScript
	}
	return o
}

// playing is how a script is played without oracles.
func playing(o oracle.Options) play.Options {
	return play.Options{Address: o.Address, Login: o.Login, Patience: o.Patience, Restart: o.Restart}
}

// remember notes a test case that has ended: one of the latest is to blame if the broker is gone.
func (c *campaign) remember(k generate.Case) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent = append(c.recent, k); len(c.recent) > recentScripts*c.o.Workers {
		c.recent = c.recent[1:]
	}
}

// suspects are the latest test cases, the latest first, and the slow ones last.
func (c *campaign) suspects() []generate.Case {
	c.mu.Lock()
	defer c.mu.Unlock()
	list := slices.Clone(c.recent)
	slices.Reverse(list)
	quick, slow := bySpeed(list)
	return append(quick, slow...)
}

// root begins the prefix of every generated test case.
const root = "mqttcheck-fuzz/"

// newPrefix returns a prefix of the same length that no generated test case has. A
// hand-written prefix is not replaced, since its text may appear anywhere in a packet.
func (c *campaign) newPrefix(old string) string {
	const letters, fewest = "GHIJKLMNOPQRSTUVWXYZghijklmnopqrstuvwxyz", 3
	if !strings.HasPrefix(old, root) || len(old) < len(root)+fewest {
		return old
	}
	prefix := []byte(root)
	for n := c.prefixes.Add(1); len(prefix) < len(old); n /= uint64(len(letters)) {
		prefix = append(prefix, letters[n%uint64(len(letters))])
	}
	return string(prefix)
}

// renamed returns a script with another prefix of the same length.
func renamed(s script.Script, old, prefix string) script.Script {
	if old == prefix {
		return s
	}
	s = slices.Clone(s)
	for i := range s {
		s[i].Bytes = bytes.ReplaceAll(s[i].Bytes, []byte(old), []byte(prefix))
	}
	return s
}
