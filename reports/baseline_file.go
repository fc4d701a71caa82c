package reports

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// entries yields the lines of a baseline that are not empty or a comment, with their numbers.
func entries(data []byte) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for i, line := range splitLines(data) {
			line = strings.TrimSpace(line)
			if line != "" && line[0] != '#' && !yield(i+1, line) {
				return
			}
		}
	}
}

// splitLines returns the lines of a baseline without their ends.
func splitLines(data []byte) (lines []string) {
	for line := range strings.Lines(lineEnds.Replace(string(data))) {
		lines = append(lines, strings.TrimSuffix(strings.TrimPrefix(line, byteOrderMark), "\n")) // files may have been joined
	}
	return lines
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
	const remedy = "remove it, and write it again with --write-baseline"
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
	var recorded *gate.Baseline
	if lines := splitLines(data); gate.IsRecorded(lines) {
		var invalid []gate.LineError
		if recorded, invalid = gate.Parse(lines); len(invalid) > 0 {
			return nil, nil, fmt.Errorf("reports: line %d: %w", invalid[0].Number, invalid[0].Err)
		}
		recorded.Accepted = map[string]bool{}
		known = append(known, Known{recordedBehaviour: gate.Carrying(recorded)})
		warnings = unknownCases(recorded, cites)
	}
	for number, line := range entries(data) {
		if recorded != nil && gate.IsLine(line) {
			continue
		}
		k, err := parseKnown(line)
		if err != nil {
			return nil, nil, fmt.Errorf("reports: line %d: %w", number, err)
		}
		known = append(known, k)
		if recorded != nil && k.acceptsStatement() {
			recorded.Accepted[k.Statement] = true
		}
		if problem := k.problem(cites); problem != "" {
			warnings = append(warnings, fmt.Sprintf("line %d: %s", number, problem))
		}
	}
	return known, warnings, nil
}

// unknownCases warns of the entries of a recorded baseline whose checks do not exist.
func unknownCases(b *gate.Baseline, cites map[string][]string) (warnings []string) {
	for _, e := range b.Entries {
		id := familyOrCheck(e.Case)
		if _, exists := cites[id]; cites != nil && id != "" && !exists && !gate.InProfile(id) {
			warnings = append(warnings, fmt.Sprintf("there is no check %s: correct or remove its lines", quote(id)))
		}
	}
	return slices.Compact(warnings)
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
	if _, ok := normative.Lookup(statement); !ok && !isAcceptable(statement) && !slices.Contains(campaignKinds, statement) {
		return Known{}, fmt.Errorf("no statement is called %s: mqttcheck list shows them", quote(words[1]))
	}
	k, rest := Known{Verdict: verdict, Statement: statement}, strings.Join(words[2:], " ")
	switch {
	case commented:
		rest = strings.Join(words[1:], " ")[len(statement):]
	case isAcceptable(statement) || k.ofCampaign():
		id, _, _ := strings.Cut(rest, "#")
		k.Check = strings.TrimSpace(id)
	case len(words) > 2 && words[2] == exactWord:
		return parseExact(k, strings.Join(words[3:], " "))
	default:
		k.Check = withoutComment(versionOf(statement), rest)
	}
	if k.ofCampaign() && k.Check == "" {
		return Known{}, fmt.Errorf("write the key of a finding after %s", k)
	}
	k.Reason = strings.TrimSpace(strings.TrimPrefix(strings.TrimSpace(rest[len(k.Check):]), "#"))
	return k, nil
}

// parseExact completes an entry from the text after "only".
func parseExact(k Known, rest string) (Known, error) {
	fault, reason, _ := strings.Cut(rest, "#")
	k.Check, k.Cause, _ = strings.Cut(strings.TrimSpace(fault), " ")
	k.Exact, k.Reason = true, strings.TrimSpace(reason)
	switch {
	case k.Check == "":
		return Known{}, fmt.Errorf("write a check id after %q", exactWord)
	case k.Cause != "" && !foundByJudge(k.Check), k.Cause != anchorText(k.Cause):
		return Known{}, fmt.Errorf("%s is not a cause for %s: write # before a comment", quote(k.Cause), quote(k.Check))
	}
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

// problem says why the entry matches no check, or returns "".
func (k Known) problem(cites map[string][]string) string {
	const remedy = "correct or remove the line"
	id := k.id()
	if k.Exact && k.Verdict == Fail && foundByJudge(id) && k.Cause == "" {
		return fmt.Sprintf("a cause has to follow %s: %s", quote(id), remedy)
	}
	if cites == nil || k.ofCampaign() || id == "" || checkid.SumsUp(id) || isTrial(id) || k.Exact && id == anyScenario {
		return ""
	}
	if spec, ok := checkid.FamilySpec(id); ok && cites[spec] != nil {
		return "" // a scenario may violate any statement
	}
	keys, exists := cites[id]
	switch {
	case !exists:
		return fmt.Sprintf("%s has no check %q: %s", Visible(k.Statement), Visible(clip(k.Check, maxKeyBytes)), remedy)
	case k.Exact: // a run has seen it, and a check can fail a statement that it does not cite
	case !isAcceptable(k.Statement) && !slices.Contains(slices.Concat(keys, grade.OthersUnharmed), k.Statement):
		return fmt.Sprintf("the check %s does not cite %s: %s", Visible(id), Visible(k.Statement), remedy)
	}
	return ""
}
