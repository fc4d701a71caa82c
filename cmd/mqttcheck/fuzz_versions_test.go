package main

import (
	"slices"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestFuzzUsesOnlyTheRequestedVersions(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T, n network.Network) {
		target := probe.Target{URL: brokertest.Reference(brokertest.On(t, n), reference.Options{}).URL()}
		network.Set(&target, n)
		for asked, want := range map[string][]wire.Version{"3.1.1": {wire.V311}, "5": {wire.V5}, "all": {wire.V311, wire.V5}} {
			f := fuzzFlags{versions: []string{asked}, patience: time.Second}
			if got, _, err := new(app).measureForFuzz(t.Context(), f, target, nil); err != nil || !slices.Equal(got, want) {
				t.Errorf("-V %s: got %v, want %v: %v", asked, got, want, err)
			}
		}
	})
}
