package preflight

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/evidence"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// An experiment tries the plainest form of one feature.
type experiment struct {
	feature probe.Feature
	only5   bool
	try     func(*trial) probe.Support
}

// qos0 is measured and shown, but is no premise: a server may lose such messages.
const qos0 probe.Feature = "qos0"

// roundTrips come first: the other experiments publish at a QoS that these have shown
// to work.
var roundTrips = []experiment{
	{qos0, false, func(t *trial) probe.Support { return t.roundTrip(0) }},
	{probe.QoS1, false, func(t *trial) probe.Support { return t.roundTrip(1) }},
	{probe.QoS2, false, func(t *trial) probe.Support { return t.roundTrip(2) }},
}

var experiments = []experiment{
	{probe.OwnMessages, false, (*trial).ownMessages},
	{probe.OneCopy, false, (*trial).oneCopy},
	{probe.SeveralSubscriptions, false, (*trial).severalSubscriptions},
	{probe.SelectiveUnsubscribe, false, (*trial).selectiveUnsubscribe},
	{probe.JoinedPackets, false, (*trial).joinedPackets},
	{probe.Sessions, false, (*trial).sessions},
	{probe.Retain, false, (*trial).retain},
	{probe.RetainForwarded, false, (*trial).retainForwarded},
	{probe.Wills, false, (*trial).wills},
	{probe.Wildcards, false, (*trial).wildcards},
	{probe.PlusWildcard, false, func(t *trial) probe.Support { return t.wildcard("+", "#", "4.7.1.3-plus-one-level") }},
	{probe.HashWildcard, false, func(t *trial) probe.Support { return t.wildcard("#", "+", "4.7.1.2-hash-includes-parent") }},
	{probe.Shared, true, (*trial).shared},
	{probe.SubscriptionIDs, true, (*trial).subscriptionIDs},
	{probe.NoLocal, true, (*trial).noLocal},
	{probe.RetainAsPublished, true, (*trial).retainAsPublished},
	{probe.RetainHandling1, true, func(t *trial) probe.Support { return t.retainHandling(1, "v5/MQTT-3.3.1-10") }},
	{probe.RetainHandling2, true, func(t *trial) probe.Support { return t.retainHandling(2, "v5/MQTT-3.3.1-11") }},
	{probe.TopicAliases, true, (*trial).topicAliases},
}

// survey is one measurement of a profile.
type survey struct {
	ctx    context.Context
	target probe.Target

	// turn is held by each trial: shared at first, and alone by one that found the
	// broker full.
	turn waitlock.Mutex
	// dialing is held alone while connections are opened that are to be consecutive.
	dialing waitlock.Mutex
	// single is held by each trial under Observer.Singly.
	single waitlock.Mutex
	harms  sync.Map // what a trial has done to the broker, by the key of its feature

	mu       sync.Mutex
	profile  *Profile
	delivers map[wire.Version]bool   // a message came through, at any QoS
	grants   map[byte]byte           // SUBACK codes of MQTT 3.1.1, by requested QoS
	stored   map[string]wire.Version // Sessions to be discarded, by Client Identifier
	retained map[wire.Version][]string
}

// measure fills in the features of the versions that are offered. The error says that no
// message comes through.
func (o *Profile) measure(ctx context.Context, t probe.Target, list []experiment) error {
	t.Timeout, t.Second = cmp.Or(t.Timeout, probe.DefaultTimeout), cmp.Or(t.Second, time.Second)
	s := &survey{
		ctx: ctx, target: t, profile: o, delivers: map[wire.Version]bool{}, grants: map[byte]byte{},
		stored: map[string]wire.Version{}, retained: map[wire.Version][]string{},
	}
	s.run(roundTrips)
	if len(s.delivers) == 0 {
		return undelivered(t, o.Features[qos0.Key(o.latest())])
	}
	o.noteGrants(s.grants)
	latest, limit := o.latest(), make(chan int)
	go func() { limit <- s.queueLimit(latest, judge.LeastQueue) }()
	s.run(list)
	o.noteQueueLimit(<-limit)
	s.cleanUp()
	if w := o.Features[probe.Wildcards.Key(wire.V311)]; w.State == probe.Absent {
		o.Lacks[probe.Wildcards.Key(wire.V311)] = w.Seen
	}
	return nil
}

// undelivered returns the error for a broker through which no message comes.
func undelivered(t probe.Target, trial probe.Support) error {
	if trial == notAccepted {
		return fmt.Errorf("%s has accepted one client and does not accept two at a time: raise its limit on connections, or see whether it has died", target.Mask(t.URL))
	}
	return fmt.Errorf("%s delivers no message on %s# (%s): its access rules probably deny these topics; let this user publish and subscribe to them, or name others with --topic-prefix",
		target.Mask(t.URL), t.TopicRoot(), trial.Seen)
}

// run makes the experiments in each offered version, all at the same time.
func (s *survey) run(list []experiment) {
	var wg sync.WaitGroup
	for _, v := range protocol.All {
		for _, e := range list {
			if s.profile.Offered[v.Key] && (v.Wire == wire.V5 || !e.only5) {
				wg.Go(func() {
					support := s.decide(e, v.Wire)
					s.note(func() { s.profile.Features[e.feature.Key(v.Wire)] = support })
				})
			}
		}
	}
	wg.Wait()
}

// note changes what the trials share.
func (s *survey) note(change func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change()
}

// decide returns the state of a feature. One trial shows that it works; that it is broken
// or absent has to be announced, or come out twice. The first trial is the evidence for a broken
// feature, because the second may use QoS 0.
func (s *survey) decide(e experiment, v wire.Version) probe.Support {
	if why, announced := s.announcedAbsent(e.feature, v); announced {
		return absent("%s", why)
	}
	if s.profile.observer.defers(e.feature) {
		return probe.Support{State: profile.Deferred}
	}
	var delivers bool
	s.note(func() { delivers = s.delivers[v] })
	if !delivers && !slices.ContainsFunc(roundTrips, func(r experiment) bool { return r.feature == e.feature }) {
		return notDelivered
	}
	first, trial := s.attempt(e, v, false)
	if first.State == probe.Works {
		return first
	}
	second, _ := s.attempt(e, v, true)
	if second.State != probe.Works && (first.State != second.State || first.Statement != second.Statement) {
		return unknown("%s; in a second trial %s", first.Seen, second.Seen)
	}
	if second.State != probe.Broken {
		return second
	}
	if trial == nil {
		return absent("%s (tried only at QoS 0, at which a message may be lost)", first.Seen)
	}
	s.note(func() { s.profile.addTrial(e.feature, *trial) })
	return first
}

// announcedAbsent tells whether CONNACK, or a preset, has ruled a feature out.
func (s *survey) announcedAbsent(f probe.Feature, v wire.Version) (why string, announced bool) {
	if service := s.target.Rules.Service; f == probe.QoS2 && service.NoQoS2 {
		why = "the service has no QoS 2 (--preset " + service.Preset + ")"
		s.note(func() { s.profile.Lacks[f.Key(v)] = why })
		return why, true
	}
	if v != wire.V5 {
		return "", false
	}
	switch f {
	case probe.RetainForwarded, probe.RetainAsPublished, probe.RetainHandling1, probe.RetainHandling2, roomyStore:
		f = probe.Retain
	case probe.PlusWildcard, probe.HashWildcard:
		f = probe.Wildcards
	}
	s.note(func() { why, announced = s.profile.Lacks[f.Key(v)] })
	return why, announced
}

// attempt makes one trial, and once more with the broker to itself if that had no room.
func (s *survey) attempt(e experiment, v wire.Version, second bool) (probe.Support, *record.Trial) {
	try := func(turn sync.Locker, alone bool) (probe.Support, *trial) {
		turn.Lock()
		defer turn.Unlock()
		t := &trial{survey: s, version: v, second: second, alone: alone}
		return t.observed(string(e.feature), e.try), t
	}
	support, t := try(s.turn.RLocker(), false)
	if t.turnedAway && support.State != probe.Works && s.ctx.Err() == nil {
		support, t = try(&s.turn, true)
	}
	if found := t.evidence; found != nil && !second {
		violation := record.Outcome{Verdict: record.Fail, Statement: found.Statement, Marks: found.Marks, Identity: found.Identity}
		violation.Identity.Rule = record.BrokenFeature(string(e.feature))
		evidence.Of(&s.target).Keep(checkid.Profile(found.Version, string(e.feature)), t.trace, []record.Outcome{violation})
	}
	return support, t.evidence
}

// noteGrants takes in which QoS a broker does not grant in MQTT 3.1.1, where it cannot
// announce that [v311/MQTT-3.8.4-5]. Unless QoS 0 is granted, the answers are about the
// topic and not about the QoS.
func (o *Profile) noteGrants(codes map[byte]byte) {
	if code, answered := codes[0]; !answered || code != 0 {
		return
	}
	for qos, f := range map[byte]probe.Feature{1: probe.QoS1, 2: probe.QoS2} {
		switch code, answered := codes[qos]; {
		case !answered:
		case code >= 0x80:
			o.Lacks[f.Key(wire.V311)] = fmt.Sprintf("SUBACK refuses QoS %d with 0x%02x", qos, code)
		case code < qos:
			o.Lacks[f.Key(wire.V311)] = fmt.Sprintf("SUBACK grants QoS %d where QoS %d is asked for", code, qos)
		}
	}
}

// cleanUp removes what the trials have stored on the broker, also after an interruption.
func (s *survey) cleanUp() {
	pause, bound := max(s.profile.ReconnectPause, s.target.ReconnectGap), cleanUpTime
	if s.target.Permits != nil { // each visit may have to wait for the one before
		bound += time.Duration(len(s.stored)+len(s.retained)) * (pause + 2*time.Second)
	}
	for _, topics := range s.retained { // each is cleared in a round trip on each node
		bound += time.Duration(len(topics)*nodes) * s.profile.RoundTrip
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(s.ctx), pause+bound)
	defer cancel()
	s.ctx = ctx
	var wg sync.WaitGroup
	retries := make(chan func(), len(s.stored)+len(s.retained))
	visit := func(v wire.Version, name string, items []record.Leftover, do func(*trial)) {
		try := func() (accepted bool) {
			t := &trial{survey: s, version: v, alone: true}
			result := t.observed(name, func(t *trial) probe.Support {
				do(t)
				return works()
			})
			return result.State == probe.Works && !t.turnedAway
		}
		retry := func() {
			if !try() {
				s.profile.Leftovers = append(s.profile.Leftovers, items...)
			}
		}
		wg.Go(func() {
			if !try() {
				retries <- retry
			}
		})
	}
	for id, v := range s.stored {
		visit(v, "discard-session", []record.Leftover{{Kind: "session", Name: id}}, func(t *trial) {
			t.pause(pause)
			t.connect("client", func(p *wire.Connect) { p.ClientID = id })
		})
	}
	for v, topics := range s.retained {
		var items []record.Leftover
		for _, topic := range topics {
			items = append(items, record.Leftover{Kind: "retained", Name: topic})
		}
		visit(v, "delete-retained", items, func(t *trial) { t.clearRetained(topics) })
	}
	wg.Wait()
	close(retries)
	for retry := range retries { // one at a time, for a broker that takes few connections
		retry()
	}
}

// cleanUpTime bounds the clean-up.
const cleanUpTime = 5 * time.Second

// Report returns the features of some versions, in the order in which they are shown.
func (o Profile) Report(versions []string) []reports.Feature {
	var list []reports.Feature
	for _, v := range versions {
		for _, e := range slices.Concat(roundTrips, experiments) {
			if s, measured := o.Features[e.feature.Key(protocol.Of(v).Wire)]; measured && s.State != profile.Deferred {
				list = append(list, reports.Feature{Version: v, Name: string(e.feature), State: string(s.State), Detail: s.Seen, Statement: s.Statement})
			}
		}
	}
	return list
}
