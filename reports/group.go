package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// offence is a check that failed or warned for a statement.
type offence struct {
	subject   subject
	statement *Statement
	check     *Check
	v5        string // the statement of MQTT 5.0 that the same behaviour violates, if that is known
	symptom
	cause *cause
}

// source returns the id of the check whose trace it has.
func (o *offence) source() string { return cmp.Or(o.check.SeenIn, o.check.ID) }

// unsteady tells whether what was missing came in a second run.
func (o *offence) unsteady() bool {
	return o.check.Confirmation == late || o.check.Confirmation == intermittent
}

// violations groups the failed checks and the warnings by their cause.
func (r Result) violations() (list []Finding) {
	for _, g := range mergeBySignature(r.faults()) {
		list = append(list, r.finding(g))
	}
	return list
}

// faults returns a cluster for each finding.
func (r Result) faults() []*cluster {
	if r.subject().IsClient() { // its checks name each fault, so nothing is left to guess
		return byCause(r.offences())
	}
	return withConsequences(r.offences())
}

func (r Result) offences() (all []*offence) {
	offenceOf := newOffence
	if r.subject().IsClient() {
		offenceOf = clientOffence
	}
	for i := range r.Statements {
		s := &r.Statements[i]
		for j := range s.Checks {
			if c := &s.Checks[j]; c.Verdict.accuses() && !c.Elsewhere {
				all = append(all, offenceOf(s, c))
			}
		}
	}
	return all
}

// newOffence reads the trace of a check, and finds its cause. No other check has a part in that.
func newOffence(s *Statement, c *Check) *offence {
	_, rows := decode(c.Trace, s.ID)
	o := &offence{statement: s, check: c, v5: statementInV5(s), symptom: symptomOf(rows)}
	n, _ := normative.Lookup(s.ID)
	o.circumstances[c.Cause] = c.Cause != ""
	o.circumstances["nodes"] = strings.HasSuffix(c.ID, "-across-nodes")
	switch {
	case o.act != unmarked:
	case c.Name == StandingCheck:
		o.act, o.circumstances["format"] = sends, true
	case n.Basis != "":
		o.act = accepts
	}
	if o.cause = knownCause(o); o.cause == nil {
		o.cause = plainCause(o)
	}
	return o
}

// statementInV5 returns the statement of MQTT 5.0 that has the same duty, or "".
func statementInV5(s *Statement) string {
	if s.Version() == normative.V5 {
		return s.ID
	}
	if n, _ := normative.Lookup(s.ID); len(n.Counterparts) == 1 {
		return n.Counterparts[0]
	}
	return ""
}

// cluster is the offences that have one cause, and the clusters that go back to the same fault.
type cluster struct {
	cause    *cause
	own      []*offence
	absorbed []*cluster
	// following have the cause of one of its offences in their trace.
	following []*offence
	taken     bool // another has absorbed it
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
	if o.check.FollowsFrom == "" {
		return nil
	}
	for _, other := range all {
		fits := other.statement.ID == o.check.FollowsFrom && other.check.FollowsFrom == "" && other.check.Verdict == Fail
		if fits && (found == nil || other.source() == o.source()) {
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
					return slices.ContainsFunc(o.ties(o.cause.plain), func(tie string) bool { return owner[tie] == g })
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
		return true
	}
	return o.cause.category == c.category && slices.Contains(c.acts, string(o.act))
}

// concerns tells whether an offence is about a type of packet that the title of the cluster names, if
// it names those that the broker has sent. A wrong SUBACK does not explain a missing CONNACK.
func (g *cluster) concerns(o *offence) bool {
	return !strings.Contains(g.cause.title, "{sent}") || o.circumstances["format"] || slices.ContainsFunc(g.own, func(own *offence) bool {
		return own.sent == o.sent || own.sent == o.missing || own.source() == o.source()
	})
}

// ties returns what the offence may have in common with others of the same fault: a
// statement in one check, and more loosely the statement or the check alone.
func (o *offence) ties(loose bool) []string {
	key, check := cmp.Or(o.v5, o.statement.ID), bareID(o.source())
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
		if slices.ContainsFunc(c.own, func(o *offence) bool { return o.check.Verdict == Fail }) {
			return c
		}
	}
	return g
}

// ordered returns the offences of the cluster, first the one whose trace the finding shows. That is a reduced
// one if there is any, but never a known failure in place of a new one.
func (g *cluster) ordered() []*offence {
	own, isOwn := slices.SortedStableFunc(slices.Values(g.lead().own), clearer), map[*offence]bool{}
	for _, o := range own {
		isOwn[o] = true
	}
	others := slices.DeleteFunc(g.offences(), func(o *offence) bool { return isOwn[o] })
	slices.SortStableFunc(others, clearer)
	list := append(own, others...)
	i := slices.IndexFunc(list, func(o *offence) bool {
		return o.check.Reduction.succeeded() && (!o.check.Known || list[0].check.Known)
	})
	if i > 0 {
		list = slices.Concat(list[i:i+1], list[:i], list[i+1:])
	}
	return list
}

func (g *cluster) shown() *offence { return g.ordered()[0] }

func (r Result) finding(all *cluster) Finding {
	offences := all.ordered()
	first, c := offences[0], offences[0].check
	// The id does not depend on whether the run has reduced the trace. The title describes the trace that is shown.
	shown := first
	if reduced := c.reduced(); c.Reduction.succeeded() {
		shown = newOffence(first.statement, &reduced)
	}
	f := Finding{
		ID: first.cause.id, Kind: Violation, Severity: Warning,
		Title: shown.title(), Category: shown.cause.category, Hint: shown.cause.hint,
		Expected: r.inWords(c.Expected, c.Trace), Observed: r.inWords(cmp.Or(c.Observed, c.Reason), c.Trace),
		Confirmation: c.Confirmation, Trace: c.Trace, Known: true,
	}
	if shown.unsteady() {
		f.Category, f.Hint = timing, ""
	}
	listed := map[string]bool{"": true}
	for _, o := range offences {
		if !listed[o.statement.ID] {
			listed[o.statement.ID], f.Statements = true, append(f.Statements, o.statement.ID)
		}
		if !listed[o.source()] {
			listed[o.source()], f.Checks = true, append(f.Checks, o.source())
		}
		if o.check.Verdict == Fail {
			f.Severity, f.Known = Failure, f.Known && o.check.Known
			f.KnownReason = cmp.Or(f.KnownReason, o.check.KnownReason)
		}
	}
	f.Statements = r.withRestatements(f.Statements, offences)
	r.apply(c.Reduction, &f)
	if !r.subject().IsClient() {
		f.Observed += all.beyond(first)
	}
	if f.Known = f.Known && f.Severity == Failure; !f.Known {
		f.KnownReason = ""
	}
	return f
}

// beyond returns a line for each thing that the other checks of the cluster show, and the first does not.
func (g *cluster) beyond(first *offence) (lines string) {
	for _, other := range append([]*cluster{g}, g.absorbed...) {
		switch together := other.cause.titleOf(other.own); {
		case other.cause.plain:
		case other.cause != first.cause:
			lines += "\nProbably for the same reason, " + inSentence(slices.MinFunc(other.own, clearer).title()) + "."
		case together != first.cause.titleOf([]*offence{first}):
			lines += "\nIn all checks together, " + inSentence(together) + "."
		}
	}
	return lines
}

// clearer orders offences by how well their traces show a finding: a new failure first,
// then one that has a trigger and needs the fewest events.
func clearer(a, b *offence) int {
	rank := func(o *offence) []int {
		flaws := []bool{o.unsteady(), o.check.Verdict != Fail, o.check.Known, o.act == unmarked, o.trigger == ""}
		var rank []int
		for _, flaw := range flaws {
			if rank = append(rank, 0); flaw {
				rank[len(rank)-1] = 1
			}
		}
		return append(rank, len(o.check.Trace))
	}
	return cmp.Or(slices.Compare(rank(a), rank(b)), cmp.Compare(a.source(), b.source()),
		cmp.Compare(a.statement.ID, b.statement.ID))
}
