package reports

import (
	"fmt"
	"strings"
	"time"
)

// headline is the verdict of a run, in the same words in every format. Head, a colon
// and Detail make one sentence. Its texts are visible.
type headline struct {
	Mood   string // "good", "bad" or "open"
	Head   string // "Not conformant"
	Detail string // "the broker violates 4 of 63 tested statements (2 findings)."
	Rest   string // further sentences: the statements by verdict, and what was not tested
}

// verdict returns the verdict whose sign and colour the headline is shown with.
func (h headline) verdict() Verdict {
	return map[string]Verdict{"good": Pass, "bad": Fail, "open": Inconclusive}[h.Mood]
}

func (r Result) headline() headline {
	if r.Campaign != nil {
		return r.campaignHeadline()
	}
	h := r.outcomeInWords()
	all := r.Summary.ByVerdict
	clauses := []string{h.Detail}
	if all.Fail > 0 && r.has(Critical) {
		clauses = append(clauses, "it died during the run")
	}
	if _, refused := r.offered(); refused != "" && !r.neverConnected() {
		clauses = append(clauses, "it does not offer "+refused)
	}
	if r.isQuick() && r.Summary.Checks > 0 {
		clauses = append(clauses, "this was a quick run, so a statement that passed may still fail a default run")
	}
	if r.Run.Partial {
		clauses = append(clauses, "the run ended early ("+r.whyPartial()+")")
	}
	if n := r.Run.Scenarios.Unplayed; n > 0 {
		clauses = append(clauses, plural(n, "scenario was", "scenarios were")+" not played")
	}
	var counts []string
	if all.Warn > 0 {
		counts = append(counts, fmt.Sprintf("%d with warnings", all.Warn))
	} else if h.Mood == "good" {
		counts = append(counts, "no warnings")
	}
	if n := all.undecided(); n > 0 {
		counts = append(counts, fmt.Sprintf("%d undecided", n))
	}
	if n := all.notTested(); n > 0 {
		counts = append(counts, fmt.Sprintf("%d not tested", n))
	}
	if len(counts) > 0 {
		clauses = append(clauses, strings.Join(counts, ", "))
	}
	h.Detail, h.Rest = strings.Join(clauses, "; ")+".", r.coverage()
	return h
}

func (r Result) isQuick() bool { return r.Run.Depth == "quick" }

// outcomeInWords returns the headline with the first clause of its Detail.
func (r Result) outcomeInWords() headline {
	all := r.Summary.ByVerdict
	tested := plural(all.tested(), "tested statement", "tested statements")
	none := "no violation in " + tested
	switch {
	case all.Fail > 0:
		detail := fmt.Sprintf("the %s violates %d of %s%s", r.subject().Noun(), all.Fail, tested, r.failuresInWords())
		return headline{Mood: "bad", Head: "Not conformant", Detail: detail}
	case r.neverConnected():
		return headline{Mood: "bad", Head: "Nothing was tested", Detail: r.subject().gone()}
	case r.subject().IsClient() && r.Run.BrokerGone:
		return headline{Mood: "bad", Head: "The client stopped connecting", Detail: "otherwise " + none}
	case r.Run.PartialReason == notRestarted && !r.has(Critical) && !r.has(Failure): // a hook may be to blame
		return headline{Mood: "bad", Head: "Partial run", Detail: none}
	case r.Run.BrokerGone && r.Summary.Checks+len(r.Findings) == 0:
		return headline{Mood: "bad", Head: "Nothing was tested", Detail: "no check ran"}
	case r.has(Critical) || r.Run.BrokerGone && !r.has(Failure):
		return headline{Mood: "bad", Head: "The broker died", Detail: "otherwise " + none}
	case r.has(Failure) && r.subject().IsClient():
		return headline{Mood: "bad", Head: "The client failed", Detail: "it stopped working" + r.failuresInWords() + ", with " + none}
	case r.has(Failure):
		return headline{Mood: "bad", Head: "The broker failed", Detail: "it stopped serving or was late" + r.failuresInWords() + ", with " + none}
	case r.Summary.Checks == 0:
		return headline{Mood: "open", Head: "Nothing was tested", Detail: "no check ran"}
	case r.Run.Partial:
		return headline{Mood: "open", Head: "Partial run", Detail: none}
	case r.exitCode(false) == exitNothing:
		return headline{Mood: "open", Head: "Nothing was tested", Detail: "every check was skipped"}
	case r.gate() == nil && r.ExitCode() == exitNothing:
		return headline{Mood: "open", Head: "Nothing was tested", Detail: "every check was skipped or inconclusive"}
	case r.exitCode(false) != 0:
		return headline{Mood: "open", Head: "Undecided", Detail: none}
	case !r.judged():
		return headline{Mood: "good", Head: "No violation", Detail: "the checks found only missing optional features or implementation-defined behaviour"}
	case len(r.Run.Selectors) > 0:
		return headline{Mood: "good", Head: "No violation", Detail: "the selected checks cover " + plural(all.tested(), "statement", "statements")}
	case r.Run.Safe && all.Pass > 0:
		return headline{Mood: "good", Head: "No violation", Detail: "the safe checks cover " + plural(all.tested(), "statement", "statements")}
	case r.Run.Scenarios.Unplayed > 0:
		return headline{Mood: "open", Head: "Incomplete run", Detail: none}
	case all.Pass == 0:
		return headline{Mood: "open", Head: "Nothing was decided", Detail: "no statement passed and none failed"}
	}
	offered, _ := r.offered()
	return headline{Mood: "good", Head: "Conformant", Detail: none + " of " + offered}
}

// neverConnected tells whether a client gave the run nothing to test.
func (r Result) neverConnected() bool {
	return r.subject().IsClient() && r.Run.BrokerGone && !r.tested()
}

// offered names the versions that were asked for: those that the broker offers, and the others.
func (r Result) offered() (offered, refused string) {
	names := map[bool][]string{}
	for _, v := range r.Run.Versions[:min(len(r.Run.Versions), 2)] {
		accepted, tried := r.Broker.Offered[v]
		names[accepted || !tried] = append(names[accepted || !tried], VersionName(clip(v, 20)))
	}
	return strings.Join(names[true], " and "), strings.Join(names[false], " and ")
}

// failuresInWords counts the findings that are failures: " (3 findings: 1 new, 2 known)".
func (r Result) failuresInWords() string {
	failures, known, _ := r.triage()
	count := plural(len(failures)+len(known), "finding", "findings")
	if r.Baseline != nil {
		count += fmt.Sprintf(": %d new, %d known", len(failures), len(known))
	}
	return " (" + count + ")"
}

// coverage counts the statements, and says which scenarios and checks have no verdict.
func (r Result) coverage() string {
	sentences := []string{r.Summary.ByVerdict.inWords(r.subject())}
	if r.Run.Scenarios.Unplayed > 0 && !r.Run.Partial {
		sentences = append(sentences, "The broker was too full or too slow for the scenarios that were not played.")
	}
	if n := r.Run.Scenarios.Skipped; n > 0 {
		sentences = append(sentences, plural(n, "scenario was", "scenarios were")+" skipped.")
	}
	if restraint := r.restraint(); restraint != "" {
		sentences = append(sentences, restraint)
	}
	if n := r.Summary.Blocked; n > 0 {
		sentences = append(sentences, plural(n, "check was", "checks were")+" inconclusive where others decided the statement.")
	}
	return strings.Join(sentences, " ")
}

// whyPartial says in one line why the run ended early.
func (r Result) whyPartial() string {
	switch {
	case r.Run.PartialReason != "":
		reason, _ := r.splitPartialReason()
		return oneLine(clip(reason, 500))
	case r.Run.Interrupted:
		return "interrupted"
	case r.Run.BrokerGone:
		return r.subject().gone()
	}
	return "no reason was recorded"
}

// splitPartialReason separates the reason of an early end from the last output of a client, which follows
// its first line.
func (r Result) splitPartialReason() (reason, output string) {
	if !r.subject().IsClient() {
		return r.Run.PartialReason, ""
	}
	reason, output, _ = strings.Cut(r.Run.PartialReason, "\n")
	return strings.TrimSuffix(reason, ":"), output
}

// lastOutputHeading stands above the text of [Result.lastOutput].
const lastOutputHeading = "Why the run ended early"

// lastOutput returns the whole reason of an early end as visible lines, if it has the output of a client.
func (r Result) lastOutput() string {
	if _, output := r.splitPartialReason(); strings.TrimSpace(output) == "" {
		return ""
	}
	return sentence(r.Run.PartialReason)
}

// versions returns the names of the versions that were asked for.
func (r Result) versions(between string) string {
	names := make([]string, len(r.Run.Versions))
	for i, v := range r.Run.Versions {
		names[i] = VersionName(v)
	}
	return clip(strings.Join(names, between), maxKeyBytes)
}

// footer is how much was done in what time.
func (r Result) footer() string {
	done := plural(r.Summary.Checks, "check", "checks")
	if n := r.Run.Scenarios.Played; n > 0 {
		done += " and " + plural(n, "generated scenario", "generated scenarios")
	}
	if r.Campaign != nil {
		done = oneLine(clip(r.Campaign.Done, maxTitle))
	}
	return done + " in " + duration(r.Run.DurationMs)
}

// programName is the name of the program under test, or the address of a broker. No name hides that it
// was the embedded one.
func (r Result) programName() string {
	var name string
	embedded := r.subject().Embedded()
	if r.Broker.Name != "" {
		name = clip(strings.TrimSpace(oneLine(r.Broker.Name+" "+r.Broker.Version)), 80)
	}
	switch {
	case r.Target.Embedded && (name == "" || r.subject().IsClient() && name == "reference client"):
		return embedded
	case r.Target.Embedded:
		return name + " (" + embedded + ")"
	case name != "":
		return name
	case r.subject().IsClient(): // the address is that of mqttcheck
		return "the client"
	case r.Target.URL != "" && r.Broker.Version != "":
		return Visible(clip(MaskURL(r.Target.URL), maxKeyBytes)) + " " + clip(oneLine(r.Broker.Version), 40)
	case r.Target.URL != "":
		return Visible(clip(MaskURL(r.Target.URL), maxKeyBytes))
	}
	return "broker"
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

// duration returns milliseconds as people read them.
func duration(ms float64) string {
	switch {
	case ms >= 60_000:
		return (time.Duration(ms) * time.Millisecond).Round(time.Second).String()
	case ms >= 1000:
		return fmt.Sprintf("%.1f s", ms/1000)
	case ms >= 10 || ms == 0:
		return fmt.Sprintf("%.0f ms", ms)
	}
	return fmt.Sprintf("%.1f ms", ms)
}

// notRestarted is the reason for a run whose broker did not come back from a planned restart.
const notRestarted = "the broker could not be restarted"

// The reason for an early end names the flag that has caused it.
const (
	failFastFlag = "--fail-fast"
	maxTimeFlag  = "--max-time"
)
