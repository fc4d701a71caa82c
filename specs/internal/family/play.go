package family

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A play is one run of a scenario. Its steps return only while the scenario can go on, and
// its clients answer the broker whenever a step waits.
type play struct {
	v      wire.Version
	target probe.Target

	ctx      context.Context
	stage    *probe.Stage
	turn     turn
	scenario scenario
	clients  []*client
	payloads int
	// placement is nil if all clients use the main listener.
	placement *placement
	// violations are those of the history when it was last judged, and settled tells that
	// nothing has been sent since.
	violations []probe.Outcome
	settled    bool
	// unanswered is the client that got no CONNACK in time, if any.
	unanswered *client
	pacing
}

// A turn is the place of a play among those that use the broker at a time.
type turn interface {
	// pause gives the place to another play until resume is called.
	pause() (resume func())
	// restart returns when the broker has been restarted under the play.
	restart(*play)
}

// An ending is how a play ended.
type ending int

const (
	completed   ending = iota
	violated           // a violation was found on the way
	unsupported        // it needs what the broker does not offer
	blocked            // the broker did not cooperate; the judge says whether that is a violation
	noRoom             // the broker refused a connection
	refused            // it did so, and accepted an ordinary one
	unproved           // something would be wrong if the broker had had more time: see pacing
	interrupted
	skipped   // it is not safe, or exceeds the limits of the run
	short     // it might go on with more permits for connections
	exhausted // this machine is out of ports or file descriptors
)

// stop is what a step panics with to end the play.
type stop struct {
	ending
	reason string
}

func (p *play) stop(e ending, format string, args ...any) {
	panic(stop{e, fmt.Sprintf(format, args...)})
}

// perform runs a scenario to its end, and judges it.
func (p *play) perform(script func()) (end stop) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case stop:
			end = r
			if end.ending == blocked || end.ending == unsupported && len(p.clients) > 0 {
				p.violations = p.stage.Violations()
			}
		case *guard.Refusal:
			if end = (stop{skipped, r.Reason}); r.Short {
				end.ending = short
			}
		default:
			panic(r)
		}
	}()
	script()
	if p.settle(); p.failed() { // what was overtaken may wait for an acknowledgement
		for _, c := range p.clients {
			if c.open() {
				c.release()
			}
		}
		p.settle()
	}
	return end
}

// is5 tells whether the scenario is one of MQTT 5.0.
func (p *play) is5() bool { return p.v == wire.V5 }

// otherVersion returns the version that the scenario is not of.
func (p *play) otherVersion() wire.Version {
	if p.is5() {
		return wire.V311
	}
	return wire.V5
}

// topic returns a Topic Name or Topic Filter of the scenario's own.
func (p *play) topic(levels string) string { return p.stage.Topic() + levels }

// payload returns one that no other message of the scenario has: the judge knows messages by it.
func (p *play) payload() string {
	p.payloads++
	return "m" + strconv.Itoa(p.payloads)
}

// message returns a new message on a topic of the scenario. QoS 1 falls back to 0 on a broker without
// it, so a family or a token that is about QoS 1 has to declare that need.
func (p *play) message(levels string, qos byte) wire.Publish {
	if qos == 1 && !p.target.Has(p.v, probe.QoS1) && p.target.QoS0Delay == 0 {
		qos = 0
	}
	return wire.Publish{Topic: p.topic(levels), QoS: qos, Payload: p.payload()}
}

// read lets every client deal with what has arrived.
func (p *play) read() (arrived bool) {
	for _, c := range p.clients {
		arrived = c.read() || arrived
	}
	return arrived
}

// prompt is how long a play keeps its turn for a packet that it has not asked for.
const prompt = 100 * time.Millisecond

// until reads until done holds, and tells whether it did within the wait.
func (p *play) until(wait time.Duration, done func() bool) bool {
	if p.read(); done() {
		return true
	}
	timer := time.NewTimer(wait)
	defer timer.Stop()
	for {
		select {
		case <-p.ctx.Done():
			p.stop(interrupted, "the scenario was interrupted, or the broker answers too slowly")
		case <-p.stage.Arrived():
			if p.read(); done() {
				return true
			}
		case <-timer.C:
			p.read()
			return done()
		}
	}
}

// await is until for what the broker has to send. After a while other plays take its turn.
func (p *play) await(what wire.Type, first time.Duration, done func() bool) bool {
	began := time.Now()
	if p.until(min(first, p.target.Timeout), done) {
		return true
	}
	defer p.turn.pause()()
	if !p.until(p.target.Timeout-time.Since(began), done) {
		return false
	}
	p.stage.Took(what, time.Since(began))
	return true
}

// sleep lets seconds of the protocol pass.
func (p *play) sleep(seconds float64) {
	defer p.turn.pause()()
	p.until(time.Duration(seconds*float64(p.target.Second)), func() bool { return false })
}

// barrier makes round trips until the broker has answered all that the clients have sent,
// their acknowledgements included, and each client has read what was sent to it before.
func (p *play) barrier() {
	p.read()
	p.roundTrips(func(c *client) bool { return c.unconfirmed || len(c.awaited) > 0 })
	p.roundTrips(func(c *client) bool { return c.receives })
	for p.roundTrips(func(c *client) bool { return c.unconfirmed }) {
	}
}

// roundTrips sends PINGREQ on some of the open connections, and waits for the answers.
func (p *play) roundTrips(chosen func(*client) bool) (any bool) {
	var asked []*client
	for _, c := range p.clients {
		if c.open() && chosen(c) {
			asked = append(asked, c)
			c.ask(wire.Pingreq{})
		}
	}
	for _, c := range asked {
		c.answered()
	}
	return len(asked) > 0
}

// settle waits until the broker has sent all that the judge says it owes. It ends the play
// if that does not happen, or if there is a violation.
func (p *play) settle() {
	if p.read(); p.settled {
		return
	}
	for waited := time.Duration(0); ; {
		if p.barrier(); p.stage.Flawless() {
			p.violations, p.settled = nil, true
			return
		}
		var owed bool
		switch owed, p.violations = p.stage.Owed(); {
		case !p.failed():
		case !p.onlyOvertaken():
			p.stop(violated, "")
		case slices.ContainsFunc(p.clients, func(c *client) bool { return c.open() && len(c.held) > 0 }):
			p.settled = true // it may arrive when the client has acknowledged the later one
			return
		default:
			owed = true
		}
		if !owed {
			if p.settled = !p.suspects(); p.settled {
				return
			}
			continue
		}
		before := p.progress()
		if p.await(wire.PUBLISH, prompt, func() bool { return p.progress() > before }) {
			continue
		}
		waited += p.target.Timeout
		p.stage.Waited(waited)
		if p.violations = p.stage.Violations(); p.failed() {
			p.stop(violated, "")
		}
		warned := slices.ContainsFunc(p.violations, func(o probe.Outcome) bool { return o.Absence })
		if warned || waited > 4*p.target.Timeout+p.target.ResumeDelay {
			p.stop(blocked, "a message is still missing after %s", waited)
		}
	}
}

// failed tells whether there is a violation that is more than a warning.
func (p *play) failed() bool {
	return slices.ContainsFunc(p.violations, func(o probe.Outcome) bool { return o.Verdict == "fail" })
}

// onlyOvertaken tells whether all failures are messages that a later one shows to be missing.
// If they still arrive, the fault is their order.
func (p *play) onlyOvertaken() bool {
	return !slices.ContainsFunc(p.violations, func(o probe.Outcome) bool {
		return o.Verdict == "fail" && !slices.ContainsFunc(o.Marked(), func(m wire.Mark) bool { return m.Role == wire.RoleMissing })
	})
}

// progress grows with each packet that a client reads, and each connection that ends.
func (p *play) progress() (n int) {
	for _, c := range p.clients {
		n += c.packets
		if !c.Open() {
			n++
		}
	}
	return n
}
