package campaign

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// absence is a finding that something did not come, in a conversation. To make sure of it
// takes seconds, in which nobody else may talk with the broker.
type absence struct {
	in generate.Case
	f  oracle.Finding
}

// mayWait tells whether there is time to make sure of an absence: all others wait
// meanwhile, which is to be a quarter of a campaign at most.
func (c *campaign) mayWait() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	passed := time.Since(c.begun)
	return passed >= c.timing.headStart && c.waited < passed/4
}

// lookInto makes sure of an absence that was put off, and of all when the campaign is over.
func (c *campaign) lookInto(worker int, over bool) {
	if !over && !c.mayWait() {
		return
	}
	c.mu.Lock()
	n := min(1, len(c.putOff))
	if over {
		n = len(c.putOff)
	}
	list := c.putOff[:n]
	c.putOff = c.putOff[n:]
	c.mu.Unlock()
	for _, a := range list {
		if c.shrinks.Err() != nil {
			c.doubt(c.shrinks, a.f) // what is not sure accuses nobody
			continue
		}
		c.makeSure(c.shrinks, worker, a.in, a.f)
	}
}

// ticks tells whether a broker may look only now and then for what did not come.
func ticks(f oracle.Finding) bool { return f.Key == "lost-on-resume" || f.Key == "not-sent-again" }

// waits tells whether something does not come either while nobody else talks with the
// broker, and it has more time. Of the smallest script it is asked last, and once.
func (c *campaign) waits(ctx context.Context, worker int, k generate.Case, f oracle.Finding, last bool) bool {
	c.talking.Lock()
	defer c.talking.Unlock()
	begun := time.Now()
	patience, pause := c.o.Patience, min(c.o.Patience, c.timing.lateEnd)
	if f.Oracle == oracle.Hang {
		patience = max(patience, c.timing.lateEnd)
	}
	if last && ticks(f) {
		pause = max(pause, c.timing.lateTick)
	}
	plain, clients := k, k.Script.Clients()
	k.Script = append(oracle.Slowly(k.Script, c.timing.unhurry), script.Step{Op: script.Pause, Pause: pause})
	for _, client := range clients {
		k.Script = append(k.Script, script.Step{Client: client, Op: script.Fence})
	}
	_, found := c.have(ctx, worker, k, c.looking(patience, func(string) bool { return true }))
	c.mu.Lock()
	c.waited += time.Since(begun)
	if list := c.recent[worker]; len(list) > 0 {
		list[len(list)-1] = plain // it may be to blame for what comes next
	}
	c.mu.Unlock()
	return slices.ContainsFunc(found, f.Same)
}

// doubt drops a finding that does not show again when the conversation is had alone.
// A few times it is looked for again.
func (c *campaign) doubt(ctx context.Context, f oracle.Finding) {
	if ctx.Err() != nil {
		c.once("not reported, since there was no time to confirm it: " + f.Key + ": " + c.hide(f.Text))
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.doubts[f.Name()]++
	switch n := c.doubts[f.Name()]; {
	case n == 1:
		c.summary.Notes = append(c.summary.Notes, "not reported, since it did not recur when the test case ran alone: "+f.Key+": "+c.hide(f.Text))
		fallthrough
	case n < mostDoubts:
		delete(c.summary.Seen, f.Name())
	}
}

// mostDoubts of one key: each takes the time of a few conversations.
const mostDoubts = 5
