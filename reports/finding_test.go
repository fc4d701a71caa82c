package reports

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

func TestFindingsDecideTheExitCode(t *testing.T) {
	after := func(kind IncidentKind, checks ...string) RunInfo {
		return RunInfo{Incidents: []Incident{{Kind: kind, Checks: checks, Restarted: true}}}
	}
	specs := []types.SpecReport{spec(t, "one", "1", types.SpecStatePassed, []string{labelA})}
	for _, c := range []struct {
		info           RunInfo
		title          string
		code, accepted int // without and with the baseline that the run writes
	}{
		{after(Died, "v5/3.3/one"), "The broker died after the check v5/3.3/one, and was restarted", 3, 0},
		{after(Stalled, "v5/3.3/one", "v5/3.3/two"), "The broker stopped answering its clients after one of 2 checks, and was restarted", 1, 0},
		{after(StoppedRouting), "The broker stopped delivering messages", 1, 0},
		{RunInfo{Broker: Broker{QoS0DelayMs: 3_000}}, "QoS 0 is delivered only after 3.0 s", 0, 0},
		{RunInfo{Broker: Broker{ResumeDelayMs: 15_000}}, "only after 15.0 s", 0, 0},
		{RunInfo{Broker: Broker{ResumeDelayMs: 15_000}, Strict: true}, "only after 15.0 s", 1, 0},
	} {
		r := Build(c.info, specs)
		if r.Run.ExitCode != c.code || r.Summary.Conformant != (c.code == 0) || (r.headline().Mood == "good") != (c.code == 0) {
			t.Errorf("%s: exit %d, conformant %v, %+v", c.title, r.Run.ExitCode, r.Summary.Conformant, r.headline())
		}
		for name, f := range renderings {
			out := strings.Join(strings.Fields(string(render(t, r, f))), " ")
			if !strings.Contains(out, c.title) {
				t.Errorf("%s lacks %q", name, c.title)
			}
		}
		known, warnings, err := LoadBaseline(bytes.NewReader(render(t, r, WriteBaseline)), map[string][]string{"v5/3.3/one": {keyA}, "v5/3.3/two": {keyA}})
		if err != nil || warnings != nil {
			t.Fatal(err, warnings)
		}
		c.info.BaselineFile, c.info.Known = "known.txt", known
		again := Build(c.info, specs)
		if again.Run.ExitCode != c.accepted || again.Summary.Conformant != r.Summary.Conformant || len(again.Baseline.Fixed) > 0 {
			t.Errorf("%s, with its baseline: exit %d, conformant %v, fixed %q", c.title, again.Run.ExitCode, again.Summary.Conformant, again.Baseline.Fixed)
		}
		for _, r := range []Result{r, again} {
			junit := string(render(t, r, JUnit))
			if red := strings.Contains(junit, "<failure") || strings.Contains(junit, "<error"); red != (r.Run.ExitCode != 0) {
				t.Errorf("%s: exit %d, and JUnit is\n%s", c.title, r.Run.ExitCode, junit)
			}
		}
	}
}

func TestAnIncidentMarksTheLastStimulus(t *testing.T) {
	// Each event is its direction, client and type; a star marks the trigger.
	for _, events := range []string{
		"send a CONNECT, recv a CONNACK, *send a SUBSCRIBE, recv a SUBACK, send a PINGREQ, send a DISCONNECT, send cleaner CONNECT",
		"send a CONNECT, recv a CONNACK, send a PUBLISH, *send a PUBLISH, send bystander PUBLISH, send b CONNECT, note b ",
		"send a CONNECT, recv a CONNACK, *send b CONNECT, send c CONNECT",
		"send a PINGREQ, *send a DISCONNECT",
		"note a ",
	} {
		var list []Event
		for event := range strings.SplitSeq(events, ", ") {
			f := strings.Split(strings.TrimPrefix(event, "*"), " ")
			list = append(list, Event{Dir: f[0], Client: f[1], Type: f[2], Text: event})
		}
		info := RunInfo{Incidents: []Incident{{Kind: Died, Checks: []string{"v5/3.3/one"}}}}
		r := Build(info, []types.SpecReport{spec(t, "one", "1", types.SpecStateFailed, []string{labelA}, verdict(judgement{Verdict: Inconclusive}), trace(list...))})
		if got := r.Findings[0].Trace; len(got) != len(list) {
			t.Errorf("%s: the trace is %+v", events, got)
		}
		for _, e := range r.Findings[0].Trace {
			if (e.Role == RoleTrigger) != strings.HasPrefix(e.Text, "*") {
				t.Errorf("%s: %q has the role %q", events, e.Text, e.Role)
			}
		}
	}
}

func TestABaselineAcceptsOnlyItsOwnStall(t *testing.T) {
	info := RunInfo{
		Incidents:    []Incident{{Kind: Stalled, Checks: []string{"v5/3.3/one"}}},
		BaselineFile: "known.txt", Known: []Known{{Verdict: Fail, Statement: "stalled", Check: "v5/3.3/two"}, {Verdict: Fail, Statement: "stopped-routing"}},
	}
	if r := Build(info, nil); r.ExitCode() != exitFail {
		t.Errorf("exit %d", r.ExitCode())
	}
	if _, err := ReadBaseline(strings.NewReader("fail died")); err == nil {
		t.Error("a baseline accepts a death")
	}
}

func TestABaselineAcceptsAFindingThatEndsTheRun(t *testing.T) {
	specs := []types.SpecReport{spec(t, "one", "1", types.SpecStatePassed, []string{labelA})}
	ended := func(kind IncidentKind) RunInfo {
		return RunInfo{
			PartialReason: "it ended", BrokerGone: kind != StoppedRouting,
			Incidents: []Incident{{Kind: kind, Checks: []string{"v5/3.3/one"}, EndedRun: true}},
		}
	}
	for kind, code := range map[IncidentKind]int{Died: exitBroker, Stalled: exitBroker, StoppedRouting: exitFail} {
		info := ended(kind)
		first := Build(info, specs)
		known, err := ReadBaseline(bytes.NewReader(render(t, first, WriteBaseline)))
		if err != nil {
			t.Fatal(err)
		}
		info.BaselineFile, info.Known = "known.txt", known
		if again := Build(info, specs); first.ExitCode() != code || again.ExitCode() != 0 || again.Summary.Conformant {
			t.Errorf("%s: exit %d, and with its baseline %d; want %d and 0", kind, first.ExitCode(), again.ExitCode(), code)
		}
	}

	later := ended(Stalled) // the run went on, and ended for another reason
	later.Incidents[0].EndedRun = false
	for _, info := range []RunInfo{ended(Died), later} {
		if err := WriteBaseline(io.Discard, released(Build(info, specs))); !errors.Is(err, ErrIncomplete) {
			t.Errorf("%+v: got %v, want no baseline of a released result", info.Incidents, err)
		}
	}
}
