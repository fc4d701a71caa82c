package reduce

import (
	"errors"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var errNoHook = errors.New("a crash is repeated only if mqttcheck can restart the broker: add --start")

// mostCrashes bounds the restarts for one reduction.
const mostCrashes = 16

// reduceCrash reduces an exchange that kills the broker, one play at a time. Nothing else may use the broker.
func (j *job) reduceCrash(source script.Script) (record.Reduction, error) {
	var turn waitlock.Mutex
	var smallest script.Script
	crashes := 0
	shows := func(s script.Script) (script.Script, bool) {
		turn.Lock()
		defer turn.Unlock()
		if crashes >= mostCrashes || j.ctx.Err() != nil {
			return nil, false
		}
		p, crashed := j.playFatal(s, j.settle()+4*j.o.Idle)
		if s = without(s, unmet(p)); crashed {
			if crashes++; smallest == nil || len(s) <= len(smallest) {
				smallest = s
			}
		}
		return s, crashed
	}
	for _, s := range variants(source, j.broker.Target) {
		if first, crashed := shows(s); crashed {
			j.shrink(first, shrink.Oracle{Shows: shows})
			break
		}
	}
	if smallest == nil {
		return record.Reduction{}, errNoRecurrence
	}
	s := smallest
	if len(j.references()) > 0 {
		s = without(s, unmet(j.onReferences(s)...))
	}
	final := slices.Concat(s, j.visitor(s[0].Version))
	p, crashed := j.playFatal(final, 0)
	if !crashed {
		return record.Reduction{}, errNoRecurrence
	}
	var fatal wire.EventID
	for at, event := range sentEvents(p) {
		if at < len(s) {
			fatal = max(fatal, event)
		}
	}
	red := j.reduction(p, []wire.Mark{{Event: fatal, Role: wire.RoleTrigger}}, failsLastStep(p) && j.referencesPass(final))
	red.Signature = signature("crash", s)
	return red, nil
}

// visitor returns the steps of a new client, which fail if the broker has died.
func (j *job) visitor(v wire.Version) script.Script {
	const name, client = "visitor", 1000
	connect := wire.Connect{CleanStart: true, KeepAlive: fields.DefaultKeepAlive, ClientID: j.broker.Target.IDRoot() + fields.Run + name}
	return script.Script{
		{Op: script.Pause, Pause: 2 * j.settle()},
		{Client: client, Name: name, Op: script.Open, Version: v},
		{Client: client, Name: name, Op: script.Send, Bytes: wire.Bytes(v, connect)},
		{Client: client, Name: name, Op: script.Must, Want: &fields.Pattern{Type: wire.CONNACK}},
	}
}

// playFatal plays a script and tells whether the broker has died of it. It restarts the broker before the clean-up.
func (j *job) playFatal(s script.Script, lenient time.Duration) (p *replay.Played, crashed bool) {
	const fallTime = 50 * time.Millisecond
	p = j.play(s, replay.Options{Lenient: lenient, Linger: func(_ *replay.Played, since time.Duration) bool {
		if since < fallTime {
			return true
		}
		crashed = j.o.Revive(j.ctx)
		return false
	}})
	if !crashed { // the end of the connections or the clean-up may be fatal too, but the script does not show that
		j.o.Revive(j.ctx)
	}
	return p, crashed
}
