package campaign

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/base/stack"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
)

// healthName names a client that nobody else is: one that took another over would
// be a conversation of its own.
func (c *campaign) healthName(what string) string {
	return fmt.Sprintf("mqttcheck-fuzz-health-%s-%s-%d", c.run, what, c.greeted.Add(1))
}

// health is the control round trip of a campaign. A broker that refuses the client,
// as one that is full does, has answered; it is given some time.
func (c *campaign) health(ctx context.Context, patience time.Duration) *supervisor.Fault {
	err := oracle.Healthy(ctx, c.o.Address, c.o.Login, c.o.Versions[0], c.healthName("check"), patience)
	switch {
	case err == nil:
		return nil
	case errors.Is(err, oracle.ErrRefused):
		c.note("%v at times: this is not reported", err)
		idle(ctx, c.timing.healthEvery)
		return nil
	case errors.Is(err, oracle.ErrNoConnection):
		return &supervisor.Fault{State: supervisor.Dead, Seen: err.Error()}
	}
	return &supervisor.Fault{State: supervisor.Stalled, Seen: err.Error()}
}

// watch looks after the broker's health until the campaign is over: a bystander
// that is there all along and a fresh client each have their round trips.
func (c *campaign) watch(ctx context.Context) {
	var by bystander
	defer by.leave()
	n := 0
	every(ctx, c.timing.healthEvery, func() {
		n++
		incidents := c.incidents.Load()
		var harm error
		var fresh *supervisor.Fault
		// A round trip of the bystander is not broken off: its connection would be out of step.
		undisturbed := c.gate.beside(ctx, func(inner context.Context) {
			if harm = by.check(ctx, c, n); harm == nil {
				fresh = c.health(inner, c.o.Patience)
			}
		})
		if !undisturbed && harm == nil || ctx.Err() != nil || harm == nil && fresh == nil && !c.reports.pending() {
			return
		}
		if c.examineBroker(ctx, incidents) || harm == nil {
			return
		}
		// A broker that stood still for everybody harms nobody in particular, and
		// one may end a connection for a reason of its own.
		c.gate.beside(ctx, func(context.Context) {
			if harm = nil; by.restarts == c.supervisor.Generation() {
				harm = by.client.Ping()
			}
		})
		if by.leave(); harm == nil {
			return
		}
		if time.Since(by.last) > time.Hour {
			by.harmed = 0 // one harm an hour is nobody's fault
		}
		if by.harmed, by.last = by.harmed+1, time.Now(); by.harmed > 1 && ctx.Err() == nil {
			c.blameBystander(harm)
		}
	})
}

// bystander is a client that has no part in the conversations.
type bystander struct {
	client   *oracle.Client
	trips    int
	harmed   int       // how often it was, on all its connections
	last     time.Time // when
	restarts int64     // of the broker, when it connected: what comes after one is another broker
}

// mostTrips of one connection: its packets are kept in memory.
const mostTrips = 400

// check has a round trip. A connection that could not be made is the business of
// the fresh client.
func (b *bystander) check(ctx context.Context, c *campaign, n int) error {
	restarts := c.supervisor.Generation()
	if b.trips >= mostTrips || b.restarts != restarts {
		b.leave()
	}
	if b.client == nil {
		b.restarts = restarts
		b.client, _ = oracle.Join(ctx, c.o.Address, c.o.Login, c.o.Versions[0], c.healthName(fmt.Sprintf("bystander-%d", n)), c.o.Patience)
		b.trips = 0
		return nil
	}
	b.trips++
	return b.client.RoundTrip()
}

func (b *bystander) leave() {
	if b.client != nil {
		b.client.Leave()
	}
	b.client = nil
}

// blameBystander reports that a bystander was harmed by the conversations of
// others, with all that was sent.
func (c *campaign) blameBystander(err error) {
	f := oracle.Finding{Oracle: oracle.Hang, Key: "bystander", Text: "an uninvolved, conforming client is affected, although a new client is not: " + err.Error()}
	if strings.Contains(err.Error(), "ends the connection") {
		f.Oracle = oracle.Crash
	}
	c.blameAll(sighting{f: f, key: key{rule: f.Name()}}, c.suspects())
}

// unwell tells whether the broker gives a first sign of not being well.
func (c *campaign) unwell(ctx context.Context) (unwell bool) {
	c.gate.whole(ctx, func(ctx context.Context) { unwell = c.supervisor.Exited() || c.health(ctx, c.o.Patience) != nil })
	return unwell
}

// ill returns what a sanitizer has reported, and last the finding of a broker that is dead or
// has not answered twice in a row.
func (c *campaign) ill(ctx context.Context) []sighting {
	fault, _ := c.supervisor.Settle(ctx, c.o.Patience, 0)
	reports := c.reports.take(ctx)
	if len(reports) > 0 && abortsAfter(reports) {
		c.supervisor.AwaitExit(c.whole)
	}
	switch {
	case c.supervisor.Exited():
		return c.crash(reports)
	case fault != nil && ctx.Err() == nil:
		return append(reports, unresponsive(fault))
	}
	return reports
}

// unresponsive is the finding of a broker whose round trip failed, with no sign that it has ended.
func unresponsive(fault *supervisor.Fault) sighting {
	f := oracle.Finding{Oracle: oracle.Hang, Key: "broker", Text: fault.Seen}
	if fault.State == supervisor.Dead {
		f.Oracle = oracle.Crash
		f.Key = "no-connection"
	}
	return sighting{f: f, key: key{rule: f.Name()}}
}

// crash adds the finding of a process that has ended to the sanitizer's reports. It takes
// the place of the last, if that is the last thing that the broker said.
func (c *campaign) crash(reports []sighting) []sighting {
	death := c.supervisor.Death()
	end := death.Seen
	if death.Exit.Status != "" {
		end = "the broker has ended: " + death.Exit.Status
	}
	output := c.hide(c.process.LastOutput())
	var cause []string
	if n := len(reports) - 1; n >= 0 && (abortsAfter(reports) || stack.LastWords(output, true) == nil) && !leaksAtExit(reports[n].f) {
		reports, cause = reports[:n], strings.Split(c.hide(reports[n].output), "\n")
	}
	return append(reports, crashed(c.hide(end), output, cause))
}

// examineBroker finds out whether the broker is ill, unless somebody else has done so since
// there were so many incidents. It restarts the broker and has the cause looked for, or ends
// the campaign if it cannot.
func (c *campaign) examineBroker(ctx context.Context, incidents int64) (ill bool) {
	if c.incidents.Load() != incidents {
		return true
	}
	c.gate.lock(recovering)
	defer c.gate.unlock()
	if c.incidents.Load() != incidents || c.lost() != nil {
		return true
	}
	harms := c.ill(ctx)
	if len(harms) == 0 {
		return false
	}
	suspects, last := c.suspects(), harms[len(harms)-1]
	if ill = last.key.fatal(); ill {
		c.incidents.Add(1)
		c.mu.Lock()
		c.recent = nil
		c.mu.Unlock()
	}
	if c.process == nil {
		c.lose(errors.New(last.f.Text))
	} else if ill && c.restart(true) == nil {
		c.mu.Lock()
		c.summary.Restarts++
		c.mu.Unlock()
	} else if !ill && slices.ContainsFunc(harms, c.isNew) {
		_ = c.restart(true) // a sanitizer reports each place only once
	}
	for _, harm := range harms {
		if c.lost() == nil {
			c.harmed(harm, suspects)
		} else {
			c.blameAll(harm, suspects)
		}
	}
	return ill
}

// restart starts the broker again, which may take as long as the first time. When it
// does not come back the campaign ends: what would be seen then is not its fault.
func (c *campaign) restart(kill bool) error {
	if err := c.lost(); err != nil {
		return err
	}
	err := c.supervisor.Restart(c.whole, kill, nil)
	c.usage.forget()
	if kill {
		c.reports.cutOff()
	}
	if err != nil && c.whole.Err() == nil {
		c.lose(err)
	}
	return err
}
