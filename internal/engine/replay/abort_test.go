package replay_test

import (
	"context"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// watchedNetwork records how each of its connections ends.
type watchedNetwork struct {
	network.Network
	conns []*watchedConn
}

func (n *watchedNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	watched := &watchedConn{Conn: conn}
	n.conns = append(n.conns, watched)
	return watched, nil
}

type watchedConn struct {
	net.Conn
	first  sync.Once
	ending string
}

func (c *watchedConn) ends(how string) { c.first.Do(func() { c.ending = how }) }

func (c *watchedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if err != nil {
		c.ends("by the broker")
	}
	return n, err
}

func (c *watchedConn) SetLinger(int) error {
	c.ends("RST")
	return nil
}

func (c *watchedConn) CloseWrite() error {
	c.ends("FIN")
	return c.Conn.(interface{ CloseWrite() error }).CloseWrite()
}

func (c *watchedConn) Close() error {
	c.ends("FIN")
	return c.Conn.Close()
}

func TestOnlyAStepEndsAConnectionWithFINInAPlayThatAborts(t *testing.T) {
	s, err := script.ParseText("a > CONNECT\na < CONNACK\nb > CONNECT\nb < CONNACK\na fin")
	if err != nil {
		t.Fatal(err)
	}
	for abort, want := range map[bool][]string{
		true:  {"FIN", "RST", "by the broker", "by the broker"}, // the last two are of the clean-up
		false: {"FIN", "FIN", "by the broker", "by the broker"},
	} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			b := brokertest.Reference(brokertest.On(t, n), reference.Options{})
			watched := &watchedNetwork{Network: n}
			target := probe.Target{URL: b.URL(), Timeout: time.Second}
			network.Set(&target, watched)

			replay.Broker{Target: target}.Play(t.Context(), s, replay.Options{Abort: abort})

			var got []string
			for _, c := range watched.conns {
				got = append(got, c.ending)
			}
			if !slices.Equal(got, want) {
				t.Errorf("abort %t: the connections end with %q, want %q", abort, got, want)
			}
		})
	}
}
