package family

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A choice is a token of a grid: it changes the parameters P of a scenario from their defaults.
type choice[P any] struct {
	token
	factors []string // choices that share a factor exclude each other
	set     func(*P)
	masks   bool
}

// choose returns a choice. Its factors are separated by spaces.
func choose[P any](factors, id, words string, set func(*P)) choice[P] {
	return choice[P]{token{id: id, words: words}, strings.Fields(factors), set, false}
}

// v5 returns the choice for MQTT 5.0 only.
func (c choice[P]) v5() choice[P] {
	c.only = wire.V5
	return c
}

// with returns the choice for brokers that have the features.
func (c choice[P]) with(needs ...probe.Feature) choice[P] {
	c.needs = slices.Concat(c.needs, needs)
	return c
}

// masking returns the choice as one after which nothing has to arrive, so that it hides the
// faults of other choices.
func (c choice[P]) masking() choice[P] {
	c.masks = true
	return c
}

// grid returns a generator without generate. Its scenarios have their tokens in ascending order.
func grid[P any](defaults P, choices []choice[P], run func(*play, P)) (g generator, clash func(a, b int) bool) {
	clash = func(a, b int) bool {
		return slices.ContainsFunc(choices[a].factors, func(f string) bool { return slices.Contains(choices[b].factors, f) })
	}
	g.lead, g.joint = ": ", ", "
	for _, c := range choices {
		g.tokens = append(g.tokens, c.token)
	}
	g.valid = func(s scenario) bool {
		for i, t := range s {
			if slices.ContainsFunc(s[:i], func(before int) bool { return before >= t || clash(before, t) }) {
				return false
			}
		}
		return true
	}
	g.run = func(p *play, s scenario) {
		parameters := defaults
		for _, t := range s {
			choices[t].set(&parameters)
		}
		run(p, parameters)
	}
	return g, clash
}

// fewChoices is the size of a grid whose pairs fit into about two dozen scenarios. A quick run plays those too.
const fewChoices = 16

// covering generates the plain scenario, each choice alone, and rows of up to width choices
// that together have every pair of choices, or at probe.DepthDeep every triple. A narrow row
// leaves the judge more to be sure of than one that changes every factor.
func covering[P any](width int, defaults P, choices []choice[P], run func(*play, P)) generator {
	g, clash := grid(defaults, choices, run)
	masks := func(t int) bool { return choices[t].masks }
	g.generate = func(usable []int, depth probe.Depth) []scenario {
		list := []scenario{{}}
		for _, t := range usable {
			list = append(list, scenario{t})
		}
		if depth != probe.DepthQuick {
			list = append(list, cover(usable, clash, masks, 2, width)...)
		}
		if depth == probe.DepthDeep {
			list = append(list, cover(usable, clash, masks, 3, width+2)...)
		}
		return list
	}
	if len(choices) <= fewChoices {
		g.moreForQuick = func(usable []int) []scenario { return cover(usable, clash, masks, 2, width) }
	}
	return g
}

// product generates every scenario that has one choice of each list; at probe.DepthQuick, each
// choice in one scenario.
func product[P any](run func(*play, P), lists ...[]choice[P]) generator {
	var zero P
	g, _ := grid(zero, slices.Concat(lists...), run)
	compatible := g.valid
	var listOf []int
	for i, list := range lists {
		listOf = append(listOf, slices.Repeat([]int{i}, len(list))...)
	}
	g.valid = func(s scenario) bool {
		for i, t := range s {
			if listOf[t] != i {
				return false
			}
		}
		return len(s) == len(lists) && compatible(s)
	}
	g.generate = func(usable []int, depth probe.Depth) []scenario {
		rows := []scenario{{}}
		for i := range lists {
			var longer []scenario
			for _, row := range rows {
				for _, t := range usable {
					if next := append(slices.Clip(row), t); listOf[t] == i && compatible(next) {
						longer = append(longer, next)
					}
				}
			}
			rows = longer
		}
		if depth == probe.DepthQuick {
			return eachOnce(rows)
		}
		return rows
	}
	return g
}

// eachOnce leaves out the rows that have no token for the first time.
func eachOnce(rows []scenario) []scenario {
	seen := map[int]bool{}
	return slices.DeleteFunc(rows, func(row scenario) bool {
		before := len(seen)
		for _, t := range row {
			seen[t] = true
		}
		return len(seen) == before
	})
}
