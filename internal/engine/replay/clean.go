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

// closeTime is how long a clean-up waits for the broker to close the connection after DISCONNECT.
const closeTime = 100 * time.Millisecond

// cleanUp removes the Sessions and retained messages of a play, and returns those that it could not remove.
// It also ends the Sessions that should have ended by themselves, because that may be the fault under test.
func cleanUp(ctx context.Context, log *play.Log, o play.Options) (left []record.Leftover) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), permit.BudgetOf(ctx).Allow(cleanUpTime))
	defer cancel()
	made, version := leavings(log)
	o.Linger = func(time.Duration) bool { return false }
	completed := func(log *play.Log) bool {
		w, failed := log.Failed()
		staysOpen := w.Step == len(log.Script)-1
		return (!failed || staysOpen) && len(log.Waits) > 0 && ctx.Err() == nil
	}

	// The Sessions come first, because ending one may publish a retained will.
	sessions := slices.Concat(made.IDs, made.Assigned)
	for _, id := range sessions {
		log := playAndAbort(ctx, visit(version, id, nil), o)
		if slices.Contains(made.Stored, id) && (!completed(log) || sessionPresent(log)) {
			left = append(left, record.Leftover{Kind: "session", Name: id})
		}
	}
	if len(made.Retained) == 0 {
		return left
	}

	var deletions, subscriptions []wire.Packet
	for i, topic := range made.Retained {
		deletions = append(deletions, wire.Publish{Topic: topic, Retain: true})
		subscribe := wire.Subscribe{ID: uint16(i%0xffff + 1), Subscriptions: []wire.Subscription{{Filter: topic}}}
		subscriptions = append(subscriptions, subscribe)
	}
	id := append(sessions, "mc"+o.Run)[0]
	remaining := made.Retained
	if completed(playAndAbort(ctx, visit(version, id, deletions), o)) {
		delivered := retainedTopics(playAndAbort(ctx, visit(version, id, subscriptions), o))
		remaining = slices.DeleteFunc(remaining, func(topic string) bool { return !delivered[topic] })
	}
	for _, topic := range remaining {
		left = append(left, record.Leftover{Kind: "retained", Name: topic})
	}
	return left
}

func sessionPresent(log *play.Log) bool {
	return slices.ContainsFunc(log.Events, func(e play.Event) bool {
		connack, _ := e.Packet.Packet.(wire.Connack)
		return connack.SessionPresent()
	})
}

// retainedTopics returns the topics on which the broker has delivered a retained message.
func retainedTopics(log *play.Log) map[string]bool {
	topics := map[string]bool{}
	for _, e := range log.Events {
		if p, _ := e.Packet.Packet.(wire.Publish); p.Retain {
			topics[p.Topic] = true
		}
	}
	return topics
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

// visit returns a script in which a client begins a clean Session, sends some packets and disconnects.
func visit(v wire.Version, id string, packets []wire.Packet) script.Script {
	send := func(p wire.Packet) script.Step { return script.Step{Op: script.Send, Bytes: wire.Bytes(v, p)} }
	expect := func(t wire.Type, list ...fields.Field) script.Step {
		return script.Step{Op: script.Expect, Want: &fields.Pattern{Type: t, Fields: list}}
	}
	s := script.Script{
		{Op: script.Open, Version: v},
		send(wire.Connect{CleanStart: true, KeepAlive: fields.DefaultKeepAlive, ClientID: id}),
		expect(wire.CONNACK, fields.Field{Name: "code", Value: "0"}),
	}
	for _, p := range packets {
		s = append(s, send(p))
	}
	if len(packets) > 0 {
		s = append(s, send(wire.Pingreq{}), expect(wire.PINGRESP))
	}
	// The side that closes first keeps its port in TIME_WAIT, so the client leaves that to the broker.
	closes := script.Step{Op: script.Expect, Want: &fields.Pattern{Type: fields.Close, Within: closeTime}}
	return append(s, send(wire.Disconnect{}), closes)
}
