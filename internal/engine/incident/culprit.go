package incident

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
)

// search looks for the culprit of an incident. The broker has just been restarted.
func (r *Recovery) search(ctx context.Context, in *incident, o *Outage) {
	found := r.replayAll(ctx, in, o)
	switch {
	case found:
		r.strikes--
		r.runAgain(o, Together)
	case len(in.suspects) == 1 && r.run.Ended() == "":
		r.tryOnFreshBroker(ctx, in, o)
	default:
		r.runAgain(o, Apart)
	}
}

// tryOnFreshBroker runs the only suspect of an incident again, and blames it if the outage recurs.
// The broker has just been restarted.
func (r *Recovery) tryOnFreshBroker(ctx context.Context, in *incident, first *Outage) {
	r.setAside(first)
	suspect := in.suspects[0]
	needsVerdict := len(first.Void) > 0
	again := r.run.Try(ctx, in.suspects, r.delay(in, in.suspects), needsVerdict)
	if again == nil {
		if r.run.Ended() == "" {
			r.acquit(in)
		}
		return
	}
	recurs := again.Failed() || again.Course == Recovered && !again.Fault.Full()
	if !recurs {
		r.excuse(again)
		r.revive(ctx)
		if needsVerdict {
			r.runAgain(again, Solitary)
		} else {
			r.setAside(again)
		}
		return
	}
	proved := r.openOutage(again)
	proved.suspects = in.suspects
	r.blame(proved)
	if again.Failed() && len(again.Void) == 1 && len(again.Void[0].Exchanges) == 1 {
		fatal := again.Void[0].Exchanges[0]
		fatal.ID = suspect.Facts.ID
		proved.setFatalPacket(fatal.FirstUnanswered())
		r.avoid(proved, fatal)
	}
	if needsVerdict && len(again.Void) == 1 {
		r.convict(proved, again.Void[0])
	} else {
		r.setAside(again)
	}
	if again.Failed() {
		proved.Restarted = r.revive(ctx)
	}
}

// delay is how long the broker is watched after suspects have run again. After a death, that is as long as
// the broker had lived after the first suspect.
func (r *Recovery) delay(in *incident, suspects []Suspect) time.Duration {
	var lived time.Duration
	for _, s := range suspects {
		if in.Kind == reports.Died {
			lived = max(lived, in.at.Sub(s.Began))
		}
	}
	return min(lived, suspectFor) + r.Target.Timeout/4
}

// acquit records that a fresh broker survives the only suspect of an incident. All such incidents of one kind
// and site are one finding, which names no check.
func (r *Recovery) acquit(in *incident) {
	id := in.suspects[0].Facts.ID
	r.Say("a fresh broker survives the check %s", id)
	r.wearsOut = r.wearsOut || in.Kind != reports.Died
	r.explain(in)
	in.Observed += "; a fresh broker survives the last check, " + id + ", so state from earlier checks may be the cause"
	in.Restarted = true
	in.suspects = nil
}

// blame records that the only suspect of an incident is its culprit.
func (r *Recovery) blame(in *incident) {
	culprit := in.suspects[0]
	if in.Kind != reports.Died {
		in.input = culprit.Facts.ID
	}
	r.explain(in)
	r.run.Doubt(culprit, in.deed()+" after this check")
	r.Say("%s after the check %s", in.deed(), culprit.Facts.ID)
}

// convict records the attempt of a culprit. The check does not run again.
func (r *Recovery) convict(in *incident, s Suspect) {
	obstacle := record.BrokerStalled
	if in.Kind == reports.Died {
		obstacle = record.BrokerDied
	}
	r.run.GiveUp(s, obstacle, in.deed()+" while this check ran")
}

// avoid keeps the rest of the run from input like that of a fatal exchange.
func (r *Recovery) avoid(in *incident, fatal hazard.Exchange) {
	in.learn(&r.Hazards, fatal)
	if in.Avoided != "" {
		r.Say("the run leaves out further checks and scenarios that send %s", in.Avoided)
	}
}
