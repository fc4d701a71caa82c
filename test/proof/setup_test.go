package proof

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A setUp is a reference broker as the embedded one is not.
type setUp struct {
	restarts bool // a run may restart it
	stores   bool // its Sessions outlive that
	nodes    int  // its further listeners, which a run takes for the nodes of a cluster
}

func needsStore(d core.Defect) bool { return strings.HasPrefix(d.Name, "restart-") }
func needsNodes(d core.Defect) bool {
	return d.Shows == core.Hook && strings.HasSuffix(d.Name, "-listeners-apart")
}

// setUpFor returns what defects need to show; the zero value if the embedded broker will do.
func setUpFor(defects ...core.Defect) (s setUp) {
	s.stores = slices.ContainsFunc(defects, needsStore)
	s.restarts = s.stores || slices.ContainsFunc(defects, causesIncident)
	if slices.ContainsFunc(defects, needsNodes) {
		s.nodes = 1
	}
	return s
}

// attempt runs the suite on such a broker.
func (s setUp) attempt(t *testing.T, c runner.Config, defects []string, policies map[string]string) (reports.Result, error) {
	t.Helper()
	o := reference.Options{Listen: slices.Repeat([]string{"mqtt://127.0.0.1:0"}, 1+s.nodes), Defects: defects, Policies: policies, Second: c.Second}
	if s.stores {
		o.Data = t.TempDir()
	}
	broker, err := reference.Start(o)
	if err != nil {
		return reports.Result{}, err
	}
	defer func() { _ = broker.Close() }()
	c.URL, c.Nodes, o.Listen = broker.URL(), broker.URLs(), broker.URLs()
	if s.restarts {
		c.Restart = func(bool) error {
			_ = broker.Close()
			again, err := brokertest.Start(o)
			if err == nil {
				broker = again
			}
			return err
		}
	}
	return attempt(t, c)
}

// TestPoliciesAreNoFailureInSetUps holds the checks that need a store or nodes against each
// value of each policy, in groups. It runs where MQTTCHECK_POLICIES is all or a share i/n.
func TestPoliciesAreNoFailureInSetUps(t *testing.T) {
	share := os.Getenv("MQTTCHECK_POLICIES")
	if share != "all" && !strings.Contains(share, "/") {
		t.Skip("make policies runs it")
	}
	c := fast
	for _, check := range allChecks(t) {
		if strings.HasSuffix(check.ID, "-across-nodes") || strings.HasSuffix(check.ID, "/journey/restart") {
			c.Select = append(c.Select, check.ID)
		}
	}
	var alone, plain []string
	for _, name := range policyValues() {
		if may, special := allowances[name]; !special && !needsUsers(name) {
			plain = append(plain, name)
		} else if may.declined == "" && special {
			alone = append(alone, name)
		}
	}
	for _, group := range groups(plain) {
		alone = append(alone, strings.Join(group, ","))
	}
	wanted := shareOf(t, share)
	names := slices.DeleteFunc(alone, func(name string) bool { return !wanted(name) })
	inParallel(len(names), int(smallRuns.most), func(i int) {
		t.Run(names[i], func(t *testing.T) {
			policies := settingsOf(names[i])
			result, err := setUp{restarts: true, stores: true, nodes: 1}.attempt(t, c, nil, policies)
			if err != nil {
				t.Fatal(err)
			}
			for _, problem := range accusations(result, policies, allowances[names[i]]) {
				t.Error(problem)
			}
		})
	})
}
