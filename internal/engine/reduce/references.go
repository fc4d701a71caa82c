package reduce

import (
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// References starts conforming brokers that differ in their implementation-defined behaviour, the most
// ordinary one first and a slow one last. A script is published only if it passes on them.
type References func(n network.Network, second time.Duration) (urls []string, stop func(), err error)

// Setting lets a public struct hold References without exporting anything. The struct embeds it.
type Setting struct{ start References }

func (s *Setting) references() *Setting { return s }

type holder interface{ references() *Setting }

// SetReferences puts References into a struct that embeds a Setting.
func SetReferences(h holder, start References) { h.references().start = start }

// ReferencesOf returns the References in a struct that embeds a Setting, or nil.
func ReferencesOf(h holder) References { return h.references().start }

// How long the Python file of a script waits for a packet that must arrive, and for one that must not.
const (
	mustWait  = 6 * time.Second
	neverWait = 2 * time.Second
)

// startReferences returns none if there are none, or if they do not start.
func (r *Reducer) startReferences() (brokers []replay.Broker) {
	if r.o.References == nil {
		return nil
	}
	t := r.o.Target
	urls, stop, err := r.o.References(network.Of(&t), t.Second)
	if err != nil {
		r.o.Say("warning: findings get no scripts, because the reference broker does not start: %v", err)
		return nil
	}
	r.stopReferences = stop
	for _, url := range urls {
		b := replay.Broker{Target: probe.Target{URL: url, Timeout: probe.DefaultTimeout, Second: t.Second}}
		network.Set(&b.Target, network.Of(&t))
		brokers = append(brokers, b)
	}
	return brokers
}

// quiet is how long the reference brokers get for a packet that the judge does not foresee.
func (j *job) quiet() time.Duration { return 2 * j.settle() }

// quietOfCheck is quiet for a violation that only the check can see. The judge does not know what is due then.
func (j *job) quietOfCheck() time.Duration { return max(j.quiet(), j.waited) }

// prefetch begins to play a script on the reference brokers, in case the reduction needs that later.
func (j *job) prefetch(s script.Script, quiet time.Duration) {
	if !j.alone {
		j.background.Go(func() { j.survive(func() { j.onReferences(s, quiet) }) })
	}
}

// onReferences plays a script leniently on each reference broker, until it owes no more packets.
func (j *job) onReferences(s script.Script, quiet time.Duration) []*replay.Played {
	// Without a timer, these brokers send at once all that they are going to send.
	most := quiet
	if j.longestTimer(s) > 0 { // the judge does not foresee all that a timer brings
		quiet, most = max(quiet, neverWait+j.settle()), j.longestWait
	}
	owes := func(p *replay.Played, since time.Duration) bool {
		return since < quiet || since < most && len(p.Foreseen(j.settle(), j.longestWait)) > 0
	}
	return j.healthy.getOr(s, once(func() []*replay.Played {
		prompt := j.references()[:max(0, len(j.references())-1)]
		return j.playOn(prompt, s, replay.Options{Lenient: 2 * j.settle(), Linger: owes})
	}))()
}

func (j *job) playOn(references []replay.Broker, s script.Script, o replay.Options) []*replay.Played {
	if j.alone {
		j.referencesTurn.Lock()
		defer j.referencesTurn.Unlock()
	}
	o.Abort = true
	return inParallel(j, references, func(b replay.Broker) *replay.Played { return b.Play(j.ctx, s, j.throttled(o)) })
}

// unmet returns the places of the waits that were not met in some plays.
func unmet(plays ...*replay.Played) (places []int) {
	for _, p := range plays {
		for _, w := range p.Log.Waits {
			if !w.Met {
				places = append(places, w.Step)
			}
		}
	}
	return places
}

// portableForms returns a script, and the forms of it that rely less on what the broker under test does. Its
// waits come from that broker, so a conforming broker may not meet them.
func (j *job) portableForms(s script.Script, quiet time.Duration) []script.Script {
	void := unmet(j.onReferences(s, quiet)...)
	if len(void) == 0 {
		return []script.Script{s}
	}
	paused := slices.Clone(s)
	for _, at := range void {
		paused[at] = script.Step{Op: script.Pause, Pause: j.settle()}
	}
	paused = slices.CompactFunc(paused, func(a, b script.Step) bool { return a.Op == script.Pause && a.Equal(b) })
	const mostPauses = 8 // more would make each play slow
	if len(void) > mostPauses {
		paused = nil
	}
	forms := []script.Script{s, forAnyMessage(s), without(s, void), paused}
	return slices.DeleteFunc(forms, func(s script.Script) bool { return s == nil })
}

// mostPortable returns the index of the form whose waits the reference brokers meet best, and their packets.
// The first reference broker has to meet all. fits tells which forms may be chosen.
func (j *job) mostPortable(forms []script.Script, quiet time.Duration, fits func(i int) bool) (best int, references []observed) {
	play := func(s script.Script) []*replay.Played { return j.onReferences(s, quiet) }
	least := 0
	for i, plays := range inParallel(j, forms, play) {
		if len(plays) == 0 || !j.complete(plays[0]) || !fits(i) || references != nil && len(unmet(plays...)) >= least {
			continue
		}
		best, least, references = i, len(unmet(plays...)), nil
		for _, p := range plays {
			if j.complete(p) { // the others end with a failed set-up, before any assertion
				references = append(references, observePlay(p))
			}
		}
	}
	return best, references
}

// complete tells whether a play has made all its connections and met all its waits.
func (j *job) complete(p *replay.Played) bool { return j.fair(p) && len(unmet(p)) == 0 }

// portable returns the most portable form of a script that still shows the fault.
func (j *job) portable(seen sighting, look func(script.Script) sighting) (sighting, []observed) {
	forms := j.portableForms(seen.Script, j.quiet())
	for _, s := range forms {
		j.prefetch(s, j.quiet())
	}
	sightings := append([]sighting{seen}, inParallel(j, forms[1:], look)...)
	fits := func(i int) bool { return sightings[i].shows && j.complete(sightings[i].Played) }
	best, references := j.mostPortable(forms, j.quiet(), fits)
	return sightings[best], references
}

// withGrants makes each wait for a SUBACK ask for the codes that the broker and all reference brokers have sent.
// A broker that refuses the subscription then fails the set-up, and not the assertion.
func withGrants(s script.Script, f fault) script.Script {
	s = slices.Clone(s)
	conns, opened := map[int]int{}, 0
	for i, st := range s {
		if st.Op == script.Open {
			conns[st.Client], opened = opened, opened+1
		}
		if st.Op != script.Expect || st.Want.Type != wire.SUBACK {
			continue
		}
		codes := func(o observed) fields.List {
			if found := st.Want.Find(o[conns[st.Client]].packets); len(found) == 1 {
				return only(o[conns[st.Client]].packets[found[0]].Fields, "code")
			}
			return nil
		}
		granted := codes(f.broker)
		differs := func(o observed) bool { return !slices.Equal(codes(o), granted) }
		refuses := func(code fields.Field) bool { n, _ := strconv.Atoi(code.Value); return n >= 0x80 }
		if len(granted) <= mostCodes && !slices.ContainsFunc(f.references, differs) && !slices.ContainsFunc(granted, refuses) {
			s[i].Want = &fields.Pattern{Type: wire.SUBACK, Fields: slices.Concat(st.Want.Fields, granted)}
		}
	}
	return s
}

// referencesPass tells whether the first reference broker passes a script, and no other fails its assertion.
// A quick test uses only the first, and also the slow one if a late packet can fail the assertion.
func (j *job) referencesPass(s script.Script, quick bool) bool {
	all := j.references()
	if len(all) == 0 {
		return false
	}
	if quick && s[len(s)-1].Op == script.Never {
		all = []replay.Broker{all[0], all[len(all)-1]}
	} else if quick {
		all = all[:1]
	}
	s = within(within(s, script.Must, mustWait), script.Never, neverWait)
	withMargins := j.meanwhile(func() bool { return quick || j.passesWithMargins(all[0], s) })
	plays := j.playOn(all, s, replay.Options{})
	_, failed := plays[0].Log.Failed()
	return withMargins() && j.ctx.Err() == nil && !failed && !slices.ContainsFunc(plays, failsLastStep)
}

// passesWithMargins tells whether a reference broker also passes a script whose waits are a little longer or shorter.
// Otherwise a wait ends just as a timer runs out, and the result depends on chance.
func (j *job) passesWithMargins(reference replay.Broker, s script.Script) bool {
	if j.longestTimer(s) == 0 {
		return true
	}
	margin := j.second() / 8
	fails := func(shift time.Duration) bool {
		return failsLastStep(j.playOn([]replay.Broker{reference}, j.shifted(s, shift), replay.Options{})[0])
	}
	return !slices.Contains(inParallel(j, []time.Duration{-margin, margin}, fails), true)
}

func failsLastStep(p *replay.Played) bool {
	w, failed := p.Log.Failed()
	return failed && w.Step == len(p.Script)-1
}
