package reports

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"strconv"
	"strings"
)

// The elements of a JUnit file, as far as GitLab, Jenkins and GitHub's actions
// read them.
type (
	junitSuites struct {
		XMLName  xml.Name `xml:"testsuites"`
		Tests    int      `xml:"tests,attr"`
		Failures int      `xml:"failures,attr"`
		Errors   int      `xml:"errors,attr"`
		Skipped  int      `xml:"skipped,attr"`
		Time     string   `xml:"time,attr"`
		Suites   []*junitSuite
	}
	junitSuite struct {
		XMLName    xml.Name        `xml:"testsuite"`
		Name       string          `xml:"name,attr"`
		Package    string          `xml:"package,attr"`
		Tests      int             `xml:"tests,attr"`
		Failures   int             `xml:"failures,attr"`
		Errors     int             `xml:"errors,attr"`
		Skipped    int             `xml:"skipped,attr"`
		Time       string          `xml:"time,attr"`
		Timestamp  string          `xml:"timestamp,attr"`
		Properties []junitProperty `xml:"properties>property"`
		Cases      []junitCase
	}
	junitProperty struct {
		Name  string `xml:"name,attr"`
		Value string `xml:"value,attr"`
	}
	junitCase struct {
		XMLName   xml.Name      `xml:"testcase"`
		Name      string        `xml:"name,attr"`
		Classname string        `xml:"classname,attr"`
		Time      string        `xml:"time,attr"`
		Failure   *junitOutcome `xml:"failure"`
		Error     *junitOutcome `xml:"error"`
		Skipped   *junitOutcome `xml:"skipped"`
		Out       string        `xml:"system-out,omitempty"`
	}
	junitOutcome struct {
		Message string `xml:"message,attr"`
		Type    string `xml:"type,attr,omitempty"`
		Body    string `xml:",chardata"`
	}
)

// JUnit writes the result for CI systems: a suite for each chapter, a case for
// each check of each statement, a case for each finding, and the case
// "the run finished". It has a failure
// or an error exactly when the exit code is not 0. Names depend on ids only, since
// CI systems find the history of a test by them.
//
// Statements without a check are left out, but those of features or versions that
// the broker lacks are skipped cases. So are inconclusive checks and failures that
// the baseline has.
func JUnit(w io.Writer, r Result) error {
	root := junitSuites{Time: seconds(r.Run.DurationMs)}
	suites := []*junitSuite{junitRun(r)}
	timed := map[string]bool{}
	for _, g := range groups(r) {
		suites = append(suites, junitGroup(r, g, timed))
	}
	properties := []junitProperty{
		{"mqttcheck.version", Visible(clip(r.Tool.Version, 200))},
		{r.subject().Noun(), clip(r.programName(), 200)},
	}
	if !r.subject().IsClient() {
		properties = append(properties, junitProperty{"seed", strconv.FormatInt(r.Run.Seed, 10)})
	}
	if r.Run.Safe {
		properties = append(properties, junitProperty{"safe", "true"})
	}
	for _, s := range suites {
		if s.Tests == 0 {
			continue
		}
		s.Properties, s.Timestamp = properties, r.Run.Started.UTC().Format("2006-01-02T15:04:05")
		root.Tests += s.Tests
		root.Failures += s.Failures
		root.Errors += s.Errors
		root.Skipped += s.Skipped
		root.Suites = append(root.Suites, s)
	}
	if _, err := io.WriteString(w, xml.Header); err != nil {
		return err
	}
	enc := xml.NewEncoder(w)
	enc.Indent("", "  ")
	if err := enc.Encode(root); err != nil {
		return fmt.Errorf("reports: encode JUnit: %w", err)
	}
	_, err := io.WriteString(w, "\n")
	return err
}

// add appends a case and counts it.
func (s *junitSuite) add(c junitCase, ms float64) {
	c.Classname, c.Time = s.Package, seconds(ms)
	s.Tests++
	switch {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	s.Cases = append(s.Cases, c)
}

// junitRun is the suite for what goes wrong with a run and not with one check.
func junitRun(r Result) *junitSuite {
	h := r.headline()
	c := junitCase{Name: "the run finished", Out: strings.TrimSpace(h.Head + ": " + h.Detail + " " + h.Rest)}
	code := r.ExitCode()
	var message string
	switch {
	case r.Run.Interrupted || r.Run.BrokerGone || r.Run.Partial:
		message = "the run ended early: " + r.whyPartial()
	case r.gate() != nil && (code == exitUnsure || code == exitNothing):
		message = r.gateView(TextOptions{}).Answer.Detail
	case code == exitUnsure:
		message = "checks were inconclusive or ended in an error"
	case code == exitNothing:
		message = "nothing was tested"
	}
	switch {
	case message == "":
	case code == 0:
		c.Skipped = &junitOutcome{Message: message}
	default:
		body := r.lastOutput() + junitUndecided(r)
		c.Error = &junitOutcome{Message: message, Type: fmt.Sprintf("exit code %d", code), Body: body}
	}
	s := &junitSuite{Name: "mqttcheck", Package: "mqttcheck.run", Time: seconds(0)}
	findings := r.incidents()
	if r.Campaign != nil { // it has no checks
		findings, s.Package = r.Findings, "mqttcheck."+anchorText(r.Campaign.Kind)
	}
	if r.Campaign != nil && r.Campaign.Kind == replayKind {
		findings = nil
		s.addScripts(r)
	}
	for _, f := range findings {
		s.add(junitFinding(r, f), 0)
	}
	for _, change := range r.failingChanges() {
		v := r.changeView(change, TextOptions{})
		name := strings.TrimSpace("regression " + some(change.Cases[:min(len(change.Cases), 1)], 1))
		failure := &junitOutcome{Message: clip(v.line(), 500), Type: "regression", Body: "\n" + v.body()}
		s.add(junitCase{Name: name, Failure: failure}, 0)
	}
	s.add(c, 0)
	s.numberTwins()
	return s
}

// knownFailure begins the message of a case that the baseline has.
func knownFailure(reason string) string {
	if reason == "" {
		return "known failure: "
	}
	return "known failure (" + oneLine(clip(reason, maxTitle)) + "): "
}

func junitFinding(r Result, f Finding) junitCase {
	name := f.Kind
	if len(f.Checks) > 0 {
		name += " " + f.Checks[0]
	}
	c := junitCase{Name: oneLine(clip(name, maxTitle))}
	title := f.title()
	body := textOf(r, TextOptions{Verbose: true}, func(t *textReport) { t.findingBody(f) })
	outcome := &junitOutcome{Message: title, Type: Visible(clip(string(f.Severity), 12)), Body: "\n" + body}
	switch {
	case f.Severity == Critical && !f.Known:
		c.Error = outcome
	case f.verdict() != Fail:
		c.Out = "warning: " + title
	case f.Known:
		c.Skipped = &junitOutcome{Message: knownFailure(f.KnownReason) + title}
	default:
		c.Failure = outcome
	}
	return c
}

// numberTwins tells cases of the same name apart: GitLab drops the second.
func (s *junitSuite) numberTwins() {
	used := map[string]int{}
	for i, c := range s.Cases {
		if used[c.Name]++; used[c.Name] > 1 {
			s.Cases[i].Name = fmt.Sprintf("%s (%d)", c.Name, used[c.Name])
		}
	}
}

// junitUndecided lists the first checks that were inconclusive or ended in an error,
// but for those that the baseline has.
func junitUndecided(r Result) string {
	const most = 20
	var b strings.Builder
	n := 0
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if !s.counts(c) || c.Known || c.Verdict == Fail {
				continue
			}
			if n++; n <= most {
				fmt.Fprintf(&b, "\n%s %s %s: %s", c.Verdict, Visible(s.ID), oneLine(cmp.Or(c.ID, c.Name)), clip(c.line(), 300))
			}
		}
	}
	if n > most {
		fmt.Fprintf(&b, "\nand %d more", n-most)
	}
	return b.String()
}

// junitGroup is the suite of a chapter. A check that cites several statements has its time
// only in its first case, so that the times add up; timed has those that had theirs.
func junitGroup(r Result, g *group, timed map[string]bool) *junitSuite {
	// GitLab takes the class name for the suite, Jenkins splits it at dots.
	class := "mqtt" + strings.TrimPrefix(g.Version, "v") + "." + strings.ReplaceAll(g.Number+" "+g.Title, ".", "_")
	s := &junitSuite{Name: VersionName(g.Version) + " · " + g.Number + " " + g.Title, Package: strings.ReplaceAll(class, " ", "_")}
	var total float64
	for _, st := range g.Statements {
		for _, c := range st.Checks {
			ms, id := c.DurationMs, g.Version+" "+cmp.Or(c.ID, c.Name)
			if timed[id] {
				ms = 0
			}
			timed[id] = true
			s.add(junitCheck(r, st, c), ms)
			total += ms
		}
		if len(st.Checks) == 0 && st.Verdict == Unsupported {
			s.add(junitCase{
				Name:    Visible(bareID(st.ID)),
				Skipped: &junitOutcome{Message: "unsupported: " + oneLine(st.Reason)},
			}, 0)
		}
	}
	s.Time = seconds(total)
	s.numberTwins()
	return s
}

func junitCheck(r Result, st Statement, c Check) junitCase {
	name := "check: " + oneLine(c.Name)
	jc := junitCase{Name: Visible(bareID(st.ID) + " " + cmp.Or(c.ID, c.Name)), Out: name}
	line := r.checkLine(c)
	evidence := func() string {
		return "\n" + textOf(r, TextOptions{Verbose: true}, func(t *textReport) {
			t.field("Rule", visibleLines(st.Summary))
			t.checkBody(st, c, true)
		})
	}
	outcome := &junitOutcome{Message: clip(line, 500), Type: Visible(st.Level)}
	switch {
	case c.Known && (c.Verdict == Fail || c.Verdict == Error):
		jc.Skipped = &junitOutcome{Message: clip(knownFailure(c.KnownReason)+line, 500)}
	case c.Elsewhere && c.Verdict == Fail:
		jc.Skipped = &junitOutcome{Message: clip(oneLine(c.Reason), 500)}
	case c.Verdict == Fail:
		outcome.Body = evidence()
		jc.Failure = outcome
	case c.Verdict == Error:
		outcome.Body = evidence()
		jc.Error = outcome
	case c.Verdict == Inconclusive || c.Verdict == Unsupported || c.Verdict == Skip:
		jc.Skipped = &junitOutcome{Message: clip(string(c.Verdict)+": "+line, 500)}
	case c.Verdict == Warn:
		jc.Out += "\nwarning: " + clip(line, 500)
		if c.Confirmation == intermittent {
			jc.Out += evidence()
		}
	}
	return jc
}

func seconds(ms float64) string { return strconv.FormatFloat(ms/1000, 'f', 3, 64) }
