package runner

import (
	"cmp"
	"errors"
	"io"
	"os"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/mqttcheck/mqttcheck/internal/base/version"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// info is what a result has to know that is fixed before the checks run.
func (p plan) info(profile preflight.Profile) reports.RunInfo {
	info := reports.RunInfo{
		ID: p.target.RunID, Tool: cmp.Or(p.Origin.Version, version.Module()), Seed: p.Seed, Command: p.Origin.Command,
		Rerun:    p.Origin.Rerun,
		Versions: p.selection.Versions, Selectors: p.selectors(), Cited: p.cited(), Strict: p.Strict, Depth: string(p.Depth),
		Safe: p.Safe, Limits: p.limits(),
		NotOffered:   profile.NotOffered,
		Target:       reports.Target{URL: p.target.URL, Also: p.target.Also, Embedded: p.Origin.Embedded, TimeoutMs: float64(p.Timeout.Milliseconds())},
		Broker:       p.describe(profile),
		BaselineFile: p.Baseline, Known: p.known,
	}
	for _, url := range p.target.Nodes {
		info.Target.Nodes = append(info.Target.Nodes, reports.MaskURL(url))
	}
	info.Target.SettleMs = float64(profile.Settle.Milliseconds())
	info.Target.TopicPrefix, info.Target.IDPrefix = p.target.TopicPrefix, p.target.IDPrefix
	return info
}

// selectors returns all that limits the run to a part of the suite.
func (p plan) selectors() []string {
	list := slices.Clone(p.Select)
	for _, s := range p.Skip {
		list = append(list, "--skip "+s)
	}
	if p.Depth == probe.DepthQuick { // every reader of a result then takes it for a part of the suite
		list = append(list, "--depth quick")
	}
	return list
}

// cited returns the statements that have a check in the suite.
func (p plan) cited() (keys []string) {
	for _, c := range p.all {
		keys = append(keys, c.Keys...)
	}
	return keys
}

// selectedTrials returns the broken features. Those whose statement is the subject of no selected check get an excuse.
func selectedTrials(trials []record.Trial, checks []scheduler.Check) []record.Trial {
	trials = slices.Clone(trials)
	for i, t := range trials {
		if !slices.ContainsFunc(checks, func(c scheduler.Check) bool { return c.Keys[0] == t.Statement }) {
			trials[i].Excuse = record.Unselected
		}
	}
	return trials
}

// describe is what the reports say of the broker. The user's name for it goes
// first; the embedded one has its own there.
func (p plan) describe(profile preflight.Profile) reports.Broker {
	b := reports.Broker{Announced: profile.Announced, Offered: profile.Offered, Features: profile.Report(p.selection.Versions)}
	b.ResumeDelayMs, b.QoS0DelayMs = float64(profile.ResumeDelay.Milliseconds()), float64(profile.QoS0Delay.Milliseconds())
	first, _ := utf8.DecodeRuneInString(profile.Name)
	switch {
	case p.Name != "":
		b.Name = p.Name
	case p.Origin.Embedded:
	case unicode.IsDigit(first): // some say no more than the number of their version
		b.Version = profile.Name
	default:
		b.Name = profile.Name
	}
	return b
}

// write writes the reports. That an incomplete run gives no baseline is a remark
// and no error: its exit code already says what went wrong.
func (p plan) write(result reports.Result, show *progress) error {
	outputs := p.reports()
	if path := p.Reports.Baseline; path != "" {
		if err := reports.WriteBaseline(io.Discard, result); errors.Is(err, reports.ErrIncomplete) {
			show.Say("%s is not written: %s", path, message.Of(err))
		} else {
			outputs = append(outputs, files.Baseline(path))
		}
	}
	err := errors.Join(files.Write(os.Stdout, result, outputs), files.WriteReproducers(p.Reports.Reproducers, result, show.Say))
	if err != nil {
		return runError{ErrReport, err}
	}
	return nil
}
