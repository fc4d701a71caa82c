package campaign

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
)

const (
	mostTriggers = 12 // that are learnt of one crash
	racePlays    = 10 // of each of the latest suspects, if one play has shown nothing
)

// harmed has the test case looked for that caused a crash, a hang or a sanitizer's report.
func (c *campaign) harmed(harm sighting, suspects []generate.Case) {
	c.mu.Lock()
	_, busy := c.hunted[harm.key.rule]
	r := c.recordOf(harm.key)
	learn := r != nil && harm.key.located() && len(r.keys) < mostTriggers
	if len(suspects) > 0 {
		harm.Case = suspects[0]
	}
	c.add(r, harm)
	start := !busy && (r == nil || learn)
	if start {
		c.hunted[harm.key.rule] = harm.key
	}
	c.mu.Unlock()
	if !start {
		return
	}
	c.tasks.Go(func() {
		h := &hunt{turns: turns{c: c, purpose: minimising}, harm: harm}
		if learn {
			h.learn(r, suspects)
		} else {
			h.blame(suspects)
		}
		h.end()
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.hunted, harm.key.rule)
	})
}

// hunt is the search for the script that harms the broker in one way.
type hunt struct {
	turns
	harm    sighting
	shown   map[string]sighting // by script
	cleaned time.Time           // the beginning of the turn in which the broker was last seen to be sound
}

// culprit returns the first suspect that does the harm alone, up to the step that does it.
// tidied tells that clearing it away is a part of that.
func (h *hunt) culprit(ctx context.Context, suspects []generate.Case) (k generate.Case, tidied, ok bool) {
	quick, slow := bySpeed(suspects)
	if k, tidied, ok = h.firstOf(ctx, quick); ok {
		return k, tidied, true
	}
	if k, tidied, ok = h.firstOf(ctx, h.bisect(ctx, slow)); ok {
		return k, tidied, true
	}
	// The harm may need a race between two connections, which one play can miss.
	return h.firstOf(ctx, slices.Repeat(quick[:min(len(quick), 2*h.c.o.Workers)], racePlays))
}

func (h *hunt) firstOf(ctx context.Context, suspects []generate.Case) (k generate.Case, tidied, ok bool) {
	until := h.spent() + h.c.o.Shrink
	for _, k := range suspects {
		if h.spent() > until || !h.take(ctx) {
			break
		}
		log, harms, later := h.harms(ctx, k)
		if later {
			k.Script = slices.Concat(k.Script, renamed(oracle.TidyScript(log.log, log.as), log.as, k.Prefix))
			log, harms, _ = h.harms(ctx, k)
		}
		if !harms {
			continue
		}
		if part := k; lastStep(log.log)+1 < len(k.Script) {
			part.Script = k.Script[:lastStep(log.log)+1]
			if _, harms, _ := h.harms(ctx, part); harms {
				k = part
			}
		}
		return k, later, true
	}
	return k, false, false
}

// learn adds a trigger to a crash that has happened although its known triggers are not sent.
func (h *hunt) learn(r *record, suspects []generate.Case) {
	k, _, ok := h.culprit(h.c.searching, suspects)
	if trigger := trait.Of(k.Script).LastBreach(); ok && len(trigger) > 0 {
		h.c.mu.Lock()
		defer h.c.mu.Unlock()
		if now := (key{rule: h.harm.key.rule, traits: trigger}); !slices.ContainsFunc(r.keys, func(old key) bool { return len(old.traits) > 0 && old.covers(now) }) {
			r.keys = append(r.keys, now)
		}
	}
}

// blame finds the test case that does the harm alone, minimises it and verifies the result.
func (h *hunt) blame(suspects []generate.Case) {
	c := h.c
	k, tidied, ok := h.culprit(c.hunts, suspects)
	if !ok {
		h.blameAll(suspects)
		return
	}
	trigger := func(s script.Script) key {
		traits := trait.Of(s).Trigger()
		if !h.harm.key.fatal() {
			traits = nil
		} else if tidied { // which connects again after every test case
			traits = slices.DeleteFunc(traits, func(t string) bool { return t == "reconnect" })
		}
		return key{rule: h.harm.key.rule, traits: traits}
	}
	// Until the trigger is known, the search leaves out the likeliest.
	guess := func(s script.Script) key {
		k := trigger(s)
		if last := trait.Of(s).LastBreach(); len(last) > 0 && k.fatal() {
			k.traits = last
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.hunted[k.rule] = k
		return k
	}
	first, s := guess(k.Script), h.shown[k.Script.String()]
	if s.key = trigger(k.Script); c.counted(s) {
		return
	}
	ctx, cancel := context.WithCancel(c.hunts)
	defer cancel()
	until := h.spent() + c.o.Shrink
	shows := func(candidate script.Script) bool {
		if h.spent() > until {
			cancel()
		}
		part := k
		part.Script = candidate
		_, harms, _ := h.harms(ctx, part)
		if harms {
			guess(candidate)
		}
		return harms
	}
	const never = 24 * time.Hour // only its turns count
	// A packet that is fatal anywhere needs no CONNECT, but the lack of one is not the trigger.
	early := func(s script.Script) bool { return trait.Of(s).Has([]string{trait.BeforeConnect}) }
	inside, wasEarly := below(k.Script, k.Prefix), early(k.Script)
	fits := func(s script.Script) bool { return inside(s) && (wasEarly || !early(s)) }
	small := shrink.Script(ctx, k.Script, shrink.Limits{Time: never, Fits: fits}, shows)
	plays := 5
	if h.harm.f.Oracle == oracle.Hang {
		plays = 2 // each takes a second
	}
	small.Script = shrink.Steady(ctx, small.Script, shrink.Limits{Plays: plays, Time: never}, shows)
	s = h.shown[small.Script.String()]
	s.key = trigger(small.Script)
	file := c.fileOf(s)
	take(&file, small)
	file.Recurs = h.verify(s.Case, plays)
	var more []key
	if s.key.located() && len(first.traits) == 1 && !s.key.covers(first) && len(trait.Of(small.Script).LastBreach()) > 0 && small.Whole {
		more = append(more, first)
	}
	c.report(s, file, more...)
}

// verify plays a script on a fresh broker each time, and says how often it did the harm.
func (h *hunt) verify(k generate.Case, most int) string {
	hits, plays, until := 0, 0, h.spent()+h.c.timing.verifyTime // the wait for a turn does not count
	for harms := false; plays < most && h.spent() < until && h.take(h.c.whole); plays++ {
		ctx, cancel := context.WithTimeout(h.c.whole, until-h.spent())
		defer cancel()
		if !harms && h.c.restart(true) != nil {
			break
		}
		if _, harms, _ = h.try(ctx, k); harms {
			hits++
		} else if ctx.Err() != nil {
			break
		}
	}
	return finding.Recurrence(hits, plays, true)
}

// blameAll reports the latest test cases together, and whether they do the harm again.
func (h *hunt) blameAll(suspects []generate.Case) {
	s := h.c.together(h.harm, suspects)
	if !h.c.countedLoosely(s) {
		file := h.c.fileOf(s)
		if len(s.Script) > 0 && h.c.hunts.Err() == nil {
			file.Recurs = h.verify(s.Case, 2)
		}
		h.c.report(s, file)
	}
}

// together gives a sighting all that was sent since the last sign of life as its script.
func (c *campaign) together(s sighting, suspects []generate.Case) sighting {
	s.Case = generate.Case{Origin: fmt.Sprint(c.o.Seed)}
	for _, k := range slices.Backward(suspects[:min(len(suspects), 4*c.o.Workers)]) {
		s.Script = append(s.Script, k.Script...)
	}
	s.f.Text += "; the script has the latest test cases"
	return s
}

// blameAll reports a finding with the latest test cases, where the broker cannot be asked which it was.
func (c *campaign) blameAll(s sighting, suspects []generate.Case) {
	if s = c.together(s, suspects); !c.countedLoosely(s) {
		c.report(s, c.fileOf(s))
	}
}

// harms is try in a turn.
func (h *hunt) harms(ctx context.Context, k generate.Case) (p played, harms, later bool) {
	if !h.take(ctx) {
		return p, false, false
	}
	// What the search has done since the last turn must not be blamed on this test case.
	if c := h.c; h.since != h.cleaned && (h.harm.f.Oracle == oracle.Sanitizer || c.reports.pending() || !c.well(ctx)) {
		_ = c.restart(true)
		c.reports.take(ctx)
	}
	h.cleaned = h.since
	return h.try(ctx, k)
}

// try tells whether a test case does the harm, or later its clearing away. It leaves a healthy
// broker behind, in which nothing is left of the test case.
func (h *hunt) try(ctx context.Context, k generate.Case) (p played, harms, later bool) {
	c, o := h.c, h.c.looking(h.c.timing.quickPatience, "")
	if h.harm.f.Oracle == oracle.Hang {
		o.Patience = c.timing.hangPatience
	}
	p = played{Case: k, as: c.newPrefix(k.Prefix)}
	p.log = play.Play(ctx, renamed(k.Script, k.Prefix, p.as), playing(o))
	same := func(seen []sighting) int {
		return slices.IndexFunc(seen, func(s sighting) bool { return s.key.rule == h.harm.key.rule })
	}
	atExit := leaksAtExit(h.harm.f)
	tidy := func() { oracle.Tidy(ctx, p.log, cmp.Or(p.as, strings.TrimSuffix(root, "/")), o) }
	if atExit {
		tidy()
	}
	seen := c.aftermath(ctx, atExit)
	if !atExit && c.lost() == nil {
		tidy()
		later = len(seen) == 0 && same(c.aftermath(ctx, false)) >= 0
	}
	i := same(seen)
	if i < 0 {
		return p, false, later
	}
	seen[i].Case, seen[i].as, seen[i].log = k, p.as, p.log
	if h.shown == nil {
		h.shown = map[string]sighting{}
	}
	h.shown[k.Script.String()] = seen[i]
	return p, true, false
}

// aftermath returns the harm that the broker has taken, and then restarts it: a sanitizer reports
// each place only once. With stop it is stopped anyway, for what is reported at its exit.
func (c *campaign) aftermath(ctx context.Context, stop bool) []sighting {
	well := c.well(ctx)
	if well && stop {
		_ = c.restart(false)
		return c.reports.take(ctx)
	}
	if c.reports.seen() {
		idle(ctx, c.timing.outputTime)
	}
	seen := c.reports.take(ctx)
	if len(seen) > 0 && abortsAfter(seen) {
		c.supervisor.AwaitExit(c.whole)
	}
	if c.supervisor.Exited() {
		seen = c.crash(seen)
	} else if !well {
		seen = append(seen,
			unresponsive(&supervisor.Fault{State: supervisor.Stalled, Seen: "a new client gets no answer"}),
			unresponsive(&supervisor.Fault{State: supervisor.Dead, Seen: oracle.ErrNoConnection.Error()}))
	}
	if len(seen) > 0 {
		_ = c.restart(true)
	}
	return seen
}

// well tells whether the broker answers soon, as one does that has nothing else to do.
func (c *campaign) well(ctx context.Context) bool {
	for begun := time.Now(); !c.supervisor.Exited() && time.Since(begun) < c.timing.quickPatience; { // one that is about to end may end a connection first
		fault := c.supervisor.RoundTrip(ctx, c.timing.quickPatience)
		if fault == nil || ctx.Err() != nil {
			return true
		}
		if fault.State == supervisor.Dead {
			break
		}
	}
	return false
}

// lastStep is the last step of a script that was still sent to somebody.
func lastStep(log *play.Log) int {
	last := len(log.Script) - 1
	for _, e := range slices.Backward(log.Events) {
		switch {
		case e.Kind == play.Refused || e.Kind == play.Stuck:
			last = min(last, e.Step)
		case e.Kind == play.Sent && !e.Auto && last == len(log.Script)-1:
			return e.Step
		}
	}
	return last
}
