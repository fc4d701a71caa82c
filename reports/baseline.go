package reports

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Known is one line of a baseline: what a check may say of a statement without
// a run failing for it.
type Known struct {
	Verdict   Verdict // Fail, which covers Inconclusive, or Inconclusive alone
	Statement string
	Check     string // its name; "": every check of the statement
}

func (k Known) String() string {
	return strings.TrimSpace(fmt.Sprintf("%s %s %s", k.Verdict, k.Statement, k.Check))
}

// covers tells whether the line is about the check, as it stands under the
// statement, whatever came of it.
func (k Known) covers(statement string, c Check) bool {
	return k.Statement == statement && !c.Elsewhere && (k.Check == "" || k.Check == oneLine(c.Name))
}

// expects tells whether the line accepts what came of a check that it covers.
func (k Known) expects(v Verdict) bool {
	return v == k.Verdict || v == Inconclusive
}

// ErrIncomplete is what [WriteBaseline] returns, wrapped, for a run that ended
// early or tested nothing.
var ErrIncomplete = errors.New("the run is incomplete")

// WriteBaseline writes what failed or stayed open in a run as a baseline for the
// next.
func WriteBaseline(w io.Writer, r Result) error {
	if r.Run.Partial {
		return fmt.Errorf("%w (%s): run again to the end to write a baseline", ErrIncomplete, oneLine(r.Run.PartialReason))
	}
	b := bufio.NewWriter(w)
	fmt.Fprintf(b, "# What is known to fail at %s: with --baseline a run of mqttcheck fails for the rest only.\n", r.broker())
	fmt.Fprintf(b, "# A line is a verdict, a statement and a check; without a check it is for all of the statement.\n")
	if r.Run.Partial {
		fmt.Fprintf(b, "# The run ended early (%s): what it did not reach is missing here.\n", oneLine(r.Run.PartialReason))
	}
	if len(r.Run.Selectors) > 0 {
		fmt.Fprintf(b, "# Only of what was selected: %s\n", oneLine(strings.Join(r.Run.Selectors, " ")))
	}
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if c.Verdict == Fail || c.Verdict == Inconclusive && !c.Elsewhere {
				fmt.Fprintln(b, Known{c.Verdict, oneLine(s.ID), oneLine(c.Name)})
			}
		}
	}
	return b.Flush()
}

// maxBaseline bounds what ReadBaseline takes in, in bytes.
const maxBaseline = 16 << 20

// ReadBaseline reads a baseline. The error is one line that says what is wrong
// with the file.
func ReadBaseline(in io.Reader) ([]Known, error) {
	known, _, err := readBaseline(in)
	return known, err
}

// LoadBaseline is [ReadBaseline] followed by [CheckBaseline], with the number of
// its line in each warning.
func LoadBaseline(in io.Reader, cites map[string][]string) (known []Known, warnings []string, err error) {
	known, lines, err := readBaseline(in)
	for i, k := range known {
		for _, problem := range CheckBaseline([]Known{k}, cites) {
			warnings = append(warnings, fmt.Sprintf("line %d: %s", lines[i], problem))
		}
	}
	return known, warnings, err
}

// CheckBaseline returns a warning for each entry that can match no check. cites
// maps the id of every check of the suite to the keys of its statements. A Known
// has no line number: for a file use [LoadBaseline].
func CheckBaseline(known []Known, cites map[string][]string) (warnings []string) {
	for _, k := range known {
		_, former := checkid.Successor(versionOf(k.Statement), k.Check)
		if _, ok := cites[k.Check]; !ok && !former && k.Check != "" {
			warnings = append(warnings, fmt.Sprintf("no check is called %q", clip(Visible(k.Check), 60)))
		}
	}
	return warnings
}

func readBaseline(in io.Reader) (list []Known, lines []int, err error) {
	data, err := io.ReadAll(io.LimitReader(in, maxBaseline+1))
	switch {
	case err != nil:
		return nil, nil, fmt.Errorf("reports: read the baseline: %w", err)
	case len(data) > maxBaseline:
		return nil, nil, fmt.Errorf("reports: the baseline is larger than %d MB", maxBaseline>>20)
	case bytes.HasPrefix(bytes.TrimSpace(data), []byte("{")):
		return nil, nil, errors.New("reports: no baseline: mqttcheck report --write-baseline FILE makes one of a result.json")
	}
	for i, line := range strings.Split(string(data), "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if v := Verdict(words[0]); len(words) < 2 || v != Fail && v != Inconclusive {
			return nil, nil, fmt.Errorf("reports: line %d: write fail or inconclusive, a statement and a check, not %q", i+1, clip(Visible(strings.TrimSpace(line)), 60))
		}
		if _, ok := normative.Lookup(words[1]); !ok {
			return nil, nil, fmt.Errorf("reports: line %d: no statement is called %q", i+1, clip(Visible(words[1]), 60))
		}
		lines = append(lines, i+1)
		list = append(list, Known{Verdict(words[0]), words[1], strings.Join(words[2:], " ")})
	}
	return list, lines, nil
}

// Baseline is how a result stands to the baseline that the run was given.
type Baseline struct {
	File  string   `json:"file"`
	Fixed []string `json:"fixed"` // lines of it whose checks came out well
}

// compareWith marks the checks whose outcome was known, and finds the lines
// that are of no use any more.
func (r *Result) compareWith(file string, list []Known) {
	r.Baseline = &Baseline{File: file, Fixed: []string{}}
	of := map[string][]Known{}
	for _, k := range list {
		of[k.Statement] = append(of[k.Statement], k)
	}
	whole := !r.Run.Partial && len(r.Run.Selectors) == 0
	for _, s := range r.Statements {
		for _, k := range of[s.ID] {
			ran, well := false, true
			for i, c := range s.Checks {
				if !k.covers(s.ID, c) {
					continue
				}
				bad := c.Verdict == Fail || c.Verdict == Inconclusive
				ran, well = true, well && !bad && c.Verdict != Error && c.Verdict != Skip
				if c.Name == StandingCheck && !whole {
					well = false // the packets that break it may not have been asked for
				}
				s.Checks[i].Known = c.Known || bad && k.expects(c.Verdict)
			}
			if ran && well {
				r.Baseline.Fixed = append(r.Baseline.Fixed, k.String())
			}
		}
	}
}

// counts tells whether the check can make a run fail. One that failed or warned
// for another statement is not inconclusive itself, though it leaves this one
// undecided.
func (c Check) counts() bool {
	return c.Verdict == Fail || c.Verdict == Error || c.Verdict == Inconclusive && !c.Elsewhere
}

// since tells how a statement stands to the baseline: "new", "known", or "" when
// nothing is held against it or there was no baseline.
func (r Result) since(s Statement) string {
	switch {
	case r.Baseline == nil || !slices.ContainsFunc(s.Checks, Check.counts):
		return ""
	case slices.ContainsFunc(s.Checks, func(c Check) bool { return c.counts() && !c.Known }):
		return "new"
	}
	return "known"
}

// sinceBaseline says in a sentence what has changed since the baseline.
func (r Result) sinceBaseline() string {
	if r.Baseline == nil {
		return ""
	}
	n := map[string]int{}
	for _, s := range r.Statements {
		n[r.since(s)]++
	}
	return fmt.Sprintf("Since the baseline: %d new, %d known, %d fixed.", n["new"], n["known"], len(r.Baseline.Fixed))
}
