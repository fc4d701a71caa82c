package proof

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
)

// trial is a defect and all that its runs have shown. Runs only add to it.
type trial struct {
	defect   core.Defect
	kills    kills
	evidence map[kill]string // what the check said
	errors   []string        // of the suite itself

	declined  bool // a run had no result
	incidents []reports.Finding
	findings  int // the most that one run had, without those that a second run did not confirm
}

// alsoViolated are statements that a defect does violate, and that a run charges or not as
// its connections happen to fall, or as the families get to a rare combination. The matrix
// leaves them out.
var alsoViolated = map[string][]string{
	"retained-local-to-node": {
		"v311/MQTT-3.3.1-5", "v311/MQTT-3.3.1-7", "v311/MQTT-3.3.1-10", "v311/3.8.4-new-subscription-retained",
		"v5/MQTT-3.3.1-5", "v5/MQTT-3.3.1-6", "v5/MQTT-3.3.1-10", "v5/3.8.4-retained-for-new-subscription",
	},
	"packet-id-constant":       {"v5/MQTT-3.3.1-1", "v5/MQTT-4.4.0-1"}, // a second copy is then a retransmission
	"unsubscribe-first-only":   {"v311/MQTT-3.10.4-1", "v311/MQTT-3.10.4-2", "v5/MQTT-3.10.4-1", "v5/MQTT-3.10.4-2"},
	"takeover-cleans-up-late":  {"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5"}, // if a check is still running by then
	"qos2-unacknowledged":      {"v311/MQTT-4.3.3-2", "v5/MQTT-4.3.3-8"},
	"alias-without-retain":     {"v5/MQTT-3.3.1-13"}, // with Retain As Published
	"empty-topic-to-everybody": {"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3", "v5/4.13.1-other-sessions-unharmed"},

	"will-of-another": {
		"v311/MQTT-3.1.2-8", "v311/MQTT-3.1.2-10", "v311/MQTT-3.14.4-3", "v5/MQTT-3.1.2-8", "v5/MQTT-3.1.2-10", "v5/MQTT-3.14.4-3",
	},
	// The message that it holds back is acknowledged as if nobody had subscribed.
	"order-swapped": {"v5/3.4.2.1-puback-pubrec-code-10"},
	// It answers the PUBLISH before it looks at the QoS.
	"qos2-dup-is-repetition": {"v5/MQTT-3.2.2-11"},
	// The Session ends early, so its delayed will is published early.
	"first-expiry-holds": {"v5/MQTT-3.1.2-8"},
	// The connection is closed at the next packet, so a valid SUBSCRIBE gets no SUBACK.
	"second-empty-id-closed": {"v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"},
	// The delivery that it ends frees its quota too.
	"identifiers-of-both-directions-mixed": {"v5/MQTT-3.3.4-9"},
	// The one will is published again for each client whose connection ends.
	"will-of-the-last": {
		"v311/MQTT-3.1.2-10", "v311/MQTT-3.14.4-3", "v5/MQTT-3.1.2-8", "v5/MQTT-3.1.2-10", "v5/MQTT-3.14.4-3",
	},
	// The Session is not resumed, and ends with its delayed will. A run charges that if Session Present is 1 anyway.
	"takeover-always-clean": {"v311/MQTT-3.1.2-4", "v5/MQTT-3.1.2-5", "v5/MQTT-3.1.3-9"},

	"empty-payload-dropped":              {"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
	"queued-has-dup":                     {"v311/MQTT-4.3.2-1", "v311/MQTT-4.3.3-1", "v5/MQTT-4.3.2-2", "v5/MQTT-4.3.3-2"},
	"in-flight-survives-session":         {"v311/MQTT-3.1.2-6", "v5/MQTT-3.1.2-4"},
	"publish-retransmitted-after-pubrel": {"v5/MQTT-3.3.4-9"},
	"retain-qos0-ignored":                {"v5/MQTT-3.3.1-5"},
	"identifier-kept-by-subscribe":       {"v311/MQTT-3.3.4-1", "v5/MQTT-3.3.4-1"}, // nor is the message acknowledged
	"alias-forwarded":                    {"v5/MQTT-3.1.2-26"},
	"stalled-by-another":                 {"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"}, // it discards the message
	"surplus-bytes-accepted":             {"v311/3.4-fixed-lengths"},               // the decoder tolerates them in both versions
	"length-in-characters":               {"v5/7.1.1-packet-format"},               // the rest of the topic is read as the Property Length
	// An invalid packet that is ignored gets neither a failure code nor a close.
	"suback-only-if-granted":       {"v311/MQTT-4.7.1-2", "v5/MQTT-4.7.1-1", "v5/MQTT-4.8.2-2"},
	"acks-with-code-alone-ignored": {"v5/3.4-ack-undefined-code"},
	// MQTT 3.1.1 has no statement about a $ in a later level.
	"dollar-anywhere-hidden":       {"v311/4.7.1.2-hash-includes-parent", "v311/4.7.1.3-plus-one-level", "v311/MQTT-4.5.0-1"},
	"subscribe-user-property-once": {"v5/MQTT-3.8.4-1"}, // a valid SUBSCRIBE gets no SUBACK
	"ws-one-packet-a-frame":        {"v311/MQTT-3.8.4-1", "v5/MQTT-3.8.4-1"},
	"share-keeps-first-grant":      {"v5/MQTT-3.8.4-7"}, // SUBACK grants more than was asked for
	// The copy for a Shared Subscription lacks its identifier too.
	"identifiers-for-5-only":       {"v5/3.3.4-subscription-id-shared"},
	"identifiers-missing":          {"v5/3.3.4-subscription-id-shared"},
	"share-identifiers-with-plain": {"v5/3.3.4-subscription-id-shared"},
	// A message that is due does not arrive, in a history that does not show why.
	"clean-session-takes-retained": {"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9"},
	"retain-handling-of-first":     {"v5/MQTT-3.3.1-9"},
	"subscribe-third-ignored":      {"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
	"will-lost-with-session":       {"v5/MQTT-3.1.2-8"},
	"pings-wear-subscriptions-out": {"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1"},
	"sessions-mixed-up":            {"v311/MQTT-3.1.2-5", "v5/MQTT-4.5.0-1"},
	"puback-ignored":               {"v5/MQTT-4.5.0-1"},
	"property-length-twice":        {"v5/MQTT-4.5.0-1"}, // the message then exceeds the Maximum Packet Size
	"short-payload-cut":            {"v5/MQTT-4.5.0-1"},
	// The PUBLISH that it ignores may have changed a Topic Alias.
	"dollar-publish-unanswered": {"v5/3.3.2.3.4-alias-change"},
	// The other clients lose their connections, and with them their Sessions.
	"loss-in-flight-ends-others": {"v311/MQTT-4.1.0-2", "v5/MQTT-4.1.0-1"},
	// The undefined code takes the place of whichever was due.
	"unsuback-code-race": {"v5/3.11.3-unsuback-code-00", "v5/3.11.3-unsuback-code-11"},
	// The Session is lost in both versions, and a delayed will is published when it ends.
	"session-lost-on-drop": {"v311/MQTT-3.1.2-4", "v311/MQTT-3.2.2-2", "v311/3.1.2.4-session-without-content", "v5/MQTT-3.1.2-8"},
	"qos2-properties-lost": {"v5/3.3.1.3-retained-properties-kept", "v5/3.1.3.2-will-properties-forwarded"},
}

// violates tells whether a run may hold a statement against a defect.
func violates(d core.Defect, key string) bool {
	return slices.Contains(d.Breaks, key) || slices.Contains(alsoViolated[d.Name], key)
}

// isConsequence tells whether a check fails an undeclared statement as the direct result of a declared
// one, such as MQTT-4.5.0-1 for the message that a wrong match loses. Only the judge's broad statements
// can fail so, and only in the finding of their cause.
func isConsequence(d core.Defect, key string, c reports.Check) bool {
	return !violates(d, key) && violates(d, c.FollowsFrom) && slices.Contains(broadStatements, key)
}

var broadStatements = []string{
	"v311/MQTT-4.5.0-1", "v5/MQTT-4.5.0-1", "v5/4.8.2-one-member-gets-it", // a message is lost
	"v311/MQTT-3.3.2-3", "v5/MQTT-3.3.2-3", "v5/MQTT-3.8.3-3", "v5/MQTT-3.3.2-5", // or not due
	"v311/MQTT-3.8.4-6", "v5/MQTT-3.8.4-8", "v311/MQTT-3.3.5-1", "v5/MQTT-3.3.4-2", // its QoS
	"v311/MQTT-4.4.0-1", "v5/MQTT-4.4.0-1", "v311/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1", // its retransmission
	"v311/MQTT-4.6.0-6", "v5/MQTT-4.6.0-5", "v311/MQTT-3.3.1-3", "v5/MQTT-3.3.1-3", // its order and DUP
	"v311/MQTT-3.3.1-6", "v5/MQTT-3.3.1-9", "v5/MQTT-3.3.1-10", // its look-up as a retained message
	"v5/MQTT-3.3.2-17", "v5/MQTT-3.3.2-18",
	"v5/MQTT-3.3.4-3", "v5/MQTT-3.3.2-4", "v5/MQTT-3.3.2-6", "v5/MQTT-3.3.2-15", "v5/MQTT-3.3.2-16", "v5/MQTT-3.3.2-20", // its properties
}

// sureCheck names, for a defect that most checks meet only by chance, the one that always does.
var sureCheck = map[string]string{"retained-local-to-node": "/retained-for-every-connection"}

// incidental tells whether a kill is true but need not recur, and so stays out of the matrix.
func (tr trial) incidental(k kill) bool {
	return slices.Contains(alsoViolated[tr.defect.Name], k.statement) || !strings.HasSuffix(k.check, sureCheck[tr.defect.Name])
}

// certain tells whether a run has to catch all that the defect declares.
func certain(d core.Defect) bool { return d.Shows != core.Incident && d.Shows != core.Rare }

// add takes in the result of a run with the defect.
func (tr *trial) add(result reports.Result, err error) {
	if err != nil {
		tr.declined = true
		tr.errors = append(tr.errors, fmt.Sprintf("the run has no result: %v", err))
	}
	if tr.evidence == nil {
		tr.evidence = map[kill]string{}
	}
	tr.incidents = append(tr.incidents, incidents(result)...)
	tr.findings = max(tr.findings, len(slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool { return f.Confirmation == "intermittent" })))
	for _, st := range result.Statements {
		for _, c := range st.Checks {
			k := killOf(tr.defect.Name, st.ID, c)
			switch {
			case c.Elsewhere, tr.kills.has(k), intermittent(c), isConsequence(tr.defect, st.ID, c):
			case (late(c) || uncertain(c)) && !slices.Contains(tr.defect.Breaks, st.ID):
			case c.Verdict == reports.Error:
				tr.errors = append(tr.errors, fmt.Sprintf("%s: %s is an error: %s", st.ID, c.ID, c.Reason))
			case c.Verdict == reports.Fail, c.Verdict == reports.Warn:
				tr.kills = append(tr.kills, k)
				tr.evidence[k] = evidenceOf(c)
			}
		}
	}
}

// evidenceOf has the end of the trace too.
func evidenceOf(c reports.Check) string {
	const events = 25
	text := fmt.Sprintf("expected %.200s; observed %.200s; second run %q", cmp.Or(c.Expected, c.Reason), c.Observed, c.Confirmation)
	for _, e := range c.Trace[max(0, len(c.Trace)-events):] {
		text += fmt.Sprintf("\n\t%9.1f %-9s %s %s %.120s", e.Ms, e.Role, e.Client, e.Dir, e.Text)
	}
	return text
}

// catches tells whether a statement that the defect declares has the verdict of the
// defect's grade. The first statement of an ordinary defect has to fail; a version
// that leaves validation free may only warn of the others.
func (tr trial) catches(key string) bool {
	fails, warns := tr.kills.of(key, reports.Fail), tr.kills.of(key, reports.Warn)
	switch {
	case tr.defect.Shows == core.Warn:
		return warns && !fails
	case tr.defect.Shows != core.Hook && key == tr.defect.Breaks[0]:
		return fails
	}
	return fails || warns
}

// missing returns the declared statements that were not caught.
func (tr trial) missing() []string {
	if !certain(tr.defect) {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(tr.defect.Breaks), tr.catches)
}

// problems holds what was seen against what the defect declares.
func (tr trial) problems() []string {
	problems := slices.Clone(tr.errors)
	for _, key := range tr.missing() {
		problems = append(problems, fmt.Sprintf("missing: the checks of %s do not come out as declared", key))
	}
	problems = append(problems, tr.surplus()...)
	named := slices.ContainsFunc(tr.incidents, func(f reports.Finding) bool { return len(f.Checks) > 0 })
	switch {
	case causesIncident(tr.defect) && !named:
		problems = append(problems, "missing: no finding names a check after which the broker died or stalled")
	case !causesIncident(tr.defect) && !tr.defect.HarmsOthers && len(tr.incidents) > 0:
		problems = append(problems, "surplus: "+tr.incidents[0].Title)
	}
	return problems
}

// surplus names the kills of statements that the defect does not violate.
func (tr trial) surplus() (problems []string) {
	for _, k := range tr.kills {
		if !violates(tr.defect, k.statement) {
			problems = append(problems, fmt.Sprintf("surplus: %s is not declared, and %s is %s: %s", k.statement, k.where(), k.verdict, tr.evidence[k]))
		}
	}
	return problems
}

func TestWhatATrialCounts(t *testing.T) {
	const own, other = "v5/MQTT-3.12.4-1", "v5/MQTT-3.3.1-1"
	warning := func(key, confirmation string) reports.Result {
		r := resultOf(map[string]reports.Verdict{key: reports.Warn})
		r.Statements[0].Checks[0].Confirmation = confirmation
		return r
	}
	death := func(checks ...string) reports.Result {
		return reports.Result{Findings: []reports.Finding{{Title: "died", Severity: reports.Critical, Checks: checks}}}
	}
	for _, tc := range []struct {
		name, shows string
		result      reports.Result
		want        string
	}{
		{"an intermittent warning kills nothing", core.Warn, warning(own, "intermittent"), "missing"},
		{"a late one of the declared statement does", core.Warn, warning(own, "late"), ""},
		{"a late one of another accuses nobody", core.Rare, warning(other, "late"), ""},
		{"a confirmed one does", core.Rare, warning(other, "confirmed"), "surplus"},
		{"a death names its check", core.Incident, death(idOf(own)), ""},
		{"a death without a check is not enough", core.Incident, death(), "missing"},
		{"other defects cause no death", core.Rare, death(idOf(own)), "surplus"},
	} {
		tr := trial{defect: core.Defect{Name: "d", Breaks: []string{own}, Shows: tc.shows}}

		tr.add(tc.result, nil)

		if got, _, _ := strings.Cut(strings.Join(tr.problems(), ""), ":"); got != tc.want {
			t.Errorf("%s: problems %q, want %q", tc.name, tr.problems(), tc.want)
		}
	}
}

// idOf, checksOf and resultOf make up a suite with one check for each statement.
func idOf(key string) string { return key + "/check" }

func checksOf(keys ...string) (all []scheduler.Check) {
	for _, key := range keys {
		all = append(all, scheduler.Check{ID: idOf(key), Keys: []string{key}})
	}
	return all
}

func resultOf(verdicts map[string]reports.Verdict) (r reports.Result) {
	for key, v := range verdicts {
		r.Statements = append(r.Statements, reports.Statement{ID: key, Checks: []reports.Check{{ID: idOf(key), Verdict: v}}})
	}
	return r
}
