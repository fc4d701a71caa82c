package hazard

import (
	"context"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Replay says how an exchange is sent again.
type Replay struct {
	// Address has the settings for all connections. Each connection keeps its own URL.
	Address wire.Address
	Trace   *wire.Trace
	// Wait bounds the wait for each packet or close that the exchange had seen.
	Wait time.Duration
	// Paced keeps the pauses of the clients, so that the broker's timers expire.
	Paced bool
	// Proceed, if set, is asked before each action of a client but the first.
	Proceed func() bool
}

// Play sends the exchange and closes its connections.
func (r Replay) Play(ctx context.Context, e Exchange) {
	conns := map[int]*wire.Conn{}
	defer func() {
		for _, c := range conns {
			_ = c.Close()
		}
	}()
	diverged, acted := map[int]bool{}, false
	for _, s := range e.Steps {
		c, wait := conns[s.Conn], r.Wait
		if s.Kind == wire.StepReceived || s.Kind == wire.StepEnded {
			if r.Paced {
				wait += s.Pause
			}
			if !diverged[s.Conn] {
				_, status := c.Take(time.Now().Add(wait), func(wire.Received) bool { return s.Kind == wire.StepReceived })
				diverged[s.Conn] = status != wire.Got
			}
			continue
		}
		if r.Paced {
			select {
			case <-time.After(s.Pause):
			case <-ctx.Done():
			}
		}
		if ctx.Err() != nil || acted && r.Proceed != nil && !r.Proceed() {
			return
		}
		acted = true
		switch s.Kind { // the broker may have closed the connection, so errors are expected
		case wire.StepOpened:
			opened, err := r.dial(ctx, e.Conns[s.Conn])
			if err != nil {
				return
			}
			conns[s.Conn] = opened
		case wire.StepSent:
			_ = c.SendBytes(s.Bytes)
		case wire.StepHalfClosed:
			_ = c.CloseWrite()
		case wire.StepCut:
			_ = c.Close()
		}
	}
}

func (r Replay) dial(ctx context.Context, to wire.ConnInfo) (conn *wire.Conn, err error) {
	limit := 8 * r.Wait // a handshake has several round trips
	r.Address.URL = to.URL
	_, err = sockerr.Outlast(ctx, func() (err error) {
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		conn, err = wire.Dial(ctx, r.Address, wire.Options{Name: to.Name, Version: to.Version, Trace: r.Trace, WriteTimeout: limit})
		return err
	})
	return conn, err
}
