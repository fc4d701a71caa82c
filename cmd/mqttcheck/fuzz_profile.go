package main

import (
	"context"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/internal/engine/preflight"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// With --start, fuzz and replay measure an instance of the broker that they stop afterwards. So
// no test case is blamed for a crash or a leak that the measurement has caused.

// measureForFuzz returns the versions to fuzz, and the limits of the broker.
func (a *app) measureForFuzz(
	ctx context.Context, f fuzzFlags, t probe.Target, abort <-chan struct{},
) (versions []wire.Version, m model.Measured, err error) {
	asked, err := protocol.Parse(f.versions)
	if err != nil {
		return nil, m, err
	}
	broker, err := a.startBroker(ctx, f.hooks, t, abort)
	if err != nil {
		return nil, m, err
	}
	defer broker.Close()
	t.Timeout, t.RunID = f.patience, newRunID()
	found, err := preflight.Limits(ctx, t, asked)
	startsAgain := broker != nil && ctx.Err() == nil // the campaign then tries each version itself
	if err != nil && !startsAgain {
		return nil, m, exitOfPreflight(ctx, err)
	}
	for _, v := range protocol.All {
		if slices.Contains(asked, v.Key) && (startsAgain || found.Offered[v.Key]) {
			versions = append(versions, v.Wire)
		}
	}
	return versions, found.Measured(), nil
}

// measureForReplay returns the limits of the broker, or of the embedded one if the target has no address.
func (a *app) measureForReplay(
	ctx context.Context, f replayFlags, t probe.Target, abort <-chan struct{},
) (m model.Measured, err error) {
	broker, err := a.startBroker(ctx, f.hooks, t, abort)
	if err != nil {
		return m, err
	}
	defer broker.Close()
	if t.URL == "" {
		policies, _ := parsePolicies(f.policies) // replay has checked them
		embedded, err := reference.Start(reference.Options{Defects: f.defects, Policies: policies})
		if err != nil {
			return m, exitf(exitUnsure, "the embedded reference broker does not start: %w", err)
		}
		defer embedded.Close()
		t.URL = embedded.URL()
	}
	all, _ := protocol.Parse(nil)
	t.Timeout, t.RunID = f.timeout, newRunID()
	found, _ := preflight.Limits(ctx, t, all) // the replay of each file reports a broker that does not answer
	return found.Measured(), nil
}
