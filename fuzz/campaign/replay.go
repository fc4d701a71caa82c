package campaign

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ReplayOptions say on what a finding is played again.
type ReplayOptions struct {
	Address  wire.Address
	Login    *play.Login   // what it asks for, nil for nothing
	Start    *Command      // the broker as a child process; nil where it is not ours
	Against  *wire.Address // another broker, for a difference
	AsOther  *play.Login   // what that one asks for
	Patience time.Duration
	// Times is how often it is played at most. With 0 that is often enough for the rate in its file.
	Times int
	// Measured is as in Options.
	Measured model.Measured

	timing *timing // nil for the default
}

// Replayed is what came of playing a finding again.
type Replayed struct {
	Happened bool
	About    string // what was seen when it happened
	Other    bool   // what happened is not what the file says
	Times    int    // how often it was played
	Observed string // the packets of the last playing
	// Statement is the violated statement, if there is one. Warning is as in Found.
	Statement string
	Warning   bool
}

// What a finding needs that was not given.
var (
	ErrNeedsStart   = errors.New("resource use can be measured only for a broker that mqttcheck starts: add --start COMMAND")
	ErrNeedsAgainst = errors.New("a difference needs a second broker: add --against URL")
	ErrNoFinding    = errors.New("this is a test case from a corpus, not a finding")

	ErrNeedsConnections = errors.New("the script needs more connections at a time: raise --max-connections")
)

// Replay plays a finding again until the broker violates anything, dies or hangs,
// or until it has been played so many times. The error says that the broker was not
// well before, or what is missing.
func Replay(ctx context.Context, f finding.File, o ReplayOptions) (Replayed, error) {
	var r Replayed
	needsProcess := f.Oracle == oracle.Leak || f.Oracle == oracle.Hang && f.Key == Busy
	switch {
	case f.Oracle == kept:
		return r, ErrNoFinding
	case needsProcess && o.Start == nil:
		return r, ErrNeedsStart
	case f.Script.Restarts() && o.Start == nil:
		return r, ErrNeedsRestart
	case f.Script.Framed() && !isWebSocket(o.Address.URL):
		return r, ErrNeedsWebSocket
	case f.Oracle == oracle.Differ && o.Against == nil:
		return r, ErrNeedsAgainst
	}
	var versions []wire.Version // that are spoken in the script
	for _, st := range f.Script {
		if st.Op == script.Open && !slices.Contains(versions, st.Version) {
			versions = append(versions, st.Version)
		}
	}
	c, err := begin(ctx, Options{
		Address: o.Address, Login: o.Login, Start: o.Start, Against: o.Against, AsOther: o.AsOther,
		Measured: o.Measured, Patience: o.Patience, Versions: versions, Workers: 1, timing: o.timing,
		Warnings: isWarning(f.Key),
	})
	defer func() { c.process.Close() }() // begin may fail after it has started the broker
	if err != nil {
		return r, err
	}
	k, times := generate.Case{Script: f.Script, Prefix: f.Prefix}, o.Times
	if times == 0 && needsProcess {
		times = 2 // each is a measurement of many plays
	}
	enough := time.Now().Add(replayTime)
	var seen []sighting
	for len(seen) == 0 && ctx.Err() == nil && c.lost() == nil &&
		(r.Times < times || times == 0 && r.Times < playsFor(f) && (r.Times < fewestPlays || time.Now().Before(enough))) {
		r.Times++
		if needsProcess {
			seen = c.replayTaking(ctx, f, k)
		}
		if len(seen) == 0 && c.lost() == nil {
			seen, r.Observed = c.replayOnce(ctx, f, k)
		}
	}
	if c.process != nil && len(seen) == 0 {
		c.process.Close()
		seen = c.reports.take(ctx) // LeakSanitizer looks now
	}
	if len(seen) == 0 {
		return r, cmp.Or(c.lost(), ctx.Err())
	}
	if slices.ContainsFunc(seen, sighting.fails) {
		seen = slices.DeleteFunc(seen, func(s sighting) bool { return !s.fails() })
	}
	i := slices.IndexFunc(seen, func(s sighting) bool {
		return s.f.Oracle == f.Oracle && (s.f.Key == f.Key || f.Oracle == oracle.Crash)
	})
	s := seen[max(i, 0)]
	r.Happened, r.Other, r.About, r.Observed = true, i < 0, c.text(s, s.f.Text), c.observed(s)
	if v := s.f.Violation; v != nil {
		r.About += " (" + v.Statement + ")"
		r.Statement = v.Statement
		r.Warning = v.Warning
	}
	if r.Other {
		r.About = s.f.Oracle + " " + s.f.Key + ": " + r.About
	}
	return r, nil
}

// replayTime is when no further play of a slow script begins, unless their number was given.
const replayTime = time.Minute

// playsFor returns how many plays miss a finding once in a thousand times, if it recurs half as
// often as its file says.
func playsFor(f finding.File) int {
	const unknown, most = 30, 300
	times, plays := f.Rate()
	if times == 0 {
		return unknown
	}
	return int(min(most, math.Ceil(math.Log(0.001)/math.Log1p(-float64(times)/float64(plays)/2))))
}

// replayOnce plays a script, and returns all that is wrong with the broker, and the packets.
func (c *campaign) replayOnce(ctx context.Context, f finding.File, k generate.Case) (seen []sighting, observed string) {
	o := c.looking(c.o.Patience, "")
	p := played{Case: k, as: c.newPrefix(k.Prefix)}
	p.log, p.found = oracle.Examine(ctx, renamed(k.Script, k.Prefix, p.as), p.as, o)
	if p.log.Truncated {
		c.lose(ErrNeedsConnections)
	}
	// The broker may also die of the clearing away, which a hanging one would hold up.
	if seen = c.ill(ctx); len(seen) == 0 || !seen[len(seen)-1].key.fatal() {
		oracle.Tidy(ctx, p.log, cmp.Or(p.as, strings.TrimSuffix(root, "/")), o)
		if f.Oracle == oracle.Sanitizer {
			idle(ctx, c.timing.outputTime)
		}
		seen = append(seen, c.ill(ctx)...)
	}
	for i := range seen {
		seen[i].Case, seen[i].as, seen[i].log = k, p.as, p.log
	}
	if len(seen) > 0 {
		return seen, ""
	}
	var absent []sighting
	for _, found := range p.found {
		switch s := p.sighting(found); {
		case found.Oracle == oracle.Crash, found.Oracle == oracle.Model && k.Prefix == "": // several test cases in a row are not judged
		case found.Absence():
			absent = append(absent, s)
		default:
			seen = append(seen, s)
		}
	}
	wanted := func(s sighting) bool { return s.f.Oracle == f.Oracle && s.f.Key == f.Key }
	for _, s := range absent {
		if slices.ContainsFunc(seen, sighting.fails) && (!wanted(s) || slices.ContainsFunc(seen, wanted)) {
			continue
		}
		if _, ok := c.replay(ctx, k, c.looking(c.o.Patience, s.f.Name())).again(s); !ok {
			continue
		}
		if long, ok := c.waits(ctx, s, ticks(s)); ok {
			seen = append(seen, long)
		}
	}
	if f.Oracle == oracle.Differ {
		if s, ok := c.differs(ctx, k, oracle.Finding{Oracle: f.Oracle, Key: f.Key}); ok {
			s.output = "the other broker:\n" + c.text(s, c.withOther(ctx, played{Case: k, as: s.as}).Text())
			seen = append(seen, s)
		}
	}
	return seen, c.observed(sighting{Case: k, as: p.as, log: p.log})
}

// replayTaking plays a finding that shows in what the broker takes.
func (c *campaign) replayTaking(ctx context.Context, f finding.File, k generate.Case) []sighting {
	s := sighting{Case: k, f: oracle.Finding{Oracle: f.Oracle, Key: f.Key}}
	if f.Oracle == oracle.Hang {
		c.rests(ctx)
		s.log, s.f.Text = play.Play(ctx, k.Script, playing(c.looking(c.o.Patience, ""))), "the broker uses CPU while idle"
		if c.busy(ctx) && ctx.Err() == nil {
			return []sighting{s}
		}
		oracle.Tidy(ctx, s.log, k.Prefix, c.looking(c.o.Patience, ""))
		return nil
	}
	u, _ := c.process.Usage()
	for _, m := range metrics {
		if m.key != f.Key || m.key == "memory" && u.Sanitized {
			continue
		}
		if each, leaks := c.leaks(ctx, k.Script, k.Prefix, m, 0); leaks && !c.grows(ctx, k.Script, k.Prefix, m, each) {
			s.f.Text = fmt.Sprintf("each replay uses about %d %s more", max(1, each), m.what)
			return []sighting{s}
		}
	}
	return nil
}
