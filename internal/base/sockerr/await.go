package sockerr

import (
	"context"
	"time"
)

// LongestShortage is how long a shortage of ports can last by itself. Linux frees a port a minute after its
// connection has ended.
const LongestShortage = 70 * time.Second

// retryPause is the time between two dials during a shortage.
const retryPause = 200 * time.Millisecond

// Outlast calls dial again for as long as its error is [Exhausted], for [LongestShortage] at most. It returns the
// last error, and how long it has waited.
func Outlast(ctx context.Context, dial func() error) (waited time.Duration, err error) {
	for began := time.Now(); ; waited = time.Since(began) {
		err = dial()
		if !Exhausted(err) || waited > LongestShortage {
			return waited, err
		}
		select {
		case <-ctx.Done():
			return waited, err
		case <-time.After(retryPause):
		}
	}
}
