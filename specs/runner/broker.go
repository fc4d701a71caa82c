package runner

import (
	"context"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/control"
	"github.com/mqttcheck/mqttcheck/internal/engine/files"
	"github.com/mqttcheck/mqttcheck/internal/engine/incident"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// broker is the broker under test.
type broker struct {
	incident.Investigator
	preflight.Profile
	process *proc.Process // nil unless the run has started the broker
}

// connect starts the broker if the plan says so, and runs the preflight. The caller stops the
// broker, also after an error.
func (p plan) connect(ctx context.Context, show *progress) (b *broker, err error) {
	say := func(format string, args ...any) { show.Say("%s", message.OneLine(fmt.Sprintf(format, args...))) }
	b = &broker{Investigator: incident.Investigator{Target: p.target, Say: say, Status: show.Status}}
	b.OnlyFeatures = p.neededFeatures()
	if p.Origin.Embedded {
		b.Target.Also = nil // its listeners are known to be right
	}
	if p.Start != "" {
		show.Status("starting the broker")
		if b.process, err = p.start(ctx, p.hooks(), b.Target, show); err != nil {
			return b, fmt.Errorf("cannot start the broker: %s", preflight.Redact(b.Target, message.Of(err)))
		}
	}
	b.Broker = preflight.Supervisor(b.Target, supervisor.ProcessOf(b.process))
	b.Broker.Hook = p.Restart
	b.Profile, err = b.Measure(ctx, p.selection.Versions)
	return b, err
}

// start starts the broker of a target by its hooks.
func (p plan) start(ctx context.Context, hooks proc.Hooks, t probe.Target, show *progress) (*proc.Process, error) {
	say := func(line string) { show.Say("%s", message.OneLine(line)) }
	return proc.Start(ctx, *preflight.Supervised(hooks, t, p.Abort, say))
}

// watch has the supervisor notice a death, and test the broker by the control round trips.
func (b *broker) watch(ctx context.Context, trips *control.Control) {
	b.Broker.Control = trips.RoundTrip
	b.Broker.Watch(ctx, trips.Connectors())
}

// stop ends the broker if the run has started it.
func (b *broker) stop() { b.process.Close() }

// untested returns the result of a run that ends with its preflight.
func (p plan) untested(b *broker, started time.Time, why error, gone bool) reports.Result {
	info := p.info(b.Profile)
	info.Started = started
	info.BrokerGone = gone
	b.addOutages(&info)
	return files.Untested(info, why)
}

// addOutages brings the outages and incidents of a run up to date.
func (b *broker) addOutages(info *reports.RunInfo) {
	info.Incidents = b.Incidents()
	record.In(info).Outages = b.Outages()
}
