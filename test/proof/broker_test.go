package proof

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/hidden"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A broker is the reference broker as a run meets it. The zero value is the healthy embedded
// broker, with all its variants.
type broker struct {
	defects  []string
	policies map[string]string
	setUp
	// recorder, if there is one, is told what the broker is.
	recorder *recorder
	// cleans demands that nothing is left on the embedded broker after the run.
	cleans bool
	// reduces has the run reduce its failures, which no verdict depends on.
	reduces bool
}

// A setUp is a single broker, of which a run knows no variants and no users.
type setUp struct {
	plain     bool // nothing but its address is given
	webSocket bool // it has such a listener too
	restarts  bool // a run may restart it
	stores    bool // its Sessions survive that
	cluster   bool // it has two listeners, which a run takes for the nodes of a cluster

	roundTrip time.Duration // of the link to it
}

// withDefects returns the broker in the set-up that the defects need to show.
func withDefects(defects ...core.Defect) (b broker) {
	for _, d := range defects {
		b.defects = append(b.defects, d.Name)
		b.stores = b.stores || strings.HasPrefix(d.Name, "restart-")
		b.restarts = b.restarts || b.stores || causesIncident(d)
		b.cluster = b.cluster || d.Shows == core.Hook && strings.HasSuffix(d.Name, "-listeners-apart")
	}
	return b
}

// judge returns the result of a run that must have one.
func (b broker) judge(t *testing.T, c runner.Config) reports.Result {
	t.Helper()
	result, err := b.attempt(t, c)
	if err != nil {
		t.Errorf("run %q: %v", c.Select, err)
	}
	return result
}

// attempt starts the broker and runs the suite on it, in virtual time.
func (b broker) attempt(t *testing.T, c runner.Config) (result reports.Result, err error) {
	t.Helper()
	var recorded record.Run
	if c.NoReduce = !b.reduces; b.reduces {
		embedded.CheckScripts(&c)
	}
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		ctx := record.WithObserver(t.Context(), func(r record.Run) { recorded = r })
		if b.recorder != nil {
			n = b.recorder.on(n)
		}
		network.Set(&c, n)
		if b.setUp != (setUp{}) {
			result, err = b.runSetUp(ctx, t, c)
			return
		}
		var fleet *reference.Fleet
		if fleet, err = embedded.Start(&c, b.defects, b.policies); err != nil {
			return
		}
		defer fleet.Close()
		if result, err = runner.Run(ctx, c); b.cleans {
			brokertest.FleetHoldsNothing(t, fleet)
		}
	})
	demandClarity(t, result)
	for _, problem := range append(hidden.In(recorded, result), hidden.InSummary(result)...) {
		t.Error(problem)
	}
	b.save(t, recorded)
	return result, err
}

func (b broker) runSetUp(ctx context.Context, t *testing.T, c runner.Config) (reports.Result, error) {
	const free = "mqtt://127.0.0.1:0"
	o := reference.Options{Listen: []string{free}, Defects: b.defects, Policies: b.policies, Second: c.Second}
	network.Set(&o, network.Of(&c))
	switch {
	case b.cluster:
		o.Listen = append(o.Listen, free)
	case b.webSocket:
		o.Listen = append(o.Listen, "ws://127.0.0.1:0")
	}
	if b.stores {
		o.Data = t.TempDir()
	}
	running, err := reference.Start(o)
	if err != nil {
		return reports.Result{}, err
	}
	defer func() { _ = running.Close() }()
	c.URL, c.Exclusive, o.Listen = running.URL(), true, running.URLs()
	if b.roundTrip > 0 {
		c.URL = brokertest.Distant(brokertest.On(t, network.Of(&c)), c.URL, b.roundTrip)
	}
	if b.cluster {
		c.Nodes = slices.Clone(o.Listen)
	} else {
		c.Also = slices.Clone(o.Listen[1:])
	}
	if b.restarts {
		c.Restart = func(bool) error {
			_ = running.Close() // it may have died
			again, err := reference.Start(o)
			if err == nil {
				running = again
			}
			return err
		}
	}
	return runner.Run(ctx, c)
}
