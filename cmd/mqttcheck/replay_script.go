package main

import (
	"context"
	"errors"
	"strings"

	fuzzing "github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// withBroker calls use with the broker: a fresh one if it is embedded or there is --start. The process is
// nil without --start.
func (r *replayer) withBroker(ctx context.Context, webSocket bool, use func(probe.Target, *proc.Process) error) error {
	t := r.to.Target
	t.Timeout, t.RunID = r.timeout, newRunID()
	if !r.to.named {
		embedded, err := r.startEmbedded(webSocket)
		if err != nil {
			return err
		}
		defer embedded.Close()
		t.URL = embedded.URL()
	}
	process, err := r.startBroker(ctx, r.hooks, t, r.abort)
	if err != nil {
		return err
	}
	defer process.Close()
	return use(t, process)
}

// measureForScripts measures the profile of the broker, as run does.
func (r *replayer) measureForScripts(ctx context.Context) error {
	return r.withBroker(ctx, false, func(t probe.Target, _ *proc.Process) (err error) {
		all, _ := protocol.Parse(nil)
		r.profile, err = preflight.Run(ctx, t, all)
		return exitOfPreflight(ctx, err)
	})
}

// playScript tests a script that a user has written, or a reproducer.
func (r *replayer) playScript(ctx context.Context, file scriptrun.File) (result scriptrun.Result, err error) {
	switch {
	case file.Script.Restarts() && r.hooks.Start == "":
		return result, exitf(exitUsage, "%s: %w", file.Path, fuzzing.ErrNeedsRestart)
	case file.Script.Framed() && r.to.named && !strings.HasPrefix(r.to.URL, "ws"):
		return result, exitf(exitUsage, "%s: %w", file.Path, fuzzing.ErrNeedsWebSocket)
	case file.Transport != "" && r.to.named && !strings.HasPrefix(r.to.URL, file.Transport+"://"):
		const remedy = "give an address that begins with %[2]s://, or remove the header transport"
		return result, exitf(exitUsage, "%s: the fault was seen over %s, and may not show over another transport: "+remedy, file.Path, file.Transport)
	case r.gone:
		return result, exitf(exitBroker, "an earlier script has stopped the broker: add --start to go on after that")
	}
	err = r.withBroker(ctx, file.Script.Framed(), func(t probe.Target, process *proc.Process) (err error) {
		o := scriptrun.Options{Target: r.profile.Apply(t), Times: r.times, Strict: r.strict}
		if r.login != nil {
			o.Enhanced = r.login.Enhanced
		}
		o.Broker = preflight.Supervisor(t, supervisor.ProcessOf(process))
		result, err = scriptrun.Test(ctx, file, o)
		r.gone = result.BrokerGone && process == nil && r.to.named
		return err
	})
	switch {
	case errors.Is(err, scriptrun.ErrNoBroker):
		return result, exitf(exitBroker, "%s: %w", reports.MaskURL(r.to.URL), err)
	case errors.Is(err, scriptrun.ErrConnections):
		return result, exitf(exitUsage, "%s: %w", file.Path, err)
	}
	return result, err
}
