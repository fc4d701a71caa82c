package sockerr

import (
	"context"
	"sync"
	"time"
)

// LongestShortage is how long a shortage of ports can last by itself. Linux frees a port a minute after its
// connection has ended.
const LongestShortage = 70 * time.Second

// retryPause is the time between two dials during a shortage.
const retryPause = 200 * time.Millisecond

// Remark tells the user of a shortage.
const Remark = "this machine is out of local ports or file descriptors: the run waits for them, and takes longer"

type noticeKey struct{}

// WithNotice returns a context with which [Outlast] calls notice when it waits for the first time.
func WithNotice(ctx context.Context, notice func()) context.Context {
	return context.WithValue(ctx, noticeKey{}, sync.OnceFunc(notice))
}

// Outlast calls dial again for as long as its error is [Exhausted], for [LongestShortage] at most. It returns the
// last error, and how long it has waited.
func Outlast(ctx context.Context, dial func() error) (waited time.Duration, err error) {
	for began := time.Now(); ; waited = time.Since(began) {
		err = dial()
		if !Exhausted(err) || waited > LongestShortage {
			return waited, err
		}
		if notice, ok := ctx.Value(noticeKey{}).(func()); ok {
			notice()
		}
		select {
		case <-ctx.Done():
			return waited, err
		case <-time.After(retryPause):
		}
	}
}
