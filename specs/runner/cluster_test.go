package runner_test

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// nodes starts a reference broker whose three listeners stand for nodes.
func nodes(t testing.TB, defects ...string) []string {
	return brokertest.Reference(t, reference.Options{Listen: slices.Repeat([]string{"mqtt://127.0.0.1:0"}, 3), Defects: defects}).URLs()
}

// nodesOf returns the node of each connection of a check, in the order of their first packets.
func nodesOf(result reports.Result, check string) (list []int) {
	for _, s := range result.Statements {
		if i := slices.IndexFunc(s.Checks, func(c reports.Check) bool { return c.ID == check && !c.Elsewhere }); i >= 0 {
			for _, e := range s.Checks[i].Trace {
				if e.Type == "CONNECT" {
					list = append(list, e.Node)
				}
			}
			break
		}
	}
	return list
}

func TestClientsAreSpreadAndRetainedMessagesOnOneNodeAreOneFinding(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		const spread, retained = "v5/4.1/session-spans-connections", "v5/3.3.1/retained-for-every-connection"
		urls := nodes(t, "retained-listeners-apart")
		config := runner.Config{URL: urls[0], Nodes: urls[1:], Record: true, Settle: time.Millisecond}
		config.Select = []string{spread, retained, "v5/3.3.1/retained-across-nodes", "v311/3.3.1/retained-across-nodes"}

		result, _ := judge(t, config)

		if got := nodesOf(result, spread); len(got) < 3 || got[0]+got[1]+got[2] != 1+2+3 || got[0] == got[1] {
			t.Errorf("the connections of %s are on the nodes %v", spread, got)
		}
		if got := slices.Compact(nodesOf(result, retained)); len(got) != 1 {
			t.Errorf("the connections of %s are on the nodes %v", retained, got)
		}
		failures := slices.DeleteFunc(slices.Clone(result.Findings), func(f reports.Finding) bool { return f.Severity == reports.Warning })
		if len(failures) != 1 || failures[0].ID != "retained-on-one-node" {
			t.Fatalf("findings: %+v", failures)
		}
		text := func(w io.Writer, r reports.Result) error { return reports.Text(w, r, reports.TextOptions{}) }
		for i, render := range []func(io.Writer, reports.Result) error{text, reports.Markdown, reports.JUnit, reports.HTML, reports.JSON, reports.Annotations} {
			var out strings.Builder
			if err := render(&out, result); err != nil || !strings.Contains(out.String(), "("+urls[1]+")") {
				t.Errorf("format %d does not name the nodes (%v)", i, err)
			}
		}
	})
}

func TestSeparateBrokersAreNoCluster(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		config := runner.Config{URL: nodes(t)[0], Nodes: nodes(t)[:1], Select: []string{harmless}, Timeout: time.Second}
		network.Set(&config, brokertest.NetworkOf(t))

		_, err := runner.Run(t.Context(), config)

		if !errors.Is(err, runner.ErrNoBroker) || !strings.Contains(err.Error(), "only the nodes of one cluster") {
			t.Errorf("got %v", err)
		}
	})
}

// The same loss is a violation after an orderly restart, and not after a kill.
func TestAPresentSessionOwesItsStateAfterARestart(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		const stopped, killed = "v5/journey/restart/user-properties", "v5/journey/kill/user-properties"
		data := t.TempDir()
		url, restart := restartable(t, func(address string) io.Closer {
			return brokertest.Reference(t, reference.Options{Listen: []string{"mqtt://" + address}, Data: data, Defects: []string{"restart-drops-user-properties"}})
		})

		result, _ := judge(t, runner.Config{URL: url, Restart: restart, Select: []string{stopped, killed}})

		if f := result.Findings; len(f) != 1 || f[0].ID != "restart-changes-state" || !slices.Equal(f[0].Checks, []string{stopped}) {
			t.Errorf("findings: %+v", f)
		}
	})
}
