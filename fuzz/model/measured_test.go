package model

import (
	"slices"
	"strconv"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// queueOf returns a log in which 12 messages are published for an offline client, which gets only the first ones.
func queueOf(t *testing.T, n network.Network, held int) *play.Log {
	send := func(client int, packets ...wire.Packet) script.Step {
		return script.Step{Client: client, Op: script.Send, Bytes: wire.Bytes(wire.V311, packets...)}
	}
	open := func(client int) script.Step { return script.Step{Client: client, Op: script.Open, Version: wire.V311} }
	resume := wire.Connect{ClientID: "sub"}
	s := script.Script{
		open(0), send(0, resume), send(0, wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "a/t", QoS: 1}}}),
		send(0, wire.Disconnect{}), open(1), send(1, wire.Connect{ClientID: "pub", CleanStart: true}),
	}
	for i := range uint16(12) {
		s = append(s, send(1, wire.Publish{Topic: "a/t", QoS: 1, ID: i + 1, Payload: strconv.Itoa(int(i))}))
	}
	address := wire.Address{URL: brokertest.Reference(brokertest.On(t, n), reference.Options{}).URL()}
	network.Set(&address, n)
	log := play.Play(t.Context(), unhurried(append(s, open(0), send(0, resume))), play.Options{Address: address})

	deliveries, pubacks := 0, 0
	log.Events = slices.DeleteFunc(log.Events, func(e play.Event) bool {
		switch {
		case e.Packet.Type == wire.PUBLISH:
			deliveries++
			return deliveries > held
		case e.Auto && wire.Type(e.Bytes[0]>>4) == wire.PUBACK:
			pubacks++
			return pubacks > held
		}
		return false
	})
	return log
}

func TestAMeasuredQueueLimitExcusesOnlyWhatExceedsIt(t *testing.T) {
	t.Parallel()
	virtual.Test(t, func(t *testing.T, n network.Network) {
		for _, c := range []struct{ held, measured, findings int }{{10, 10, 0}, {10, 0, 1}, {8, 10, 1}, {1, 1, 1}} {
			found := Judge(queueOf(t, n, c.held), "a", &Profile{Measured: Measured{QueueLimit: c.measured}})

			if len(found) != c.findings || len(found) > 0 && found[0].Key != "lost-on-resume" {
				t.Errorf("%+v: got %+v", c, found)
			}
		}
	})
}
