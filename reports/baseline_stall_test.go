package reports

import "testing"

func TestALineThatBlamesACheckAcceptsAStallWithoutACulprit(t *testing.T) {
	for want, checks := range map[bool][]string{true: nil, false: {"v5/3.1/other"}} {
		r := Build(RunInfo{
			Incidents:    []Incident{{Kind: Stalled, Checks: checks, Restarted: true}},
			BaselineFile: "baseline",
			Known:        []Known{{Verdict: Fail, Statement: string(Stalled), Check: "v5/3.1/blamed"}},
		}, nil)
		if r.Findings[0].Known != want {
			t.Errorf("a stall after %q is known: %v", checks, !want)
		}
	}
}
