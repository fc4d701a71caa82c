package campaign

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/model"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A server must add a message to the Session [MQTT-4.5.0-1], but has no time limit for sending it.
// So one that arrives as soon as another is published was stalled, and is not lost.

const stalledNote = "not reported, since the specification sets no time for a delivery: in test case %s a queued message is sent only when another is published"

// losses are the causes that say that a message has not been added to a Session.
var losses = []string{causes.LostMessage, causes.LostOnResume, causes.SharedLost, causes.WillMissing}

// stalls plays a test case that ends with a long wait, publishes further messages, and tells
// whether these release the message that a sighting misses.
func (c *campaign) stalls(ctx context.Context, s sighting, k generate.Case, patience time.Duration) bool {
	const payload = "\x00n" // no longer than a Packet Identifier: it fits wherever the missing message does
	v := s.f.Violation
	if v == nil || s.log == nil || !slices.Contains(losses, v.Cause) {
		return false
	}
	version := wire.V311
	if strings.HasPrefix(v.Statement, "v5/") {
		version = wire.V5
	}
	packets := []wire.Packet{wire.Connect{CleanStart: true, KeepAlive: 60, ClientID: k.Prefix + "-next"}}
	for _, topic := range model.Topics(s.log, s.as) {
		for range min(len(s.log.Conns), script.MaxClients) { // the members of a group may take turns
			packets = append(packets, wire.Publish{Topic: k.Prefix + topic, Payload: payload})
		}
	}
	waited := len(k.Script)
	k.Script = slices.Concat(k.Script, script.Script{
		{Op: script.Open, Version: version},
		{Op: script.Send, Bytes: wire.Bytes(version, packets...)},
		{Op: script.Fence},
		{Op: script.Pause, Pause: c.timing.unhurry},
	})
	p := c.replay(ctx, k, c.looking(patience, ""))
	_, missing := p.again(s)
	return !missing && ctx.Err() == nil && slices.ContainsFunc(p.log.Events, func(e play.Event) bool {
		m, ok := e.Packet.Packet.(wire.Publish)
		return ok && e.Step >= waited && m.Payload != payload
	})
}
