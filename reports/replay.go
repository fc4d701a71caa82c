package reports

import (
	"fmt"
	"slices"
	"strings"
)

// replayKind is the kind of the campaign that mqttcheck replay reports.
const replayKind = "replay"

// Script is what became of one file of mqttcheck replay.
type Script struct {
	Path       string   `json:"path"`                // as it was named
	Verdict    Verdict  `json:"verdict"`             // of its assertions and of the specification together
	Reason     string   `json:"reason,omitempty"`    // why it did not pass
	DurationMs float64  `json:"durationMs"`          // of all its plays
	Keys       []string `json:"keys,omitempty"`      // of its findings, as in their checks
	NotJudged  []Remark `json:"notJudged,omitempty"` // what the verdict does not cover
}

// Remark is a sentence about a line of a script.
type Remark struct {
	Line int    `json:"line"` // in the file, from 1
	Text string `json:"text"` // what was not judged, and why
}

// maxScripts bounds the scripts that a report lists. JUnit and JSON have all.
const maxScripts = 1000

// owns tells whether a finding was made by the script.
func (s Script) owns(f Finding) bool {
	return len(f.Checks) > 0 && slices.Contains(s.Keys, f.Checks[0])
}

// notJudged returns the remarks as visible lines.
func (s Script) notJudged() (lines []string) {
	for _, remark := range s.NotJudged[:min(len(s.NotJudged), maxFacts)] {
		lines = append(lines, oneLine(clip(fmt.Sprintf("%s:%d: %s", s.Path, remark.Line, remark.Text), 1000)))
	}
	return lines
}

// completeScripts gives the findings of scripts their commands. A fault with a cause is no crash, also if
// it violates no statement.
func (r *Result) completeScripts(faults []Fault) {
	again := r.Run.Rerun
	if len(again) < 2 {
		again = []string{"mqttcheck", replayKind}
	}
	for _, s := range r.Campaign.Scripts {
		for i, f := range r.Findings {
			if !s.owns(f) {
				continue
			}
			r.Findings[i].Command = shellJoin(slices.Concat(again[:2], []string{s.Path}, again[2:]))
			hasCause := func(fault Fault) bool { return fault.Cause != "" && slices.Contains(fault.Keys, f.ID) }
			if f.Kind == defect && slices.ContainsFunc(faults, hasCause) {
				r.Findings[i].Category = wrongResponse
			}
		}
	}
}

// count returns how many scripts have one of the verdicts.
func (c Campaign) count(verdicts ...Verdict) (n int) {
	for _, s := range c.Scripts {
		if slices.Contains(verdicts, s.Verdict) {
			n++
		}
	}
	return n
}

// scriptsExitCode is the exit code of a campaign without a new failure.
func (c Campaign) scriptsExitCode() int {
	switch {
	case c.count(Inconclusive, Error) > 0:
		return exitUnsure
	case c.Kind == replayKind && c.count(Unsupported, Skip) == len(c.Scripts):
		return exitNothing
	}
	return 0
}

// withScripts adds to the headline of a campaign how many scripts have no verdict.
func (r Result) withScripts(h headline) headline {
	c := r.Campaign
	switch code := c.scriptsExitCode(); {
	case c.Kind != replayKind || h.Mood != "good":
	case code == exitUnsure:
		h.Mood, h.Head = "open", "Inconclusive"
	case code == exitNothing:
		h.Mood, h.Head = "open", "Nothing tested"
	case c.count(Fail) == 0:
		h.Head = "Passed"
	}
	if n := c.count(Inconclusive, Error); n > 0 {
		h.Detail += fmt.Sprintf("; %d inconclusive", n)
	}
	if n := c.count(Unsupported, Skip); n > 0 {
		h.Detail += fmt.Sprintf("; %d not tested", n)
	}
	return h
}

// scriptFacts returns a line for each script, followed by what was not judged in it.
func (c Campaign) scriptFacts() (list []pair) {
	for _, s := range c.Scripts[:min(len(c.Scripts), maxScripts)] {
		text := s.Path
		if s.Reason != "" {
			text += ": " + s.Reason
		}
		list = append(list, pair{"Script", oneLine(clip(string(s.Verdict)+" "+text, 1000))})
		for _, line := range s.notJudged() {
			list = append(list, pair{"Not judged", line})
		}
	}
	if more := len(c.Scripts) - maxScripts; more > 0 {
		list = append(list, pair{"Script", fmt.Sprintf("and %d more", more)})
	}
	return list
}

// addScripts adds a case for each script, with its findings.
func (s *junitSuite) addScripts(r Result) {
	var total float64
	for _, script := range r.Campaign.Scripts {
		c := junitCase{Name: oneLine(clip(script.Path, 1000))}
		var out []string
		for _, f := range r.Findings {
			if !script.owns(f) {
				continue
			}
			switch of := junitFinding(r, f); {
			case of.Failure != nil && c.Failure != nil:
				c.Failure.Body += "\n" + of.Failure.Message + of.Failure.Body
			case of.Failure != nil:
				c.Failure, c.Skipped = of.Failure, nil
			case of.Skipped != nil && c.Failure == nil:
				c.Skipped = of.Skipped
			case of.Out != "":
				out = append(out, of.Out)
			}
		}
		if decided := script.Verdict == Pass || script.Verdict.accuses(); !decided && c.Failure == nil {
			c.Skipped = &junitOutcome{Message: oneLine(clip(string(script.Verdict)+": "+script.Reason, 500))}
		}
		for _, line := range script.notJudged() {
			out = append(out, "not judged: "+line)
		}
		c.Out, total = strings.Join(out, "\n"), total+script.DurationMs
		s.add(c, script.DurationMs)
	}
	s.Time = seconds(total)
}
