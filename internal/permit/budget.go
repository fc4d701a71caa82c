package permit

import (
	"context"
	"time"
)

// Budget is the permits of a fuzz campaign. It travels in the context. The zero Budget sets no limit.
type Budget struct {
	// Health is for the clients that check the broker's health, so that they never wait for a script.
	Health *Pool

	scripts *Pool
	turn    chan struct{} // held by the script that waits for permits, so that smaller ones do not overtake it
}

// HealthConnections is the part of a Budget for a bystander and one new client.
const HealthConnections = 2

type budgetKey struct{}

// WithBudget returns a context that has all permits of a pool. The pool needs more connections than
// HealthConnections, and a rate above 1. The error is that of ctx.
func WithBudget(ctx context.Context, all *Pool) (_ context.Context, err error) {
	size := all.Size()
	health := Size{HealthConnections, min(max(size.Rate/4, 1), 16)}.Within(size)
	b := Budget{turn: make(chan struct{}, 1)}
	if b.Health, err = all.Split(ctx, health); err == nil {
		b.scripts, err = all.Split(ctx, Size{size.Connections - health.Connections, size.Rate - health.Rate})
	}
	return context.WithValue(ctx, budgetKey{}, b), err
}

// BudgetOf returns the Budget of a context.
func BudgetOf(ctx context.Context) Budget {
	b, _ := ctx.Value(budgetKey{}).(Budget)
	return b
}

// Reserve waits until a script can open its connections at once, as far as the limits allow that.
// Release gives the permits back. The error is that of ctx.
func (b Budget) Reserve(ctx context.Context, connections int) (*Pool, error) {
	if b.scripts == nil {
		return nil, nil
	}
	select {
	case b.turn <- struct{}{}:
		defer func() { <-b.turn }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	share, err := b.scripts.awaitUsable(ctx, Size{connections, connections}.some())
	return Of(share), err
}

// Release gives back the permits of Reserve, once their connections have ended.
func (b Budget) Release(reserved *Pool) { b.scripts.Join(reserved) }

// Allow extends a time limit by what a script may have to wait for its permits.
func (b Budget) Allow(d time.Duration) time.Duration {
	if b.scripts == nil {
		return d
	}
	return d + time.Minute
}
