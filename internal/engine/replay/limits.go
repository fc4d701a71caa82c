package replay

import (
	"cmp"
	"errors"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/hazard"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// limits keeps one play, with its clean-up, to what the run may send. Only the player's goroutine writes.
type limits struct {
	target    probe.Target
	run       string
	hazards   *hazard.Watch
	input     hazard.Input
	connected map[string]time.Time // the latest CONNECT of each Client Identifier
	refusal   error                // the first
}

func newLimits(b Broker, run string) *limits {
	rules := hazard.Avoid{Rules: b.Avoid.Rules}
	return &limits{target: b.Target, run: run, hazards: &hazard.Watch{Avoid: rules}, connected: map[string]time.Time{}}
}

func (l *limits) guard(v wire.Version) wire.Guard {
	t := l.target
	own := guard.Own{Topics: t.TopicRoot() + l.run, ClientIDs: t.IDRoot() + l.run, Username: t.Username, Password: t.Password}
	return &connGuard{limits: l, version: v, rules: guard.For(t.Rules, v, own)}
}

// connGuard is the wire.Guard of one connection.
type connGuard struct {
	*limits
	version wire.Version
	rules   wire.Guard // of --safe and the presets, or nil
}

func (g *connGuard) Check(data []byte, frames []wire.WSFrame) error {
	if g.rules == nil {
		return nil
	}
	return g.rules.Check(data, frames)
}

func (g *connGuard) Sending(data []byte, frames []wire.WSFrame) (err error) {
	if why := g.hazards.Admit("", &g.input, g, g.version, data); why != "" {
		err = errors.New(why)
	} else if g.rules != nil {
		err = g.rules.Sending(data, frames)
	}
	if g.refusal = cmp.Or(g.refusal, err); err == nil {
		g.pace(data)
	}
	return err
}

func (g *connGuard) Received(p wire.Packet) {
	if g.rules != nil {
		g.rules.Received(p)
	}
}

// pace delays a CONNECT whose Client Identifier has connected too recently for the broker.
func (g *connGuard) pace(data []byte) {
	gap := max(g.target.ReconnectPause, g.target.ReconnectGap)
	if size, ok := wire.FrameSize(data); gap == 0 || !ok || size != len(data) {
		return
	}
	packet, _ := wire.Parse(data[0], wire.Body(data), g.version)
	if connect, ok := packet.(wire.Connect); ok {
		if last, used := g.connected[connect.ClientID]; used {
			time.Sleep(time.Until(last.Add(gap + gap/10))) // the broker has read the last one a little after it was sent
		}
		g.connected[connect.ClientID] = time.Now()
	}
}
