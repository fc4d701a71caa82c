package family

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/verdict/causes"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// keptState is the statement that a server stores the state of a Session for as long as it lasts.
var keptState = map[wire.Version]string{wire.V311: "v311/MQTT-4.1.0-1", wire.V5: "v5/MQTT-3.1.2-23"}

// Survival is what the Sessions of a family's scenarios were like after the restart.
type Survival struct {
	// Err says why the broker was not restarted as the family needs it.
	Err error
	// Present counts the judged scenarios in which CONNACK had Session Present 1, and Damaged those
	// in which state was lost or changed nonetheless. Example describes the simplest of these.
	Present, Damaged int
	Example          string
}

// An outage is the one restart that all scenarios of a family share, since a broker may take
// minutes for it: each is played up to its restart step, and on from there afterwards.
type outage struct {
	reached sync.WaitGroup // the plays have got to the step, or have ended
	over    chan struct{}
	err     error

	mu        sync.Mutex
	crossings []*crossing
}

// A crossing is a play at its restart step.
type crossing struct {
	*play
	before int          // how many connections it had
	event  wire.EventID // of the restart in its trace
}

// playAcross plays scenarios across one restart. It begins none after until, if that is set.
// No scenario can be played again with pauses: the pauses around the restart stand in for that.
func (e *explorer) playAcross(list []scenario, until time.Time) Survival {
	e.store.small.Store(true)
	o := &outage{over: make(chan struct{})}
	var plays sync.WaitGroup
	for _, s := range list {
		if e.ctx.Err() != nil || !until.IsZero() && time.Now().After(until) {
			break
		}
		t, reached := e.admit(s), sync.OnceFunc(o.reached.Done)
		o.reached.Add(1)
		t.onRestart = func(p *play) { e.cross(o, p, reached) }
		plays.Go(func() {
			defer reached()
			e.playAlone(t, e.resultOf(s))
		})
	}
	o.reached.Wait()
	o.err = e.restart(o.crossings)
	close(o.over)
	plays.Wait()
	return e.assess(o)
}

func (e *explorer) playAlone(t *ticket, r *result) {
	e.playOnce(t, r, 0)
	e.leave()
}

// cross waits for the restart, without a turn.
func (e *explorer) cross(o *outage, p *play, reached func()) {
	o.mu.Lock()
	o.crossings = append(o.crossings, &crossing{play: p, before: len(p.clients)})
	o.mu.Unlock()
	e.leave()
	reached()
	<-o.over
	e.admit(p.scenario)
	if p.ctx = e.ctx; o.err != nil {
		p.stop(unsupported, "the broker was not restarted: %v", o.err)
	}
	p.stage.Pace(paceOf(p.target))
}

// restart gives the broker time to store what it has acknowledged, and restarts it.
func (e *explorer) restart(crossings []*crossing) error {
	wait := func(d time.Duration) error {
		select {
		case <-e.ctx.Done():
		case <-time.After(d):
		}
		return e.ctx.Err()
	}
	if len(crossings) == 0 {
		return nil
	}
	if err := wait(2 * paceOf(e.b.Target)); err != nil {
		return err
	}
	for _, c := range crossings {
		c.event = c.stage.Restarting(e.Kills)
	}
	if err := e.b.Restart(e.Kills); err != nil {
		return err
	}
	return wait(paceOf(e.b.Target))
}

// assess keeps malformed packets and the violations that the restart has caused. It sets aside all
// others: the families without a restart report those.
func (e *explorer) assess(o *outage) Survival {
	survival := Survival{Err: o.err}
	slices.SortFunc(o.crossings, func(a, b *crossing) int { return simpler(a.scenario, b.scenario) })
	caused := e.causedByRestart(o.crossings)
	for _, r := range e.results {
		if !caused[r] && len(r.violations) > 0 {
			r.setAside(ofState, record.Excuse{
				Rule: record.NotCausedByRestart, Why: "it is not shown to need a restart, and other families test the rule",
			})
			if r.ending == violated && len(r.violations) == 0 {
				r.stop = stop{blocked, "the scenario fails without a restart too"}
			}
		}
	}
	for _, c := range o.crossings {
		r := e.resultOf(c.scenario)
		if judged := r.ending == completed || caused[r]; judged && slices.ContainsFunc(c.clients[c.before:], func(c *client) bool { return c.connack.SessionPresent() }) {
			survival.Present++
		}
		switch {
		case !caused[r]:
		case e.Kills && !e.b.Durable: // section 4.1 allows for state that a failure has lost or corrupted
			i := slices.IndexFunc(r.report.Outcomes, ofState)
			if i >= 0 && !e.ofRetained(r) {
				if survival.Damaged++; survival.Example == "" {
					survival.Example = fmt.Sprintf("%s/%s", e.SpecID(e.b.Version), e.levels(r.scenario))
				}
			}
			r.setAside(ofState, record.Excuse{Rule: record.StateAfterKill, Why: "a broker that is killed may lose or corrupt its state"})
			if len(r.violations) == 0 {
				r.stop = stop{}
			}
		default:
			for _, outcomes := range [][]probe.Outcome{r.violations, r.report.Outcomes} {
				for i := range outcomes {
					outcomes[i] = e.charged(r, outcomes[i], c.event)
				}
			}
		}
	}
	return survival
}

// causedByRestart plays each scenario that failed after the restart once more, with its
// connections closed instead, and returns those that pass then.
func (e *explorer) causedByRestart(crossings []*crossing) map[*result]bool {
	controls := map[*result]*result{}
	var plays sync.WaitGroup
	for _, c := range crossings {
		if r := e.resultOf(c.scenario); r.ending == violated {
			t, control := e.admit(c.scenario), &result{scenario: c.scenario}
			controls[r], t.onRestart = control, (*play).dropAll
			plays.Go(func() { e.playAlone(t, control) })
		}
	}
	plays.Wait()
	caused := map[*result]bool{}
	for r, control := range controls {
		caused[r] = control.played && control.ending == completed
	}
	return caused
}

// dropAll does to the clients what a restart does, with the same pauses. The judge reads it as a restart too.
func (p *play) dropAll() {
	p.idle()
	p.stage.Restarting(false)
	for _, c := range p.clients {
		if c.Open() {
			c.drop()
		}
	}
	p.idle()
	p.stage.Pace(paceOf(p.target))
}

// idle gives the broker the time that it has to store something.
func (p *play) idle() { p.sleep(float64(paceOf(p.target)) / float64(p.target.Second)) }

// ofState tells whether a violation is about what the server has, and not the form of a packet.
func ofState(o probe.Outcome) bool { return o.Cause != record.PacketFormat }

func (e *explorer) ofRetained(r *result) bool { return e.has(r, retainedAcross) }

// has tells whether a scenario has a choice whose id begins with a text.
func (e *explorer) has(r *result, prefix string) bool {
	return slices.ContainsFunc(r.scenario, func(t int) bool { return strings.HasPrefix(e.tokens[t].id, prefix) })
}

// charged returns a violation as one of storing Session State: the rule that the judge has
// named holds without a restart. It needs a second run, in case it has to do with chance.
func (e *explorer) charged(r *result, o probe.Outcome, restart wire.EventID) probe.Outcome {
	if o.Verdict != "fail" || !ofState(o) {
		return o
	}
	marks := append([]wire.Mark{{Event: restart, Role: wire.RoleTrigger}}, o.Marked()...)
	o.Marks, o.General, o.Broad, o.Absence = &marks, false, "", true
	o.Expected = "after a restart as without one, " + o.Expected
	switch missing := marks[len(marks)-1].Role == wire.RoleMissing; {
	case e.has(r, endedPrefix) && !missing && o.Cause != causes.SessionLost:
		o.Cause = "restart-revives-state"
	case e.ofRetained(r):
		o.Cause = causes.RestartChangesRetained
	case o.Cause == causes.SessionLost:
		o.Statement, o.Cause = keptState[e.b.Version], "restart-loses-session"
	case missing:
		o.Statement, o.Cause = keptState[e.b.Version], causes.RestartLosesState
	default:
		o.Statement, o.Cause = keptState[e.b.Version], "restart-changes-state"
	}
	o.Identity.Rule = o.Cause
	return o
}
