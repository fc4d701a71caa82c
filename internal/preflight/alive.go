package preflight

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// AliveTimeout is how long a CONNECT that asks for a sign of life may go without
// its answer: a broker that is slow for a moment has not died.
const AliveTimeout = 10 * time.Second

// ErrRejected says that a connection was closed without CONNACK. A broker at its
// capacity does that, and so does a proxy in front of one that has died.
var ErrRejected = errors.New("the broker turns clients away")

// Alive asks the broker for a sign of life: a CONNECT of a version that it offers.
func (o Profile) Alive(ctx context.Context, t probe.Target) error {
	t.Timeout = max(t.Timeout, AliveTimeout)
	switch h := greet(ctx, t, o.latest()); h.shape {
	case accepted, refused, unavailable: // a refusal is a sign of life as well
		return nil
	case closed:
		return fmt.Errorf("%w: %s", ErrRejected, h.seen)
	default:
		return errors.New(h.seen)
	}
}
