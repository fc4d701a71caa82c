package wire

import (
	"context"
	"errors"
	"net"
	"net/url"
	"syscall"
	"time"
)

// backlogPause is the time between two attempts at a Unix socket whose backlog is full.
const backlogPause = 5 * time.Millisecond

// dialUnix waits for room in the backlog, as the kernel does for TCP but not for such a socket.
func dialUnix(ctx context.Context, _ Address, u *url.URL) (net.Conn, error) {
	for {
		nc, err := new(net.Dialer).DialContext(ctx, "unix", u.Host+u.Path)
		if !errors.Is(err, syscall.EAGAIN) {
			return nc, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(backlogPause):
		}
	}
}
