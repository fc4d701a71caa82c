package scriptrun

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// violation is a graded failure or warning of the specification or of an assertion.
type violation struct {
	record.Outcome
	play         *played
	line         int
	key, title   string
	confirmation record.Confirmation
	deadline     bool   // of an assertion, which no play extends
	assertion    string // that has failed for the same behaviour
	unrequired   string // why the specification does not require the packet of an assertion
}

// report adds the plays of a round to the result.
func (t *test) report(plays []*played) {
	found, checks := t.gradePlays(plays)
	t.addRemarks(plays[checks[0].Position], plays)
	for _, v := range found {
		t.addFault(v)
		t.confirmAcrossRounds(v)
	}
	for _, a := range append(checks, t.premiseAttempt(plays)) {
		if verdict := grade.Alone(a, t.Strict); !verdict.IsViolation() {
			t.worsen(verdict, undecided(a, verdict))
		}
	}
}

// gradePlays returns the violations in some plays, and the attempt that counts for each check. The check of
// the specification is the first.
func (t *test) gradePlays(plays []*played) (found []violation, checks []record.Attempt) {
	rules := t.grade(t.ruleAttempts(plays))
	t.addExcused(plays, rules.Excused)
	found = t.ruleViolations(plays, rules)
	checks = append(checks, rules.Attempts[0])
	for _, step := range t.failedAssertions(plays) {
		a := t.grade(t.assertionAttempts(plays, step)).Attempts[0]
		a.Name = fmt.Sprintf("the packet of line %d", t.file.Script[step].Line)
		checks = append(checks, a)
		if verdict := grade.Alone(a, t.Strict); verdict.IsViolation() {
			found = withAssertion(found, t.assertionViolation(plays[a.Position], step, a, verdict))
		}
	}
	return found, checks
}

// addExcused adds what the grader has excused to the result, unless an earlier round has.
func (t *test) addExcused(plays []*played, list []grade.Excused) {
	for _, e := range list {
		same := func(other reports.Excused) bool {
			return other.Statement == e.Statement && other.Cause == e.Cause && other.Rule == string(e.Rule)
		}
		if slices.ContainsFunc(t.result.Excused, same) {
			continue
		}
		for _, p := range plays {
			e.Observed = t.shown(p, e.Observed)
			e.Why = t.shown(p, e.Why)
		}
		t.result.Excused = append(t.result.Excused, reports.Excused{
			Statement: e.Statement, Cause: e.Cause, Rule: string(e.Rule), Reason: e.Why, Observed: e.Observed,
			Checks: []string{t.file.Name}, Times: 1,
		})
	}
}

// A miss identifies a missing packet across the rounds of Options.Times.
type miss struct {
	statement, cause string
	line             int // of an assertion
}

// confirmAcrossRounds remembers an absence that its own round has not confirmed. If the absence recurs in a
// later round, that play is graded as its second attempt.
func (t *test) confirmAcrossRounds(v violation) {
	if v.confirmation.Result != record.Intermittent && v.confirmation.Result != record.Late {
		return
	}
	m := miss{statement: v.Statement, cause: v.Cause}
	if v.Cause == assertionCause {
		m.line = v.line
	}
	first := t.missed[m]
	if first == nil || first == v.play {
		t.missed[m] = v.play
		return
	}
	found, _ := t.gradePlays([]*played{first, v.play})
	for _, again := range found {
		t.addFault(again)
	}
}

// worsen gives the script the verdict of one of its checks, if that outweighs the verdict so far.
func (t *test) worsen(to record.Verdict, reason string) {
	if grade.Outweighs(to, record.Verdict(t.result.Verdict)) {
		t.result.Verdict = reports.Verdict(to)
		t.result.Reason = reason
	}
}

// undecided says why an attempt has a verdict that is no violation.
func undecided(a record.Attempt, verdict record.Verdict) string {
	for _, o := range a.Outcomes {
		if o.Excuse.Given() {
			o = o.Excuse.Outcome()
		}
		if o.Verdict == verdict {
			return o.Reason
		}
	}
	for _, c := range a.Confirmations {
		if c.Result == record.Unconfirmed {
			return cmp.Or(a.Name, "a packet") + " is missing, but that could not be confirmed: " + c.Reason
		}
	}
	return ""
}

func (t *test) ruleViolations(plays []*played, graded grade.Result) (list []violation) {
	for _, s := range graded.Statements {
		for _, d := range s.Decisions {
			if !d.Verdict.IsViolation() {
				continue
			}
			p := plays[d.Evidence.Position]
			v := violation{Outcome: d.Outcome, play: p, key: cmp.Or(d.FollowsFrom, d.Statement), confirmation: d.Confirmation}
			for _, m := range d.Marks {
				if m.Role == wire.RoleTrigger || v.line == 0 {
					v.line = p.Line(m.Event)
				}
			}
			list = append(list, v)
		}
	}
	// A consequence comes after its cause, whose trace the finding shows.
	slices.SortStableFunc(list, func(a, b violation) int { return cmp.Compare(a.FollowsFrom, b.FollowsFrom) })
	return list
}

func (t *test) assertionViolation(p *played, step int, a record.Attempt, verdict record.Verdict) violation {
	st := t.file.Script[step]
	v := violation{Outcome: a.Violations()[0], play: p, line: st.Line, deadline: hasDeadline(st)}
	if v.Verdict = verdict; len(a.Confirmations) > 0 {
		v.confirmation = a.Confirmations[0]
	}
	if w, failed := p.Log.Failed(); failed {
		v.unrequired = t.shown(p, p.whyNotRequired(w))
	}
	// The key has no line number, so that it stays the same when other lines change.
	v.key = fmt.Sprintf("assertion-%08x", crc32.ChecksumIEEE([]byte(v.Expected)))
	switch closes := st.Want.Type == fields.Close; {
	case st.Op == script.Must && closes:
		v.title = fmt.Sprintf("The connection of %s stays open, although the script demands a close", st.ClientName())
	case st.Op == script.Must:
		v.title = fmt.Sprintf("The client %s does not get the %s that the script demands", st.ClientName(), st.Want.Type)
	case closes:
		v.title = fmt.Sprintf("The connection of %s is closed, although the script forbids that", st.ClientName())
	default:
		v.title = fmt.Sprintf("The client %s gets a packet (%s) that the script forbids", st.ClientName(), st.Want.Type)
	}
	return v
}

// withAssertion adds a failed assertion to the violations. If the judge has failed the same behaviour,
// the two become one finding.
func withAssertion(list []violation, assertion violation) []violation {
	i := slices.IndexFunc(list, func(v violation) bool { return v.title == "" && v.covers(assertion) })
	if i < 0 {
		return append(list, assertion)
	}
	judged := list[i]
	if judged.Verdict != assertion.Verdict {
		if !slices.Contains(judged.Rules, grade.UncertainStatement) {
			return append(list, assertion)
		}
		assertion.unrequired = ""
		assertion.Marks = judged.Marks // the judge has no statement to add, but knows what led to the packet
		return append(slices.Delete(list, i, i+1), assertion)
	}
	list[i].line, list[i].assertion = assertion.line, assertion.Expected
	if assertion.Statement == "" || assertion.Statement == list[i].Statement {
		return list
	}
	named := list[i]
	named.Statement = assertion.Statement
	return append(list, named)
}

// covers tells whether a violation of the specification is about the same packet as a failed assertion,
// or about the packets that the assertion has waited for.
func (v violation) covers(assertion violation) bool {
	if v.play != assertion.play {
		return false
	}
	last, mark := v.Marks[len(v.Marks)-1], assertion.Marks[0]
	if mark.Role != wire.RoleMissing {
		return last == mark
	}
	if last.Role == wire.RoleMissing {
		return last.Client == mark.Client
	}
	w, _ := v.play.Log.Failed()
	nearest, found := v.play.nearMiss(w)
	return found && nearest.Event == last.Event
}

// addFault adds a violation to the result, unless an earlier round has. A failure replaces its own warning.
func (t *test) addFault(v violation) {
	key := t.file.Name + ":" + v.key
	same := func(f reports.Fault) bool {
		return f.Keys[0] == key && f.Statement == v.Statement && f.Cause == v.Cause
	}
	if v.Verdict == record.Fail {
		t.result.Faults = slices.DeleteFunc(t.result.Faults, func(f reports.Fault) bool { return same(f) && f.Warning })
	}
	if slices.ContainsFunc(t.result.Faults, same) {
		return
	}
	fault := reports.Fault{
		Keys: []string{key}, Statement: v.Statement, Cause: v.Cause, Title: v.title, Warning: v.Verdict == record.Warn,
		Expected: t.shown(v.play, v.Expected), Observed: t.shown(v.play, v.Observed), Trace: t.trace(v.play, v.Marks),
	}
	fact := func(name, value string) {
		if value != "" {
			fault.Facts = append(fault.Facts, reports.Fact{Name: name, Value: value})
		}
	}
	fact("Script", fmt.Sprintf("%s:%d", t.file.Path, v.line))
	fact("Assertion", v.assertion)
	if v.unrequired != "" {
		fact("Note", "The specification does not require this packet, so the script may be wrong: "+v.unrequired+".")
	}
	fact("About", t.hide(t.file.About))
	fact("Second play", v.secondPlay())
	t.result.Faults = append(t.result.Faults, fault)
	if !slices.Contains(t.result.Keys, key) {
		t.result.Keys = append(t.result.Keys, key)
	}
	t.worsen(v.Verdict, fmt.Sprintf("line %d", v.line))
}

func (v violation) secondPlay() string {
	c := v.confirmation
	switch c.Result {
	case record.Confirmed:
		if v.deadline {
			return "the same result"
		}
		return "the same result, with a longer wait"
	case record.Intermittent:
		return "intermittent: it did not recur"
	case record.Late:
		return "late, not lost: it took " + c.After.Round(10*time.Millisecond).String()
	}
	return ""
}

var incidentTitles = map[supervisor.State]string{
	supervisor.Dead:       "The broker dies",
	supervisor.Stalled:    "The broker stops answering",
	supervisor.NotRouting: "The broker stops delivering messages",
}

// reportIncident adds a round after whose last play the broker has failed the control round trip. The violations that
// a packet proves still count.
func (t *test) reportIncident(plays []*played, fault *supervisor.Fault) {
	p := plays[len(plays)-1]
	p.obstacle = record.BrokerDied
	if fault.Full() {
		p.obstacle = record.BrokerFull
	}
	found, _ := t.gradePlays(plays)
	for _, v := range found {
		t.addFault(v)
	}
	if fault.Full() {
		t.worsen(record.Inconclusive, "after the script the broker rejects a new client: "+t.hide(fault.Seen))
		return
	}
	v := violation{play: p, line: p.Script[max(0, len(p.Log.Began)-1)].Line, key: "stops-serving", title: incidentTitles[fault.State]}
	v.Verdict, v.Expected, v.Observed = record.Fail, "the broker serves a new client after the script", t.hide(fault.Seen)
	t.result.BrokerGone = true
	t.addFault(v)
}

// trace returns the exchange of a play, with the roles of the marks.
func (t *test) trace(p *played, marks []wire.Mark) (list []reports.Event) {
	p.Trace.Keep(marks...)
	for _, e := range record.Events(p.Trace) {
		event := reports.Event{Ms: e.Ms, Client: e.Client, Dir: e.Dir, Type: e.Type, Text: e.Text, Hex: e.Hex, Size: e.Size}
		event.Note = string(e.Note)
		var missing []reports.Event
		for _, m := range marks {
			switch {
			case m.Event != e.N || e.N == 0:
			case m.Role == wire.RoleMissing:
				note := reports.Event{Ms: e.Ms, Client: m.Client, Dir: "note", Text: t.shown(p, m.Text), Role: reports.RoleMissing}
				note.Awaited = record.Awaited(m)
				missing = append(missing, note)
			case event.Role != reports.RoleViolation:
				event.Role = reports.Role(m.Role)
			}
		}
		list = append(append(list, event), missing...)
	}
	return list
}
