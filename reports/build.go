package reports

import (
	"slices"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/internal/verdict/specreport"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// RunInfo is what [Build] cannot learn from the specs.
type RunInfo struct {
	ID            string
	Tool          string // version of the program
	Role          string // [ClientRole] if a client was tested; "" for a broker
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

	recorded
}

// recorded is embedded so that package runner can pass on its record in place of specs. It exports nothing.
type recorded = record.Carrier

// Build makes the result of a run from the reports of its specs. Specs that a
// filter kept from running are left out. What a broker sent may stand anywhere
// in the texts.
func Build(info RunInfo, specs []types.SpecReport) Result {
	if len(info.Versions) == 0 {
		info.Versions = []string{normative.V311, normative.V5}
	}
	run, cited := withSpecs(*record.In(&info.recorded), specs)
	r := newResult(info)
	for _, p := range run.Phases {
		start, duration := p.Began.Sub(info.Started), p.Ended.Sub(p.Began)
		r.Run.Phases = append(r.Run.Phases, Phase{string(p.Name), float64(start.Milliseconds()), float64(duration.Milliseconds())})
	}
	graded := grade.Run(run, grade.Options{
		Versions: info.Versions, Strict: info.Strict, NotOffered: info.NotOffered, Cited: info.Cited, Listed: cited,
		Selective: len(info.Selectors) > 0, EndedEarly: r.Run.Partial, Client: info.Role == ClientRole,
	})
	r.Findings = r.reduceIncidents(incidentFindings(info, graded.Attempts), run.Reductions)
	r.Findings = append(r.Findings, breakdownFindings(grade.Breakdowns(run, info.Strict))...)
	r.Statements, r.Observations = statements(graded), observations(graded.Attempts)
	r.Excused = excused(graded.Excused)
	r.reduceChecks(run.Reductions)
	r.Leftovers, r.LeftoversOmitted = leftovers(run.Leftovers)
	for _, a := range graded.Attempts {
		r.Run.Scenarios.add(Scenarios(a.Played))
	}
	fillLists(&r)
	r.Recording = recordingOf(gate.Observe(run))
	if info.BaselineFile != "" {
		r.holdAgainst(info.BaselineFile, info.Known, run.Replays)
	} else {
		r.addViolations()
	}
	r.Summary = summarize(r, len(graded.Attempts))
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
			ID: info.ID, Role: info.Role, Seed: info.Seed, Command: MaskCommand(info.Command), Rerun: info.Rerun,
			Started: info.Started.UTC(), DurationMs: millis(info.Duration),
			Versions: info.Versions, Selectors: info.Selectors, Depth: info.Depth, Strict: info.Strict, Safe: info.Safe, Limits: info.Limits,
			Partial:       info.PartialReason != "" || info.Interrupted || info.BrokerGone,
			PartialReason: info.PartialReason, Interrupted: info.Interrupted, BrokerGone: info.BrokerGone,
		},
		Target: info.Target, Broker: info.Broker,
	}
	r.Target.URL = MaskURL(r.Target.URL)
	r.Target.Also = slices.Clone(r.Target.Also)
	for i, u := range r.Target.Also {
		r.Target.Also[i] = MaskURL(u)
	}
	if r.Run.Partial && r.Run.PartialReason == "" {
		r.Run.PartialReason = r.whyPartial()
	}
	return r
}

// withSpecs adds Ginkgo's reports to a record. It also returns the statements that they cite.
func withSpecs(run record.Run, specs []types.SpecReport) (_ record.Run, cited []string) {
	for i, spec := range specs {
		a, ran := specreport.Attempt(spec)
		a.Position = i
		cited, run.Leftovers = append(cited, a.Cites...), append(run.Leftovers, a.Leftovers...)
		if family, scenarios := a.Split(nil); ran {
			run.Attempts = append(append(run.Attempts, family), scenarios...)
		}
	}
	return run, cited
}

// Judge returns the verdict of one spec as soon as it has ended.
func Judge(spec types.SpecReport, strict bool) Verdict {
	a, _ := specreport.Attempt(spec)
	return Verdict(grade.Alone(a, strict))
}

// SourceOf returns a place in the suite, relative to its root: it does not
// depend on where the program was built.
func SourceOf(at types.CodeLocation) string { return specreport.Source(at) }

// millis rounds to microseconds, enough for a packet.
func millis(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
