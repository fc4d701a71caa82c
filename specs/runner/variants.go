package runner

import (
	"context"
	"sync"

	"github.com/mqttcheck/mqttcheck/internal/message"
	"github.com/mqttcheck/mqttcheck/internal/preflight"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/target"
)

// VariantHooks are the shell commands that run a variant.
type VariantHooks struct {
	// Start runs it in the foreground.
	Start string
	// Stop ends it, where a signal to Start does not.
	Stop string
}

// startVariants starts the variants that have a command. The function that it returns stops them.
func (p *plan) startVariants(ctx context.Context, show *progress) (stop func()) {
	var started []*broker
	for name, hooks := range p.VariantHooks {
		address, err := target.Parse(p.Variants[name])
		if hooks.Start == "" || err != nil {
			continue
		}
		t := p.target
		t.URL, t.Nodes = address.URL(), nil
		b := &broker{}
		b.process, err = p.start(ctx, proc.Hooks{Start: hooks.Start, Stop: hooks.Stop, Timeout: p.StartTimeout}, t, show)
		if err != nil {
			show.Say("warning: the variant %s is not used: %s", name, preflight.Redact(p.target, message.Of(err)))
			delete(p.target.Variants, name)
		}
		started = append(started, b)
	}
	return func() {
		var stopping sync.WaitGroup
		for _, b := range started {
			stopping.Go(b.stop)
		}
		stopping.Wait()
	}
}
