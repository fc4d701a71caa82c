package reports

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// ErrIncomplete is what [WriteBaseline] returns, wrapped, for a run that ended
// early or tested nothing.
var ErrIncomplete = errors.New("the run is incomplete")

// WriteBaseline writes the checks that failed or were inconclusive as a baseline
// for the next run. After an incomplete run it writes nothing and returns
// [ErrIncomplete]: such a baseline would lack the failures that were not reached.
// The exception is a run that a stall or a stop of routing has ended: the next one will
// end there too, and the checks that were not reached are listed as inconclusive.
// An entry has the reason that the baseline of the run gave for it.
func WriteBaseline(w io.Writer, r Result) error { return RewriteBaseline(w, r, strings.NewReader("")) }

// RewriteBaseline is [WriteBaseline] for a file that is replaced: each entry keeps the
// reason that old has for it, or for its whole statement. Lines of old that are no
// entries are ignored. Entries of other commands stay, so run, fuzz and soak can share a file.
// A campaign is a sample, so it also keeps all that the baseline which it was given has for it.
func RewriteBaseline(w io.Writer, r Result, old io.Reader) error {
	switch _, recurs := r.ending(); {
	case r.Campaign != nil && !r.Run.Interrupted && (!r.Run.Partial || r.has(Failure)):
	case !recurs && (r.Run.Partial || r.Run.Interrupted || r.Run.BrokerGone):
		return fmt.Errorf("%w (%s): write the baseline from a run that finishes", ErrIncomplete, r.whyPartial())
	case !r.tested():
		return fmt.Errorf("%w (nothing was tested): write the baseline from a run with checks that apply to the broker", ErrIncomplete)
	}
	former := entriesIn(old)
	reasons := map[[2]string]string{}
	for _, k := range former {
		if k.Reason != "" {
			reasons[[2]string{k.Statement, k.id()}] = k.Reason
		}
	}
	b := bufio.NewWriter(w)
	written := map[string]bool{}
	write := func(k Known) {
		line := k.String()
		if written[line] {
			return
		}
		written[line] = true
		k.Reason = cmp.Or(reasons[[2]string{k.Statement, k.Check}], reasons[[2]string{k.Statement, ""}], k.Reason)
		fmt.Fprintln(b, k.withReason())
	}
	fmt.Fprintf(b, "# Known failures of %s: with --baseline, mqttcheck fails only for others.\n", r.broker())
	if r.Campaign == nil {
		fmt.Fprintf(b, "# An entry is a verdict, a statement and a check id; without an id it covers the whole statement.\n")
	}
	fmt.Fprintf(b, "# A comment at the end of an entry is its reason, and --write-baseline keeps it.\n")
	if len(r.Run.Selectors) > 0 {
		fmt.Fprintf(b, "# Only of what was selected: %s\n", oneLine(strings.Join(r.Run.Selectors, " ")))
	}
	writeAll := func(heading string, list []Known) {
		for i, k := range list {
			if i == 0 {
				fmt.Fprintf(b, "\n# %s\n", heading)
			}
			write(k)
		}
	}
	for _, f := range r.Findings {
		writeAll(f.title(), r.linesOf(f))
	}
	for _, s := range r.Statements {
		heading := "\n# " + oneLine(s.Summary) + "\n"
		for _, c := range s.Checks {
			if !c.Elsewhere && (c.Verdict == Fail || c.Verdict == Inconclusive) {
				b.WriteString(heading)
				heading = ""
				write(Known{c.Verdict, oneLine(s.ID), oneLine(c.inBaseline()), c.KnownReason})
			}
		}
	}
	own := func(k Known) bool { return !k.ofCampaign() }
	if c := r.Campaign; c != nil {
		own = func(k Known) bool { return k.Statement == c.Kind }
		var suspected []Known
		for _, key := range c.Suspected {
			suspected = append(suspected, Known{Verdict: Fail, Statement: oneLine(c.Kind), Check: oneLine(key)})
		}
		writeAll("Seen and not confirmed: these entries accept nothing, but a rare finding of their rule is only a warning", suspected)
		writeAll("Not met by the last campaign", entriesIn(strings.NewReader(strings.Join(c.Unseen, "\n"))))
	}
	writeAll("Of other commands", slices.DeleteFunc(former, own))
	return b.Flush()
}

// linesOf returns the baseline that accepts a finding, unless its checks stand for it.
func (r Result) linesOf(f Finding) (list []Known) {
	if r.Campaign == nil || f.Severity != Failure {
		return f.lines()
	}
	for _, key := range f.Checks {
		list = append(list, Known{Fail, oneLine(r.Campaign.Kind), oneLine(key), f.KnownReason})
	}
	return list
}

// entriesIn returns the entries of a baseline that is about to be replaced. What cannot be
// read is left out: a typo must not cost the others.
func entriesIn(baseline io.Reader) (list []Known) {
	data, _ := readText(baseline, "baseline", maxBaselineBytes, "")
	for _, line := range entries(data) {
		if k, err := parseKnown(line); err == nil {
			list = append(list, k)
		}
	}
	return list
}

// entries yields the lines of a baseline that are not empty or a comment, with their numbers.
func entries(data []byte) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		number := 0
		for line := range strings.Lines(lineEnds.Replace(string(data))) {
			number++
			line = strings.TrimSpace(strings.TrimPrefix(line, byteOrderMark)) // files may have been joined
			if line != "" && line[0] != '#' && !yield(number, line) {
				return
			}
		}
	}
}

// ReadBaseline reads a baseline in UTF-8 or UTF-16, with any line ends. The error
// is one line that says what is wrong with the file.
func ReadBaseline(in io.Reader) ([]Known, error) {
	known, _, err := LoadBaseline(in, nil)
	return known, err
}

// LoadBaseline is [ReadBaseline] followed by [CheckBaseline], with the number of
// its line in each warning.
func LoadBaseline(in io.Reader, cites map[string][]string) (known []Known, warnings []string, err error) {
	const remedy = "write it again with --write-baseline"
	data, err := readText(in, "baseline", maxBaselineBytes, remedy)
	if err != nil {
		return nil, nil, err
	}
	if bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")) {
		return nil, nil, errors.New("reports: no baseline: mqttcheck report --write-baseline FILE makes one of a result.json")
	}
	if strings.Count(strings.TrimSuffix(lineEnds.Replace(string(data)), "\n"), "\n") >= maxBaselineLines {
		return nil, nil, fmt.Errorf("reports: the baseline has more than %d lines: %s", maxBaselineLines, remedy)
	}
	for number, line := range entries(data) {
		k, err := parseKnown(line)
		if err != nil {
			return nil, nil, fmt.Errorf("reports: line %d: %w", number, err)
		}
		known = append(known, k)
		if problem := k.problem(cites); problem != "" {
			warnings = append(warnings, fmt.Sprintf("line %d: %s", number, problem))
		}
	}
	return known, warnings, nil
}

// lineEnds makes every line end a line feed. CR CR LF is what comes of writing
// CRLF in text mode on Windows.
var lineEnds = strings.NewReplacer("\r\r\n", "\n", "\r\n", "\n", "\r", "\n")

// maxNameBytes is more than any name of a check takes.
const maxNameBytes = 1_000

func parseKnown(line string) (Known, error) {
	// Whatever lies beyond is a comment, or the line matches no check anyway.
	words := strings.Fields(clip(line, 4*maxNameBytes))
	verdict := Verdict(words[0])
	if len(words) < 2 || verdict != Fail && verdict != Inconclusive {
		return Known{}, fmt.Errorf("write fail or inconclusive, a statement and a check id, not %s", quote(line))
	}
	statement, _, commented := strings.Cut(words[1], "#")
	if _, ok := normative.Lookup(statement); !ok && !slices.Contains(acceptable, statement) && !slices.Contains(campaignKinds, statement) {
		return Known{}, fmt.Errorf("no statement is called %s: mqttcheck list shows them", quote(words[1]))
	}
	k, rest := Known{Verdict: verdict, Statement: statement}, strings.Join(words[2:], " ")
	switch {
	case commented:
		rest = strings.Join(words[1:], " ")[len(statement):]
	case slices.Contains(acceptable, statement) || k.ofCampaign():
		id, _, _ := strings.Cut(rest, "#")
		k.Check = strings.TrimSpace(id)
	default:
		k.Check = withoutComment(versionOf(statement), rest)
	}
	if k.ofCampaign() && k.Check == "" {
		return Known{}, fmt.Errorf("write the key of a finding after %s", k)
	}
	k.Reason = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(rest[len(k.Check):]), "#"))
	return k, nil
}

// withoutComment returns the check that the rest of a line names. An id has no
// "#", but a name may ("lets # find a message"), so the longest released name
// wins. Of any other name it is not known where it ends: it stays whole.
func withoutComment(version, rest string) string {
	first, _, _ := strings.Cut(rest, "#")
	if first = strings.TrimSpace(first); first == "" || strings.HasPrefix(first, version+"/") {
		return first
	}
	for end := len(rest); end > 0; end = strings.LastIndex(rest[:min(end, maxNameBytes)], "#") {
		name := strings.TrimSpace(rest[:end])
		if _, released := successor(version, name); released {
			return name
		}
	}
	return rest
}

// CheckBaseline returns a warning for each entry that names no check of the suite,
// or one that does not cite the statement. cites maps the id of every check to
// the keys of its statements; without it nothing can be told. A Known has no line
// number: for a file use [LoadBaseline].
func CheckBaseline(known []Known, cites map[string][]string) (warnings []string) {
	for _, k := range known {
		if problem := k.problem(cites); problem != "" {
			warnings = append(warnings, problem)
		}
	}
	return warnings
}

// harmToOthers are the statements that any check with a bystander can find violated.
var harmToOthers = []string{"v311/4.8-transient-error-others", "v5/4.13.1-other-sessions-unharmed"}

// problem says why the entry matches no check, or returns "".
func (k Known) problem(cites map[string][]string) string {
	const remedy = "correct or remove the line, or write the baseline again with --write-baseline"
	id := k.id()
	if cites == nil || k.ofCampaign() || id == "" || checkid.SumsUp(id) {
		return ""
	}
	if spec, ok := checkid.FamilySpec(id); ok && cites[spec] != nil {
		return "" // a scenario may violate any statement
	}
	keys, exists := cites[id]
	switch {
	case !exists:
		return fmt.Sprintf("%s has no check %q: %s", Visible(k.Statement), Visible(clip(k.Check, maxKeyBytes)), remedy)
	case !slices.Contains(slices.Concat(keys, acceptable, harmToOthers), k.Statement):
		return fmt.Sprintf("the check %s does not cite %s: %s", Visible(id), Visible(k.Statement), remedy)
	}
	return ""
}
