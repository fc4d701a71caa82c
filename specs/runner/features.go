package runner

import (
	"github.com/mqttcheck/mqttcheck/specs/internal/family"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// neededFeatures returns the features to measure at first, or nil for all. A run of one check or scenario, such as the
// command of a finding, leaves out the trials of other features: these may crash the broker for another fault.
func (p plan) neededFeatures() []probe.Feature {
	checks, err := p.selection.Checks(p.all)
	hasBaseline := p.Baseline != "" || p.Reports.Baseline != ""
	if err != nil || len(p.Select) != 1 || len(checks) != 1 || hasBaseline || len(p.target.Nodes) > 0 {
		return nil
	}
	needs := append([]probe.Feature{probe.QoS1}, checks[0].Needs...)
	if own, isScenario := family.NeedsOf(p.Select[0]); isScenario {
		return append(needs, own...)
	}
	if checks[0].Family || p.Select[0] != checks[0].ID {
		return nil
	}
	return needs
}
