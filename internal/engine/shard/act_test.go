package shard

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// actArg makes the test binary a child that acts, in place of one that runs specs.
const actArg = "__act"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == actArg {
		act(os.Stdin, os.Stdout)
		return
	}
	m.Run()
}

// act plays a child: what each check does is in its name.
//
//	passes, fails    the verdict
//	dies             ends the process with a word on stderr
//	dies-once FILE   ends the process unless FILE exists, which it makes
//	dawdles          takes half a second
//	hangs FILE       makes FILE, and goes on until it is interrupted
//	deaf FILE        makes FILE, and ignores the interruption
//	garbles          prints what is no line of the protocol
//	misses KIND      waited in vain for a kind of packet, briefly where told to
//	sees KIND        got one
//	lacks CAUSE      fails for absence
//	flaky CAUSE      the same, but passes with the longer timeout of a second run
//	late CAUSE       the same, and then has waited for longer than the first timeout
//	blocked CAUSE    the same, but is inconclusive in a second run
//	wrong CAUSE      the same, but a packet fails another statement in a second run
//	unserved CAUSE   is inconclusive, and the judge misses something; passes in a second run
//	litters          like flaky, and each run leaves a Session named after its batch
//	harms FILE       makes FILE, which a test's broker takes as the cause of a fault
//	dooms FILE       the same, and says that the fault may come later
//	plays WHAT       is a family, whose scenario "a" does WHAT and whose scenario "b" fails by a packet
//	holds FILE       makes FILE until it is interrupted
func act(stdin io.Reader, stdout io.Writer) {
	ended := make(chan struct{})
	fmt.Fprint(stdout, "what another package prints", ready)
	out := json.NewEncoder(stdout)
	orders := make(chan order)
	var enough atomic.Bool
	go func() {
		defer close(orders)
		defer close(ended)
		for in := json.NewDecoder(stdin); ; {
			var o order
			if in.Decode(&o) != nil {
				return
			}
			enough.Store(o.GiveBack != 0)
			if o.Batch != nil {
				orders <- o
			}
		}
	}()
	for o := range orders {
		for _, name := range o.Batch.Names {
			if enough.Load() {
				break
			}
			_ = out.Encode(line{Start: name})
			what, argument, _ := strings.Cut(strings.Fields(name)[3], ":")
			r := types.SpecReport{
				ContainerHierarchyTexts: []string{"MQTT 3.1.1", "acts"},
				LeafNodeType:            types.NodeTypeIt,
				LeafNodeText:            strings.TrimPrefix(name, "MQTT 3.1.1 acts "),
				State:                   types.SpecStatePassed,
			}
			switch what {
			case "fails":
				r = entered(r, "verdict", probe.Outcome{Verdict: "fail", Reason: "it fails"})
			case "dies":
				fmt.Fprintln(os.Stderr, "panic: last words")
				os.Exit(7)
			case "dies-once":
				if _, err := os.Stat(argument); err != nil {
					touch(argument)
					os.Exit(7)
				}
			case "garbles":
				fmt.Fprintln(os.Stdout, "no JSON at all")
			case "hangs":
				touch(argument)
				<-ended
				r.State = types.SpecStateInterrupted
			case "dawdles":
				time.Sleep(500 * time.Millisecond)
			case "deaf":
				touch(argument)
				time.Sleep(time.Hour)
			case "misses":
				r = entered(r, "waits", probe.Waits{Expired: map[string]int{argument: 1}})
				verdict := "fail"
				if o.Batch.Target.Unseen[argument] {
					verdict = "inconclusive"
				}
				r = entered(r, "verdict", probe.Outcome{Verdict: verdict, Reason: verdict})
			case "lacks", "flaky", "late", "blocked", "wrong", "unserved":
				r = absent(r, what, argument, o.Batch.Target.Timeout > actTimeout)
			case "litters":
				r = absent(r, "flaky", "a", o.Batch.Target.Timeout > actTimeout)
				r = entered(r, "leftovers", []reports.Leftover{{Kind: "session", Name: fmt.Sprint(o.Batch.Target.Shard)}})
			case "plays":
				r = played(r, argument, o.Batch.Target)
			case "harms":
				touch(argument)
			case "dooms":
				touch(argument)
				r = entered(r, "waits", probe.Waits{Aftermath: time.Minute})
			case "holds":
				touch(argument)
				<-ended
				_ = os.Remove(argument)
				r.State = types.SpecStateInterrupted
			case "sees":
				r = entered(r, "waits", probe.Waits{Seen: map[string]bool{argument: true}})
			}
			_ = out.Encode(lineOf(r))
			if r.State == types.SpecStateInterrupted {
				return
			}
		}
		_ = out.Encode(line{Done: true})
	}
}

// actTimeout is the timeout of a first run.
const actTimeout = 2 * time.Second

// absent plays a check in which something does not come.
func absent(r types.SpecReport, what, cause string, second bool) types.SpecReport {
	missing := probe.Outcome{Verdict: "fail", Absence: true, Cause: cause}
	setUp := probe.Outcome{Verdict: "inconclusive", Reason: "no SUBACK"}
	switch {
	case what == "unserved" && !second:
		missing.Statement = "v311/MQTT-3.8.4-1"
		return entered(entered(r, "verdict", setUp), "standing", probe.Standing{Judged: []probe.Outcome{missing}})
	case what == "lacks" || !second:
		return entered(r, "verdict", missing)
	case what == "late":
		return entered(r, "waits", probe.Waits{Longest: actTimeout + time.Second})
	case what == "wrong":
		return entered(r, "verdict", probe.Outcome{Verdict: "fail", Statement: "v311/MQTT-3.8.4-2"})
	case what == "blocked":
		return entered(r, "verdict", setUp)
	}
	return r
}

// played plays a family spec. Alone, "a" passes unless it lacks something.
func played(r types.SpecReport, what string, t probe.Target) types.SpecReport {
	a := probe.ScenarioReport{ID: "v311/journey/x/a", Name: "a", Outcomes: []probe.Outcome{{Verdict: "fail", Statement: "v311/MQTT-4.5.0-1", Absence: true, Cause: "lost"}}}
	b := probe.ScenarioReport{ID: "v311/journey/x/b", Name: "b", Outcomes: []probe.Outcome{{Verdict: "fail", Statement: "v5/MQTT-3.3.1-1"}}}
	if len(t.Scenarios) == 0 {
		return entered(entered(entered(r, "played", probe.Played{Played: 100}), "scenario", a), "scenario", b)
	}
	if what != "lacks" {
		a.Outcomes = nil
	}
	return entered(entered(r, "played", probe.Played{Played: 1}), "scenario", a)
}

// touch makes a file, if there is a name for it.
func touch(name string) { _ = os.WriteFile(name, nil, 0o600) }

// entered returns the report with one more entry.
func entered(r types.SpecReport, name string, v any) types.SpecReport {
	r.ReportEntries = append(r.ReportEntries, types.ReportEntry{Name: name, Value: types.WrapEntryValue(v)})
	return r
}

// actors returns checks that a child plays, by what they do.
func actors(parts ...string) []Check {
	out := make([]Check, len(parts))
	for i, part := range parts {
		text := fmt.Sprintf("%s #%d", part, i)
		out[i] = Check{
			ID: fmt.Sprint("#", i), Name: "MQTT 3.1.1 acts " + text, Version: "v311", Keys: []string{"v311/MQTT-3.12.4-1"},
			preview: &types.SpecReport{
				ContainerHierarchyTexts: []string{"MQTT 3.1.1", "acts"}, LeafNodeText: text, LeafNodeType: types.NodeTypeIt,
			},
		}
	}
	return out
}
