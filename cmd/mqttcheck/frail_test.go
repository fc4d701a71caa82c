package main

import (
	"log"
	"net"
	"os"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// frail is the command "frail PORT FAULT": the reference broker in a process that can crash.
func frail() {
	sieves := map[string]brokertest.Sieve{
		"none":        func(wire.Connect, wire.Version, wire.Packet) bool { return true },
		"only-5":      func(_ wire.Connect, v wire.Version, _ wire.Packet) bool { return v == wire.V5 },
		"no-local":    panicOnNoLocal,
		"identifier":  panicOnOldMessageWithIdentifier(),
		"unsubscribe": brokertest.OnUnknownUnsubscribe(writeToNilMap),
	}
	broker, err := reference.Start(reference.Options{})
	if err != nil {
		log.Fatal(err)
	}
	l, err := net.Listen("tcp", "127.0.0.1:"+os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	brokertest.Screen(network.System, l, broker.URL(), sieves[os.Args[2]])
}

var nilMap map[int]int

func writeToNilMap() { nilMap[0]++ }

func panicOnNoLocal(_ wire.Connect, _ wire.Version, p wire.Packet) bool {
	if s, _ := p.(wire.Subscribe); slices.ContainsFunc(s.Subscriptions, func(s wire.Subscription) bool { return s.NoLocal }) {
		writeToNilMap()
	}
	return true
}

// panicOnOldMessageWithIdentifier panics on a 3.1.1 PUBLISH to a subscription with an identifier.
func panicOnOldMessageWithIdentifier() brokertest.Sieve {
	identified := map[string]bool{}
	return func(_ wire.Connect, v wire.Version, p wire.Packet) bool {
		switch p := p.(type) {
		case wire.Subscribe:
			for _, s := range p.Subscriptions {
				_, identified[s.Filter] = p.Properties.First(wire.SubscriptionIdentifier)
			}
		case wire.Publish:
			if v == wire.V311 && identified[p.Topic] {
				writeToNilMap()
			}
		}
		return true
	}
}
