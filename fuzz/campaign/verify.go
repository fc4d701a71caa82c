package campaign

import (
	"context"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
)

// How often a final script is played to measure how often it recurs.
const (
	verifyPlays = 20 // one after the other, as replay does
	slowPlays   = 4  // side by side, of a script that waits
	fewestPlays = 3
)

func waitsLong(s sighting) bool { return s.f.Absence() || isSlow(s.Script) }

// verify plays the script of a sighting several times. It returns a sighting of these plays
// if there is one, and how often there was.
func (c *campaign) verify(ctx context.Context, s sighting, fresh bool) (sighting, string) {
	var mu sync.Mutex
	shown, hits, plays := s, 0, 0
	patience := c.timing.quickPatience
	if fresh && s.f.Oracle != oracle.Hang { // a broker that has just started may be slow
		patience = max(patience, c.o.Patience)
	}
	once := func() {
		again, ok := c.showsWithin(ctx, s, s.Script, true, patience)
		mu.Lock()
		defer mu.Unlock()
		if ok && hits == 0 && !s.f.Absence() {
			shown, shown.key = again, s.key
		}
		if ok {
			hits++
		}
		if ok || ctx.Err() == nil {
			plays++
		}
	}
	if waitsLong(s) {
		var all sync.WaitGroup
		for range slowPlays {
			all.Go(once)
		}
		all.Wait()
		return shown, finding.Recurrence(hits, plays, fresh)
	}
	enough := time.Now().Add(c.timing.verifyTime / 10)
	for plays < verifyPlays && ctx.Err() == nil && (hits == 0 || plays < fewestPlays || time.Now().Before(enough)) {
		once()
	}
	return shown, finding.Recurrence(hits, plays, fresh)
}

// unconfirmed tells whether a finding may need a replay to count as a failure, and none has repeated it.
// A packet that violates a rule of its own connection needs none, nor does harm to the whole broker.
func unconfirmed(f finding.File) bool {
	needsReplay := f.Oracle == oracle.Model || f.Oracle == oracle.Differ || f.Oracle == oracle.Hang && f.Statement != ""
	times, _ := f.Rate()
	return needsReplay && times == 0 && f.Recurs != "" // the files of the first release do not say
}

// verifyAll measures again how often each new wrong response recurs, now that the search has
// ended, and after a restart if the broker is ours.
func (c *campaign) verifyAll() {
	var list []*record
	for _, r := range c.records {
		if !r.found.Known && (r.shown.f.Violation != nil || r.found.Oracle == oracle.Differ) {
			list = append(list, r)
		}
	}
	if len(list) == 0 || c.whole.Err() != nil || c.lost() != nil || c.process != nil && c.restart(true) != nil {
		return
	}
	ctx, cancel := context.WithTimeout(c.whole, c.timing.verifyTime)
	defer cancel()
	measure := func(r *record) {
		s, file := r.shown, r.file
		if s, file.Recurs = c.verify(ctx, s, c.process != nil); file.Recurs != finding.Unverified {
			c.save(r, s, file)
		}
	}
	var all sync.WaitGroup
	for _, r := range list {
		if waitsLong(r.shown) && paused(r.shown.Script) < c.timing.verifyTime {
			all.Go(func() { measure(r) })
		}
	}
	for _, r := range list {
		if !waitsLong(r.shown) {
			measure(r)
		}
	}
	all.Wait()
}
