package grade

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The names of the checks that are no specs, but sum up all that ran.
const (
	FormatCheck       = "standing: every packet the broker sends"
	ClientFormatCheck = "validation of every packet that the client sends"
	ReasonCodesCheck  = "seen: every Reason Code the broker sends"
	HistoryCheck      = "the history of every check, set-up included"
)

// formatOutcomes makes one outcome of the packets of an attempt that violate the same format rule.
func formatOutcomes(packets []wire.Violation) (list []record.Outcome) {
	for _, same := range grouped(packets, func(v wire.Violation) string { return v.Key }) {
		o := record.Outcome{
			Verdict: record.Fail, Statement: same[0].Key, Identity: record.MalformedIdentity(same[0]),
			Expected: cmp.Or(same[0].Expected, "every packet from the broker keeps the rule"),
		}
		var observed []string
		for _, v := range same {
			if text := cmp.Or(v.Observed, v.Text); !slices.Contains(observed, text) {
				observed = append(observed, text)
				o.Marks = append(o.Marks, wire.Mark{Event: v.Event, Role: wire.RoleViolation})
			}
		}
		o.Observed = strings.Join(observed, "\n")
		list = append(list, o)
	}
	return list
}

// grouped splits a list by a key, and keeps its order.
func grouped[T any, K comparable](list []T, key func(T) K) (groups [][]T) {
	index := map[K]int{}
	for _, x := range list {
		i, known := index[key(x)]
		if !known {
			i, index[key(x)] = len(groups), len(groups)
			groups = append(groups, nil)
		}
		groups[i] = append(groups[i], x)
	}
	return groups
}

// sumUp returns the decision that stands for the same violation in several checks: the gravest,
// and of those the one with the shortest trace.
func sumUp(id, name string, seen []*Decision) Decision {
	d := *slices.MinFunc(seen, func(a, b *Decision) int {
		return cmp.Or(
			cmp.Compare(slices.Index(withinStatement, a.Verdict), slices.Index(withinStatement, b.Verdict)),
			cmp.Compare(len(a.Evidence.Trace), len(b.Evidence.Trace)), cmp.Compare(a.Check.ID, b.Check.ID))
	})
	reason := fmt.Sprintf("seen in the check %q", d.Check.Name)
	if checks := grouped(seen, func(d *Decision) string { return d.Check.ID }); len(checks) > 1 {
		reason += fmt.Sprintf(" and in %d more", len(checks)-1)
	}
	if d.Verdict == record.Inconclusive {
		reason += ", but " + d.Reason
	}
	d.Check.ID, d.Check.Name, d.Reason = id, name, reason
	return d
}

// addFormat files a decision for each format rule that applied to some packet.
func (f files) addFormat(sheets []*sheet) {
	applied, seen := map[string]bool{}, map[string][]*Decision{}
	for _, s := range sheets {
		for _, key := range s.Validation.Applied {
			applied[key] = true
		}
		for _, d := range s.format {
			applied[d.Statement], seen[d.Statement] = true, append(seen[d.Statement], d)
		}
	}
	name := FormatCheck
	if f.Client {
		name = ClientFormatCheck
	}
	for key := range applied {
		id := checkid.Format(versionOf(key))
		d := Decision{Check: record.Check{ID: id, Name: name}, Outcome: record.Outcome{Verdict: record.Pass, Statement: key}}
		if len(seen[key]) > 0 {
			d = sumUp(id, name, seen[key])
		}
		f.own[key] = append(f.own[key], d)
	}
}

// addHistory files a decision for each statement and cause that the judge found in hand-written checks,
// unless a check of the statement shows the same harm. It never passes: the judge does not tell which
// rules a history has put to the test.
func (f files) addHistory(sheets []*sheet) {
	type kind struct {
		statement, cause string
		consequence      bool
	}
	var all []*Decision
	for _, s := range sheets {
		all = append(all, s.judged...)
	}
	slices.SortStableFunc(all, func(a, b *Decision) int { return cmp.Compare(a.FollowsFrom, b.FollowsFrom) })
	for _, seen := range grouped(all, func(d *Decision) kind { return kind{d.Statement, d.Cause, d.FollowsFrom != ""} }) {
		key := seen[0].Statement
		sum := sumUp(checkid.History(versionOf(key)), HistoryCheck, seen)
		shows := func(other Decision) bool {
			if f.Client { // each of its faults has one cause, whatever the check
				return sum.shownBy(other) && other.Cause == sum.Cause
			}
			return sum.shownBy(other) && (sum.FollowsFrom != "" || other.harm()&sum.harm() != 0)
		}
		if !slices.ContainsFunc(f.own[key], shows) {
			f.own[key] = append(f.own[key], sum)
		}
	}
}

// addReasonCodes notes the Reason Codes that the broker sent and that no check is about.
func (f files) addReasonCodes(sheets []*sheet) {
	checks := map[string]int{}
	for _, s := range sheets {
		for _, key := range s.Validation.Sent {
			if s.role == counting && !f.cited[key] {
				checks[key]++
			}
		}
	}
	for key, n := range checks {
		o := record.Outcome{Verdict: record.Info, Statement: key, Reason: "the broker sent it in one check"}
		if n > 1 {
			o.Reason = fmt.Sprintf("the broker sent it in %d checks", n)
		}
		check := record.Check{ID: checkid.ReasonCodes(versionOf(key)), Name: ReasonCodesCheck}
		f.own[key] = append(f.own[key], Decision{Check: check, Outcome: o})
	}
}
