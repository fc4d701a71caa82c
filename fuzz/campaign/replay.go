package campaign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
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
	Times    int // how often it is played until it happens
	// Limit bounds all playings, from when the broker is ready; 0 for no bound.
	Limit time.Duration

	timing *timing // nil for the default
}

// Replayed is what came of playing a finding again.
type Replayed struct {
	Happened bool
	About    string // what was seen when it happened
	Times    int    // how often it was played
	Observed string // the packets of the last playing
}

// What a finding needs that was not given.
var (
	ErrNeedsStart   = errors.New("resource use can be measured only for a broker that mqttcheck starts: add --start COMMAND")
	ErrNeedsAgainst = errors.New("a difference needs a second broker: add --against URL")
	errUnplayed     = errors.New("the time ran out before the script had been replayed once")
	ErrNoFinding    = errors.New("this is a test case from a corpus, not a finding")
)

// Replay plays a finding again, with the oracle that found it, until it happens
// or it has been played so many times. The error says that the broker was not
// well before, or what is missing.
func Replay(ctx context.Context, f finding.File, o ReplayOptions) (Replayed, error) {
	var r Replayed
	needsProcess := f.Oracle == oracle.Leak || f.Oracle == oracle.Hang && f.Key == Busy
	switch {
	case f.Oracle == kept:
		return r, ErrNoFinding
	case needsProcess && o.Start == nil:
		return r, ErrNeedsStart
	case f.Oracle == oracle.Differ && o.Against == nil:
		return r, ErrNeedsAgainst
	}
	var versions []wire.Version // that are spoken in the script
	for _, st := range f.Script {
		if st.Op == script.Open && !slices.Contains(versions, st.Version) {
			versions = append(versions, st.Version)
		}
	}
	c, err := begin(ctx, Options{Address: o.Address, Login: o.Login, Start: o.Start, Against: o.Against, AsOther: o.AsOther, Patience: o.Patience, Versions: versions, Workers: 1, timing: o.timing})
	if c.process != nil {
		defer c.process.Close()
	}
	if err != nil {
		return r, err
	}
	if o.Limit > 0 {
		var over context.CancelFunc
		ctx, over = context.WithTimeout(ctx, o.Limit)
		defer over()
	}
	for r.Times < o.Times && !r.Happened && ctx.Err() == nil {
		r.Times++
		if needsProcess {
			c.replayTaking(ctx, f, &r)
		} else {
			c.replayOnce(ctx, f, &r)
		}
	}
	switch {
	case r.Happened:
	case c.gone != nil:
		return r, c.gone
	case r.Times == 1 && ctx.Err() != nil:
		return r, errUnplayed
	}
	r.Observed = strings.ToValidUTF8(c.hide(r.Observed), "?")
	r.About = c.hide(r.About)
	return r, nil
}

// replayOnce plays a finding that shows in one playing.
func (c *campaign) replayOnce(ctx context.Context, f finding.File, r *Replayed) {
	k := generate.Case{Script: f.Script, Prefix: f.Prefix}
	want := oracle.Finding{Oracle: f.Oracle, Key: f.Key}
	if f.Oracle == oracle.Differ {
		r.Observed = c.with(ctx, c.o.Address, c.o.Login, k).Text() + "\nthe other broker:\n" + c.with(ctx, *c.o.Against, c.o.AsOther, k).Text()
		r.Happened, r.About = c.differs(ctx, k, want), "the two brokers still differ"
		return
	}
	log, found := c.play(ctx, 0, k, c.looking(c.o.Patience, nil))
	r.Observed = log.Text()
	fatal := f.Oracle == oracle.Crash || f.Oracle == oracle.Hang && f.Key != "connection"
	if !fatal {
		i := slices.IndexFunc(found, want.Same)
		if i < 0 {
			return
		}
		// Where the time ends meanwhile, what was seen twice stands.
		r.Happened = !found[i].Absence() || c.waits(ctx, 0, k, found[i], false) || ctx.Err() != nil
		if r.Happened {
			r.About = found[i].Text
		}
		return
	}
	g, ill := c.ill(ctx)
	if !ill {
		return
	}
	r.Happened, r.About = g.Oracle == f.Oracle, g.Text
	if !r.Happened {
		r.About = fmt.Sprintf("%s instead of %s", g.Text, f.Oracle)
		r.Happened = true // it is no better
	}
}

// replayTaking plays a finding that shows in what the broker takes.
func (c *campaign) replayTaking(ctx context.Context, f finding.File, r *Replayed) {
	if f.Oracle == oracle.Hang {
		c.rests(ctx)
		log := play.Play(ctx, f.Script, play.Options{Address: c.o.Address, Login: c.o.Login, Patience: c.o.Patience})
		r.Observed = log.Text()
		_, r.Happened, _ = c.sample(ctx)
		r.About = "the broker uses CPU while idle"
		return
	}
	i := slices.IndexFunc(metrics, func(m metric) bool { return m.key == f.Key })
	if i < 0 {
		return
	}
	each, leaks := c.leaks(ctx, f.Script, f.Prefix, metrics[i], 0)
	r.Happened = leaks && !c.grows(ctx, f.Script, f.Prefix, metrics[i], each)
	r.About = fmt.Sprintf("each replay uses about %d %s more", max(1, each), metrics[i].what)
}
