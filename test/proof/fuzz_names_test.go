package proof

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A packet that violates a rule of its connection has the same statement and title in fuzz as in run,
// and keeps its released key.
func TestFuzzNamesAWrongPacketAsRunDoes_Integration(t *testing.T) {
	tier.Integration(t)
	for name, statement := range map[string]string{
		"receive-maximum-ignored": "v5/MQTT-3.3.4-9",
		"pingresp-flags":          "v311/MQTT-2.2.2-1",
		"packet-id-constant":      "v311/MQTT-2.3.1-4",
		"suback-one-code":         "v5/MQTT-3.8.4-6",
	} {
		t.Run(name, func(t *testing.T) {
			d := lookup(t, name)
			ran := withDefects(d).judge(t, runner.Config{Select: newProver(t).own(d)})
			fuzzed := fuzzResult(t, name)

			if got, want := titlesOf(fuzzed, statement), titlesOf(ran, statement); len(got) == 0 || !slices.Equal(got, want) {
				t.Errorf("%s: fuzz has %q, run has %q", statement, got, want)
			}
			if baseline := rendered(t, fuzzed, reports.WriteBaseline); !strings.Contains(baseline, "fail fuzz format-"+statement+"/") {
				t.Errorf("the baseline lacks the released key:\n%s", baseline)
			}
		})
	}
}

func titlesOf(r reports.Result, statement string) (titles []string) {
	for _, f := range r.Findings {
		if slices.Contains(f.Statements, statement) {
			titles = append(titles, f.Title)
		}
	}
	return titles
}

func fuzzResult(t *testing.T, defect string) (result reports.Result) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		o := campaign.Options{Seed: 1, Most: 100}
		o.Address.URL = brokertest.Reference(brokertest.On(t, n), reference.Options{Defects: []string{defect}}).URL()
		network.Set(&o.Address, n)
		summary, err := campaign.Run(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		data, err := json.Marshal(map[string]any{"summary": summary})
		if err != nil {
			t.Fatal(err)
		}
		if result, err = reports.FuzzResult(reports.RunInfo{}, data); err != nil {
			t.Fatal(err)
		}
	})
	return result
}
