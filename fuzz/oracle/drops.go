package oracle

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Drops publishes a message of each kind below the prefix and returns the kinds that the
// broker does not bring to a subscriber, as one with a limit or without the permission.
func Drops(ctx context.Context, v wire.Version, prefix string, o Options) []model.Kind {
	var kinds []model.Kind
	for i, k := range []struct {
		kind   model.Kind
		size   int
		retain bool
	}{{model.Plain, model.SmallSize / 2, false}, {model.Retained, model.SmallSize / 2, true}, {model.Large, 3000, false}} {
		m := wire.Publish{Topic: prefix + "/a", QoS: 1, ID: 2, Retain: k.retain, Payload: strings.Repeat("m", k.size)}
		// A broker may refuse a Client Identifier that has just connected.
		id := fmt.Sprintf("%s-%d%d", prefix, v, i)
		if !brings(ctx, v, prefix, id+"a", m, 0, o) && !brings(ctx, v, prefix, id+"b", m, settle, o) && ctx.Err() == nil {
			kinds = append(kinds, k.kind)
		}
	}
	return kinds
}

// brings tells whether a client gets a message that it publishes, within a while.
func brings(ctx context.Context, v wire.Version, prefix, id string, m wire.Publish, within time.Duration, o Options) bool {
	send := func(p wire.Packet) script.Step { return script.Step{Op: script.Send, Bytes: wire.Bytes(v, p)} }
	log := play.Play(ctx, script.Script{
		{Op: script.Open, Version: v},
		send(wire.Connect{CleanStart: true, KeepAlive: 60, ClientID: id}),
		send(wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: m.Topic, QoS: 1}}}),
		{Op: script.Fence},
		{Op: script.Pause, Pause: within}, // the subscription may take effect after PINGRESP
		send(m),
		{Op: script.Pause, Pause: within},
	}, play.Options{Address: o.Address, Login: o.Login, Patience: o.Patience})
	Tidy(ctx, log, prefix, o)
	for _, e := range log.Events {
		if p, ok := e.Packet.Packet.(wire.Publish); ok && p.Payload == m.Payload {
			return true
		}
	}
	return false
}
