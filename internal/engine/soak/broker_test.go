package soak

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
)

// noProcess has the methods of a process that do not matter to these tests.
type noProcess struct{}

func (noProcess) LastOutput() string { return "" }
func (noProcess) DiscardFiles() bool { return false }

// served is the reference broker, which restarts at the same addresses. Its kill is a stop.
type served struct {
	*reference.Broker
	noProcess
	options reference.Options
	// A stop takes slowStop after the connections have ended, and is then reported as forced or not.
	slowStop time.Duration
	forced   bool
}

func serve(t testing.TB, n network.Network, o reference.Options) *served {
	network.Set(&o, n)
	s := &served{options: o, Broker: brokertest.Reference(brokertest.On(t, n), o)}
	s.options.Listen = s.URLs()
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func (s *served) RestartWith(_ context.Context, kill bool, ended func(bool)) error {
	network.Of(&s.options).(*paced).resets.Add(1)
	_ = s.Close()
	time.Sleep(s.slowStop)
	ended(kill || s.forced)
	next, err := reference.Start(s.options)
	if err == nil {
		s.Broker = next
	}
	return err
}

func (s *served) Done() <-chan struct{} { return nil }
func (s *served) Alive() error          { return nil }
func (s *served) Output() string        { return "cannot save: permission denied" }

// dying is a broker whose process ends at the first restart.
type dying struct {
	noProcess
	dead bool
}

func (d *dying) RestartWith(_ context.Context, kill bool, ended func(bool)) error {
	d.dead = true
	ended(kill)
	return nil
}

func (d *dying) Done() <-chan struct{} { return nil }
func (d *dying) Output() string        { return "login with sesame\npanic: full" }

func (d *dying) Alive() error {
	if d.dead {
		return errors.New("exit status 2")
	}
	return nil
}

// paced is a network whose clients take a moment before each read. In virtual time nothing else
// limits the load, so a second would hold a million messages.
type paced struct {
	network.Network
	dialed atomic.Int64
	resets atomic.Int64 // each ends all connections, and drops what their clients have not read
}

func (p *paced) Dial(ctx context.Context, address string) (net.Conn, error) {
	c, err := p.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	// The pauses differ, so that the clients do not move in step.
	pause := time.Duration(5+p.dialed.Add(1)%11) * time.Millisecond
	return pacedConn{c.(network.Resetter), p, pause, p.resets.Load()}, nil
}

type pacedConn struct {
	network.Resetter
	network *paced
	pause   time.Duration
	resets  int64 // of the network, before this connection
}

func (c pacedConn) Read(b []byte) (int, error) {
	if time.Sleep(c.pause); c.network.resets.Load() != c.resets {
		return 0, syscall.ECONNRESET
	}
	return c.Resetter.Read(b)
}

func (c pacedConn) CloseWrite() error {
	return c.Resetter.(interface{ CloseWrite() error }).CloseWrite()
}
