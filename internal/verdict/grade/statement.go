package grade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// files has the decisions of a run by statement.
type files struct {
	Options
	own     map[string][]Decision
	foreign map[string][]Decision // of checks that cite the statement and ended at a violation of another
	cited   map[string]bool
	watched map[string]*Decision // of a check that watches the statement
}

func fileAll(sheets []*sheet, o Options) files {
	f := files{Options: o, own: map[string][]Decision{}, foreign: map[string][]Decision{}, cited: map[string]bool{}}
	f.watched = map[string]*Decision{}
	for _, key := range slices.Concat(o.Cited, o.Listed) {
		f.cited[key] = true
	}
	for _, s := range sheets {
		switch s.role {
		case counting:
			f.addViolations(s)
			f.addCited(s)
		case supplementary:
			f.addViolations(s)
		}
	}
	f.addFormat(sheets)
	f.addHistory(sheets)
	f.addReasonCodes(sheets)
	f.addTrials(sheets)
	f.addDoubts(sheets)
	return f
}

// addViolations files the violations of a check: under each statement the gravest.
func (f files) addViolations(s *sheet) {
	for _, d := range s.own {
		if !d.Verdict.IsViolation() {
			continue
		}
		list := f.own[d.Statement]
		last := len(list) - 1 // the attempts of a check are filed one after the other
		sameCheck := last >= 0 && (list[last].Evidence == d.Evidence || s.role == supplementary && list[last].Check.ID == s.ID)
		if !sameCheck {
			f.own[d.Statement] = append(list, *d)
		} else if withinCheck.before(d.Verdict, list[last].Verdict) {
			list[last] = *d
		}
	}
}

// addCited files a check under the statements that it cites. A violation says nothing about the other
// statements, unless they restate it. Every other verdict counts for all of them.
func (f files) addCited(s *sheet) {
	decisive := s.decisive()
	for _, key := range s.Watches {
		f.watched[key] = decisive
	}
	for _, key := range s.Cites {
		f.cited[key] = true
		d := *decisive
		if !d.Verdict.IsViolation() {
			d.Statement = s.Cites[0]
			f.own[key] = append(f.own[key], d)
			continue
		}
		if s.generated() || slices.ContainsFunc(s.own, func(d *Decision) bool { return d.Verdict.IsViolation() && d.Statement == key }) {
			continue
		}
		if verdict, restates := restated(key, d.Statement, d.Verdict); restates {
			d.change(Restated, verdict, key)
			d.level(f.Strict)
			d.Statement, d.Elsewhere = decisive.Statement, true
			d.Reason = fmt.Sprintf("it restates %s, under which the check counts", d.Statement)
			f.own[key] = append(f.own[key], d)
			continue
		}
		reason := fmt.Sprintf("the check %q says nothing about this statement: it ended in %s for %s", s.Name, d.Verdict, d.Statement)
		f.foreign[key] = append(f.foreign[key], Decision{
			Check: s.Check, Elsewhere: true, Evidence: &record.Attempt{Duration: s.Duration},
			Outcome: record.Outcome{Verdict: record.Inconclusive, Statement: d.Statement, Reason: reason},
		})
	}
}

// addTrials files the broken features of the profile, except those that a check shows as well.
func (f files) addTrials(sheets []*sheet) {
	for _, s := range sheets {
		if s.role == profileTrial && len(s.own) > 0 && !slices.ContainsFunc(f.own[s.Cites[0]], s.own[0].shownBy) {
			f.addViolations(s)
		}
	}
}

// addDoubts files each unconfirmed violation under the statements that would otherwise not show it.
func (f files) addDoubts(sheets []*sheet) {
	for _, s := range sheets {
		for _, d := range append(s.decisions(), s.unreported...) {
			for _, key := range d.doubts {
				shows := func(other Decision) bool { return other.Verdict.IsViolation() || slices.Contains(other.doubts, key) }
				if slices.ContainsFunc(f.own[key], shows) {
					continue
				}
				doubt := *d
				doubt.Statement = key
				others := slices.DeleteFunc(f.own[key], func(other Decision) bool {
					return other.Check.ID == s.ID && other.Verdict != record.Error
				})
				f.own[key] = append(others, doubt)
			}
		}
	}
}

// shownBy tells whether another decision on the same statement says as much.
func (d *Decision) shownBy(other Decision) bool {
	graver := other.Verdict.IsViolation() && withinStatement.before(other.Verdict, d.Verdict)
	return !other.Elsewhere && (other.Verdict == d.Verdict || graver) && (other.FollowsFrom == "" || d.FollowsFrom != "")
}

// generated tells whether the check is a scenario of a family.
func (s *sheet) generated() bool {
	_, ok := checkid.FamilySpec(s.ID)
	return ok
}

// statement gives a statement its decisions in a fixed order, and its verdict.
func (f files) statement(n normative.Statement) Statement {
	s := Statement{Statement: n, Decisive: -1, Decisions: f.own[n.Key]}
	if len(s.Decisions) == 0 {
		s.Decisions = f.foreign[n.Key]
	}
	slices.SortStableFunc(s.Decisions, func(a, b Decision) int {
		return cmp.Or(compareSource(a.Check.Source, b.Check.Source), cmp.Compare(a.Check.Name, b.Check.Name))
	})
	switch why := undecidable(n, f.Client); {
	case len(s.Decisions) == 0 && f.Client:
		s.Verdict, s.Why = f.untestedOnClient(n)
	case len(s.Decisions) == 0:
		s.Verdict, s.Why = f.untested(n)
	case len(f.own[n.Key]) == 0 && why != "":
		s.Verdict, s.Why = record.Untested, fmt.Sprintf("%s; what its check found stands under %s", why, s.Decisions[0].Statement)
	default:
		s.Decisive = decisive(n, s.Decisions)
		s.Verdict = s.Decisions[s.Decisive].Verdict
	}
	return s
}

// decisive returns the index of the decision that outweighs the others.
func decisive(n normative.Statement, list []Decision) int {
	best := -1
	for i, d := range list {
		if d.Verdict == record.Pass && slices.ContainsFunc(list, func(other Decision) bool { return other.voids(d, n) }) {
			continue
		}
		tellsMore := best >= 0 && d.Verdict == list[best].Verdict && len(d.doubts) > 0 && len(list[best].doubts) == 0
		if best < 0 || withinStatement.before(d.Verdict, list[best].Verdict) || tellsMore {
			best = i
		}
	}
	return best
}

// voids tells whether a decision is inconclusive in a way that a pass of the same statement does not outweigh.
func (d Decision) voids(pass Decision, n normative.Statement) bool {
	switch {
	case d.Verdict != record.Inconclusive:
		return false
	case slices.Contains(d.doubts, n.Key), d.Cause == record.ClientGone:
		return true
	case checkid.SumsUp(pass.Check.ID): // a broker that does next to nothing sends well-formed packets too
		return true
	}
	// A sweep shows only that an invalid packet is rejected. The hand-written check first sends the valid form. If it
	// does not get past that, the broker may reject both.
	isSweep := n.Actor == "client" && pass.Evidence.Played.Played > 0
	failedSetUp := d.Statement == n.Key && len(d.Rules) == 0 && len(d.Evidence.Trace) > 0
	return isSweep && failedSetUp
}

// compareSource orders "file:line" by file, then by line as a number.
func compareSource(a, b string) int {
	fileA, lineA, _ := strings.Cut(a, ":")
	fileB, lineB, _ := strings.Cut(b, ":")
	return cmp.Or(cmp.Compare(fileA, fileB), cmp.Compare(len(lineA), len(lineB)), cmp.Compare(lineA, lineB))
}

// untested says why no check of a statement ran.
func (f files) untested(n normative.Statement) (record.Verdict, string) {
	switch seen, missing := f.NotOffered[n.Version]; {
	case n.Testable == "client":
		return record.Untested, cmp.Or(n.Reason, "client only: it binds no server")
	case n.Testable == "none":
		return record.Untested, cmp.Or(n.Reason, "not observable")
	case missing:
		return record.Unsupported, "the broker does not offer MQTT " + protocol.Of(n.Version).Number + ": " + seen
	case len(f.Cited) > 0 && !f.cited[n.Key]:
		return record.Untested, noCheck(n)
	case f.EndedEarly:
		return record.Untested, "the run ended before its checks"
	case f.Selective:
		return record.Untested, "left out by the selectors"
	case f.cited[n.Key]:
		return record.Untested, "its checks did not run; those that wait long need --slow"
	}
	return record.Untested, noCheck(n)
}

// untestedOnClient says why a statement has no decision in the run of a client.
func (f files) untestedOnClient(n normative.Statement) (record.Verdict, string) {
	watcher := f.watched[n.Key]
	switch seen, missing := f.NotOffered[n.Version]; {
	case !f.cited[n.Key] && n.Numbered:
		return record.Untested, "no check: an echo client cannot show it"
	case !f.cited[n.Key]:
		return record.Untested, "no check"
	case missing:
		return record.Unsupported, "the client does not offer MQTT " + protocol.Of(n.Version).Number + ": " + seen
	case watcher != nil && watcher.Verdict != record.Pass && !watcher.Verdict.IsViolation():
		return record.Untested, watcher.Reason
	case watcher != nil:
		return record.Untested, "the client never used the feature that it is about"
	case f.EndedEarly:
		return record.Untested, "the run ended before its checks"
	}
	return record.Untested, "left out by the selectors"
}

func noCheck(n normative.Statement) string {
	if len(n.DuplicateOf) > 0 {
		return "no check of its own: it is covered by those of " + strings.Join(n.DuplicateOf, ", ")
	}
	if n.Level() == "MAY" && n.IsReasonCode() {
		return "no check asks for it, and the broker did not send it in this run"
	}
	return "no check"
}
