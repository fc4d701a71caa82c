package reports

import (
	"encoding/json"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/scenarios"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// RunInfo is what [Build] cannot learn from the specs.
type RunInfo struct {
	ID            string
	Tool          string // version of the program
	Seed          int64
	Command       []string // os.Args; credentials are masked by Build
	Rerun         []string // as in [Run], without secrets; the default is derived from Command
	Started       time.Time
	Duration      time.Duration
	Versions      []string          // "v311", "v5": those asked for, in the order of the report
	Selectors     []string          // also those of --skip; empty: the whole suite
	Depth         string            // "quick", "default" or "deep"
	Strict        bool              // warnings count as failures
	Safe          bool              // only what is safe for a broker in use was sent
	Limits        Limits            // that the run kept to
	PartialReason string            // why the run ended early; "" when it did not
	Interrupted   bool              // Ctrl-C or SIGTERM
	BrokerGone    bool              // the broker died and was not started again
	NotOffered    map[string]string // version → what was seen when it was tried
	Cited         []string          // keys for which a check exists, also one that did not run
	Target        Target
	Broker        Broker
	BaselineFile  string // "": there is no baseline
	Known         []Known
	Incidents     []Incident
}

// Build makes the result of a run from the reports of its specs. Specs that a
// filter kept from running are left out. What a broker sent may stand anywhere
// in the texts.
func Build(info RunInfo, specs []types.SpecReport) Result {
	if len(info.Versions) == 0 {
		info.Versions = []string{normative.V311, normative.V5}
	}
	l := ledger{own: map[string][]Check{}, foreign: map[string][]Check{}, cited: map[string]bool{}, strict: info.Strict}
	for _, key := range info.Cited {
		l.cited[key] = true
	}
	var outcomes []outcome
	all, ran := readAll(scenarios.Expand(specs), info.Strict)
	deferGeneral(all)
	for i, o := range all {
		for _, key := range o.cites {
			l.cited[key] = true
		}
		if ran[i] {
			outcomes = append(outcomes, o)
			l.add(o)
		}
	}
	l.addFormat(outcomes)
	l.addHistory(outcomes)
	l.addSent(outcomes)
	r := newResult(info)
	r.Findings, r.Statements, r.Observations = incidentFindings(info, outcomes), statements(info, l), observations(outcomes)
	r.Leftovers, r.LeftoversOmitted = leftovers(all)
	for _, o := range outcomes {
		r.Run.Scenarios.add(o.played)
	}
	fillLists(&r)
	if info.BaselineFile != "" {
		r.compareWith(info.BaselineFile, info.Known)
	}
	r.addViolations()
	r.Summary = summarize(r, len(outcomes))
	r.Run.ExitCode = r.ExitCode()
	r.Summary.Conformant = r.conformant()
	return r
}

// newResult returns a result that has only what info says of the run.
func newResult(info RunInfo) Result {
	r := Result{
		SchemaVersion: SchemaVersion,
		Tool:          Tool{Name: "mqttcheck", Version: info.Tool},
		Run: Run{
			ID: info.ID, Seed: info.Seed, Command: MaskCommand(info.Command), Rerun: info.Rerun,
			Started: info.Started.UTC(), DurationMs: millis(info.Duration),
			Versions: info.Versions, Selectors: info.Selectors, Depth: info.Depth, Strict: info.Strict, Safe: info.Safe, Limits: info.Limits,
			Partial:       info.PartialReason != "" || info.Interrupted || info.BrokerGone,
			PartialReason: info.PartialReason, Interrupted: info.Interrupted, BrokerGone: info.BrokerGone,
		},
		Target: info.Target, Broker: info.Broker,
	}
	r.Target.URL = MaskURL(r.Target.URL)
	for i, u := range r.Target.Also {
		r.Target.Also[i] = MaskURL(u)
	}
	if r.Run.Partial && r.Run.PartialReason == "" {
		r.Run.PartialReason = r.whyPartial()
	}
	return r
}

// Judge returns the verdict of one spec as soon as it has ended. It reads the verdicts
// alone, a small part of a report: a fault in the other entries is left to [Build].
func Judge(spec types.SpecReport, strict bool) Verdict {
	spec.ReportEntries = slices.DeleteFunc(slices.Clone(spec.ReportEntries), func(e types.ReportEntry) bool {
		return e.Name != "verdict" && e.Name != "confirmation"
	})
	o, _ := read(spec, strict)
	v, _ := o.verdict()
	return v
}

// readAll is read for each of the specs, on all CPUs: their traces are megabytes of JSON,
// and the user waits for nothing else.
func readAll(specs []types.SpecReport, strict bool) (all []outcome, ran []bool) {
	all, ran = make([]outcome, len(specs)), make([]bool, len(specs))
	var readers sync.WaitGroup
	n := runtime.GOMAXPROCS(0)
	for first := range n {
		readers.Go(func() {
			for i := first; i < len(specs); i += n {
				all[i], ran[i] = read(specs[i], strict)
			}
		})
	}
	readers.Wait()
	return all, ran
}

// read translates a report of Ginkgo; false when the spec did not run. The
// verdict is in the report entries and never guessed from Ginkgo's state,
// which only tells whether the suite itself went wrong.
func read(spec types.SpecReport, strict bool) (outcome, bool) {
	o := outcome{name: checkName(spec), source: SourceOf(spec.LeafNodeLocation), ms: millis(spec.RunTime)}
	o.id, _ = checkid.FromLabels(spec.Labels())
	for _, label := range spec.Labels() {
		if key, ok := normative.FromLabel(label); ok {
			o.cites = append(o.cites, key)
		}
	}
	for _, entry := range spec.ReportEntries {
		if err := o.readEntry(entry.Name, scenarios.JSON(entry.Value)); err != nil {
			o.judgements = append(o.judgements, judgement{Verdict: Error, Reason: fmt.Sprintf("report entry %q: %v", entry.Name, err)})
		}
	}
	ran := o.readState(spec)
	o.vet()
	o.grade(strict)
	return o, ran
}

// vet turns what cannot be filed into errors, so that nothing is lost.
func (o *outcome) vet() {
	fault := func(format string, args ...any) judgement {
		return judgement{Verdict: Error, Reason: fmt.Sprintf(format, args...)}
	}
	for i, f := range o.judgements {
		switch {
		case !f.Verdict.known() || f.Verdict == Untested:
			o.judgements[i] = fault("unknown verdict %q", f.Verdict)
		case f.Statement != "" && !o.mayAccuse(f.Statement):
			o.judgements[i] = fault("%s for %q, which is no statement of this version: %s", f.Verdict, f.Statement, f.Reason)
		}
	}
	// A check may have clients of both versions.
	for _, v := range o.standing.Violations {
		if _, ok := normative.Lookup(v.Key); !ok {
			o.judgements = append(o.judgements, fault("packet breaks %q, which is no statement: %s", v.Key, visibleLines(v.Text)))
		}
	}
	o.standing.Judged = slices.DeleteFunc(o.standing.Judged, func(f judgement) bool {
		_, ok := normative.Lookup(f.Statement)
		if ok = ok && f.Verdict.accuses(); !ok {
			o.judgements = append(o.judgements, fault("the judge gave %q for %q: %s", f.Verdict, f.Statement, f.Observed))
		}
		return !ok
	})
	for _, c := range o.confirmations {
		if !slices.Contains([]string{confirmed, intermittent, late, unconfirmed}, c.Result) {
			o.judgements = append(o.judgements, fault("unknown result of a confirmation: %q", c.Result))
		}
	}
}

// mayAccuse tells whether key is a statement of the version of the check, or one that it cites.
func (o *outcome) mayAccuse(key string) bool {
	_, ok := normative.Lookup(key)
	return ok && (len(o.cites) == 0 || versionOf(key) == versionOf(o.cites[0]) || slices.Contains(o.cites, key))
}

// readState adds what Ginkgo alone knows: that the suite panicked, hung, or was
// stopped. It returns false for a spec that never ran.
func (o *outcome) readState(spec types.SpecReport) bool {
	place := func(what string) string {
		text := spec.Failure.Message
		if spec.Failure.ForwardedPanic != "" {
			text += ": " + spec.Failure.ForwardedPanic
		}
		return what + " at " + SourceOf(spec.Failure.Location) + ": " + visibleLines(text)
	}
	add := func(v Verdict, reason string) {
		o.judgements = append(o.judgements, judgement{Verdict: v, Reason: reason})
	}
	judged := slices.ContainsFunc(o.judgements, func(f judgement) bool { return f.Verdict != Info && f.Verdict != Pass })
	switch spec.State {
	case types.SpecStatePassed:
	case types.SpecStateSkipped, types.SpecStatePending, types.SpecStateInvalid:
		if len(o.judgements) == 0 {
			return false
		}
	case types.SpecStatePanicked:
		add(Error, place("panic"))
	case types.SpecStateTimedout:
		add(Error, place("timed out"))
	case types.SpecStateInterrupted, types.SpecStateAborted:
		if !judged {
			add(Inconclusive, "stopped before it ended")
		}
	default:
		// A spec that fails for a packet's format or for its history says so in its entry "standing".
		cause, _, _ := strings.Cut(spec.Failure.Message, "\n")
		if !judged && !checkid.SumsUp(cause) {
			add(Error, place("ended without a verdict"))
		}
	}
	return true
}

func (o *outcome) readEntry(name string, data []byte) error {
	switch name {
	case "verdict":
		var f judgement
		if err := json.Unmarshal(data, &f); err != nil {
			return err
		}
		o.judgements = append(o.judgements, f.visible())
	case "confirmation":
		var c confirmation
		if err := json.Unmarshal(data, &c); err != nil {
			return err
		}
		o.confirmations = append(o.confirmations, c)
	case "traits":
		return json.Unmarshal(data, &o.traits)
	case "observation":
		var obs Observation
		if err := json.Unmarshal(data, &obs); err != nil {
			return err
		}
		o.observations = append(o.observations, obs)
	case "standing":
		var s standing
		if err := json.Unmarshal(data, &s); err != nil {
			return err
		}
		o.standing.Evidence = append(o.standing.Evidence, s.Evidence...)
		o.standing.Violations = append(o.standing.Violations, s.Violations...)
		o.standing.Sent = append(o.standing.Sent, s.Sent...)
		for _, f := range s.Judged {
			o.standing.Judged = append(o.standing.Judged, f.visible())
		}
	case "played":
		return json.Unmarshal(data, &o.played)
	case "leftovers":
		var list []Leftover
		if err := json.Unmarshal(data, &list); err != nil {
			return err
		}
		o.leftovers = append(o.leftovers, list...)
	case "exchange":
		return json.Unmarshal(data, &o.exchange)
	case "trace":
		var events []numberedEvent
		if err := json.Unmarshal(data, &events); err != nil {
			return err
		}
		o.trace = append(o.trace, events...)
	}
	return nil
}

// checkName is the full text of the spec without the root container, which is
// the version.
func checkName(spec types.SpecReport) string {
	texts := spec.ContainerHierarchyTexts
	if len(texts) > 0 {
		texts = texts[1:]
	}
	return strings.Join(append(append([]string{}, texts...), spec.LeafNodeText), " ")
}

// SourceOf returns a place in the suite, relative to its root: it does not
// depend on where the program was built.
func SourceOf(at types.CodeLocation) string {
	file := at.FileName
	if file == "" {
		return ""
	}
	if i := strings.LastIndex(file, "/specs/"); i >= 0 {
		file = file[i+1:]
	} else if i := strings.LastIndex(file, "/"); i >= 0 {
		file = file[i+1:]
	}
	return fmt.Sprintf("%s:%d", file, at.LineNumber)
}

// millis rounds to microseconds, enough for a packet.
func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
