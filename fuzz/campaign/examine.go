package campaign

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What is examined beside the search.
const (
	mostScreened = 16  // sightings at a time in which something did not come
	mostQueued   = 8   // sightings of one family
	mostVariants = 8   // causes of one family that are told apart
	quickPlays   = 2   // at a time: the share of the broker that minimising gets
	shrinkPlays  = 600 // candidates for one finding
	retries      = 4   // of a candidate, for a finding that does not recur every time
)

// family is the sightings with one name in one version. They are examined one by one, since
// the first usually explains the others.
type family struct {
	queue    []sighting
	busy     bool
	reported int
	unique   *sighting // a wrong packet that did not recur
	doubt    string    // why a sighting was not reported
	left     []key     // of the sightings that there was no time to confirm
	rule     string
}

func familyOf(s sighting) string {
	if s.f.Violation == nil {
		return s.key.rule
	}
	name, _, _ := strings.Cut(s.key.rule, "/")
	version, _, _ := strings.Cut(s.f.Violation.Statement, "/")
	return name + " " + version + " " + s.f.Key
}

// sighted counts a sighting or has it examined. It does not wait for that.
func (c *campaign) sighted(s sighting) {
	switch {
	case c.counted(s):
	case !s.f.Absence():
		c.enqueue(s)
	case c.screen(s):
		// Most brokers are merely late at times, which a play with short pauses shows.
		c.tasks.Go(func() {
			again, ok := c.shows(c.shrinks, s, s.Script, true)
			c.mu.Lock()
			c.screened[familyOf(s)]--
			c.mu.Unlock()
			if ok {
				c.enqueue(again)
			}
		})
	}
}

// screen tells whether there is room to screen one more sighting of a family.
func (c *campaign) screen(s sighting) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := 0
	for _, n := range c.screened {
		all += n
	}
	name := familyOf(s)
	if f := c.families[name]; f != nil && len(f.queue) >= mostQueued || all >= mostScreened && c.screened[name] > 0 {
		return false
	}
	c.screened[name]++
	return true
}

// enqueue keeps the smallest sightings of a family, and has them examined.
func (c *campaign) enqueue(s sighting) {
	c.mu.Lock()
	defer c.mu.Unlock()
	f := c.families[familyOf(s)]
	if f == nil {
		f = &family{rule: s.key.rule}
		c.families[familyOf(s)] = f
	}
	f.queue = append(f.queue, s)
	slices.SortStableFunc(f.queue, func(a, b sighting) int {
		return cmp.Or(cmp.Compare(paused(a.Script), paused(b.Script)), cmp.Compare(len(a.key.traits), len(b.key.traits)), cmp.Compare(len(a.Script), len(b.Script)))
	})
	f.queue = f.queue[:min(len(f.queue), mostQueued)]
	if !f.busy {
		f.busy = true
		c.tasks.Go(func() { c.examineAll(f) })
	}
}

func (c *campaign) examineAll(f *family) {
	for failed := 0; ; {
		c.mu.Lock()
		// After the search, what has not recurred is not given one more chance after another.
		if f.busy = len(f.queue) > 0 && (failed == 0 || c.searching.Err() == nil || f.reported == 0 && failed < 3); !f.busy {
			for _, s := range f.queue {
				f.left = append(f.left, s.key)
			}
			f.queue = nil
			c.mu.Unlock()
			return
		}
		s := f.queue[0]
		f.queue = f.queue[1:]
		full := len(c.records) >= mostFindings+len(c.o.Known)
		c.mu.Unlock()
		switch begun := time.Now(); {
		case c.counted(s):
		case full:
			c.note("not reported: what was seen after the first %d findings", mostFindings)
		default:
			if !c.examine(c.shrinks, s, f) {
				failed++
			}
			c.mu.Lock()
			c.beside += time.Since(begun)
			c.mu.Unlock()
		}
	}
}

// examine confirms, minimises and verifies a sighting, and tells whether it was reported.
func (c *campaign) examine(ctx context.Context, s sighting, f *family) bool {
	doubt := func(ctx context.Context) bool {
		f.doubt = "not reported, since it did not recur when the test case was repeated: "
		if ctx.Err() != nil {
			f.doubt, f.left = "not reported, since there was no time to confirm it: ", append(f.left, s.key)
		}
		f.doubt += s.f.Key + ": " + c.text(s, s.f.Text)
		return false
	}
	var small sighting
	var file finding.File
	if s.f.Absence() {
		var confirmed bool
		if small, file, confirmed = c.confirm(ctx, s); !confirmed {
			doubt(ctx)
			if small.stalled {
				f.doubt = fmt.Sprintf(stalledNote, s.Name(c.o.Seed))
			}
			return false
		}
	} else if tries := c.tries(ctx, s); tries > 0 {
		small, file = c.minimise(ctx, s, tries)
		small, file.Recurs = c.verify(ctx, small, false)
	} else if s.f.Oracle == oracle.Format || s.f.Oracle == oracle.Model && ctx.Err() != nil {
		f.unique = cmp.Or(f.unique, &s) // a packet proves it, whether or not it recurs
		return false
	} else {
		return doubt(ctx)
	}
	if c.counted(small) {
		return true
	}
	if file.Minimised != finding.Fully {
		small.key = c.partlyKey(small.key, f)
	}
	if f.reported++; f.reported > mostVariants {
		small.key = key{rule: small.key.rule}
	}
	c.report(small, file)
	return true
}

// partlyKey returns the key of a script that is not minimal. Of its traits it keeps those that
// the other such scripts and the sightings in the queue have too: the rest are there by chance.
func (c *campaign) partlyKey(k key, f *family) key {
	if strings.HasPrefix(k.rule, oracle.Format+"-") { // its rule is exact
		return key{rule: k.rule}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, s := range f.queue {
		if c.recordOf(s.key) == nil {
			k = k.common(s.key)
		}
	}
	for _, r := range c.records {
		if !r.found.Known && r.keys[0].partly {
			k = k.common(r.keys[0])
		}
	}
	k.partly = len(k.traits) > 0
	return k
}

// confirm minimises and verifies a sighting in which something did not come. Meanwhile it tries
// whether that comes after a long wait, first in the test case and then in what is left of it.
func (c *campaign) confirm(ctx context.Context, s sighting) (small sighting, file finding.File, confirmed bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var waiting sync.WaitGroup
	var long sighting
	waiting.Go(func() {
		if long, confirmed = c.waits(ctx, s, false); !confirmed {
			cancel()
		}
	})
	small, file = c.minimise(ctx, s, 1)
	var last sighting
	var again bool
	waiting.Go(func() { last, again = c.waits(ctx, small, true) })
	_, file.Recurs = c.verify(ctx, small, false)
	waiting.Wait()
	// The evidence is a play with the long wait.
	if again || last.stalled {
		long = last
	}
	long.Case, long.key = small.Case, small.key
	return long, file, confirmed && !long.stalled && (again || ctx.Err() != nil && !ticks(s))
}

// tries returns how often a candidate has to be played to tell whether it shows a finding;
// 0 if the test case itself does not show it again.
func (c *campaign) tries(ctx context.Context, s sighting) int {
	enough, most := 3, 12
	if isSlow(s.Script) || s.f.Oracle == oracle.Differ {
		enough, most = 1, 1
	}
	hits, plays := 0, 0
	for ; hits < enough && plays < most && ctx.Err() == nil; plays++ {
		if _, ok := c.shows(ctx, s, s.Script, false); ok {
			hits++
		}
	}
	switch hits {
	case 0:
		return 0
	case plays:
		return 1
	}
	return retries
}

// minimise returns the sighting in the smallest script that is found, and its file.
func (c *campaign) minimise(ctx context.Context, s sighting, tries int) (sighting, finding.File) {
	ctx, cancel := context.WithTimeout(ctx, c.o.Shrink)
	defer cancel()
	var mu sync.Mutex
	hits := map[string]sighting{s.Script.String(): s}
	shows := func(tries int, pauses bool) func(script.Script) bool {
		return func(candidate script.Script) bool {
			for range tries {
				if again, ok := c.shows(ctx, s, candidate, pauses); ok {
					mu.Lock()
					defer mu.Unlock()
					hits[candidate.String()] = again
					return true
				}
			}
			return false
		}
	}
	limits := shrink.Limits{Plays: shrinkPlays, Time: c.o.Shrink, Fits: below(s.Script, s.Prefix), Together: mostSlow}
	from := s.Script
	if s.f.Step+1 < len(from) && !isSlow(from[:s.f.Step+1]) && shows(tries, true)(from[:s.f.Step+1]) {
		from = from[:s.f.Step+1]
	}
	// Without pauses is much quicker, but may end with a script in which the broker is only late.
	small := shrink.Script(ctx, from, limits, shows(tries, false))
	if s.f.Absence() && !shows(1, true)(small.Script) {
		small = shrink.Script(ctx, from, limits, shows(1, true))
	}
	steady := shrink.Limits{Plays: shrink.Surely, Time: c.o.Shrink / 2}
	if isSlow(small.Script) {
		steady.Plays = 1
	}
	if firm := shrink.Steady(ctx, small.Script, steady, shows(1, false)); !s.f.Absence() || len(firm) != len(small.Script) && shows(1, true)(firm) {
		small.Script = firm
	}
	file := c.fileOf(s)
	take(&file, small)
	return hits[small.Script.String()], file
}

// take puts what shrinking has left into the file of a finding.
func take(file *finding.File, r shrink.Result) {
	file.Script, file.Plays, file.Minimised = r.Script, r.Plays, finding.Fully
	if !r.Whole {
		file.Minimised = finding.Partly
	}
}

// below returns the test that a candidate has no topic or Client Identifier outside the
// prefix, unless the test case itself has it. Another would meet those of others, and stay.
func below(original script.Script, prefix string) func(script.Script) bool {
	allowed := trait.Foreign(original, prefix)
	return func(s script.Script) bool {
		return !slices.ContainsFunc(trait.Foreign(s, prefix), func(name string) bool { return !slices.Contains(allowed, name) })
	}
}

// shows plays a script, and returns its sighting if that is of the same rule as another. With
// pauses, what does not come must also be missing in a second play that has some.
func (c *campaign) shows(ctx context.Context, s sighting, candidate script.Script, pauses bool) (sighting, bool) {
	return c.showsWithin(ctx, s, candidate, pauses, c.timing.quickPatience)
}

// showsWithin is shows with a given wait for each response.
func (c *campaign) showsWithin(ctx context.Context, s sighting, candidate script.Script, pauses bool, patience time.Duration) (sighting, bool) {
	k, confirmed := s.Case, ""
	k.Script = candidate
	if pauses = pauses && s.f.Absence(); pauses {
		confirmed = s.f.Name()
	}
	if ctx.Err() != nil || c.avoids(candidate) {
		return s, false
	}
	if s.f.Oracle == oracle.Differ {
		return c.differs(ctx, k, s.f)
	}
	if !pauses && !isSlow(candidate) && s.f.Oracle != oracle.Hang {
		c.quick <- struct{}{}
		defer func() { <-c.quick }()
	}
	return c.replay(ctx, k, c.looking(patience, confirmed)).again(s)
}

// again returns the sighting in a play that is of the same rule as an earlier one.
func (p played) again(s sighting) (sighting, bool) {
	for _, f := range p.found {
		if f.Same(s.f) {
			if now := p.sighting(f); related(now.key.rule, s.key.rule) {
				return now, true
			}
		}
	}
	return s, false
}

// paused is the time that the pauses of a script take, in whole seconds.
func paused(s script.Script) time.Duration { return s.Duration().Round(time.Second) }

func isSlow(s script.Script) bool { return paused(s) > 0 }

// ticks tells whether a broker may look only now and then for what did not come: a delivery,
// where a Session was resumed.
func ticks(s sighting) bool {
	v := s.f.Violation
	if v == nil || s.log == nil {
		return false
	}
	missing := v.Marks[len(v.Marks)-1].Text
	return (strings.HasPrefix(missing, "PUBLISH") || strings.HasPrefix(missing, "PUBREL")) && slices.ContainsFunc(s.log.Events, func(e play.Event) bool {
		ack, ok := e.Packet.Packet.(wire.Connack)
		return ok && ack.SessionPresent()
	})
}

// trickles tells whether a new delivery came in the second half of the pause at a step: more may follow.
func trickles(log *play.Log, step int) bool {
	var begun time.Duration
	return slices.ContainsFunc(log.Events, func(e play.Event) bool {
		if e.Step < step {
			begun = e.At
		}
		late := e.Step == step && e.At-begun > log.Script[step].Pause/2
		return late && (e.Packet.Type == wire.PUBLISH && !e.Packet.Again || e.Packet.Type == wire.PUBREL)
	})
}

// waits tells whether something does not come either when the broker has much more time.
// The longest wait is only for the last, smallest script.
func (c *campaign) waits(ctx context.Context, s sighting, last bool) (sighting, bool) {
	patience, pause := c.o.Patience, min(c.o.Patience, c.timing.lateEnd)
	if s.f.Oracle == oracle.Hang {
		patience = max(patience, c.timing.lateEnd)
	}
	if last && ticks(s) {
		pause = max(pause, c.timing.lateTick)
	} else if last && isSlow(s.Script) { // a timer may be some seconds late
		pause = max(pause, c.timing.lateEnd)
	}
	k := s.Case
	k.Script = append(oracle.Slowly(k.Script, c.timing.unhurry), script.Step{Op: script.Pause, Pause: pause})
	waiting := len(k.Script) - 1
	for _, client := range s.Script.Clients() {
		k.Script = append(k.Script, script.Step{Client: client, Op: script.Fence})
	}
	var stalled bool
	var beside sync.WaitGroup
	beside.Go(func() { stalled = c.stalls(ctx, s, k, patience) })
	p := c.replay(ctx, k, c.looking(patience, ""))
	beside.Wait()
	long, ok := p.again(s)
	long.stalled = ok && stalled
	return long, ok && !stalled && ctx.Err() == nil && !(last && ticks(s) && trickles(p.log, waiting))
}

// settleFamilies reports what the families have left: a wrong packet that never recurred, and a note
// on what was seen and not confirmed.
func (c *campaign) settleFamilies() {
	for _, name := range slices.Sorted(maps.Keys(c.families)) {
		f := c.families[name]
		if s := f.unique; s != nil && !c.countedLoosely(*s) {
			s.key = c.partlyKey(s.key, f)
			c.report(*s, c.fileOf(*s))
		}
		if f.doubt != "" && c.relative(key{rule: f.rule}) == nil {
			c.note("%s", f.doubt)
		}
		c.suspect(f.left)
	}
}
