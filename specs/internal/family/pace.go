package family

import (
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A broker may store a message or notice a close some time after it has answered. So a quick
// play cannot prove that a retained message is stale or that a Session has outlived its end.
// If it looks so, the scenario is played again with a pause before each step.
type pacing struct {
	pace       time.Duration // zero in a quick play
	once       bool          // the scenario cannot be played again
	publishing bool          // the last step was a message with RETAIN 0
}

func paceOf(t probe.Target) time.Duration { return t.Timeout/8 + t.Settle }

// suspects ends a quick play in which something looks wrong that the judge cannot prove. It
// returns true if a packet has arrived that may change the picture.
func (p *play) suspects() bool {
	if p.pace > 0 || p.once {
		return false
	}
	causes := p.stage.Suspicions()
	if len(causes) == 0 {
		return false
	}
	before := p.progress()
	if !p.until(prompt, func() bool { return p.progress() > before }) {
		p.stop(unproved, "%s", causes[0])
	}
	return true
}

// paceBefore pauses before packets that are a step of the scenario.
func (p *play) paceBefore(packets []wire.Packet) {
	if p.pace == 0 || len(packets) == 0 {
		return
	}
	switch q := packets[0].(type) {
	case wire.Ack, wire.Pingreq:
	case wire.Publish:
		if q.Retain || !p.publishing {
			p.pause()
		}
		p.publishing = !q.Retain
	default:
		p.pause()
	}
}

// pause gives the broker its time in a paced play.
func (p *play) pause() {
	if p.publishing = false; p.pace > 0 {
		defer p.turn.pause()()
		p.until(p.pace, func() bool { return false })
	}
}
