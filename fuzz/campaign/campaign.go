// Package campaign runs the fuzzer on a broker. Several workers search: they play test cases
// and queue what the oracles see. Beside them each new cause is confirmed, minimised,
// verified and saved.
package campaign

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Command says how a broker is started as a child process. Args (the program and
// its arguments) and Address (the host:port at which it listens) are required. Dir
// is its working folder, Env is added to its environment, Ready bounds the wait
// for Address, and Grace the wait between SIGTERM and SIGKILL.
type Command = proc.Command

// Listener is an address of a Command, and ListenerState what a try of it has shown.
type (
	Listener      = proc.Listener
	ListenerState = proc.State
)

// Options of a campaign.
type Options struct {
	Address wire.Address
	// Login is what the broker asks for, nil where it is open to everybody. It gets
	// into nothing that is saved.
	Login *play.Login
	// Broker names the broker in findings; "" is for the address.
	Broker string
	// Versions to speak. Where there are none, those that the broker turns out to
	// offer are spoken.
	Versions []wire.Version
	// Measured are the limits of the broker, if they are known. A loss beyond them is no finding.
	Measured model.Measured
	// Start is the broker as a child process; nil where it is not ours.
	Start *Command
	// Against is another broker, which is given the same conversations; nil for
	// none.
	Against  *wire.Address
	AsOther  *play.Login // what the other broker asks for
	Seed     uint64
	First    uint64 // number of the first conversation
	Most     uint64 // so many conversations at most; 0 for no limit
	Duration time.Duration
	Workers  int
	Rate     float64 // conversations a second at most; 0 for no limit
	Dir      string  // findings go into DIR/findings; "" saves none
	Corpus   string  // folder of what later campaigns begin with; "" for none
	Patience time.Duration
	// Shrink bounds the minimising of one finding.
	Shrink time.Duration
	// Known are the entries of a baseline: ids of findings, or keys of statements that are
	// accepted as a whole. What they cover is counted and not minimised, and a test case with
	// the trigger of a known crash or hang is not sent.
	Known []string
	// Warnings also reports what the specification does not strictly forbid, as mqttcheck fuzz does.
	Warnings bool
	// Found is called with each new finding, Progress now and then.
	Found    func(finding.File)
	Progress func(Summary)

	timing *timing // nil for the default
}

// Defaults and bounds.
const (
	defaultWorkers  = 4
	defaultPatience = 2 * time.Second
	defaultShrink   = 20 * time.Second
	recentScripts   = 40 // of each worker: a few hundred packets
	mostFindings    = 50 // kept of a campaign
	// When the time is over, minimising may go on a little: less in a campaign whose search has
	// lost time already, so that it keeps its share.
	mostOvertime  = 8 * time.Second
	leastOvertime = 2 * time.Second
	searchShare   = 0.75
)

// FindingsDir is where the findings of a campaign lie.
func FindingsDir(dir string) string { return filepath.Join(dir, "findings") }

// campaign is the state of one.
type campaign struct {
	o          Options
	timing     timing
	gen        *generate.Generator
	profile    model.Profile
	process    *proc.Process
	supervisor supervisor.Broker
	usage      resources

	gate    *gate
	reports scanner

	next      atomic.Uint64
	greeted   atomic.Uint64 // clients that looked after the broker
	prefixes  atomic.Uint64 // that were made for replays
	incidents atomic.Int64  // how often it died or hung during the search
	run       string        // what tells its clients from those of another campaign

	// The search ends first, then minimising beside it, then the hunts for crashes.
	// Only an interrupt ends the whole.
	searching, shrinks, hunts, whole context.Context
	stop                             context.CancelFunc // ends the search
	tasks                            sync.WaitGroup     // all that runs beside the workers
	quick                            chan struct{}      // holds a token for each quick play of a minimiser
	slow                             sync.WaitGroup     // the test cases that wait for timers
	handWritten                      waitlock.Mutex     // held during a replay that cannot have a prefix of its own
	slowRoom                         chan struct{}      // holds a token for each of them
	startTime                        time.Duration      // that the broker took to start

	// reporting is held until a new record has its file, so that the next one can replace both.
	reporting waitlock.Mutex

	mu       sync.Mutex
	records  []*record
	accepted map[string]bool    // statements that the baseline has as a whole
	families map[string]*family // of sightings that no record covers
	screened map[string]int     // by family: sightings that are being played with pauses
	hunted   map[string]key     // by rule: the crashes that are being minimised, with the likeliest trigger
	idle     time.Duration      // of all workers, in waits that ran out
	beside   time.Duration      // of all minimisers beside the search
	phases   [2]*moment         // the ends of the corpus and of the search
	summary  Summary
	corpus   *corpus
	recent   []generate.Case
	begun    time.Time
	gone     error // why the campaign ended before its time
}

// Run runs a campaign until its time or its number of conversations is over,
// the context ends, or the broker is gone for good. The error says why it could
// not begin.
func Run(ctx context.Context, o Options) (Summary, error) {
	c, err := begin(ctx, o)
	defer func() { c.process.Close() }() // begin may fail after it has started the broker
	if err != nil {
		return c.summary, err
	}
	var endShrinks, endHunts, endProgress context.CancelFunc
	c.shrinks, endShrinks = context.WithCancel(ctx)
	c.hunts, endHunts = context.WithCancel(ctx)
	c.searching, c.stop = context.WithCancel(ctx)
	ctx, endProgress = context.WithCancel(ctx)
	var progress sync.WaitGroup
	defer progress.Wait()
	defer endProgress()
	defer endShrinks()
	defer endHunts()
	c.begun = time.Now()
	if o.Duration > 0 {
		defer time.AfterFunc(o.Duration, c.stop).Stop()
		defer time.AfterFunc(o.Duration+mostOvertime, endHunts).Stop()
	}
	if o.Progress != nil {
		progress.Go(func() { every(ctx, c.timing.progressEvery, func() { o.Progress(c.snapshot()) }) })
	}
	c.search(c.searching)
	c.stop()
	if o.Duration > 0 {
		defer time.AfterFunc(time.Until(c.begun.Add(o.Duration+c.overtime())), endShrinks).Stop()
	}
	c.conclude()
	return c.finish(), nil
}

// overtime is for how long after the duration findings are still minimised.
func (c *campaign) overtime() time.Duration {
	const short = 20 * time.Second // such a campaign needs all of it
	if c.o.Duration < short || time.Since(c.begun) < c.o.Duration {
		return mostOvertime
	}
	searched := c.snapshot().Time.Search
	return min(mostOvertime, max(leastOvertime, time.Duration(searched/searchShare*float64(time.Second))-c.o.Duration))
}

// conclude takes a last look at the broker, waits for the minimisers, and verifies the findings.
func (c *campaign) conclude() {
	look := func() {
		if c.reports.pending() || c.unwell(c.hunts) {
			c.examineBroker(c.hunts, c.incidents.Load())
		}
	}
	look()
	c.tasks.Wait()
	look() // a minimiser may have killed it
	c.tasks.Wait()
	if c.process != nil && c.lost() == nil {
		c.examineResources(c.shrinks)
		// LeakSanitizer reports when the broker exits.
		if u, err := c.process.Usage(); err == nil && u.Sanitized && c.hunts.Err() == nil && c.restart(false) == nil {
			look()
			c.tasks.Wait()
		}
	}
	c.settleFamilies()
	c.verifyAll()
	if c.process != nil {
		c.process.Close()
		for _, s := range c.reports.take(c.whole) {
			c.blameAll(s, c.suspects())
		}
	}
}

// lost returns why the broker is gone for good, or nil.
func (c *campaign) lost() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.gone
}

// lose ends the campaign.
func (c *campaign) lose(why error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.gone = cmp.Or(c.gone, why)
	c.stop()
}

// begin fills in what was left open, starts the broker if it is ours, and sees
// that it answers.
func begin(ctx context.Context, o Options) (*campaign, error) {
	if o.Workers <= 0 {
		o.Workers = defaultWorkers
	}
	if o.Patience <= 0 {
		o.Patience = defaultPatience
	}
	if o.Shrink <= 0 {
		o.Shrink = defaultShrink
	}
	c := &campaign{
		o: o, gate: newGate(), run: rand.Text()[:8], begun: time.Now(), summary: newSummary(), quick: make(chan struct{}, quickPlays),
		slowRoom:  make(chan struct{}, mostSlow),
		searching: ctx, shrinks: ctx, hunts: ctx, whole: ctx, stop: func() {},
		accepted: map[string]bool{}, families: map[string]*family{}, screened: map[string]int{}, hunted: map[string]key{},
	}
	c.profile.Measured = o.Measured
	c.prefixes.Store(mathrand.Uint64() >> 1)
	c.readBaseline()
	c.timing = *cmp.Or(o.timing, &defaultTiming)
	c.next.Store(o.First)
	c.supervisor.Control = c.health
	c.supervisor.Redact = c.hide
	if o.Start != nil {
		command := *o.Start
		command.Env, command.Output = append([]string{sanitizerEnv(os.Getenv)}, command.Env...), &c.reports
		var err error
		if c.process, err = proc.Start(ctx, command); err != nil {
			return c, err
		}
		c.supervisor.Process = c.process
		c.startTime = time.Since(c.begun)
	}
	if err := c.speak(ctx); err != nil {
		return c, err
	}
	c.passes(ctx)
	c.gen = c.generator()
	if err := c.openCorpus(); err != nil {
		return c, err
	}
	c.judged()
	return c, nil
}

// speak settles which versions are spoken: those that were asked for, if the
// broker offers one of them.
func (c *campaign) speak(ctx context.Context) error {
	asked := c.o.Versions
	if len(asked) == 0 {
		asked = []wire.Version{wire.V311, wire.V5}
	}
	c.o.Versions = nil
	var failed error
	for _, v := range asked {
		if err := oracle.Healthy(ctx, c.o.Address, c.o.Login, v, c.healthName("begin"), c.o.Patience); err != nil {
			failed = errors.Join(failed, err)
			c.note("not tested: MQTT %s (%v)", script.VersionName(v), err)
			continue
		}
		c.o.Versions = append(c.o.Versions, v)
	}
	if len(c.o.Versions) == 0 {
		return failed
	}
	return ctx.Err()
}

// passes finds out which messages the broker forwards at all.
func (c *campaign) passes(ctx context.Context) {
	for _, v := range c.o.Versions {
		for _, kind := range oracle.Drops(ctx, v, root+c.run, c.looking(c.o.Patience, "")) {
			c.profile.Drops(v, kind)
			c.note("not checked: whether %s of MQTT %s clients arrive (the broker does not forward them; if its access rules deny the topics, give --topic-prefix)", kind, script.VersionName(v))
		}
	}
}

// note adds a remark to the summary, once.
func (c *campaign) note(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if text := fmt.Sprintf(format, args...); !slices.Contains(c.summary.Notes, text) {
		c.summary.Notes = append(c.summary.Notes, text)
	}
}

// packets counts what a script would send, for the summary.
func packets(s script.Script, count map[string]int) {
	for _, st := range s {
		if st.Op == script.Send && len(st.Bytes) > 0 {
			count[wire.Type(st.Bytes[0]>>4).String()]++
		}
	}
}
