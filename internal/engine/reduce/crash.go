package reduce

import (
	"errors"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var errNoHook = errors.New("a crash is repeated only if mqttcheck can restart the broker: add --start")

// reduceCrash reduces an exchange that kills the broker. Each play that shows the fault costs a restart.
func (j *job) reduceCrash(source script.Script) (record.Reduction, error) {
	try := func(s script.Script) (script.Script, bool) {
		p, crashed := j.playFatal(s, j.settle()+4*j.o.Idle)
		return normalised(withoutBarriers(without(s, unmet(p)))), crashed
	}
	j.o.Revive(j.ctx) // another reduction may have killed the broker
	first, crashed := firstShowing(j, j.withShortPauses(j.variants(source)), try)
	if !crashed {
		return record.Reduction{}, errNoRecurrence
	}
	stages, _ := j.shrink(first, shrink.Oracle{Shows: func(s script.Script) (script.Script, bool) { return try(j.ordered(s)) }})
	s := j.ordered(stages[len(stages)-1])
	if len(j.references()) > 0 {
		s = without(s, unmet(j.onReferences(s, j.quiet())...))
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
	red := j.reduction(p, []wire.Mark{{Event: fatal, Role: wire.RoleTrigger}}, failsLastStep(p) && j.referencesPass(final, false))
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
