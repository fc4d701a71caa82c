package model

import (
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/profile"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What a fence waits for: the answers to all that was sent before it, and at the end of a
// script also what other connections have brought about.
var (
	answers    = []wire.Type{wire.CONNACK, wire.PUBACK, wire.PUBREC, wire.PUBCOMP, wire.SUBACK, wire.UNSUBACK}
	everything = append([]wire.Type{wire.PUBLISH, wire.PUBREL}, answers...)
)

var stepKinds = map[play.Kind]wire.StepKind{
	play.Opened: wire.StepOpened, play.Sent: wire.StepSent, play.Received: wire.StepReceived,
	play.Fenced: wire.StepWaited, play.Cut: wire.StepCut, play.Ended: wire.StepEnded,
	play.Stalled: wire.StepStalled, play.Restarted: wire.StepRestarted,
}

// history restates a log. Step i is event i of the log, and has the EventID i+1.
func history(log *play.Log) wire.History {
	var h wire.History
	for _, c := range log.Conns {
		h.Conns = append(h.Conns, wire.ConnInfo{Name: script.Name(c.Client), Version: c.Version})
	}
	for i, e := range log.Events {
		s := wire.Step{Kind: stepKinds[e.Kind], Conn: e.Conn, Event: wire.EventID(i + 1), Bytes: e.Bytes, Packet: e.Packet, At: e.At, Misframed: e.Misframed}
		if e.Kind == play.Cut && e.Step < len(log.Script) && log.Script[e.Step].Op == script.Finish {
			s.Kind = wire.StepHalfClosed
		}
		if e.Kind == play.Fenced {
			if s.Awaited = answers; e.Step == len(log.Script) {
				s.Awaited = everything
			}
		}
		h.Steps = append(h.Steps, s)
	}
	return h
}

// settle is how long after its acknowledgement something has surely taken effect.
const settle = 2 * time.Second

// judgeProfile is what the judge is told. It has no patience: what has not come by the last fence
// is reported as an absence, which is then confirmed with more time.
func judgeProfile(prefix string, p *Profile) judge.Profile {
	var measured Measured
	if p != nil {
		measured = p.Measured
	}
	return profile.ForJudge(measured, profile.Use{
		Listeners: []string{""}, TopicPrefixes: []string{prefix + "/"}, Drops: p.drops, Second: time.Second, Settle: settle,
	})
}

func read(log *play.Log) *transcript.Transcript {
	return transcript.Read(history(log), func(string) string { return "" })
}

// Topics returns the topics below a prefix on which a message or will has QoS 1 or 2, without that prefix.
func Topics(log *play.Log, prefix string) (topics []string) {
	for _, m := range read(log).Messages {
		rest, below := strings.CutPrefix(m.Topic.Name, log.TopicPrefix+prefix)
		if below && m.Packet.QoS > 0 && !m.Doubtful() && !slices.Contains(topics, rest) {
			topics = append(topics, rest)
		}
	}
	return topics
}

// BrokenConnect tells whether the CONNECT of a connection breaks the rules: what it
// says of the client's limits binds nobody.
func BrokenConnect(log *play.Log, conn int) bool {
	c := read(log).Conns[conn]
	return c.Connect == nil || c.Doubt <= c.Asked
}

// Tainted tells whether the client of a connection has broken the rules.
func Tainted(log *play.Log, conn int) bool { return read(log).Conns[conn].Doubt < transcript.Never }
