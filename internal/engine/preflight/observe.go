package preflight

import (
	"context"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Observer follows the trials of a preflight, to find a trial that the broker does not survive.
type Observer struct {
	// Ended is called after each trial. If it names a harm, the result of the trial does not count.
	// Without Singly, no further trial is made then.
	Ended func(Trial) (harm string)
	// Singly runs the trials, and the calls of Ended, one at a time.
	Singly bool
	// OnlyFeatures, unless it is nil, defers the trials of all other features that not every check relies on.
	OnlyFeatures []probe.Feature
}

// Trial is a step of the preflight that has ended.
type Trial struct {
	ID         string      // such as v5/profile/retain
	Trace      *wire.Trace // nil for a step that keeps none
	Version    wire.Version
	Worked     bool
	TurnedAway bool // the broker rejected a client
	ShutOut    bool // the broker accepted no client, although no other trial was running
}

// essential are the features that checks use without asking for them.
var essential = []probe.Feature{
	qos0, probe.QoS1, probe.QoS2, probe.OwnMessages, probe.OneCopy, probe.SeveralSubscriptions, probe.JoinedPackets,
}

func (o Observer) defers(f probe.Feature) bool {
	return o.OnlyFeatures != nil && !slices.Contains(o.OnlyFeatures, f) && !slices.Contains(essential, f)
}

func (o Observer) ended(v wire.Version, name string, t Trial) (harm string) {
	if o.Ended == nil {
		return ""
	}
	t.ID, t.Version = checkid.Profile(probe.Prefix(v), name), v
	return o.Ended(t)
}

// greetAll takes a version whose CONNECT harms the broker as not offered.
func (o Observer) greetAll(ctx context.Context, t probe.Target, asked []string) (results []reply) {
	if !o.Singly {
		return greetAll(ctx, t, asked)
	}
	for _, v := range protocol.All {
		r := greet(ctx, t, v.Wire)
		if harm := o.ended(v.Wire, "connect", Trial{Worked: r.shape == accepted}); harm != "" {
			r = reply{shape: closed, seen: "the broker does not survive the CONNECT"}
		}
		results = append(results, r)
	}
	return results
}

// observed performs a trial and tells the observer. A trial that has harmed the broker is not repeated.
func (t *trial) observed(name string, try func(*trial) probe.Support) probe.Support {
	o, key := t.profile.observer, "all"
	if o.Singly {
		key = probe.Feature(name).Key(t.version)
		t.single.Lock()
		defer t.single.Unlock()
	}
	if harm, known := t.harms.Load(key); known {
		return unknown("%s", harm)
	}
	support := t.perform(try)
	seen := Trial{Trace: t.trace, Worked: support.State == probe.Works, ShutOut: t.alone && t.turnedAway && len(t.clients) == 0}
	seen.TurnedAway = t.turnedAway
	if harm := o.ended(t.version, name, seen); harm != "" {
		t.harms.Store(key, harm)
		return unknown("%s", harm)
	}
	return support
}
