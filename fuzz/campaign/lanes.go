package campaign

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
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
	if !c.died() {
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
	if c.died() {
		return c.process.Alive()
	}
	return c.restart(false)
}

// slowLast orders suspects so that those are tried first which take no time.
func slowLast(list []generate.Case) {
	slices.SortStableFunc(list, func(a, b generate.Case) int { return cmp.Compare(paused(a.Script), paused(b.Script)) })
}

// What a script needs that was not given.
var (
	ErrNeedsRestart   = errors.New("the script restarts the broker: add its URL and --start COMMAND")
	ErrNeedsWebSocket = errors.New("the script has WebSocket frames: give a ws:// or wss:// address")
)
