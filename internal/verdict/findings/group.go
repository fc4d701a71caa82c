package findings

import (
	"cmp"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// cluster is the offences that have one cause, and the clusters that go back to the same fault.
type cluster struct {
	cause    *cause
	own      []*offence
	absorbed []*cluster
	// following have the cause of one of its offences in their trace.
	following []*offence
	taken     bool // another has absorbed it
	// admits tells whether an offence may be a member. [split] sets it.
	admits func(*offence) bool
}

// withConsequences returns the clusters of the offences. One that follows from another failure joins
// the cluster of that failure.
func withConsequences(all []*offence) []*cluster {
	var independent []*offence
	origins := map[*offence]*offence{}
	for _, o := range all {
		if origins[o] = o.origin(all); origins[o] == nil {
			independent = append(independent, o)
		}
	}
	list := clusters(independent)
	home := map[*offence]*cluster{}
	for _, g := range list {
		for _, o := range g.offences() {
			home[o] = g
		}
	}
	for _, o := range all {
		if g := home[origins[o]]; g != nil {
			g.following = append(g.following, o)
		}
	}
	return list
}

// origin returns the failure that an offence follows from, or nil. It prefers one in the same check.
func (o *offence) origin(all []*offence) (found *offence) {
	if o.FollowsFrom == "" {
		return nil
	}
	for _, other := range all {
		fits := other.Statement == o.FollowsFrom && other.FollowsFrom == "" && other.Fails
		if fits && (found == nil || other.Check == o.Check) {
			found = other
		}
	}
	return found
}

// byCause returns a cluster for each cause.
func byCause(all []*offence) (list []*cluster) {
	byID := map[string]*cluster{}
	for _, o := range all {
		if byID[o.cause.id] == nil {
			byID[o.cause.id] = &cluster{cause: o.cause}
			list = append(list, byID[o.cause.id])
		}
		byID[o.cause.id].own = append(byID[o.cause.id].own, o)
	}
	return list
}

// clusters puts each offence with those of its cause, and then merges what is one fault.
// A cluster absorbs another if that has only
//   - consequences of its cause, or
//   - offences that its own checks show too, or
//   - offences without a known cause against its statements.
func clusters(all []*offence) []*cluster {
	list, byID := byCause(all), map[string]*cluster{}
	for _, g := range list {
		byID[g.cause.id] = g
	}
	for _, c := range causes() {
		if g := byID[c.id]; g != nil {
			g.absorb(list, func(o *offence) bool { return o.among(c.consequences) && c.mayExplain(o) && g.concerns(o) })
		}
	}
	owner := map[string]*cluster{}
	for _, plain := range []bool{false, true} {
		for _, g := range list {
			for _, o := range g.offences() {
				for _, tie := range o.ties(true) {
					if !g.taken && g.cause.plain == plain && owner[tie] == nil && !o.unsteady() {
						owner[tie] = g
					}
				}
			}
		}
	}
	for _, other := range list {
		for _, tie := range other.own[0].ties(other.cause.plain) {
			if g := owner[tie]; g != nil {
				g.absorb([]*cluster{other}, func(o *offence) bool {
					loose := o.cause.plain && !g.cause.excludes(o)
					return slices.ContainsFunc(o.ties(loose), func(tie string) bool { return owner[tie] == g })
				})
			}
		}
	}
	return slices.DeleteFunc(list, func(g *cluster) bool { return g.taken })
}

// mayExplain tells whether a consequence of the cause could look like the offence. What has a
// known cause of its own must do the same harm, or be a packet that violates a format rule.
func (c *cause) mayExplain(o *offence) bool {
	if o.cause.plain || o.circumstances["format"] {
		return !c.excludes(o)
	}
	return o.cause.category == c.category && slices.Contains(c.acts, string(o.act))
}

// excludes tells whether an offence cannot have the cause, even if it violates the same statement: its trace
// contradicts the title, or the cause is a wrong delivery and the offence a refused request.
func (c *cause) excludes(o *offence) bool {
	if slices.ContainsFunc(c.unless, o.shows) {
		return true
	}
	unanswered := o.act == record.Omits && o.trigger != "" && requestOf[o.missing] == o.trigger
	refused := o.act == record.Closes || o.act == record.Refuses || unanswered
	return !o.coarse && c.category == WrongDelivery && refused
}

// concerns tells whether an offence is about a type of packet that the title of the cluster names, if
// it names those that the broker has sent. A wrong SUBACK does not explain a missing CONNACK.
func (g *cluster) concerns(o *offence) bool {
	return !g.cause.has("{sent}") || o.circumstances["format"] || slices.ContainsFunc(g.own, func(own *offence) bool {
		return own.sent == o.sent || own.sent == o.missing || own.Check == o.Check
	})
}

// ties returns what the offence may have in common with others of the same fault: a
// statement in one check, and more loosely the statement or the check alone.
func (o *offence) ties(loose bool) []string {
	key, check := cmp.Or(o.v5, o.Statement), bareID(o.Check)
	ties := []string{key + " " + check}
	if loose && check != "" {
		return append(ties, key, check)
	}
	return ties
}

// absorb takes over each other cluster whose offences all follow from its own. One that
// does not makes its cluster a fault of its own. What came in a second run explains nothing.
func (g *cluster) absorb(list []*cluster, follows func(*offence) bool) {
	if g.taken || !slices.ContainsFunc(g.own, func(o *offence) bool { return !o.unsteady() }) {
		return
	}
	for _, other := range list {
		if other != g && !other.taken && !slices.ContainsFunc(other.own, func(o *offence) bool { return !follows(o) }) {
			g.absorbed, other.taken = slices.Concat(g.absorbed, []*cluster{other}, other.absorbed), true
		}
	}
}

func (g *cluster) offences() []*offence {
	list := slices.Clone(g.own)
	for _, other := range g.absorbed {
		list = append(list, other.own...)
	}
	return append(list, g.following...)
}

// lead returns the cluster whose title and trace the finding has: the first that has a failure.
func (g *cluster) lead() *cluster {
	for _, c := range append([]*cluster{g}, g.absorbed...) {
		if slices.ContainsFunc(c.own, func(o *offence) bool { return o.Fails }) {
			return c
		}
	}
	return g
}

// ordered returns the offences of the cluster, first the one whose trace the finding shows. That is a reduced
// one if there is any, but never a known failure in place of a new one, nor an entangled one in place of another.
func (g *cluster) ordered() []*offence {
	own, isOwn := slices.SortedStableFunc(slices.Values(g.lead().own), clearer), map[*offence]bool{}
	for _, o := range own {
		isOwn[o] = true
	}
	others := slices.DeleteFunc(g.offences(), func(o *offence) bool { return isOwn[o] })
	slices.SortStableFunc(others, clearer)
	list := append(own, others...)
	i := slices.IndexFunc(list, func(o *offence) bool {
		return len(o.Reduced) > 0 && (!o.Known || list[0].Known) && (!o.entangled || list[0].entangled)
	})
	if i > 0 {
		list = slices.Concat(list[i:i+1], list[:i], list[i+1:])
	}
	return list
}

func (g *cluster) shown() *offence { return g.ordered()[0] }

// mergeBySignature makes one cluster of those whose reduced exchanges have the same signature.
func mergeBySignature(list []*cluster) (kept []*cluster) {
	first := map[string]*cluster{}
	for _, g := range list {
		signature := g.shown().Signature
		if same := first[signature]; same != nil && signature != "" {
			same.following = append(same.following, g.offences()...)
			continue
		}
		first[signature], kept = g, append(kept, g)
	}
	return kept
}
