package replay

import (
	"context"
	"net"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

// playAndAbort is play.Play, but it resets the connections that are still open at the end, so that their local ports
// are free at once. A step of the script ends a connection as that step says. Options.Linger must be set.
func playAndAbort(ctx context.Context, s script.Script, o play.Options) *play.Log {
	n := &abortingNetwork{Network: network.Of(&o.Address)}
	network.Set(&o.Address, n)
	lingers := o.Linger
	o.Linger = func(since time.Duration) bool {
		if lingers(since) {
			return true
		}
		n.resetOnClose()
		return false
	}
	return play.Play(ctx, s, o)
}

// abortingNetwork remembers the connections of one play. Unlike wire.Conn.Reset, it adds no event to their trace.
type abortingNetwork struct {
	network.Network
	mu    sync.Mutex
	conns []network.Resetter
}

func (n *abortingNetwork) Dial(ctx context.Context, address string) (net.Conn, error) {
	conn, err := n.Network.Dial(ctx, address)
	if resetter, can := conn.(network.Resetter); can && err == nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.conns = append(n.conns, resetter)
	}
	return conn, err
}

func (n *abortingNetwork) resetOnClose() {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, conn := range n.conns {
		_ = conn.SetLinger(0) // it fails for a connection that is closed already
	}
}
