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
	for begun := time.Now(); ; {
		permitted, done, err := await(ctx)
		if err != nil {
			return nil, short, err
		}
		dialing, cancel := context.WithTimeout(permitted, patience)
		c, err = wire.Dial(dialing, a, o)
		cancel()
		done()
		if end, bounded := ctx.Deadline(); err != nil && bounded && !time.Now().Before(end) {
			<-ctx.Done() // the attempt ends with the context, and may be a moment earlier
		}
		if !ours(err) || ctx.Err() != nil || time.Since(begun) > longShortage {
			return c, short, err
		}
		short = true
		wait(ctx, shortage)
	}
}

// shortage is the time between two attempts while something is short. What is not there
// after longShortage never comes, such as an address of IPv6 where there is none.
const (
	shortage     = 200 * time.Millisecond
	longShortage = 70 * time.Second // ports are free again after a minute
)

// ours tells whether an attempt to connect failed for want of something that this
// machine gives.
func ours(err error) bool { return sockerr.Exhausted(err) }
