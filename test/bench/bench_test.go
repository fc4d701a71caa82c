package main

import (
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/footprint"
)

func TestMedian(t *testing.T) {
	for want, values := range map[float64][]float64{7: {7}, 2: {90, 1, 2}, 2.5: {3, 90, 1, 2}} {
		if got := median(values); got != want {
			t.Errorf("the median of %v is %v, want %v", values, got, want)
		}
	}
}

func TestChooseModes(t *testing.T) {
	for list, want := range map[string][]mode{"": modes, "quick": modes[2:], "no-reduce, default default": modes[:2]} {
		if got, err := chooseModes(list); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q chooses %v, %v; want %v", list, got, err, want)
		}
	}
	if got, err := chooseModes("quick,deep"); err == nil {
		t.Errorf("an unknown mode chooses %v", got)
	}
}

func TestParseActiveOpens(t *testing.T) {
	const snmp = "Ip: Forwarding\nIp: 2\nTcp: MaxConn ActiveOpens PassiveOpens\nTcp: -1 4711 12\nUdp: NoPorts\nUdp: 3\n"
	if got, err := parseActiveOpens(snmp); got != 4711 || err != nil {
		t.Errorf("got %d, %v; want 4711", got, err)
	}
	for _, damaged := range []string{"", "Tcp: MaxConn\nTcp: -1\n", "Tcp: ActiveOpens\nTcp:\n"} {
		if got, err := parseActiveOpens(damaged); err == nil {
			t.Errorf("%q is read as %d", damaged, got)
		}
	}
}

func TestParseOutcome(t *testing.T) {
	got, err := parseOutcome([]byte(`{
		"run": {"scenarios": {"played": 9}, "phases": [{"name": "checks", "startMs": 1.5, "durationMs": 20}]},
		"statements": [{"id": "v5/a", "verdict": "fail"}, {"id": "v5/b", "verdict": "warn"}],
		"findings": [{"severity": "critical"}, {"severity": "failure", "script": "c > CONNECT"}, {"severity": "warning"}]
	}`))
	want := outcome{scenarios: 9, failed: []string{"v5/a"}, failures: 2, scripts: 1, phases: []phase{{"checks", 1.5, 20}}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	_, err = parseOutcome([]byte(`{"run": {"partial": true, "partialReason": "the broker is gone"}}`))
	if err == nil || !strings.Contains(err.Error(), "the broker is gone") {
		t.Errorf("a run that ended early gives %v", err)
	}
}

// runOf returns a measurement that takes some seconds, and half as much CPU time.
func runOf(seconds time.Duration, o outcome) measurement {
	return measurement{
		wall: seconds * time.Second, cpu: seconds * time.Second / 2,
		peak: footprint.Footprint{KB: 2048, Processes: 5}, connections: 300, outcome: o,
	}
}

func TestReport(t *testing.T) {
	before := outcome{scenarios: 9, failed: []string{"v5/both", "v5/lost"}, failures: 2, scripts: 1}
	after := outcome{scenarios: 8, failed: []string{"v5/both"}, failures: 1}
	racy := outcome{scenarios: 8, failed: []string{"v5/both", "v5/race"}, failures: 2}
	phased := func(ms float64) outcome {
		return outcome{phases: []phase{{"checks", 0, ms}, {"reduce", ms, 500}, {"checks", ms + 500, 100}}}
	}
	got := report([]series{
		{build: "base", mode: modes[0], runs: []measurement{runOf(90, before), runOf(50, before), runOf(60, before)}},
		{build: "new", mode: modes[0], runs: []measurement{runOf(30, after), runOf(31, racy), runOf(29, after)}},
		{build: "new", mode: modes[2], runs: []measurement{runOf(6, phased(9000)), runOf(6, phased(2000)), runOf(6, phased(1000))}},
	})
	const want = `median of 3              base default  new default  new quick
wall time, s                     60.0         30.0        6.0
  ratio to base default          1.00         0.50       0.10
CPU time, s                      30.0         15.0        3.0
  ratio to base default          1.00         0.50       0.10
peak memory, MB PSS                 2            2          2
peak processes                      5            5          5
connections                       300          300        300
scenarios played                    9            8          0
failed statements                   2            1          0
failures                            2            1          0
findings with a script              1            0          0

runs that fail  base default  new default
v5/lost                    3            0
v5/race                    0            1

phases of new quick  start, s  duration, s
checks                    0.0          2.0
reduce                    2.0          0.5
checks                    2.5          0.1
`
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestEqualFailuresAreNoDifference(t *testing.T) {
	s := series{runs: []measurement{runOf(1, outcome{failed: []string{"v5/both"}})}}
	if got := differences(s, s); !strings.HasPrefix(got, "The same statements fail") {
		t.Errorf("got %q", got)
	}
}
