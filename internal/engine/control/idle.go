package control

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	// longestTerm is below the idle timeouts of common proxies.
	longestTerm = 25 * time.Second
	// mostPackets bounds the memory of an idle client on a broker that delivers without a subscription.
	mostPackets = 64
)

// Connectors returns a connector for each node. Under a limit on connections there is none, because the checks
// need all permits.
func (c *Control) Connectors() (list []supervisor.Connector) {
	if c.target.Permits != nil {
		return nil
	}
	for i, r := range c.routes {
		if i == 0 || r.url != "" {
			list = append(list, func(ctx context.Context) (*supervisor.IdleClient, *supervisor.Fault) {
				return c.connectIdle(ctx, r)
			})
		}
	}
	return list
}

func (c *Control) connectIdle(ctx context.Context, r route) (*supervisor.IdleClient, *supervisor.Fault) {
	t := c.target
	t.URL = cmp.Or(r.url, t.URL)
	client, fault := connect(ctx, t, r.version, max(t.Timeout, probe.DefaultTimeout))
	if fault != nil {
		return nil, fault
	}
	client.release()
	var packets atomic.Int32
	client.conn.EndWith(func(wire.Received) bool { return packets.Add(1) > mostPackets })
	return &supervisor.IdleClient{
		Ended:   client.conn.Done(),
		Flooded: func() bool { return packets.Load() > mostPackets },
		Term:    min(client.keepAlive/2, longestTerm),
		Leave:   client.leave,
	}, nil
}
