package findings

import (
	"cmp"
	"maps"
	"slices"
)

// split divides the clusters that hold several faults. The offences that leave a cluster join another cluster
// with their cause if they fit it, and are otherwise grouped again.
func split(list []*cluster) (parts []*cluster) {
	for len(list) > 0 {
		var left []*offence
		for _, g := range list {
			g.admits = g.criterion()
			left = append(left, g.removeMisfits()...)
		}
		parts = append(parts, list...)
		var homeless []*offence
		for _, o := range left {
			i := slices.IndexFunc(parts, func(g *cluster) bool { return g.cause.id == o.cause.id && g.admits(o) })
			if i < 0 {
				homeless = append(homeless, o)
			} else {
				parts[i].own = append(parts[i].own, o)
			}
		}
		list = withConsequences(homeless)
	}
	return parts
}

// criterion returns the test for the members of a cluster. At least one of its own offences passes.
func (g *cluster) criterion() func(*offence) bool {
	if g.lead() == g && g.cause.vague { // without these conditions, the same harm has another reason
		conditions := g.conditions()
		return func(o *offence) bool { return o.hasAll(conditions) }
	}
	if kind := g.kindAlteredAlone(); kind != "" {
		return func(o *offence) bool { return o.messages() == kind }
	}
	return func(*offence) bool { return true }
}

// kindAlteredAlone returns a special kind of message, such as wills, if some property is altered in no other kind.
func (g *cluster) kindAlteredAlone() string {
	if !g.cause.has("{properties}") {
		return ""
	}
	kindOf := map[string]string{} // property → the kind in which it is altered, or anyMessages for several
	for _, o := range g.own {
		for _, property := range o.altered {
			if kind, seen := kindOf[property]; seen && kind != o.messages() {
				kindOf[property] = anyMessages
			} else {
				kindOf[property] = o.messages()
			}
		}
	}
	for _, kind := range slices.Sorted(maps.Values(kindOf)) {
		if kind != anyMessages {
			return kind
		}
	}
	return ""
}

// conditions returns the first conditions of the simplest offence. A baseline or a reduction does not change them.
func (g *cluster) conditions() []*condition {
	simplest := slices.MinFunc(g.own, func(a, b *offence) int { return cmp.Or(weightier(a, b), simpler(a, b)) })
	list := slices.DeleteFunc(simplest.conditions(), func(c *condition) bool { return c.routine })
	return list[:min(len(list), maxConditions)]
}

// removeMisfits removes the offences that the cluster does not admit, and returns them.
func (g *cluster) removeMisfits() (removed []*offence) {
	misfit := func(o *offence) bool { return !g.admits(o) }
	for _, o := range g.offences() {
		if misfit(o) {
			removed = append(removed, o)
		}
	}
	g.own = slices.DeleteFunc(g.own, misfit)
	g.following = slices.DeleteFunc(g.following, misfit)
	for _, other := range g.absorbed {
		other.own = slices.DeleteFunc(other.own, misfit)
	}
	g.absorbed = slices.DeleteFunc(g.absorbed, func(other *cluster) bool { return len(other.own) == 0 })
	return removed
}

// idSuffix tells apart the findings that have one cause. The finding with the shortest trace has no suffix, and
// the others have the names of their conditions.
func (g *cluster) idSuffix(all []*cluster) (suffix string) {
	order := func(a, b *offence) int { return cmp.Or(weightier(a, b), shorter(a, b)) }
	precedes := func(other *cluster) bool {
		return other.cause.id == g.cause.id && order(slices.MinFunc(other.own, order), slices.MinFunc(g.own, order)) < 0
	}
	if !slices.ContainsFunc(all, precedes) {
		return ""
	}
	for _, c := range g.conditions() {
		suffix += "-" + c.name
	}
	return cmp.Or(suffix, "-plain")
}
