package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/findings"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Finding is one fault of the broker, with all statements and checks that show it.
type Finding struct {
	// ID is unique in a result, and the same in every run that shows the fault in the same checks.
	ID string `json:"id"`
	// Kind is "violation", an incident ("died", "stalled", "stopped-routing"), "late-resume" or "late-qos0".
	// A client can have "client-crashed", "client-exited", "client-hung" and "client-flooded".
	// A campaign has "defect" for what violates no statement, such as a crash or a leak.
	Kind string `json:"kind"`
	// Title says what the broker did.
	Title string `json:"title"`
	// Severity is "critical", "failure" or "warning".
	Severity Severity `json:"severity"`
	// Category is the kind of harm: "crash", "loss", "wrong-delivery",
	// "wrong-response", "missing-validation" or "timing".
	Category Category `json:"category"`
	// Peer is "conforming" if clients that keep to the protocol can meet the fault, and "violating" if a client has to
	// violate the protocol first. In the result of a client it describes the server. It is absent without an exchange.
	Peer Peer `json:"peer,omitempty"`
	// Guarantees are the ids of the guarantees that it breaks, such as "qos1". A campaign has none.
	Guarantees []string `json:"guarantees,omitempty"`
	// Expected is what the specification asks for in the trace.
	Expected string `json:"expected,omitempty"`
	// Observed is what the broker did instead.
	Observed string `json:"observed,omitempty"`
	// Hint says where brokers usually go wrong, if the cause is a known one.
	Hint string `json:"hint,omitempty"`
	// Statements are those that it violates, first that of the trace. An incident only
	// concerns its statements, and changes no verdict.
	Statements []string `json:"statements"`
	// Links has the address in the OASIS text of the section of each statement.
	Links map[string]string `json:"links,omitempty"`
	// Checks are the ids of those that show it, first that of the trace. Of an incident
	// they are those that caused it, or else the suspects. Of a campaign they
	// are its keys in a baseline.
	Checks []string `json:"checks"`
	// Command runs only the first of the checks again.
	Command string `json:"command,omitempty"`
	// Confirmation is that of the first check.
	Confirmation string `json:"confirmation,omitempty"`
	// Site tells crashes and stalls apart in a baseline: a function, a source file, a message or an exit status.
	Site string `json:"site,omitempty"`
	// EndedRun tells that the run could not go on.
	EndedRun bool `json:"endedRun,omitempty"`
	// Known tells that the baseline accepts all its failures.
	Known bool `json:"known,omitempty"`
	// KnownReason is the reason that the baseline gives.
	KnownReason string `json:"knownReason,omitempty"`
	// Trace is the smallest trace that shows it.
	Trace []Event `json:"trace,omitempty"`
	// Reduced tells that the trace was reduced by experiments on the broker.
	Reduced bool `json:"reduced,omitempty"`
	// NotReduced says why an attempt to reduce the trace failed.
	NotReduced string `json:"notReduced,omitempty"`
	// Control is a change to the reduced exchange after which the broker behaves correctly.
	Control string `json:"control,omitempty"`
	// Script is the reduced exchange as a whole .mqr file, for mqttcheck replay.
	Script string `json:"script,omitempty"`
	// Transport is the scheme of the listener on which the trace was recorded, if that is not the scheme of the target.
	Transport string `json:"transport,omitempty"`
	// Facts are further details, such as how often the fault recurs, or the nodes of a cluster.
	Facts []Fact `json:"facts,omitempty"`
	// Output is what the broker wrote about it, such as a stack.
	Output string `json:"output,omitempty"`
}

// Violation is the kind of a finding that sums up failed checks and warnings.
const Violation = "violation"

// Category is what kind of harm a finding does.
type Category string

// categories are all of them, the most harmful first.
var categories = []Category{crash, loss, wrongDelivery, wrongResponse, missingValidation, timing}

const (
	crash             = Category(findings.Crash)
	loss              = Category(findings.Loss)
	wrongDelivery     = Category(findings.WrongDelivery)
	wrongResponse     = Category(findings.WrongResponse)
	missingValidation = Category(findings.MissingValidation)
	timing            = Category(findings.Timing)
)

// words returns the category as a report shows it.
func (c Category) words() string { return Visible(strings.ReplaceAll(clip(string(c), 30), "-", " ")) }

// statement returns the key of the statement that the trace is about, or "".
func (f Finding) statement() string {
	if len(f.Statements) == 0 {
		return ""
	}
	return f.Statements[0]
}

// findingKey tells findings apart, also in a file whose ids are not unique.
type findingKey struct{ id, title string }

func (f Finding) key() findingKey { return findingKey{f.ID, f.Title} }

// incidents returns the findings that no verdict of a statement accounts for.
func (r Result) incidents() []Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f Finding) bool { return f.Kind == Violation })
}

// addViolations adds the findings that sum up the checks, and completes and orders all.
func (r *Result) addViolations() {
	if r.Campaign == nil {
		r.Findings = append(r.incidents(), r.violations()...)
		r.orderFindings()
		r.nameNodes()
	}
}

// orderFindings gives the findings their ids, commands and links, and orders them.
func (r *Result) orderFindings() {
	again, taken := r.rerun(), map[string]int{}
	for i := range r.Findings {
		f := &r.Findings[i]
		f.ID = cmp.Or(f.ID, f.Kind)
		if taken[f.ID]++; taken[f.ID] > 1 {
			f.ID += fmt.Sprintf("-%d", taken[f.ID])
		}
		selectors := slices.DeleteFunc(slices.Concat(f.Checks, f.Statements), isTrial)
		hasCulprit := len(f.Checks) == 1 || len(f.Checks) > 1 && len(f.Statements)+len(f.Trace) > 0
		if r.Campaign == nil && len(selectors) > 0 && (hasCulprit || f.Kind == Violation) {
			f.Command = again.Of(clip(selectors[0], maxKeyBytes))
		}
		f.Links = map[string]string{}
		for _, key := range f.Statements {
			if link := specLink(key); link != "" {
				f.Links[key] = link
			}
		}
	}
	r.rankFindings()
}

// Severity is how much a finding weighs.
type Severity string

// The severities of findings, the most serious first.
const (
	Critical Severity = "critical" // the broker died: exit code 3, unless a recorded baseline has the crash
	Failure  Severity = "failure"  // exit code 1, unless the baseline has it
	Warning  Severity = "warning"
)

var severities = []Severity{Critical, Failure, Warning}

// The kinds of the findings that the profile has measured a delay.
const (
	lateResume = "late-resume"
	lateQoS0   = "late-qos0"
)

// acceptable are the kinds of findings that a baseline may have.
var acceptable = []string{string(Stalled), string(StoppedRouting), lateResume, lateQoS0}

// verdict returns the verdict whose sign and colour a finding is shown with.
func (f Finding) verdict() Verdict {
	if f.Severity == Critical || f.Severity == Failure {
		return Fail
	}
	return Warn
}

// incidentFindings returns the findings of a run that are no violations.
func incidentFindings(info RunInfo, attempts []record.Attempt) []Finding {
	var list []Finding
	for _, group := range bySite(info.Incidents) {
		list = append(list, siteFinding(group, attempts))
	}
	for _, delay := range []struct {
		ms                     float64
		kind, title, statement string
	}{
		{info.Broker.ResumeDelayMs, lateResume, "A resumed Session delivers its queued messages", "MQTT-4.4.0-1"},
		{info.Broker.QoS0DelayMs, lateQoS0, "A message at QoS 0 is delivered", "MQTT-4.5.0-1"},
	} {
		if delay.ms <= 0 {
			continue
		}
		f := Finding{
			Kind: delay.kind, Category: timing, Severity: Warning, Checks: []string{},
			Title:    delay.title + " only after " + duration(delay.ms),
			Observed: "The specification sets no time for this, so the checks waited that much longer.",
		}
		if info.Strict {
			f.Severity = Failure
		}
		for _, version := range info.Versions {
			if _, missing := info.NotOffered[version]; !missing {
				f.Statements = append(f.Statements, version+"/"+delay.statement)
			}
		}
		list = append(list, f)
	}
	return list
}

// has tells whether some finding has the severity.
func (r Result) has(severity Severity) bool {
	return slices.ContainsFunc(r.Findings, func(f Finding) bool { return f.Severity == severity })
}

// ending returns the finding that has ended the run, if a baseline can accept it.
func (r Result) ending() (Finding, bool) {
	for _, f := range r.Findings {
		if f.EndedRun && len(f.lines()) > 0 && !r.Run.Interrupted {
			return f, true
		}
	}
	return Finding{}, false
}

// lines returns the baseline that accepts the finding: none for a death or a warning.
func (f Finding) lines() []Known {
	if f.Severity != Failure || !isAcceptable(f.Kind) {
		return nil
	}
	if len(f.Checks) == 0 {
		return []Known{{Verdict: Fail, Statement: f.Kind, Reason: f.KnownReason}}
	}
	var list []Known
	for _, id := range f.Checks {
		list = append(list, Known{Verdict: Fail, Statement: f.Kind, Check: oneLine(id), Reason: f.KnownReason})
	}
	return list
}
