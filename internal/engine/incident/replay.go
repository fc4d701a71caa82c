package incident

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// candidate is an exchange that was under way when the broker stopped serving.
type candidate struct {
	hazard.Exchange
	of        Suspect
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
	// searchTimeouts bounds the search for the culprit of one incident, in timeouts.
	searchTimeouts = 10
	// fallTime lets the broker process the last close of a replay.
	fallTime = 10 * time.Millisecond
)

// candidates returns the exchanges of the attempts, the most suspicious first.
func (r *Recovery) candidates(void []Suspect) (list []candidate) {
	for _, a := range void {
		for _, e := range a.Exchanges {
			e.ID = cmp.Or(e.ID, a.Facts.ID)
			list = append(list, candidate{Exchange: e, of: a, suspicion: r.Hazards.Suspicion(e)})
		}
	}
	slices.SortStableFunc(list, func(a, b candidate) int {
		return cmp.Or(b.suspicion-a.suspicion, b.Answered.Compare(a.Answered))
	})
	list = list[:min(len(list), mostReplays)]
	var paced []candidate
	for _, k := range list {
		k.paced = true
		if k.of.Timing && len(paced) < mostPaced {
			paced = append(paced, k)
		}
	}
	return append(list, paced...)
}

// relapse is an outage that a replay has caused.
type relapse struct {
	fault  *supervisor.Fault
	trace  *wire.Trace
	packet wire.Type // the fatal packet
}

// replayAll replays the exchanges of an outage on the restarted broker, one at a time, until the broker fails
// again. It takes a culprit that must not run again out of o.Void, and leaves a fresh broker.
func (r *Recovery) replayAll(ctx context.Context, in *incident, o *Outage) (found bool) {
	kind := string(in.Kind) + in.Site
	limited := r.Target.Permits != nil || r.Target.ReconnectGap > 0 // a replay would not keep to the limits
	if limited || r.fruitless[kind] >= mostFruitless {
		return false
	}
	list := r.candidates(o.Void)
	if len(list) == 0 {
		return false
	}
	defer r.revive(ctx)
	most := searchTimeouts * r.Target.Timeout
	if r.isExplained(in) { // a further culprit only helps to leave out similar input, which the list has first
		most = r.Target.Timeout / 2
	}
	k, proof := r.firstFatal(ctx, list, time.Now().Add(most))
	if proof == nil {
		r.fruitless[kind]++
		return false
	}
	r.fruitless[kind] = 0
	proved := r.blameExchange(k, proof)
	r.culprits[k.of.Name]++
	if !k.of.Family || r.culprits[k.of.Name] >= mostCulprits {
		r.convict(proved, k.of)
		o.Void = slices.DeleteFunc(o.Void, func(s Suspect) bool { return s.Name == k.of.Name })
	}
	return true
}

// firstFatal returns the first candidate after which the broker fails, if a fresh broker fails after it too.
// No further candidate is tried after the deadline.
func (r *Recovery) firstFatal(ctx context.Context, list []candidate, deadline time.Time) (candidate, *relapse) {
	proof := r.prove(ctx, list[0])
	if proof != nil {
		return list[0], proof
	}
	for i, k := range list[1:] {
		if time.Now().After(deadline) {
			break
		}
		r.status("searching for the cause of the outage: %d of %d exchanges replayed", i+1, len(list))
		hint := r.replay(ctx, k, false)
		if hint == nil {
			continue
		}
		r.provoked(hint.fault, named(k.ID))
		revived := r.revive(ctx) // an earlier replay may be the cause
		if revived {
			proof = r.prove(ctx, k)
		}
		return k, proof
	}
	return candidate{}, nil
}

// prove replays an exchange on a fresh broker. The round trips between the steps may prevent a race,
// so a second replay does without them.
func (r *Recovery) prove(ctx context.Context, k candidate) *relapse {
	proof := r.replay(ctx, k, true)
	if proof != nil {
		return proof
	}
	return r.replay(ctx, k, false)
}

// replay sends an exchange again, and returns nil if the broker survives. A stepwise replay makes a
// control round trip after each step, so that its trace ends with the fatal packet.
func (r *Recovery) replay(ctx context.Context, k candidate, stepwise bool) *relapse {
	if ctx.Err() != nil {
		return nil
	}
	player := hazard.Replay{
		Address: r.Target.Address(), Trace: wire.NewPrivateTrace(r.Target.Privacy()),
		Wait: r.Target.Timeout/16 + r.Idle, Paced: k.paced,
	}
	if stepwise {
		player.Proceed = func() bool { return r.Broker.Control(ctx, r.Patience()/4) == nil }
	}
	player.Play(ctx, k.Exchange)
	time.Sleep(fallTime)
	fault := r.Broker.RoundTrip(ctx, r.Patience())
	if fault == nil || ctx.Err() != nil {
		return nil
	}
	if fault.Full() {
		o := r.Examine(ctx, fault, named(k.ID))
		if !o.Failed() {
			r.excuse(o)
			return nil
		}
		fault = o.Fault
	}
	sent := hazard.Record(k.ID, player.Trace)
	if stepwise {
		return &relapse{fault, player.Trace, sent.LastPacket()}
	}
	return &relapse{fault, player.Trace, sent.FirstUnanswered()}
}

// blameExchange records the incident that a replay has caused.
func (r *Recovery) blameExchange(k candidate, proof *relapse) *incident {
	culprit := k.of
	culprit.Facts.ID = k.ID
	in := r.open(proof.fault, []Suspect{culprit})
	in.Restarted = true
	in.attach(culprit.Facts.Check, proof.trace)
	in.setFatalPacket(proof.packet)
	evidence.Of(&r.Target).Add(evidence.New(k.ID, proof.trace, nil))
	r.blame(in)
	r.avoid(in, k.Exchange)
	return in
}
