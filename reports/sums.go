package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// The names of the checks that are no specs, but sum up all that ran.
const (
	// StandingCheck is the name of the check that judges every packet the broker
	// sent, in whatever spec, by the format rules of its version.
	StandingCheck = "standing: every packet the broker sends"
	// SentCheck is the name of what is noted, in whatever spec, of a Reason Code that
	// no check asks for.
	SentCheck = "seen: every Reason Code the broker sends"

	historyCheck = "the history of every check, set-up included"
)

func (c Check) sumsUp() bool {
	return c.Name == StandingCheck || c.Name == SentCheck || c.Name == historyCheck
}

// generated tells whether the check is a scenario of a family.
func (c Check) generated() bool {
	_, ok := checkid.FamilySpec(c.ID)
	return ok
}

// sighting is a violation in one spec.
type sighting struct {
	in *outcome
	judgement
}

// sumUp returns the one check that stands for all sightings of a statement: the most
// serious, and of those the one with the shortest trace.
func sumUp(id, name string, seen []sighting) Check {
	best := slices.MinFunc(seen, func(a, b sighting) int {
		return cmp.Or(
			cmp.Compare(slices.Index(ofStatement, a.Verdict), slices.Index(ofStatement, b.Verdict)),
			cmp.Compare(len(a.in.trace), len(b.in.trace)), cmp.Compare(a.in.id, b.in.id))
	})
	specs := map[*outcome]bool{}
	for _, s := range seen {
		specs[s.in] = true
	}
	c := best.in.check(best.judgement, best.Statement)
	c.ID, c.Name, c.SeenIn, c.DurationMs = id, name, best.in.id, 0
	c.Reason = fmt.Sprintf("seen in the check %q", best.in.name)
	if len(specs) > 1 {
		c.Reason += fmt.Sprintf(" and in %d more", len(specs)-1)
	}
	if best.Verdict == Inconclusive {
		c.Reason += ", but " + best.Reason
	}
	return c
}

// addFormat adds a check for each format rule that applied to some packet.
func (l ledger) addFormat(outcomes []outcome) {
	applied, seen := map[string]bool{}, map[string][]sighting{}
	for i, o := range outcomes {
		for _, key := range o.standing.Evidence {
			applied[key] = true
		}
		byKey := map[string][]violation{}
		for _, v := range o.standing.Violations {
			byKey[v.Key] = append(byKey[v.Key], v)
		}
		for key, list := range byKey {
			applied[key] = true
			f := malformed(list)
			f.Verdict = graded(key, Fail, l.strict)
			seen[key] = append(seen[key], sighting{&outcomes[i], f})
		}
	}
	for key := range applied {
		c := Check{ID: checkid.Format(versionOf(key)), Name: StandingCheck, Verdict: Pass, Subject: key, Trace: []Event{}}
		if len(seen[key]) > 0 {
			c = sumUp(c.ID, c.Name, seen[key])
		}
		l.own[key] = append(l.own[key], c)
	}
}

// malformed makes one judgement of the packets of a spec that violate the same rule.
func malformed(list []violation) judgement {
	f := judgement{Statement: list[0].Key, Expected: cmp.Or(list[0].Expected, "every packet from the broker keeps the rule")}
	var observed []string
	for _, v := range list {
		if text := cmp.Or(v.Observed, v.Text); !slices.Contains(observed, text) {
			observed = append(observed, text)
			f.Marks = append(f.Marks, mark{Event: v.Event, Role: RoleViolation})
		}
	}
	f.Observed = strings.Join(observed, "\n")
	return f.visible()
}

// addHistory adds a check for each statement that the judge found violated, unless
// another check of it says as much already. It never passes: the judge does not
// tell which rules a history put to the test.
func (l ledger) addHistory(outcomes []outcome) {
	seen := map[string][]sighting{}
	for i, o := range outcomes {
		for _, f := range o.standing.Judged {
			seen[f.Statement] = append(seen[f.Statement], sighting{&outcomes[i], f})
		}
	}
	for key, list := range seen {
		sum := sumUp(checkid.History(versionOf(key)), historyCheck, list)
		said := slices.ContainsFunc(l.own[key], func(c Check) bool {
			return !c.Elsewhere && (c.Verdict == sum.Verdict || c.Verdict.accuses() && first(ofStatement, c.Verdict, sum.Verdict) == c.Verdict)
		})
		if !said {
			l.own[key] = append(l.own[key], sum)
		}
	}
}

// addSent notes which Reason Codes came that no check is about: a server may send
// them, and what brings it to is its own affair.
func (l ledger) addSent(outcomes []outcome) {
	specs := map[string]int{}
	for _, o := range outcomes {
		for _, key := range o.standing.Sent {
			if !l.cited[key] {
				specs[key]++
			}
		}
	}
	for key, n := range specs {
		c := Check{ID: checkid.ReasonCodes(versionOf(key)), Name: SentCheck, Verdict: Info, Subject: key, Trace: []Event{}, Reason: "the broker sent it in one check"}
		if n > 1 {
			c.Reason = fmt.Sprintf("the broker sent it in %d checks", n)
		}
		l.own[key] = append(l.own[key], c)
	}
}
