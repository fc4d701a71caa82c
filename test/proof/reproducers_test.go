package proof

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/reduce"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// otherPolicies are conforming brokers that the reducer has not tried its scripts on.
var otherPolicies = []map[string]string{
	{
		"subscribe-timing": "later", "ping-order": "at-once", "closes": "delayed", "delay": "10", "share-dispatch": "random",
		"no-local-overlap": "any", "qos0-while-blocked": "hold", "unknown-acks": "close", "payload-format": "checked",
	},
	{
		"resumption": "later", "suback-refusal": "close", "refusals": "close",
		"segments": "bytes", "response-order": "freely", "keep-alive-slack": "2",
	},
}

// outcome is how a script ends on a broker, as the exit code of its Python file tells it.
type outcome string

const (
	passes      outcome = "passes"
	fails       outcome = "fails its assertion"
	failsEarly  outcome = "fails in its set-up"
	pythonsWait         = 6 * time.Second
)

func playOn(t *testing.T, s script.Script, defects []string, policies map[string]string) (result outcome) {
	t.Helper()
	virtual.Test(t, func(t *testing.T, n network.Network) {
		o := reference.Options{Listen: []string{"mqtt://127.0.0.1:0"}, Defects: defects, Policies: policies}
		network.Set(&o, n)
		b, err := reference.Start(o)
		if err != nil {
			t.Fatal(err)
		}
		defer b.Close()
		address := wire.Address{URL: b.URL()}
		network.Set(&address, n)
		patience := pythonsWait
		if s[len(s)-1].Op == script.Never {
			patience /= 3
		}
		log := play.Play(t.Context(), s, play.Options{Address: address, Patience: patience, Linger: func(time.Duration) bool { return false }})
		switch w, failed := log.Failed(); {
		case !failed:
			result = passes
		case w.Step == len(s)-1:
			result = fails
		default:
			result = failsEarly
		}
	})
	return result
}

func scriptOf(t *testing.T, f reports.Finding) script.Script {
	t.Helper()
	file, err := finding.Read(strings.NewReader(f.Script))
	if err != nil {
		t.Fatalf("%s has no script (%s): %v\n%s", f.ID, f.NotReduced, err, f.Script)
	}
	return file.Script
}

func failedFindings(result reports.Result) []reports.Finding {
	return slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool { return f.Severity == reports.Warning })
}

// This test holds that each script of a finding fails with the defect, passes without
// it, and fails no conforming broker. Most findings must have a script.
func TestScriptsTellTheDefectFromHealth_Integration(t *testing.T) {
	tier.Integration(t)
	p := newProver(t)
	defects := slices.DeleteFunc(provable(), func(d core.Defect) bool { return d.Shows != core.Run })
	rows := spread(t, sample(defectNames(defects), 25), func(t *testing.T, name string) (row string) {
		b := broker{defects: []string{name}, setUp: setUp{plain: true}, reduces: true}
		result, err := b.attempt(t, runner.Config{Select: slices.DeleteFunc(p.own(lookup(t, name)), p.isDeep)})
		if err != nil { // the defect makes the broker unfit for a run
			return ""
		}
		for _, f := range failedFindings(result) {
			if strings.Contains(f.NotReduced, reduce.Defect) {
				t.Errorf("%s: %s", f.ID, f.NotReduced)
			}
			row += fmt.Sprintf("%s\t%t\t%t\t%s\n", f.Checks[0], f.Reduced, f.Script != "", f.NotReduced)
			if f.Script == "" {
				continue
			}
			s := scriptOf(t, f)
			if got := playOn(t, s, b.defects, nil); got != fails && !strings.Contains(f.Script, "depends on timing") {
				t.Errorf("with the defect the script %s:\n%s", got, f.Script)
			}
			if got := playOn(t, s, nil, nil); got != passes {
				t.Errorf("on the healthy broker the script %s:\n%s", got, f.Script)
			}
			for _, policies := range otherPolicies {
				if playOn(t, s, nil, policies) == fails {
					t.Errorf("the script fails a conforming broker with %v:\n%s", policies, f.Script)
				}
			}
		}
		return row
	})
	if rows == nil {
		return
	}
	var table string
	for _, name := range sortedKeys(rows) {
		for row := range strings.Lines(rows[name]) {
			table += row
			if !strings.Contains(row, "\ttrue\ttrue\t") {
				t.Logf("no script: %s\t%s", name, strings.TrimSpace(row))
			}
		}
	}
	found, scripts := strings.Count(table, "\n"), strings.Count(table, "\ttrue\ttrue\t")
	t.Logf("of %d findings, %d are reduced and %d have a script", found, scripts+strings.Count(table, "\ttrue\tfalse\t"), scripts)
	// A sample of the defects varies more than all of them do.
	percent := 80
	if *all {
		percent = 88
	}
	if least := max(found, len(rows)) * percent / 100; scripts < least {
		t.Errorf("%d defects have %d findings and %d scripts, want at least %d scripts", len(rows), found, scripts, least)
	}
}
