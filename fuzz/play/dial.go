package play

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Dial connects to a broker, with so much patience. Where this machine has no port or
// descriptor left, which is no fault of the broker's, it waits until there is one, and
// tells so.
func Dial(ctx context.Context, a wire.Address, o wire.Options, patience time.Duration) (c *wire.Conn, short bool, err error) {
	return dial(ctx, a, o, patience, permit.BudgetOf(ctx).Health.Await)
}

// awaitPermit is the method Await of a permit.Pool.
type awaitPermit func(context.Context) (_ context.Context, done func(), _ error)

func dial(
	ctx context.Context, a wire.Address, o wire.Options, patience time.Duration, await awaitPermit,
) (c *wire.Conn, short bool, err error) {
	waited, err := sockerr.Outlast(ctx, func() error {
		permitted, done, err := await(ctx)
		if err != nil {
			return err
		}
		defer done()
		dialing, cancel := context.WithTimeout(permitted, patience)
		defer cancel()
		c, err = wire.Dial(dialing, a, o)
		if end, bounded := ctx.Deadline(); err != nil && bounded && !time.Now().Before(end) {
			<-ctx.Done() // the attempt ends with the context, and may be a moment earlier
		}
		return err
	})
	return c, waited > 0, err
}
