package family

import (
	"math/rand/v2"
	"slices"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A step is a token of a sequence. It acts on the clients of a scenario, C, and on what the
// generator knows of their state, S.
type step[S, C any] struct {
	token
	// next changes the state, or says that the step makes no sense in it or only repeats
	// another sequence. Nil stands for a step that is always possible.
	next func(*S) bool
	do   func(*play, *C)
	// size is how many steps it counts as.
	size int
}

func newStep[S, C any](id, words string, next func(*S) bool, do func(*play, *C)) step[S, C] {
	return step[S, C]{token{id: id, words: words}, next, do, 1}
}

// rare returns the step counting as two, so that it is in fewer and shorter sequences.
func (s step[S, C]) rare() step[S, C] {
	s.size = 2
	return s
}

// v5 returns the step for MQTT 5.0 only.
func (s step[S, C]) v5() step[S, C] {
	s.only = wire.V5
	return s
}

// with returns the step for brokers that have the features.
func (s step[S, C]) with(needs ...probe.Feature) step[S, C] {
	s.needs = slices.Concat(s.needs, needs)
	return s
}

// walkLength is the number of steps in a walk: a long sequence, drawn at random, in which many
// shorter ones are interleaved.
const walkLength = 16

// walks is how many a family has at each depth.
var walks = map[probe.Depth]int{probe.DepthDefault: 24, probe.DepthDeep: 200}

// walk returns the same walk for the same seed and tokens.
func walk(seed int, usable []int, valid func(scenario) bool) (s scenario) {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	for try := 0; len(s) < walkLength && try < 20*walkLength; try++ {
		if longer := append(slices.Clip(s), usable[random.IntN(len(usable))]); valid(longer) {
			s = longer
		}
	}
	return s
}

// sequences generates every sequence of up to length steps, one more at probe.DepthDeep and two
// at probe.DepthQuick, and some walks. Each is played between begin and a read-out of the whole state.
// Begin is told the state that the steps will lead to.
func sequences[S, C any](length int, steps []step[S, C], begin func(*play, *C, S), readOut func(*play, *C)) generator {
	g := generator{lead: " after these steps: ", joint: "; "}
	for _, s := range steps {
		g.tokens = append(g.tokens, s.token)
	}
	follow := func(s scenario) (state S, size int, possible bool) {
		for _, t := range s {
			if size += steps[t].size; steps[t].next != nil && !steps[t].next(&state) {
				return state, size, false
			}
		}
		return state, size, true
	}
	g.valid = func(s scenario) bool {
		_, _, possible := follow(s)
		return possible
	}
	g.generate = func(usable []int, depth probe.Depth) []scenario {
		most := map[probe.Depth]int{probe.DepthQuick: 2, probe.DepthDefault: length, probe.DepthDeep: length + 1}[depth]
		list := []scenario{{}}
		for i := 0; i < len(list); i++ {
			for _, t := range usable {
				longer := append(slices.Clip(list[i]), t)
				if _, size, possible := follow(longer); possible && size <= most {
					list = append(list, longer)
				}
			}
		}
		for seed := range walks[depth] {
			if s := walk(seed, usable, g.valid); len(s) > most {
				list = append(list, s)
			}
		}
		return list
	}
	g.run = func(p *play, s scenario) {
		var clients C
		last, _, _ := follow(s)
		begin(p, &clients, last)
		for _, t := range s {
			steps[t].do(p, &clients)
		}
		readOut(p, &clients)
	}
	return g
}
