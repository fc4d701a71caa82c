// Package control makes the control round trip, which shows that a broker still serves:
// a new client connects, subscribes, publishes and gets its message.
package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Control makes round trips on one broker. It demands in each version only what the
// broker could do before the run.
type Control struct {
	// Idle is how long a round trip takes while the run puts no load on the broker.
	Idle time.Duration

	target probe.Target
	routes []route
	repeat bool // the message is sent until it comes; not while Idle is measured
}

// route is the round trip of one version.
type route struct {
	url      string // of a further node; empty for the target's own
	version  wire.Version
	delivers bool // else it ends with CONNACK
}

// Connecting returns a Control whose round trip ends with a CONNACK in the first version that is offered.
func Connecting(t probe.Target, offered map[string]bool) *Control {
	for _, v := range protocol.All {
		if offered[v.Key] {
			return &Control{target: t, routes: []route{{version: v.Wire}}}
		}
	}
	return &Control{target: t}
}

// Calibrate finds out what the idle broker can do in the versions that it offers.
func Calibrate(ctx context.Context, t probe.Target) *Control {
	c := &Control{target: t}
	for _, v := range protocol.All {
		if t.Offered[v.Key] {
			c.routes = append(c.routes, route{"", v.Wire, true})
		}
	}
	if len(t.Nodes) > 0 && len(c.routes) > 0 {
		for _, url := range t.Nodes[1:] {
			c.routes = append(c.routes, route{url, c.routes[0].version, true})
		}
	}
	wait := max(t.Timeout, probe.DefaultTimeout)
	for i, r := range c.each(ctx, wait) {
		if r.fault != nil && r.fault.Full() {
			r = c.try(ctx, c.routes[i], wait)
		}
		if r.fault == nil {
			c.Idle = min(cmp.Or(c.Idle, r.took), r.took)
		} else if r.fault.State == supervisor.NotRouting {
			c.routes[i].delivers = false
		}
	}
	c.repeat = true
	return c
}

// RoundTrip returns nil if the broker serves in every version, and else the worst
// fault. wait bounds the round trip of one client.
func (c *Control) RoundTrip(ctx context.Context, wait time.Duration) *supervisor.Fault {
	var faults []*supervisor.Fault
	for i, r := range c.each(ctx, wait) {
		// The broker may have room for one client only, or have closed this one together
		// with the client of a check. What is wrong with the broker itself lasts.
		if r.fault != nil && r.took < wait/2 {
			first := r.fault
			r = c.try(ctx, c.routes[i], wait)
			if r.fault == nil && first.State == supervisor.Dead {
				r.fault = &supervisor.Fault{State: supervisor.Interrupted, Seen: first.Seen}
			}
		}
		if r.fault != nil {
			faults = append(faults, r.fault)
		}
	}
	if len(faults) == 0 {
		return nil
	}
	return slices.MinFunc(faults, func(a, b *supervisor.Fault) int { return cmp.Compare(a.State, b.State) })
}

type result struct {
	fault *supervisor.Fault
	took  time.Duration
}

// each tries all routes at the same time.
func (c *Control) each(ctx context.Context, wait time.Duration) []result {
	results := make([]result, len(c.routes))
	var all sync.WaitGroup
	for i, r := range c.routes {
		all.Go(func() { results[i] = c.try(ctx, r, wait) })
	}
	all.Wait()
	return results
}

func (c *Control) try(ctx context.Context, r route, wait time.Duration) result {
	ctx, done, err := c.target.Permits.Await(ctx)
	if err != nil {
		return result{fault: unreachable(err, wait)}
	}
	defer done()
	start := time.Now()
	t := c.target
	t.URL = cmp.Or(r.url, t.URL)
	client, fault := connect(ctx, t, r.version, wait)
	if fault == nil {
		if r.delivers {
			fault = client.echo(c.repeat)
		}
		client.leave()
	}
	if fault != nil {
		fault.Seen = fmt.Sprintf("MQTT %s: %s", protocol.Of(probe.Prefix(r.version)).Number, fault.Seen)
		if node := slices.Index(t.Nodes, t.URL); node >= 0 {
			fault.Seen = fmt.Sprintf("node %d, %s", node+1, fault.Seen)
		}
	}
	return result{fault, time.Since(start)}
}
