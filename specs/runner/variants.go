package runner

import (
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// VariantHooks are the shell commands that run a variant. They are to it what Config.Start
// and Config.Stop are to the broker.
type VariantHooks struct{ Start, Stop string }

// variant is the broker in another configuration.
type variant struct {
	broker
	setup.Variant
	unfit map[string]string // why it cannot be used, by the key of a version
	// notStarted has the output of a command that failed. It may hold a secret, so it stays
	// out of the reports.
	notStarted string
}

// prepare starts the variants, and measures whether they and the users are set up as the
// configuration says. What is not, it reports and marks as unfit in the target that it
// returns. stop ends the variants.
func (p plan) prepare(ctx context.Context, offered map[string]bool, show *progress) (t probe.Target, stop func()) {
	if t = p.target; p.Origin.Embedded { // its defects must not pass for a wrong configuration
		return t, func() {}
	}
	versions := slices.DeleteFunc(slices.Clone(p.selection.Versions), func(v string) bool { return !offered[v] })
	var variants []*variant
	var running sync.WaitGroup
	for _, name := range slices.Sorted(maps.Keys(t.Variants)) {
		v := &variant{}
		v.Variant, _ = setup.VariantNamed(name)
		v.Target, _ = variantOf(p.target, name, "")
		variants = append(variants, v)
		running.Go(func() { p.startVariant(ctx, v, versions, show) })
	}
	running.Wait()
	t.Unfit = map[string]string{}
	for _, v := range variants {
		for version, why := range v.unfit {
			t.Unfit[version+":"+v.Name] = why
		}
		if len(v.unfit) > 0 && ctx.Err() == nil {
			why := v.unfit[slices.Max(slices.Collect(maps.Keys(v.unfit)))]
			if v.notStarted != "" {
				why += ": " + v.notStarted
			}
			show.Say("warning: the checks of the variant %s are skipped, because it %s", v.Name, why)
		}
	}
	if ctx.Err() == nil {
		measureUsers(ctx, &t, versions, show)
	}
	return t, func() {
		for _, v := range variants {
			running.Go(v.stop)
		}
		running.Wait()
	}
}

// startVariant starts a variant if it has a command, and measures it.
func (p plan) startVariant(ctx context.Context, v *variant, versions []string, show *progress) {
	measure := func() (err error) {
		v.unfit, err = preflight.Unfit(ctx, v.Target, v.Variant, versions)
		return err
	}
	hooks := p.VariantHooks[v.Name]
	var err error
	if hooks.Start == "" {
		err = measure()
	} else if v.process, err = p.start(ctx, proc.Hooks{Start: hooks.Start, Stop: hooks.Stop, Timeout: p.StartTimeout}, v.Target, show); err == nil {
		err = preflight.Supervisor(v.Target, supervisor.ProcessOf(v.process)).AwaitLoaded(ctx, measure)
	} else {
		v.notStarted = preflight.Redact(v.Target, message.Of(err))
	}
	if err != nil {
		why := "does not work: " + message.Of(err)
		if v.notStarted != "" {
			why = "does not start"
		}
		v.unfit = map[string]string{}
		for _, version := range versions {
			v.unfit[version] = why
		}
	}
}
