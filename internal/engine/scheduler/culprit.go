package scheduler

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// candidate is an exchange that was under way when the broker stopped serving.
type candidate struct {
	hazard.Exchange
	of        attempt
	suspicion int
	paced     bool // the replay waits for the broker's timers
}

const (
	// mostReplays bounds the exchanges that are replayed for one incident, and mostPaced those that
	// are then replayed with their pauses.
	mostReplays, mostPaced = 400, 4
	// mostFruitless is how often in a row the replays may fail to repeat one kind of incident.
	mostFruitless = 2
	// mostCulprits is how many scenarios of a family may crash the broker before all of it is left out.
	mostCulprits = 8
	// fallTime lets the broker process the last close of a replay.
	fallTime = 10 * time.Millisecond
)

// candidates returns the exchanges of the attempts, the most suspicious first.
func (c *coordinator) candidates(void []attempt) (list []candidate) {
	for _, a := range void {
		for _, e := range a.exchanges {
			e.ID = cmp.Or(e.ID, a.ID)
			list = append(list, candidate{Exchange: e, of: a, suspicion: c.Hazards.Suspicion(e)})
		}
	}
	slices.SortStableFunc(list, func(a, b candidate) int {
		return cmp.Or(b.suspicion-a.suspicion, b.Answered.Compare(a.Answered))
	})
	list = list[:min(len(list), mostReplays)]
	var paced []candidate
	for _, k := range list {
		if k.paced = true; k.of.Timing && len(paced) < mostPaced {
			paced = append(paced, k)
		}
	}
	return append(list, paced...)
}

// findCulprit replays the exchanges of the attempts on the restarted broker, one at a time, until one
// of them repeats an incident. It returns the attempts that have to run again, and leaves a fresh broker.
func (c *coordinator) findCulprit(ctx context.Context, in *incident, void []attempt) (rest []attempt, found bool) {
	kind := string(in.Kind) + in.Site
	limited := c.Target.Permits != nil || c.Target.ReconnectGap > 0 // a replay would not keep to the limits
	if limited || c.incidents.fruitless[kind] >= mostFruitless {
		return void, false
	}
	list := c.candidates(void)
	if len(list) == 0 {
		return void, false
	}
	c.incidents.fruitless[kind]++
	for i, k := range list {
		fault, trace := c.replay(ctx, k, i == 0)
		if fault == nil && i == 0 { // the round trips between its steps may have prevented a race
			fault, trace = c.replay(ctx, k, false)
		}
		if fault == nil {
			continue
		}
		if i > 0 { // an earlier replay may be the cause
			fault, trace = c.confirmCulprit(ctx, k)
		}
		if found = fault != nil; found {
			c.incidents.fruitless[kind] = 0
			void = c.blame(k, fault, trace, void)
		}
		break
	}
	c.revive()
	return void, found
}

// confirmCulprit replays an exchange on a fresh broker.
func (c *coordinator) confirmCulprit(ctx context.Context, k candidate) (*control.Fault, *wire.Trace) {
	if !c.revive() {
		return nil, nil
	}
	if fault, trace := c.replay(ctx, k, true); fault != nil {
		return fault, trace
	}
	return c.replay(ctx, k, false)
}

// replay sends an exchange again, and returns the fault that lasts after it. A stepwise replay makes a
// control round trip after each step, so that its trace ends with the fatal packet.
func (c *coordinator) replay(ctx context.Context, k candidate, stepwise bool) (*control.Fault, *wire.Trace) {
	if ctx.Err() != nil {
		return nil, nil
	}
	r := hazard.Replay{
		Address: c.Target.Address(), Trace: wire.NewPrivateTrace(c.Target.Privacy()),
		Wait: c.Target.Timeout/16 + c.Idle, Paced: k.paced,
	}
	if stepwise {
		r.Proceed = func() bool { return c.Control(ctx, c.patience()/4) == nil }
	}
	r.Play(ctx, k.Exchange)
	time.Sleep(fallTime)
	fault := c.Control(ctx, c.patience())
	if fault != nil && fault.Full() {
		fault = c.probe(ctx)
	}
	if fault == nil || fault.State == control.Refusing || ctx.Err() != nil {
		return nil, nil
	}
	return fault, r.Trace
}

// blame records the incident that a replay has caused, and returns the attempts that have to run again.
func (c *coordinator) blame(k candidate, fault *control.Fault, trace *wire.Trace, void []attempt) []attempt {
	in := &incident{Incident: supervisor.Incident(fault), at: time.Now(), suspects: []attempt{k.of}}
	in.suspects[0].ID, in.Restarted = k.ID, true
	supervisor.Attach(&in.Incident, k.of.Scenario(k.ID).listed, trace)
	evidence.Of(&c.Target).Add(evidence.New(k.ID, trace, nil))
	c.record(in)
	c.learn(in, k.Exchange)
	if c.incidents.culprits[k.of.Name]++; k.of.Family && c.incidents.culprits[k.of.Name] < mostCulprits {
		return void
	}
	c.convict(in, k.of)
	return slices.DeleteFunc(void, func(a attempt) bool { return a.Name == k.of.Name })
}

// learn keeps the rest of the run from input like that of a fatal exchange.
func (c *coordinator) learn(in *incident, fatal hazard.Exchange) {
	if supervisor.Learn(&c.Hazards, &in.Incident, fatal); in.Avoided != "" {
		c.Progress.Say("the run leaves out further checks and scenarios that send %s", in.Avoided)
	}
}
