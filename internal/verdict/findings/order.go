package findings

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/order"
)

// clearer orders offences by how well their traces show a finding. A new failure goes before a known one.
func clearer(a, b *offence) int {
	return cmp.Or(weightier(a, b), order.FalseFirst(a.Known, b.Known), order.FalseFirst(a.entangled, b.entangled), simpler(a, b))
}

// markEntangled marks each offence whose check fails in another cluster too, or whose trace another cluster may explain.
func markEntangled(clusters []*cluster) {
	checks, statements := map[string][]*cluster{}, map[string][]*cluster{}
	for _, g := range clusters {
		for _, o := range g.offences() {
			if o.Fails {
				checks[o.Check] = append(checks[o.Check], g)
				statements[o.Statement] = append(statements[o.Statement], g)
			}
		}
	}
	for _, g := range clusters {
		isOther := func(other *cluster) bool { return other != g }
		failsOnlyElsewhere := func(key string) bool { return len(statements[key]) > 0 && !slices.Contains(statements[key], g) }
		for _, o := range g.offences() {
			o.entangled = slices.ContainsFunc(checks[o.Check], isOther) || slices.ContainsFunc(o.MayFollowFrom, failsOnlyElsewhere)
		}
	}
}

// weightier puts a steady failure first.
func weightier(a, b *offence) int {
	return cmp.Or(order.FalseFirst(a.unsteady(), b.unsteady()), order.FalseFirst(!a.Fails, !b.Fails))
}

// simpler puts first a trace that has marks, then the fewest conditions, an ordinary message, and the fewest events.
func simpler(a, b *offence) int {
	return cmp.Or(
		order.FalseFirst(a.act == unmarked, b.act == unmarked), order.FalseFirst(a.trigger == "", b.trigger == ""),
		cmp.Compare(len(a.conditions()), len(b.conditions())), order.FalseFirst(a.aboutSpecialMessages(), b.aboutSpecialMessages()),
		shorter(a, b))
}

func (o *offence) aboutSpecialMessages() bool {
	return o.cause.has("{messages}") && o.messages() != anyMessages
}

func shorter(a, b *offence) int {
	return cmp.Or(cmp.Compare(len(a.Trace), len(b.Trace)), cmp.Compare(a.Check, b.Check), cmp.Compare(a.Statement, b.Statement))
}
