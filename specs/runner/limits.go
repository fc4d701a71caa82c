package runner

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/manners"
	"github.com/mqttcheck/mqttcheck/internal/engine/shard"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// limitedBound bounds a run whose connections are limited: at two a second it takes hours.
const limitedBound = 12 * time.Hour

func (p *plan) readLimits() (err error) {
	settings := manners.Settings{Safe: p.Safe, Preset: p.Preset, MaxConnections: p.MaxConnections, ConnectRate: p.ConnectRate, ReconnectGap: p.ReconnectGap}
	p.target, err = settings.Apply(p.target)
	return err
}

// limit puts the options under the limits of the run, and returns the target of the control
// round trips. The error is that of ctx.
func limit(ctx context.Context, o *shard.Options) (control probe.Target, err error) {
	control = o.Target
	control.Permits, o.Target.Permits, err = manners.Divide(ctx, o.Target.Permits)
	o.ControlPermits = control.Permits
	return control, err
}

// limits is what a result says of the limits of the run.
func (p plan) limits() reports.Limits {
	size := p.target.Permits.Size()
	return reports.Limits{
		Preset: p.Preset, MaxConnections: size.Connections, ConnectRate: size.Rate,
		ReconnectGapMs: float64(p.target.ReconnectGap.Milliseconds()),
	}
}
