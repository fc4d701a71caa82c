package shrink

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// Oracle tells Exchange which scripts still show a fault.
type Oracle struct {
	// Shows plays a script. If that shows the fault, it returns the script without the waits that were
	// not met. It is called concurrently.
	Shows func(script.Script) (script.Script, bool)
	// Reached, if set, is told each smallest script so far.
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

// The bounds of Exchange. They count rounds and not time, so that a result does not depend on the load.
const (
	mostRounds   = 8
	mostSetbacks = 3    // rounds whose result did not show the fault again
	mostEdits    = 64   // of one round
	mostSteps    = 8000 // of the edited scripts of one round together
	frugalPlays  = 30
)

// Exchange reduces a script with waits, which shows a fault. Each round first plays every edit alone, and then
// growing sets of the edits that kept the fault. It returns the script after each round, s first, and the
// changes of the last script that made the fault disappear, the most telling first.
func Exchange(ctx context.Context, s script.Script, o Oracle) (stages []script.Script, needed []Change) {
	if o.Frugal {
		return frugally(ctx, s, o), nil
	}
	r := rounds{Oracle: o, results: map[string]script.Script{}}
	stages = []script.Script{s}
	for round, setbacks := 0, 0; round < mostRounds && setbacks < mostSetbacks && ctx.Err() == nil; round++ {
		best := stages[len(stages)-1]
		if o.Reached != nil {
			o.Reached(best)
		}
		all := exchangeEdits(best, o)
		all = all[:min(len(all), mostEdits, mostSteps/len(best))]
		var alone []script.Script
		for _, e := range all {
			alone = append(alone, edited(best, e))
		}
		if len(stages) > 1 { // a short wait may have shown it by chance
			delete(r.results, keyOf(best))
			alone = append(alone, best)
		}
		shown := r.play(alone)
		if len(stages) > 1 && shown[len(all)] == nil {
			stages, setbacks = stages[:len(stages)-1], setbacks+1
			continue
		}
		var kept []edit
		needed = nil
		for i, e := range all {
			if shown[i] != nil && weight(shown[i]) < weight(best) {
				kept = append(kept, e)
			} else if shown[i] == nil && e.words != "" {
				needed = append(needed, Change{e.words, alone[i]})
			}
		}
		if len(kept) == 0 {
			return stages, needed
		}
		smaller := slices.Concat(shown[:len(all)], r.play(growingSets(best, kept)))
		stages = append(stages, lightest(smaller))
	}
	return stages, nil
}

// frugally tries one edit after the other, each time the one that would leave the least.
func frugally(ctx context.Context, s script.Script, o Oracle) (stages []script.Script) {
	stages = []script.Script{s}
	tried := map[string]bool{} // by their difference, which stays the same after other edits
	for range frugalPlays {
		var untried []script.Script
		for _, e := range exchangeEdits(s, o) {
			if less := edited(s, e); len(less) > 0 && !tried[difference(s, less)] {
				untried = append(untried, less)
			}
		}
		next := lightest(untried)
		if next == nil || weight(next) >= weight(s) || ctx.Err() != nil {
			break
		}
		tried[difference(s, next)] = true
		if tidy, shows := o.Shows(next); shows {
			s, stages = tidy, append(stages, tidy)
		}
	}
	return stages
}

// difference returns the lines that only one of two scripts has.
func difference(a, b script.Script) string {
	surplus := map[string]int{}
	for _, line := range a.Lines() {
		surplus[line]++
	}
	for _, line := range b.Lines() {
		surplus[line]--
	}
	maps.DeleteFunc(surplus, func(_ string, n int) bool { return n == 0 })
	return fmt.Sprint(surplus)
}

// lightest returns the script with the least weight among those that are not nil.
func lightest(scripts []script.Script) (best script.Script) {
	least := math.MaxInt
	for _, s := range scripts {
		if w := weight(s); s != nil && w < least {
			best, least = s, w
		}
	}
	return best
}

// growingSets applies ever more of some edits, from both ends of the list: one edit may rule out another.
func growingSets(s script.Script, kept []edit) (sets []script.Script) {
	for n := 2; n <= len(kept); n++ {
		sets = append(sets, edited(s, kept[:n]...), edited(s, kept[len(kept)-n:]...))
	}
	return sets
}

// weight is how much of a script a reader has to take in.
func weight(s script.Script) (n int) {
	const perStep = 40
	for _, line := range s.Lines() {
		n += perStep + len(line) + strings.Count(line, "qos=2")
	}
	return n
}

// rounds plays each candidate once.
type rounds struct {
	Oracle
	results map[string]script.Script // by the text of a candidate; nil if it does not show the fault
}

// play plays candidates side by side, and returns for each what the oracle has made of it, or nil.
func (r rounds) play(candidates []script.Script) []script.Script {
	shown, texts := make([]script.Script, len(candidates)), make([]string, len(candidates))
	var fresh []int
	var all sync.WaitGroup
	for i, s := range candidates {
		texts[i] = keyOf(s)
		if _, tried := r.results[texts[i]]; tried || len(s) == 0 {
			continue
		}
		r.results[texts[i]], fresh = nil, append(fresh, i)
		all.Go(func() {
			if tidy, shows := r.Shows(s); shows {
				shown[i] = tidy
			}
		})
	}
	all.Wait()
	for _, i := range fresh {
		r.results[texts[i]] = shown[i]
	}
	for i, text := range texts {
		shown[i] = r.results[text]
	}
	return shown
}

// keyOf identifies a script. Script.Text would do that too, but its search for repeated lines is costly.
func keyOf(s script.Script) string { return strings.Join(s.Lines(), "\n") }
