package runner

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/manners"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// maxTime is Config.MaxTime with its default.
func (p plan) maxTime() time.Duration {
	switch {
	case p.MaxTime > 0:
		return p.MaxTime
	case network.Of(&p.target) != network.System: // in virtual time the waits of checks do not overlap
		return 48 * time.Hour
	case p.target.Permits != nil: // at two connections a second a run takes hours
		return 12 * time.Hour
	case p.selection.Slow:
		return 90 * time.Minute
	}
	return 10 * time.Minute
}

func (p *plan) readLimits() (err error) {
	settings := manners.Settings{Safe: p.Safe, Preset: p.Preset, MaxConnections: p.MaxConnections, ConnectRate: p.ConnectRate, ReconnectGap: p.ReconnectGap}
	p.target, err = settings.Apply(p.target)
	return err
}

// limit puts the options under the limits of the run, and returns the target of the control
// round trips. The error is that of ctx.
func limit(ctx context.Context, o *scheduler.Options) (control probe.Target, err error) {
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
