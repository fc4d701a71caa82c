package wire

import (
	"context"
	"errors"
	"net"
	"net/url"
	"syscall"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/permit"
)

// backlogPause is the time between two attempts at a Unix socket whose backlog is full.
const backlogPause = 5 * time.Millisecond

func dialUnix(ctx context.Context, _ Address, u *url.URL) (net.Conn, error) {
	return permit.Dial(ctx, func() (net.Conn, error) { return dialSocket(ctx, u.Host+u.Path) })
}

// dialSocket waits for room in the backlog, as the kernel does for TCP but not for a Unix socket.
func dialSocket(ctx context.Context, path string) (net.Conn, error) {
	for {
		nc, err := new(net.Dialer).DialContext(ctx, "unix", path)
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
