package reports

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// ErrIncomplete is what [WriteBaseline] returns, wrapped, for a run that was stopped or tested nothing.
var ErrIncomplete = errors.New("the run is incomplete")

// WriteBaseline writes the behaviour in a result as a baseline for later runs: the cases that pass, the faults of
// the others, the crashes, and the choices. An entry has the reason that the baseline of the run gave for it.
// It writes nothing and returns [ErrIncomplete] for a run that was interrupted, that --fail-fast has ended, or
// that tested nothing.
//
// Of a campaign, and of the result of an earlier release, it writes only the failures. That needs a run that
// finished, or that a stall or a stop of routing has ended.
func WriteBaseline(w io.Writer, r Result) error { return RewriteBaseline(w, r, strings.NewReader("")) }

// RewriteBaseline is [WriteBaseline] for a file that exists. It keeps the reasons, the comments, and what the
// file says of cases that the run did not have, so run, fuzz and soak can share a file. A line that is
// not a valid entry becomes a comment. A list of failures from an earlier release stays such a list
// if the run has selectors.
//
// A campaign is a sample: it removes nothing, and adds the entries that its own baseline had for it.
func RewriteBaseline(w io.Writer, r Result, old io.Reader) error {
	if err := r.checkComplete(); err != nil {
		return err
	}
	data, err := readText(old, "baseline", maxBaselineBytes, "remove it, or name another file")
	if err != nil {
		return err
	}
	if bytes.Count(data, []byte("\n")) > maxBaselineLines {
		return fmt.Errorf("reports: the baseline has more than %d lines: remove it, or name another file", maxBaselineLines)
	}
	lines := splitLines(data)
	if r.Recording == nil || r.coversOnlyPartOf(lines) {
		lines = r.listedFailures(lines)
	} else if lines, err = r.recordedBaseline(lines); err != nil {
		return err
	}
	lineEnd := "\n"
	if bytes.Contains(data, []byte("\r\n")) {
		lineEnd = "\r\n"
	}
	_, err = io.WriteString(w, strings.Join(lines, lineEnd)+lineEnd)
	return err
}

// checkComplete returns an error if the result is too incomplete for a baseline.
func (r Result) checkComplete() error {
	_, endRecurs := r.ending()
	stopped := r.Run.Interrupted || strings.HasPrefix(r.Run.PartialReason, failFastFlag)
	switch {
	case r.Campaign != nil && !r.Run.Interrupted && (!r.Run.Partial || r.has(Failure)):
	case stopped, r.Recording == nil && !endRecurs && (r.Run.Partial || r.Run.BrokerGone):
		return fmt.Errorf("%w (%s): write the baseline from a run that finishes", ErrIncomplete, r.whyPartial())
	case !r.tested():
		return fmt.Errorf("%w (nothing was tested): write the baseline from a run with checks that apply to the %s",
			ErrIncomplete, r.subject().Noun())
	}
	return nil
}

// listedFailures returns the lines of a baseline with the failures of a result that has no recording.
func (r Result) listedFailures(old []string) (lines []string) {
	file := parseBaselineText(old)
	if len(file) == 0 {
		file = parseBaselineText(splitLines([]byte(r.baselineHeader())))
	}
	file = file.without(evidenceOf(r).fixed)
	for _, g := range r.baselineGroups() {
		file = file.with(g)
	}
	for _, l := range file {
		lines = append(lines, l.text)
	}
	return lines
}

func (r Result) baselineHeader() string {
	header := "# Known failures of " + r.programName() + ": with --baseline, mqttcheck fails only for others.\n"
	if r.Campaign == nil {
		hasCause := r.subject().either("if the judge found the fault", "if that id sums up all checks")
		header += "# An entry is a verdict, a statement, \"only\", a check id and, " + hasCause + ", its cause.\n" +
			"# A verdict and a statement alone cover the whole statement.\n"
	}
	return header + "# A comment at the end of an entry is its reason, and --write-baseline keeps it.\n"
}

// entryGroup is entries that belong under one comment.
type entryGroup struct {
	heading string
	entries []Known
}

// baselineGroups returns the entries that accept the result.
func (r Result) baselineGroups() (groups []entryGroup) {
	for _, f := range r.Findings {
		groups = append(groups, entryGroup{f.title(), r.entriesOf(f)})
	}
	for _, s := range r.Statements {
		g := entryGroup{heading: oneLine(s.Summary)}
		for _, c := range s.Checks {
			// The entry of its origin accepts a consequence. One for all histories would accept other faults too.
			consequence := c.Verdict == Fail && c.FollowsFrom != "" && checkid.SumsUp(c.ID) && !r.subject().IsClient()
			if !c.Elsewhere && !consequence && (c.Verdict == Fail || c.Verdict == Inconclusive) {
				g.entries = append(g.entries, r.entryFor(s, c))
			}
		}
		groups = append(groups, g)
	}
	if c := r.Campaign; c != nil {
		suspected := entryGroup{heading: "Seen and not confirmed: these entries accept nothing, but a rare finding of their rule is only a warning"}
		for _, key := range c.Suspected {
			suspected.entries = append(suspected.entries, Known{Verdict: Fail, Statement: oneLine(c.Kind), Check: oneLine(key)})
		}
		unseen := entryGroup{heading: "Not met by the last campaign"}
		unseen.entries = parseBaselineText(splitLines([]byte(strings.Join(c.Unseen, "\n")))).entries()
		groups = append(groups, suspected, unseen)
	}
	return groups
}

// entryFor returns the entry that accepts a check. It is exact, except for a result from before there
// were depths and scenarios: today's suite shows the same faults in checks that such a result lacks.
func (r Result) entryFor(s Statement, c Check) Known {
	beforeDepths := r.Run.Depth == "" && !r.subject().IsClient()
	if beforeDepths || c.ID == "" {
		return Known{Verdict: c.Verdict, Statement: oneLine(s.ID), Check: oneLine(c.inBaseline()), Reason: c.KnownReason}
	}
	return exactEntry(s.ID, c)
}

// entriesOf returns the baseline that accepts a finding, unless its checks stand for it.
func (r Result) entriesOf(f Finding) (list []Known) {
	if r.Campaign == nil || f.Severity != Failure {
		return f.lines()
	}
	for _, key := range f.Checks {
		list = append(list, Known{Verdict: Fail, Statement: oneLine(r.Campaign.Kind), Check: oneLine(key), Reason: f.KnownReason})
	}
	return list
}

// baselineText is a baseline that is being edited.
type baselineText []baselineLine

// baselineLine is a line as the user wrote it, and its entry if it has one.
type baselineLine struct {
	text string
	Known
}

func (l baselineLine) isEntry() bool { return l.Statement != "" }

func (l baselineLine) isBlank() bool { return strings.TrimSpace(l.text) == "" }

// selectionNote begins a comment of earlier releases, which is false once entries are added.
const selectionNote = "# Only of what was selected: "

func parseBaselineText(lines []string) (file baselineText) {
	recorded := gate.IsRecorded(lines)
	for _, text := range lines {
		l := baselineLine{text: text}
		trimmed := strings.TrimSpace(l.text)
		if strings.HasPrefix(trimmed, selectionNote) {
			continue
		}
		if trimmed != "" && trimmed[0] != '#' && !(recorded && gate.IsLine(trimmed)) {
			var err error
			if l.Known, err = parseKnown(trimmed); err != nil {
				l.text = "# not a valid entry: " + trimmed
			}
		}
		file = append(file, l)
	}
	return file.trimmed()
}

func (file baselineText) entries() (list []Known) {
	for _, l := range file {
		if l.isEntry() {
			list = append(list, l.Known)
		}
	}
	return list
}

// trimmed returns the file without blank lines at its end.
func (file baselineText) trimmed() baselineText {
	for len(file) > 0 && file[len(file)-1].isBlank() {
		file = file[:len(file)-1]
	}
	return file
}

// without returns the file without the fixed entries. The summary of a statement goes with the
// last entry below it.
func (file baselineText) without(fixed func(Known) bool) (kept baselineText) {
	for i, l := range file {
		if !l.isEntry() || !fixed(l.Known) {
			kept = append(kept, l)
			continue
		}
		s, isStatement := normative.Lookup(l.Statement)
		endsGroup := i+1 == len(file) || file[i+1].isBlank()
		if last := len(kept) - 1; isStatement && endsGroup && last >= 0 && kept[last].text == "# "+oneLine(s.Summary) {
			kept = kept[:last].trimmed()
		}
	}
	return kept.trimmed()
}

// with returns the file with the entries that it does not accept yet. They follow those of the
// same statement, or else go to the end, under their heading.
func (file baselineText) with(g entryGroup) baselineText {
	headed := false
	for _, k := range g.entries {
		if file.accept(k) {
			continue
		}
		at := len(file)
		for at > 0 && file[at-1].Statement != k.Statement {
			at--
		}
		if _, isStatement := normative.Lookup(k.Statement); !isStatement || at == 0 {
			if !headed {
				file, headed = append(file, baselineLine{}, baselineLine{text: "# " + g.heading}), true
			}
			at = len(file)
		}
		file = slices.Insert(file, at, baselineLine{k.withReason(), k})
	}
	return file
}

// accept tells whether the file has a line for an entry. It updates the line of the same check:
// that gets the check's id in place of a former name, the graver verdict, and a missing reason.
// A broad line stays broad.
func (file baselineText) accept(k Known) bool {
	broad := Known{Verdict: k.Verdict, Statement: k.Statement, Check: k.Check, Reason: k.Reason}
	if k.Exact {
		broad.Check = Check{ID: k.Check}.inBaseline()
	}
	covered := false
	for i, l := range file {
		updated := k
		if !l.Exact {
			updated = broad
		}
		switch {
		case l.Statement != k.Statement:
		case (l.id() == updated.Check || l.Check == updated.Check) && l.Cause == updated.Cause:
			if updated.Reason = cmp.Or(l.Reason, k.Reason); l.Verdict == Fail {
				updated.Verdict = Fail
			}
			if updated != l.Known {
				file[i] = baselineLine{updated.withReason(), updated}
			}
			return true
		case l.id() == "" && l.expects(k.Verdict):
			covered = true
		case l.Exact && strings.HasSuffix(l.Check, anyScenario) && k.Verdict == Fail && l.acceptsExactly(k):
			covered = true
		}
	}
	return covered
}
