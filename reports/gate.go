package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Gate is how a run differs from a recorded baseline. It decides the exit code, and changes no verdict.
type Gate struct {
	Changes  []Change `json:"changes"`  // the gravest first
	Guarded  int      `json:"guarded"`  // checks and scenarios that the baseline has
	Compared int      `json:"compared"` // how many of those this run played
	Unknown  int      `json:"unknown"`  // checks and scenarios that this run played and that the baseline does not have
	Flaky    int      `json:"flaky"`    // entries of the baseline that accept a fault which comes and goes
	Accept   string   `json:"accept"`   // the command that updates the baseline
}

// Change is one difference from the baseline, in one case or in several.
type Change struct {
	// Kind is "regression", "unplayed" for a guarded case that was not played, "flaky" for a new violation that did
	// not recur, "unknown" for a violation in a case that the baseline does not have, or "fixed".
	Kind string `json:"kind"`
	// Title is that of the finding, if there is one.
	Title string `json:"title,omitempty"`
	// Cases are ids. Those of a crash are its suspects.
	Cases []string `json:"cases,omitempty"`
	// Was describes the baseline.
	Was string `json:"was"`
	// Now describes this run.
	Now string `json:"now"`
	// Replays is how often the first case was played again.
	Replays int `json:"replays"`
	// Confirmed tells that a regression is a crash, or has recurred in all the replays that it needs.
	Confirmed bool `json:"confirmed,omitempty"`
	// Command runs only the first case again.
	Command string `json:"command,omitempty"`
	// Evidence has the packets of a regression that no new failure of the result shows.
	Evidence *Finding `json:"evidence,omitempty"`
}

func (c Change) is(kind gate.ChangeKind) bool { return c.Kind == string(kind) }

// gate returns nil unless the result was held against a recorded baseline.
func (r Result) gate() *Gate {
	if r.Baseline == nil {
		return nil
	}
	return r.Baseline.Gate
}

// failingChanges returns the changes that fail the run.
func (r Result) failingChanges() []Change {
	if r.gate() == nil {
		return nil
	}
	passes := func(c Change) bool { return !gate.ChangeKind(c.Kind).Fails(r.Run.Strict) }
	return slices.DeleteFunc(slices.Clone(r.gate().Changes), passes)
}

// gateExitCode is exitCode under a recorded baseline.
func (r Result) gateExitCode() int {
	has := func(is func(Finding) bool) bool { return slices.ContainsFunc(r.Findings, is) }
	newDeath := has(func(f Finding) bool { return f.Severity == Critical && !f.Known })
	knownEnd := has(func(f Finding) bool { return f.EndedRun && f.Known })
	switch {
	case r.Run.Interrupted:
		return exitInterrupted
	case newDeath, r.Run.BrokerGone && !knownEnd:
		return exitBroker
	case len(r.failingChanges()) > 0:
		return exitFail
	case slices.ContainsFunc(r.gate().Changes, func(c Change) bool { return c.is(gate.Unplayed) }):
		return exitUnsure
	case r.gate().Compared == 0:
		return exitNothing
	}
	return 0
}

// applyGate holds a result against a recorded baseline, and adds its findings.
func (r *Result) applyGate(file string, b *gate.Baseline, replays []record.Run) {
	d := gate.Compare(b, r.behaviour())
	r.markKnown(b, d)
	r.addViolations()

	g := &Gate{Changes: []Change{}, Guarded: b.Guarded(), Compared: d.Compared, Unknown: d.Unknown, Flaky: b.Flaky()}
	g.Accept = r.acceptCommand(file)
	r.Baseline = &Baseline{File: file, Fixed: []string{}, Gate: g}
	for _, f := range r.Findings {
		if _, crashed := f.crash(); crashed && !f.Known {
			g.Changes = append(g.Changes, crashChange(f))
		}
	}
	g.Changes = append(g.Changes, r.describeChanges(d.Changes, replays)...)
	for _, c := range d.Changes {
		if c.Kind == gate.Fixed {
			r.Baseline.Fixed = append(r.Baseline.Fixed, texts(c.Known)...)
		}
	}
	for _, e := range d.FixedCrashes {
		g.Changes = append(g.Changes, Change{Kind: string(gate.Fixed), Title: e.Title, Was: crashInWords(e.Crash.Kind), Now: withoutFault})
		r.Baseline.Fixed = append(r.Baseline.Fixed, e.String())
	}
}

// gateReasons stand in place of the user's reason for a failure that the baseline neither has nor fails.
var gateReasons = map[gate.ChangeKind]string{gate.Flaky: "new and flaky", gate.Unknown: "not in the baseline"}

// markKnown marks all checks and incidents that do not fail the run.
func (r *Result) markKnown(b *gate.Baseline, d gate.Decision) {
	against, tolerated := map[string]gate.Change{}, map[string]string{}
	for _, c := range d.Changes {
		tolerated[c.Case] = gateReasons[c.Kind]
		if c.Kind.Fails(r.Run.Strict) || c.Kind == gate.Unplayed {
			against[c.Case] = c
		}
	}
	hasNewFault := func(id string, is func(gate.Fault) bool) bool { return slices.ContainsFunc(against[id].Now.Faults, is) }
	for _, s := range r.Statements {
		for i := range s.Checks {
			c := &s.Checks[i]
			id := cmp.Or(c.SeenIn, c.ID)
			change, changed := against[id]
			switch c.Verdict {
			case Fail:
				c.Known = !hasNewFault(id, func(f gate.Fault) bool { return f.Rule == "" || f.Identity == c.identity() })
			case Inconclusive, Error:
				c.Known = !changed || change.Now.Verdict == record.Pass
			}
			if c.Known {
				c.KnownReason = cmp.Or(b.Reason(id), tolerated[id])
			}
		}
	}
	for i := range r.Findings {
		f := &r.Findings[i]
		isNewIn := func(id string) bool {
			return hasNewFault(id, func(fault gate.Fault) bool { return fault.Rule == f.Kind })
		}
		isNew := slices.ContainsFunc(f.Checks, isNewIn) || isNewIn(gate.Delay(f.Kind))
		f.Known = f.verdict() == Fail && !isNew
		if c, crashed := f.crash(); crashed {
			entry, known := b.KnownCrash(c)
			f.Known = known && !isNew
			f.KnownReason = entry.Reason
		}
	}
}

// acceptCommand returns the command of the run with --write-baseline.
func (r Result) acceptCommand(file string) string {
	var selectors, flags []string
	if len(r.Run.Versions) == 1 {
		flags = []string{"-V", strings.TrimPrefix(VersionName(r.Run.Versions[0]), "MQTT ")}
	}
	for _, s := range r.Run.Selectors {
		if skipped, isSkip := strings.CutPrefix(s, "--skip "); isSkip {
			flags = append(flags, "--skip", skipped)
		} else if !strings.HasPrefix(s, "-") { // the command has the depth already
			selectors = append(selectors, s)
		}
	}
	return r.rerun().with(selectors, append(flags, "--write-baseline", file))
}
