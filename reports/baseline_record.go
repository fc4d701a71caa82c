package reports

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// recordedBaseline returns the lines of a baseline that has the behaviour of the run, given those of the old file.
func (r Result) recordedBaseline(old []string) ([]string, error) {
	if !gate.IsRecorded(old) {
		old = withoutReleasedComments(old)
	}
	before, invalid := gate.Parse(old)
	for _, line := range invalid { // any other becomes a comment
		if errors.Is(line.Err, gate.ErrLaterRelease) {
			return nil, fmt.Errorf("reports: %w", line.Err)
		}
	}
	rest := parseBaselineText(before.Rest)
	sources := []Result{r}
	if len(rest) > 0 {
		sources = append(sources, r.WithBaseline("old", rest.entries()))
	}
	b := gate.Record(before, r.behaviour(), describeEntries(sources))
	r.pruneReleased(b, rest)
	if r.Broker.Name != "" || r.Target.Embedded { // an address may have another port each time
		b.Subject = r.programName()
	}
	return b.Lines(), nil
}

// coversOnlyPartOf tells whether a file is a list of failures from an earlier release, of which the run has tested
// only a part. Such a list fails every new failure, so converting it would stop guarding the rest.
func (r Result) coversOnlyPartOf(lines []string) bool {
	selective := r.Run.Safe || len(r.Run.Selectors) > 0
	return !gate.IsRecorded(lines) && slices.ContainsFunc(parseBaselineText(lines).entries(), func(k Known) bool {
		otherVersion := strings.Contains(k.Statement, "/") && !slices.Contains(r.Run.Versions, versionOf(k.Statement))
		return !k.ofCampaign() && (selective || otherVersion)
	})
}

// describeEntries takes the title of an entry from the first result, and the reason from any. Each reason is
// written once under a title.
func describeEntries(results []Result) gate.Describe {
	index := results[0].findingIndex()
	reasons := map[string][]string{} // by case and by family
	for _, r := range results {
		for _, s := range r.Statements {
			for _, c := range s.Checks {
				ofUser := c.KnownReason != "" && c.KnownReason != gateReasons[gate.Flaky] && c.KnownReason != gateReasons[gate.Unknown]
				if id := cmp.Or(c.SeenIn, c.ID); ofUser && c.Verdict == Fail {
					reasons[id] = append(reasons[id], c.KnownReason)
				}
			}
		}
		for _, f := range r.Findings {
			if c, crashed := f.crash(); crashed && f.KnownReason != "" {
				reasons[c.Kind+" "+c.Site] = append(reasons[c.Kind+" "+c.Site], f.KnownReason)
			}
		}
	}
	written := map[[2]string]bool{}
	return func(e gate.Entry) (title, reason string) {
		key := e.Case
		if e.Kind == gate.KnownCrash {
			key = e.Crash.Kind + " " + e.Crash.Site
		}
		title = results[0].entryTitle(index, e)
		var fresh []string
		for _, reason := range reasons[key] {
			if !written[[2]string{title, reason}] {
				written[[2]string{title, reason}] = true
				fresh = append(fresh, oneLine(reason))
			}
		}
		return title, strings.Join(fresh, "; ")
	}
}

func (r Result) entryTitle(index findingIndex, e gate.Entry) string {
	if e.Kind == gate.KnownCrash {
		for _, f := range r.Findings {
			if c, _ := f.crash(); c.Kind == e.Crash.Kind && c.Site == e.Crash.Site {
				return f.title()
			}
		}
	}
	if f, found := index.of(e.Case, e.Fault); found {
		return f.title()
	}
	// A failed check may stand for the violations of its statement that the judge has found in other checks.
	sameStatement := func(f Finding) bool { return f.Kind == Violation && slices.Contains(f.Statements, e.Fault.Statement) }
	if i := slices.IndexFunc(r.Findings, sameStatement); i >= 0 && !slices.ContainsFunc(r.Findings[i+1:], sameStatement) {
		return r.Findings[i].title()
	}
	if s, known := normative.Lookup(e.Fault.Statement); known {
		return "Violations of " + s.Key + ": " + oneLine(s.Summary)
	}
	return "Violations of the rule " + e.Fault.Rule
}

// pruneReleased removes the entries of earlier releases that the recorded behaviour replaces. An entry stays if
// its reason would be lost, or if it accepts a whole statement.
func (r Result) pruneReleased(b *gate.Baseline, rest baselineText) {
	tested := evidenceOf(r)
	replaced := func(k Known) bool {
		reasonKept := k.Reason == "" || slices.ContainsFunc(b.Entries, func(e gate.Entry) bool {
			return strings.Contains(e.Reason, oneLine(k.Reason))
		})
		return !k.ofCampaign() && !k.acceptsStatement() && reasonKept
	}
	b.Rest = nil
	var comments []string
	for _, l := range rest {
		switch {
		case !l.isEntry():
			comments = append(comments, l.text)
			continue
		case tested.fixed(l.Known) || replaced(l.Known):
			b.Comments = append(b.Comments, comments...)
		default:
			b.Rest = append(slices.Concat(b.Rest, comments), l.text)
		}
		comments = nil
	}
	b.Comments = append(b.Comments, comments...)
}

// withoutReleasedComments returns the lines of an earlier release's baseline without the comments that
// mqttcheck has written there.
func withoutReleasedComments(lines []string) (kept []string) {
	ours := map[string]bool{}
	for _, s := range normative.All() {
		ours["# "+oneLine(s.Summary)] = true
	}
	beginnings := []string{
		"# Known failures of ", "# An entry is a verdict", "# A verdict and a statement alone", "# A comment at the end of an entry",
	}
	for _, line := range lines {
		line = strings.TrimSpace(line)
		switch {
		case ours[line] || slices.ContainsFunc(beginnings, func(b string) bool { return strings.HasPrefix(line, b) }):
		case strings.HasPrefix(line, "##"): // a recorded baseline would take it for a title
			kept = append(kept, "# "+line)
		default:
			kept = append(kept, line)
		}
	}
	return kept
}
