package shrink

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// Oracle tells Exchange which scripts still show a fault.
type Oracle struct {
	// Shows plays a script. If that shows the fault, it returns the script without the waits that were
	// not met. It is called concurrently.
	Shows func(script.Script) (script.Script, bool)
	// Reached, if set, is told each smallest script so far, and ahead of time one that is likely to become it.
	Reached func(script.Script)
	// Keeps, if set, tells which steps must stay as they are.
	Keeps func(script.Step) bool
	// Careful leaves out only whole connections, pings and short pauses. It is for an oracle that cannot
	// tell the fault from behaviour that the specification permits.
	Careful bool
	// Frugal plays few candidates, one at a time. It is for plays that cannot share the broker.
	Frugal bool
}

// Change is one edit of a reduced script, after which the fault did not show.
type Change struct {
	// Words describe it, such as "without RETAIN 1 in the PUBLISH of pub".
	Words  string
	Script script.Script
}

// The bounds of Exchange. They are counts and not times, so that a result does not depend on the load.
const (
	mostRounds   = 8
	mostSetbacks = 2 // rounds whose result did not show the fault again

	// No round begins after so many plays, or after plays of so many steps.
	mostPlays = 192
	mostSteps = 16000

	mostEdits      = 64   // of one round
	mostRoundSteps = 8000 // of the edited scripts of one round together

	// A round on a script with more steps than longScript repeats only a few edits that have failed before.
	longScript  = 40
	mostRepeats = 8

	// setSizes is how many sets of edits are tried from each end of a list.
	setSizes = 8
)

// Exchange reduces a script with waits, which shows a fault. Each round plays the edits alone, and then together
// those that kept the fault. Only if that loses the fault, it plays smaller sets of them. It returns the script after
// each round, s first, and the changes of the last script that made the fault disappear, the most telling first.
func Exchange(ctx context.Context, s script.Script, o Oracle) (stages []script.Script, needed []Change) {
	if o.Frugal {
		return frugally(ctx, s, o), nil
	}
	r := rounds{Oracle: o, results: map[string]candidate{}, failed: map[string]bool{}}
	stages = []script.Script{s}
	for round, setbacks := 0, 0; round < mostRounds && setbacks < mostSetbacks && r.hasPlaysLeft() && ctx.Err() == nil; round++ {
		best := measured(stages[len(stages)-1])
		r.reached(best)
		trials, more := r.trials(best)
		batch := candidatesOf(trials)
		// A short wait may have shown the fault by chance. A second play costs no time beside others.
		doubtful := len(stages) > 1 && slices.ContainsFunc(batch, r.isNew)
		if doubtful {
			delete(r.results, best.key)
			batch = append(batch, best)
		}
		shown := r.play(batch)
		if doubtful && shown[len(trials)].Script == nil && !r.showsAgain(best) {
			r.discard(best)
			stages = stages[:len(stages)-1]
			setbacks++
			continue
		}
		var kept []edit
		needed = nil
		for i, t := range trials {
			helps := shown[i].Script != nil && shown[i].weight < best.weight
			r.failed[t.identity] = !helps
			if helps {
				kept = append(kept, t.edit)
			} else if shown[i].Script == nil && t.words != "" {
				needed = append(needed, Change{t.words, t.Script})
			}
		}
		if len(kept) > 0 {
			smaller := slices.Concat(shown[:len(trials)], r.combine(best, kept))
			stages = append(stages, lightest(smaller).Script)
		} else if !more {
			return stages, needed
		}
	}
	return stages, nil
}

// rounds is the state of Exchange. It plays each candidate once.
type rounds struct {
	Oracle
	// results has what the oracle has made of each candidate, by its key. The Script is nil if the fault did not show.
	results map[string]candidate
	// failed tells by the identity of an edit that it did not help.
	failed       map[string]bool
	plays, steps int
}

func (r *rounds) hasPlaysLeft() bool { return r.plays < mostPlays && r.steps < mostSteps }

func (r *rounds) isNew(c candidate) bool {
	_, played := r.results[c.key]
	return !played && len(c.Script) > 0
}

// showsAgain gives a script that has not shown the fault one more play, because the fault may be a race.
func (r *rounds) showsAgain(c candidate) bool {
	delete(r.results, c.key)
	return r.play([]candidate{c})[0].Script != nil
}

// discard forgets that some candidates have shown the fault, because the script that the oracle made of them has not.
func (r *rounds) discard(tidy candidate) {
	for key, result := range r.results {
		if result.key == tidy.key {
			r.results[key] = candidate{}
		}
	}
}

func (r *rounds) reached(c candidate) {
	if r.Reached != nil {
		r.Reached(c.Script)
	}
}

// trials returns the edits of one round, and tells whether a further round on the same script would have new ones.
func (r *rounds) trials(c candidate) (list []trial, more bool) {
	long := len(c.Script) > longScript
	edits := exchangeEdits(c.Script, r.Oracle)
	if long && len(r.failed) == 0 { // the small edits, which have words, are cheaper after the large ones
		large := slices.DeleteFunc(slices.Clone(edits), func(e edit) bool { return e.words != "" })
		if len(large) > 0 {
			edits = large
			more = true
		}
	}
	repeats := 0
	for _, e := range edits {
		if long && r.failed[e.identity(c.Script)] {
			if e.words == "" || repeats == mostRepeats { // an edit with words can still become a Change
				continue
			}
			repeats++
		}
		if len(list) == min(mostEdits, mostRoundSteps/len(c.Script)) {
			return list, long && len(list) > repeats
		}
		list = append(list, newTrial(c.Script, e))
	}
	return list, more
}

// combine plays a script with all of some edits, and with fewer of them if that loses the fault.
func (r *rounds) combine(c candidate, kept []edit) []candidate {
	if len(kept) == 1 {
		return nil
	}
	together := measured(edited(c.Script, kept...))
	if len(together.Script) == 0 {
		return r.play(growingSets(c.Script, kept))
	}
	// To save the time of a play, the next round begins now. For a quick script that is worth only a few plays in vain.
	const fewEdits = 4
	batch := []candidate{together}
	slow := together.Duration() >= time.Second
	if slow || len(exchangeEdits(together.Script, r.Oracle)) <= fewEdits {
		r.reached(together)
		next, _ := r.trials(together)
		batch = append(batch, candidatesOf(next)...)
	}
	if slow {
		batch = append(batch, growingSets(c.Script, kept)...)
	}
	if shown := r.play(batch); shown[0].Script != nil {
		return shown[:1]
	}
	return r.play(growingSets(c.Script, kept))
}

// growingSets applies ever more of some edits, from both ends of the list: one edit may rule out another.
func growingSets(s script.Script, kept []edit) (sets []candidate) {
	stride := (len(kept) + setSizes - 1) / setSizes
	for n := len(kept) - 1; n >= 2; n -= stride {
		sets = append(sets, measured(edited(s, kept[:n]...)), measured(edited(s, kept[len(kept)-n:]...)))
	}
	return sets
}

// play plays candidates side by side, and returns for each what the oracle has made of it.
func (r *rounds) play(candidates []candidate) []candidate {
	shown := make([]candidate, len(candidates))
	var fresh []int
	var all sync.WaitGroup
	for i, c := range candidates {
		if !r.isNew(c) {
			continue
		}
		r.results[c.key] = candidate{}
		r.plays++
		r.steps += len(c.Script)
		fresh = append(fresh, i)
		all.Go(func() {
			if tidy, shows := r.Shows(c.Script); shows {
				shown[i] = measured(tidy)
			}
		})
	}
	all.Wait()
	for _, i := range fresh {
		r.results[candidates[i].key] = shown[i]
	}
	for i, c := range candidates {
		shown[i] = r.results[c.key]
	}
	return shown
}
