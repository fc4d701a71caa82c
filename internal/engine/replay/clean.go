package replay

import (
	"context"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// cleanUpTime bounds the clean-up of one play.
const cleanUpTime = 10 * time.Second

// cleanUp removes the Sessions and retained messages of a play, and returns those that it could not remove.
func cleanUp(ctx context.Context, log *play.Log, o play.Options) (left []record.Leftover) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), permit.BudgetOf(ctx).Allow(cleanUpTime))
	defer cancel()
	made, version := leavings(log)
	sessions := slices.Concat(made.Stored, made.Assigned)
	if len(made.Retained) > 0 { // a take-over makes the broker publish a retained will before it is deleted
		sessions = slices.Concat(made.IDs, made.Assigned)
	}
	o.Linger = func(time.Duration) bool { return false }
	succeeds := func(id string, topics ...string) bool {
		s := visit(version, id, topics)
		log := play.Play(ctx, s, o)
		_, failed := log.Failed()
		return !failed && len(log.Waits) > 0 && ctx.Err() == nil
	}
	for _, id := range sessions {
		if !succeeds(id) && slices.Contains(made.Stored, id) {
			left = append(left, record.Leftover{Kind: "session", Name: id})
		}
	}
	if len(made.Retained) > 0 && !succeeds(append(sessions, "mc"+o.Run)[0], made.Retained...) {
		for _, topic := range made.Retained {
			left = append(left, record.Leftover{Kind: "retained", Name: topic})
		}
	}
	return left
}

// leavings returns what the connections that the broker did not refuse may have left, and a version that it accepts.
func leavings(log *play.Log) (made peer.Leavings, version wire.Version) {
	refused := map[int]bool{}
	for _, e := range log.Events {
		connack, isConnack := e.Packet.Packet.(wire.Connack)
		if _, answered := refused[e.Conn]; isConnack && !answered {
			if refused[e.Conn] = connack.Code != 0; connack.Code == 0 {
				version = max(version, log.Conns[e.Conn].Version)
			}
		}
	}
	for _, e := range log.Events {
		if made.Received(e.Packet.Packet); e.Kind == play.Sent && !refused[e.Conn] && version != 0 {
			made.Sent(e.Conn, log.Conns[e.Conn].Version, e.Bytes)
		}
	}
	return made, version
}

// visit returns a script in which a client begins a clean Session, deletes retained messages and disconnects.
func visit(v wire.Version, id string, topics []string) script.Script {
	send := func(p wire.Packet) script.Step { return script.Step{Op: script.Send, Bytes: wire.Bytes(v, p)} }
	expect := func(t wire.Type, list ...fields.Field) script.Step {
		return script.Step{Op: script.Expect, Want: &fields.Pattern{Type: t, Fields: list}}
	}
	s := script.Script{
		{Op: script.Open, Version: v},
		send(wire.Connect{CleanStart: true, KeepAlive: fields.DefaultKeepAlive, ClientID: id}),
		expect(wire.CONNACK, fields.Field{Name: "code", Value: "0"}),
	}
	for _, topic := range topics {
		s = append(s, send(wire.Publish{Topic: topic, Retain: true}))
	}
	if len(topics) > 0 {
		s = append(s, send(wire.Pingreq{}), expect(wire.PINGRESP))
	}
	return append(s, send(wire.Disconnect{}), script.Step{Op: script.Finish})
}
