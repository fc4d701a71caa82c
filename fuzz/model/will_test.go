package model

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestAWillIsJudgedInTheVersionOfItsOwner(t *testing.T) {
	const subscriber, owner = 0, 1
	log := &play.Log{Conns: []play.Conn{{Version: wire.V311}, {Client: 1, Version: wire.V5}}}
	exchange := func(conn int, sent, got wire.Packet) {
		if sent != nil {
			log.Events = append(log.Events, play.Event{Kind: play.Sent, Conn: conn, Bytes: wire.Bytes(log.Conns[conn].Version, sent)})
		}
		if got != nil {
			log.Events = append(log.Events, play.Event{Kind: play.Received, Conn: conn, Packet: wire.Received{Packet: got}})
		}
	}
	exchange(subscriber, wire.Connect{ClientID: "p-a"}, wire.Connack{})
	exchange(subscriber, wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "p/a"}}}, wire.Suback{ID: 1, Codes: []byte{0}})
	exchange(owner, wire.Connect{ClientID: "p-b", Will: &wire.Will{Topic: "p/a", Payload: []byte("m")}}, wire.Connack{})
	exchange(owner, wire.Disconnect{}, nil)
	exchange(subscriber, nil, wire.Publish{Topic: "p/a", Payload: "m"})
	if found := Judge(log, "p", nil); len(found) != 1 || found[0].Violation.Statement != "v5/MQTT-3.14.4-3" {
		t.Errorf("found %+v", found)
	}
}
