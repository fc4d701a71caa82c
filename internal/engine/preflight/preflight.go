// Package preflight finds out, before any check runs, whether there is an MQTT
// broker at an address, which versions it offers and which features it has.
package preflight

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Profile is what the preflight found out about a broker.
type Profile struct {
	Offered    map[string]bool   // by the key of a version
	NotOffered map[string]string // version → what was seen
	Announced  map[string]string // property of the 5.0 CONNACK → value
	Lacks      map[string]string // as in probe.Target
	Name       string            // its name and version, where it publishes them

	Features       map[string]probe.Support // as in probe.Target
	Leftovers      []record.Leftover        // what the trials have stored and could not remove
	Trials         []record.Trial           // the evidence for each broken feature, by version and name
	RoundTrip      time.Duration            // the shortest wait for a SUBACK
	QoS0Delay      time.Duration            // how long a message at QoS 0 took, if longer than the timeout
	ResumeDelay    time.Duration            // the same for what was queued for a resumed Session
	ReconnectPause time.Duration            // as in probe.Target

	Resumes []wire.Version // those in which a reconnect got Session Present 1

	LongestKeepAlive uint16 // as in probe.Target
	QueueLimit       int    // the same

	Cluster       // if the target has nodes
	LongestID int // the same

	observer Observer
}

// ErrNoVersion is wrapped by the error about a broker that offers none of the
// versions asked for.
var ErrNoVersion = errors.New("offers none of the versions asked for")

// Apply returns the target with what the checks have to know of the profile.
func (o Profile) Apply(t probe.Target) probe.Target {
	t.Offered, t.Lacks, t.Features = o.Offered, o.Lacks, o.Features
	if len(t.Nodes) > 0 {
		t.Settle, t.NodeLocal = o.Settle, o.NodeLocal
	}
	// With a margin. What is sent periodically was measured at any point of the period.
	t.QoS0Delay, t.ResumeDelay, t.ReconnectPause = 2*o.QoS0Delay, o.Measured().ResumeDelay, o.ReconnectPause
	t.LongestID, t.LongestKeepAlive, t.QueueLimit = o.LongestID, o.LongestKeepAlive, o.QueueLimit
	return t
}

// latest returns the latest version that the broker offers.
func (o Profile) latest() wire.Version {
	latest := protocol.All[0].Wire
	for _, v := range protocol.All {
		if o.Offered[v.Key] {
			latest = v.Wire
		}
	}
	return latest
}

// Run finds out what there is at an address, and measures the broker. asked are
// the keys of the versions to check. The error is that of ctx, wraps ErrNoVersion,
// or says why there is no broker to judge.
func Run(ctx context.Context, t probe.Target, asked []string) (Profile, error) {
	return Observe(ctx, t, asked, Observer{})
}

// Observe is Run with an observer of its trials.
func Observe(ctx context.Context, t probe.Target, asked []string, observer Observer) (Profile, error) {
	results := observer.greetAll(ctx, t, asked)
	t.LongestKeepAlive = shortenKeepAlive(ctx, t, results)
	o, err := offers(ctx, t, asked, results)
	if err != nil {
		return o, err
	}
	o.LongestKeepAlive, o.observer = t.LongestKeepAlive, observer
	if err := o.further(ctx, t); err != nil {
		return o, err
	}
	if err = o.measure(ctx, t, experiments); err == nil {
		err = o.measureCluster(ctx, t)
	}
	if err == nil {
		o.measureIDs(ctx, t)
		observer.ended(o.latest(), "client-identifiers", Trial{Worked: true})
	}
	if err == nil && !t.Rules.Safe && !t.Rules.Service.NoDollarTopics {
		o.Name = introduce(ctx, t, o.latest())
		observer.ended(o.latest(), "sys-version", Trial{Worked: true})
	}
	if ctx.Err() != nil {
		return Profile{}, ctx.Err()
	}
	return o, err
}

// Reach finds out whether there is an MQTT broker, which versions it offers, and what
// it says in CONNACK. It tries all versions, also those that were not asked for: that
// tells a broker without the version from something that is no broker.
func Reach(ctx context.Context, t probe.Target, asked []string) (Profile, error) {
	return offers(ctx, t, asked, greetAll(ctx, t, asked))
}

// greetAll returns what comes of a CONNECT in each of protocol.All.
func greetAll(ctx context.Context, t probe.Target, asked []string) []reply {
	results := make([]reply, len(protocol.All))
	done := make(chan int)
	for i, v := range protocol.All {
		go func() {
			results[i] = greet(ctx, t, v.Wire)
			done <- i
		}()
	}
	for range protocol.All {
		<-done
	}
	if ctx.Err() != nil {
		return results
	}
	greets := slices.ContainsFunc(results, func(h reply) bool { return h.shape == accepted })
	for i, v := range protocol.All {
		if !greets && results[i].shape == silent {
			results[i] = slowHandshake(ctx, t, v.Wire)
			greets = results[i].shape == accepted
		}
	}
	if !greets {
		suggest(ctx, t, results)
	}
	for i, v := range protocol.All {
		// It may have been busy, or take one client at a time.
		if greets && results[i].shape != accepted && results[i].shape != unoffered && slices.Contains(asked, v.Key) {
			results[i] = greet(ctx, t, v.Wire)
		}
	}
	return results
}

// shortenKeepAlive greets again with a shorter Keep Alive where the Client Identifier or the
// connection is refused in MQTT 3.1.1, which has no Server Keep Alive and no code for that. If the
// broker accepts it and still refuses the ordinary one, it replaces the reply and returns the Keep Alive.
func shortenKeepAlive(ctx context.Context, t probe.Target, results []reply) uint16 {
	const common, least = 60, 10 // seconds: checks leave clients idle for up to the least
	of := func(v wire.Version) *reply {
		return &results[slices.IndexFunc(protocol.All, func(p protocol.Version) bool { return p.Wire == v })]
	}
	short := t
	short.LongestKeepAlive = uint16(of(wire.V5).connack.Properties.Number(wire.ServerKeepAlive, common))
	if of(wire.V311).shape != unavailable || short.LongestKeepAlive < least || short.LongestKeepAlive >= t.OrdinaryKeepAlive(wire.V311) {
		return 0
	}
	h := greet(ctx, short, wire.V311)
	if h.shape != accepted {
		return 0
	}
	if *of(wire.V311) = h; greet(ctx, t, wire.V311).shape == accepted {
		return 0 // it was busy
	}
	return short.LongestKeepAlive
}

// offers returns the profile that the replies of greetAll show.
func offers(ctx context.Context, t probe.Target, asked []string, results []reply) (Profile, error) {
	if ctx.Err() != nil {
		return Profile{}, ctx.Err()
	}
	o := Profile{Offered: map[string]bool{}, NotOffered: map[string]string{}, Announced: map[string]string{}, Lacks: map[string]string{}, Features: map[string]probe.Support{}}
	for i, v := range protocol.All {
		if results[i].shape == accepted {
			o.Offered[v.Key] = true
			if v.Wire == wire.V5 {
				o.learn(results[i].connack)
			}
		} else if slices.Contains(asked, v.Key) {
			o.Offered[v.Key] = false
			o.NotOffered[v.Key] = results[i].seen
		}
	}
	return o, o.judge(t, asked, results)
}

// refusalWait is how long a refusal may take: some brokers put it off on purpose, so that
// nobody can try many passwords.
const refusalWait = 6 * time.Second

func slowHandshake(ctx context.Context, t probe.Target, v wire.Version) reply {
	t.Timeout = max(t.Timeout, refusalWait)
	return greet(ctx, t, v)
}

// further greets the other listeners of the broker, in the versions that it
// offers until one is accepted: an address that does not answer is a mistake, and no skip.
func (o Profile) further(ctx context.Context, t probe.Target) error {
	for _, url := range slices.Concat(t.Nodes[min(1, len(t.Nodes)):], t.Also) {
		at := t
		at.URL = url
		h := reply{shape: unreachable}
		for _, v := range protocol.All {
			if o.Offered[v.Key] && h.shape != accepted {
				h = greet(ctx, at, v.Wire)
			}
		}
		if h.shape == silent {
			h = slowHandshake(ctx, at, o.latest())
		}
		if h.shape != accepted {
			found := []reply{h}
			suggest(ctx, at, found)
			h = found[0]
		}
		where := target.Mask(url)
		switch {
		case ctx.Err() != nil:
			return ctx.Err()
		case h.shape == unreachable:
			return fmt.Errorf("cannot reach %s: %s", where, h.seen)
		case h.shape != accepted:
			return fmt.Errorf("%s is not a listener of the broker: %s", where, h.seen)
		}
	}
	return nil
}

// judge returns the error that ends the run, nil where there is something to
// check.
func (o Profile) judge(t probe.Target, asked []string, results []reply) error {
	where := target.Mask(t.URL)
	if slices.ContainsFunc(asked, func(v string) bool { return o.Offered[v] }) {
		return nil
	}
	// Of the replies with a shape, one with a Reason String says the most.
	worst := func(s shape) (reply, bool) {
		i := slices.IndexFunc(results, func(h reply) bool { return h.shape == s && reasonString(t, h.connack) != "" })
		if i < 0 {
			i = slices.IndexFunc(results, func(h reply) bool { return h.shape == s })
		}
		if i < 0 {
			return reply{}, false
		}
		return results[i], true
	}
	if h, ok := worst(unreachable); ok {
		return fmt.Errorf("cannot reach %s: %s", where, h.seen)
	}
	if h, ok := worst(refused); ok {
		return loginError(t, h)
	}
	_, speaks := worst(accepted)
	_, says := worst(unoffered)
	if h, ok := worst(unavailable); ok && !speaks {
		return fmt.Errorf("%s refuses the connection: %s%s", where, h.seen, idAdvice(t, h.connack.Code))
	}
	if speaks || says {
		var seen []string
		for _, v := range asked {
			seen = append(seen, fmt.Sprintf("%s: %s", protocol.Of(v).Number, o.NotOffered[v]))
		}
		return fmt.Errorf("%s %w (%s)", where, ErrNoVersion, strings.Join(seen, "; "))
	}
	for _, s := range []shape{foreign, silent, closed} {
		if h, ok := worst(s); ok {
			return fmt.Errorf("%s is not an MQTT broker: %s", where, h.seen)
		}
	}
	return fmt.Errorf("%s is not an MQTT broker", where)
}
