package oracle

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/grammar"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/peer"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Tidy clears away what a conversation has left in the broker: Sessions that
// outlive their connections, and retained messages under the prefix. A campaign
// leaves a shared broker as it was, and what the broker keeps in spite of that is
// a leak. It does so also when the context has ended: the next campaign would meet
// what is left.
func Tidy(ctx context.Context, log *play.Log, prefix string, o Options) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), permit.BudgetOf(ctx).Allow(tidyTime))
	defer cancel()
	s := TidyScript(log, prefix)
	if len(s) == 0 {
		return
	}
	tidying := play.Play(ctx, s, play.Options{Address: o.Address, Login: o.Login, Patience: o.Patience})
	if o.Tidied == nil {
		return
	}
	// The script has a connection for each Session, and a last one for all retained messages.
	ids, topics, _ := leavings(log, prefix)
	fresh, answered := confirmations(tidying)
	for conn, id := range ids {
		o.Tidied("session", log.IDPrefix+id, fresh[conn])
	}
	for _, topic := range topics {
		o.Tidied("retained", log.TopicPrefix+topic, answered[len(ids)])
	}
}

// confirmations returns the connections that have got a new Session, and those that have got a PINGRESP.
func confirmations(log *play.Log) (fresh, answered map[int]bool) {
	fresh, answered = map[int]bool{}, map[int]bool{}
	for _, e := range log.Events {
		if connack, ok := e.Packet.Packet.(wire.Connack); ok {
			fresh[e.Conn] = connack.Code == 0 && !connack.SessionPresent()
		} else if e.Kind == play.Received && e.Packet.Type == wire.PINGRESP {
			answered[e.Conn] = true
		}
	}
	return fresh, answered
}

// tidyTime bounds the clearing away.
const tidyTime = 3 * time.Second

// TidyScript is what Tidy does.
func TidyScript(log *play.Log, prefix string) script.Script {
	ids, topics, v := leavings(log, prefix)
	if len(ids) == 0 && len(topics) == 0 {
		return nil
	}
	var s script.Script
	for some := range slices.Chunk(ids, script.MaxClients) {
		for i, id := range some { // all at once: each is a wait for the broker
			s = append(s, arrival(i, v, id)...)
		}
		for i := range some {
			s = append(s, departure(i, v)...)
		}
	}
	if len(topics) > 0 { // wills are out by now
		s = slices.Concat(s, arrival(0, v, prefix+"-tidy", topics...), departure(0, v))
	}
	return s
}

// Idle has as many connections as a script, and nothing happens on them.
func Idle(s script.Script, prefix string) script.Script {
	var idle script.Script
	for _, st := range s {
		if st.Op == script.Open {
			idle = slices.Concat(idle, arrival(st.Client, st.Version, prefix+"-idle"), departure(st.Client, st.Version))
		}
	}
	return idle
}

// arrival has a client begin a new Session and delete retained messages.
func arrival(client int, v wire.Version, id string, topics ...string) script.Script {
	packets := []wire.Packet{wire.Connect{CleanStart: true, KeepAlive: 60, ClientID: id}}
	for _, topic := range topics {
		packets = append(packets, wire.Publish{Topic: topic, Retain: true})
	}
	return script.Script{
		{Client: client, Op: script.Open, Version: v},
		{Client: client, Op: script.Send, Bytes: wire.Bytes(v, packets...)},
	}
}

// departure waits for the broker before it disconnects. Some brokers answer nothing on a connection that has ended.
func departure(client int, v wire.Version) script.Script {
	return script.Script{
		{Client: client, Op: script.Fence},
		{Client: client, Op: script.Send, Bytes: wire.Bytes(v, wire.Disconnect{})},
		{Client: client, Op: script.Finish},
	}
}

// leavings lists the Client Identifiers whose Sessions may still be there, also
// those that ought not to be, and the topics that may have a retained message,
// with the version to ask in.
func leavings(log *play.Log, prefix string) (ids, topics []string, v wire.Version) {
	v = wire.V311
	var left peer.Leavings
	for _, e := range log.Events {
		version := log.Conns[e.Conn].Version
		if _, connack := e.Packet.Packet.(wire.Connack); connack && version == wire.V5 {
			v = wire.V5
		}
		if left.Received(e.Packet.Packet); e.Kind == play.Sent {
			left.Sent(e.Conn, version, e.Bytes)
		}
	}
	for _, id := range left.IDs {
		if id = strings.TrimPrefix(id, log.IDPrefix); id != "" && (strings.HasPrefix(id, prefix) || strings.HasPrefix(id, grammar.Unnamed)) {
			ids = append(ids, id)
		}
	}
	for _, id := range left.Assigned {
		if !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	for _, topic := range left.Retained {
		if topic = strings.TrimPrefix(topic, log.TopicPrefix); strings.HasPrefix(topic, prefix+"/") {
			topics = append(topics, topic)
		}
	}
	return ids, topics, v
}
