package campaign

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// Most test cases are quick, and a worker plays one after the other. Those that wait for a timer
// of the broker run beside the workers, and those that restart it run alone.
const (
	mostSlow     = 48   // at a time
	restartShare = 0.05 // of a campaign's time
)

// generator makes all the test cases that the broker can be given.
func (c *campaign) generator() *generate.Generator {
	o := generate.Options{
		Seed: c.o.Seed, Versions: c.o.Versions, WebSocket: isWebSocket(c.o.Address.URL),
		// Two brokers need not agree on what a timer or a restart does.
		Timed: c.o.Against == nil && !c.timing.onlyQuick, Restarts: c.o.Against == nil && !c.timing.onlyQuick && c.process != nil,
	}
	if c.o.Login != nil && c.o.Login.Enhanced != nil {
		o.Methods = c.o.Login.Enhanced.Names()
	}
	return generate.New(o)
}

func isWebSocket(url string) bool { return strings.HasPrefix(url, "ws") }

func isQuick(s script.Script) bool { return !isSlow(s) && !s.Restarts() }

// dispatch has a new test case played. One that there is no room or time for is left out, unless
// the number of test cases was given.
func (c *campaign) dispatch(ctx context.Context, k generate.Case) {
	switch {
	case isQuick(k.Script):
		c.one(ctx, k)
	case k.Script.Restarts():
		spent, whole := c.gate.times()[restarting]+c.startTime, max(c.o.Duration, time.Since(c.begun))
		if c.o.Most == 0 && spent.Seconds() > restartShare*whole.Seconds() {
			c.note("some test cases that restart the broker were left out, to keep them to a twentieth of the time")
			return
		}
		c.one(ctx, k)
	case c.o.Most > 0 || len(c.slowRoom) < mostSlow:
		c.slowRoom <- struct{}{}
		c.slow.Go(func() {
			c.one(ctx, k)
			<-c.slowRoom
		})
	}
}

// playAlone plays a test case that restarts the broker. A replay of one leaves the search
// three times as long as it took.
func (c *campaign) playAlone(ctx context.Context, p played, o oracle.Options) played {
	c.gate.lock(restarting)
	begun := time.Now()
	p.log, p.found = oracle.Examine(ctx, renamed(p.Script, p.Prefix, p.as), p.as, o)
	c.remember(p.Case)
	if !c.supervisor.Exited() {
		oracle.Tidy(ctx, p.log, p.as, o)
	}
	c.gate.unlock()
	if p.as != p.Prefix {
		idle(c.searching, 3*time.Since(begun))
	}
	// To confirm an absence takes seconds. What needs no restart is left to other test cases.
	first := slices.IndexFunc(p.log.Script, func(st script.Step) bool { return st.Op == script.Restart })
	p.found = slices.DeleteFunc(p.found, func(f oracle.Finding) bool { return f.Absence() && f.Step < first })
	return p
}

// restartInScript restarts the broker for a script, whose player has it alone. One that has
// died stays so: the restart would hide that.
func (c *campaign) restartInScript(context.Context) error {
	if c.supervisor.Exited() {
		return c.process.Alive()
	}
	return c.restart(false)
}

// bySpeed separates the test cases that wait for timers from the others.
func bySpeed(list []generate.Case) (quick, slow []generate.Case) {
	for _, k := range list {
		if isSlow(k.Script) {
			slow = append(slow, k)
		} else {
			quick = append(quick, k)
		}
	}
	return quick, slow
}

// bisect returns one of some slow suspects that may do the harm, or none if all together do not.
func (h *hunt) bisect(ctx context.Context, slow []generate.Case) []generate.Case {
	if len(slow) == 0 || !h.harmTogether(ctx, slow) {
		return nil
	}
	for len(slow) > 1 && ctx.Err() == nil {
		if half := slow[:len(slow)/2]; h.harmTogether(ctx, half) {
			slow = half
		} else {
			slow = slow[len(half):]
		}
	}
	return slow
}

// timersOver is when the timers of a generated test case have run out.
const timersOver = 6 * time.Second

// harmTogether plays test cases side by side, until the broker dies at the latest.
func (h *hunt) harmTogether(ctx context.Context, list []generate.Case) bool {
	if !h.take(ctx) {
		return false
	}
	c, o := h.c, h.c.looking(h.c.timing.quickPatience, "")
	round, over := context.WithTimeout(ctx, timersOver)
	defer over()
	go func(died <-chan struct{}) {
		select {
		case <-died:
			over()
		case <-round.Done():
		}
	}(c.process.Done())
	plays := make([]played, len(list))
	var all sync.WaitGroup
	for i, k := range list {
		plays[i].as = c.newPrefix(k.Prefix)
		all.Go(func() { plays[i].log = play.Play(round, renamed(k.Script, k.Prefix, plays[i].as), playing(o)) })
	}
	all.Wait()
	seen := c.aftermath(ctx, leaksAtExit(h.harm.f))
	for _, p := range plays {
		all.Go(func() { oracle.Tidy(ctx, p.log, p.as, o) })
	}
	all.Wait()
	return slices.ContainsFunc(append(seen, c.aftermath(ctx, false)...), func(s sighting) bool { return s.key.rule == h.harm.key.rule })
}

// What a script needs that was not given.
var (
	ErrNeedsRestart   = errors.New("the script restarts the broker: add its URL and --start COMMAND")
	ErrNeedsWebSocket = errors.New("the script has WebSocket frames: give a ws:// or wss:// address")
)
