package play_test

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestAScriptEndsAtTheConnectionThatExceedsTheLimit(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		o := play.Options{Address: wire.Address{URL: brokertest.Reference(brokertest.On(t, n), reference.Options{}).URL()}}
		network.Set(&o.Address, n)
		ctx, err := permit.WithBudget(t.Context(), permit.New(permit.Size{Connections: permit.HealthConnections + 2, Rate: 2}))
		if err != nil {
			t.Fatal(err)
		}
		var together, inTurn script.Script
		for client := range 3 {
			open := script.Step{Client: client, Op: script.Open, Version: wire.V5}
			connect := script.Step{Client: client, Op: script.Send, Bytes: wire.Bytes(wire.V5, wire.Connect{CleanStart: true})}
			together = append(together, open, connect)
			inTurn = append(inTurn, open, connect, script.Step{Client: client, Op: script.Reset})
		}
		for want, s := range map[int]script.Script{2: together, 3: inTurn} {
			if log := play.Play(ctx, s, o); len(log.Conns) != want || log.Truncated != (want < 3) || log.Refused() {
				t.Errorf("%d connections, want %d; truncated: %v", len(log.Conns), want, log.Truncated)
			}
		}
	})
}
