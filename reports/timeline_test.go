package reports

import (
	"strings"
	"testing"
)

func soaked(line ...Interval) Result {
	return BuildCampaign(RunInfo{}, Campaign{Kind: "soak", Done: "some messages", Timeline: line}, nil)
}

func TestTheTimelineShowsRatesAndRestarts(t *testing.T) {
	r := soaked(Interval{EndMs: 500, Acknowledged: 400, Faults: 5}, Interval{EndMs: 1000, Restarts: 1}, Interval{EndMs: 1500, Acknowledged: 100})
	var text, page strings.Builder
	if err := Text(&text, r, TextOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := HTML(&page, r); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"█ ▃  up to 800/s", "█    up to 10/s", "─R─  1.5 s, R: restart", `d="M0 100V0H1V100H2V75H3V100Z"`, `x1="1.5"`} {
		if !strings.Contains(text.String()+page.String(), want) {
			t.Errorf("%q is missing:\n%s", want, &text)
		}
	}
}

func TestADamagedTimelineIsDrawnWithinItsBounds(t *testing.T) {
	for _, line := range [][]Interval{
		{{EndMs: -1}}, {{EndMs: 1e300, Acknowledged: 1}},
		{{EndMs: 1e300, Acknowledged: 1 << 62}, {EndMs: -5, Faults: -1}, {EndMs: 7, Acknowledged: -3, Restarts: 9}},
	} {
		var b strings.Builder
		if err := Text(&b, soaked(line...), TextOptions{Width: 1}); err != nil {
			t.Fatal(err)
		}
		if drawn := b.String() + string(newReportPage(soaked(line...)).Timeline()); strings.Contains(drawn, "NaN") || strings.Contains(drawn, "Inf") || strings.Contains(drawn, "V-") {
			t.Errorf("%v:\n%s", line, drawn)
		}
	}
}

func TestASoakTestHasTheExitCodesOfARun(t *testing.T) {
	died := []Fault{{Keys: []string{"died"}, Title: "The broker died"}}
	for want, r := range map[int]Result{
		0: soaked(),
		1: BuildCampaign(RunInfo{PartialReason: "undecided"}, Campaign{Kind: "soak"}, died),
		3: BuildCampaign(RunInfo{BrokerGone: true}, Campaign{Kind: "soak"}, died),
		4: BuildCampaign(RunInfo{PartialReason: "undecided"}, Campaign{Kind: "soak"}, nil),
	} {
		if r.ExitCode() != want {
			t.Errorf("exit code %d, want %d", r.ExitCode(), want)
		}
	}
}
