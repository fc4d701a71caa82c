package findings

import "cmp"

// clearer orders offences by how well their traces show a finding. A new failure goes before a known one.
func clearer(a, b *offence) int {
	return cmp.Or(weightier(a, b), falseFirst(a.Known, b.Known), simpler(a, b))
}

// weightier puts a steady failure first.
func weightier(a, b *offence) int {
	return cmp.Or(falseFirst(a.unsteady(), b.unsteady()), falseFirst(!a.Fails, !b.Fails))
}

// simpler puts first a trace that has marks, then the fewest conditions, an ordinary message, and the fewest events.
func simpler(a, b *offence) int {
	return cmp.Or(
		falseFirst(a.act == unmarked, b.act == unmarked), falseFirst(a.trigger == "", b.trigger == ""),
		cmp.Compare(len(a.conditions()), len(b.conditions())), falseFirst(a.aboutSpecialMessages(), b.aboutSpecialMessages()),
		shorter(a, b))
}

func (o *offence) aboutSpecialMessages() bool {
	return o.cause.has("{messages}") && o.messages() != anyMessages
}

func shorter(a, b *offence) int {
	return cmp.Or(cmp.Compare(len(a.Trace), len(b.Trace)), cmp.Compare(a.Check, b.Check), cmp.Compare(a.Statement, b.Statement))
}

func falseFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case b:
		return -1
	}
	return 1
}
