package campaign

import (
	"context"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// This test has the broker started again for a reason of the
// campaign's own, as the search for leaks does, while a bystander is connected.
func TestARestartHarmsNoBystander_Integration(t *testing.T) {
	tier.Integration(t)
	address, start := child(t)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	c, err := begin(ctx, Options{Address: address, Start: start, Patience: generous})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.process.Stop() }()
	c.shrinks, c.stop = ctx, cancel

	var by bystander
	defer by.leave()
	for n := range 2 {
		if err := by.check(ctx, c, n); err != nil {
			t.Fatalf("a healthy broker: %v", err)
		}
	}
	if by.client == nil {
		t.Fatal("there is no bystander")
	}
	if err := c.restart(true); err != nil {
		t.Fatal(err)
	}
	for n := range 2 {
		if err := by.check(ctx, c, n); err != nil {
			t.Errorf("a broker that was started again: %v", err)
		}
	}
	if by.client == nil {
		t.Error("there is no bystander at the new broker")
	}
}
