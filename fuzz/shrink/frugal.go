package shrink

import (
	"context"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

const frugalPlays = 30

// frugally tries one edit after the other, each time the one that would leave the least.
func frugally(ctx context.Context, s script.Script, o Oracle) (stages []script.Script) {
	stages = []script.Script{s}
	tried := map[string]bool{}
	untried := byWeight(s, exchangeEdits(s, o))
	for plays := 0; plays < frugalPlays && len(untried) > 0 && ctx.Err() == nil; {
		next := untried[0]
		untried = untried[1:]
		if tried[next.identity] || tried[next.key] {
			continue
		}
		tried[next.identity] = true
		tried[next.key] = true
		plays++
		if tidy, shows := o.Shows(next.Script); shows {
			s = tidy
			stages = append(stages, s)
			untried = byWeight(s, exchangeEdits(s, o))
		}
	}
	return stages
}

// byWeight returns the lighter scripts that some edits make of a script, the lightest first.
func byWeight(s script.Script, edits []edit) (list []trial) {
	most := measured(s).weight
	for _, e := range edits {
		if t := newTrial(s, e); len(t.Script) > 0 && t.weight < most {
			list = append(list, t)
		}
	}
	slices.SortStableFunc(list, func(a, b trial) int { return a.weight - b.weight })
	return list
}
