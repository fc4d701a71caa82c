package reduce

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/fuzz/shrink"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/transcript"
	"github.com/mqttcheck/mqttcheck/internal/verdict/assess"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A goal tells which violation of the judge or the packet rules a reduction is about.
type goal func(record.Outcome) bool

// sighting is a play on the broker, with the violation of a goal if it showed.
type sighting struct {
	*replay.Played
	all       []record.Outcome
	violation record.Outcome
	shows     bool
	took      time.Duration // its pauses, and the wait at its end
}

// look plays a script on the broker. A play with a limit is quick: it is lenient, waits only briefly for a missing
// packet, and for a timer only until the whole play has lasted that long.
func (j *job) look(s script.Script, wanted goal, limit time.Duration) sighting {
	quick := limit > 0
	var lingered time.Duration
	patience := j.broker.Target.Timeout
	foresees := func(p *replay.Played, more time.Duration) bool {
		return slices.ContainsFunc(p.Foreseen(patience, more), func(v judge.Violation) bool { return wanted(assess.Outcome(v)) })
	}
	o := replay.Options{Settle: j.settle()}
	// The judge is costly. What it foresees for the longest wait can change only when something happens.
	var brief time.Duration
	var isDueLater func() bool
	judgedSteps := -1
	o.Linger = func(p *replay.Played, since time.Duration) bool {
		if steps := len(p.Trace.History().Steps); steps != judgedSteps {
			judgedSteps = steps
			brief = j.brief(p)
			isDueLater = sync.OnceValue(func() bool { return foresees(p, j.longestWait) })
		}
		if quick {
			patience = brief
		}
		lingered = since
		hasTime := since < j.longestWait && (!quick || s.Duration()+since < limit)
		if since >= brief && !hasTime {
			return false
		}
		return !foresees(p, 0) && (since < brief || isDueLater())
	}
	if quick {
		o.Lenient = j.settle() + 4*j.o.Idle
	}
	seen := sighting{Played: j.play(s, j.throttled(o))}
	seen.took = s.Duration() + lingered
	if j.fair(seen.Played) {
		seen.all = slices.DeleteFunc(seen.Violations(patience), func(v record.Outcome) bool { return v.Verdict != record.Fail })
		if i := slices.IndexFunc(seen.all, wanted); i >= 0 {
			seen.violation, seen.shows = seen.all[i], true
		}
	}
	return seen
}

// throttled returns options for one play, whose Linger is asked only now and then. The judge is too slow to
// read the histories of all plays all the time. The play ends at once when no connection is left.
func (j *job) throttled(o replay.Options) replay.Options {
	goesOn, next := o.Linger, j.settle()
	if goesOn == nil {
		return o
	}
	o.Linger = func(p *replay.Played, since time.Duration) bool {
		if allEnded(p.Trace.History()) {
			return false
		}
		if since < next {
			return true
		}
		next = since + j.settle()/2
		return goesOn(p, since)
	}
	return o
}

func allEnded(h wire.History) bool {
	ended := 0
	for _, s := range h.Steps {
		if s.Kind == wire.StepEnded || s.Kind == wire.StepCut {
			ended++
		}
	}
	return ended == len(h.Conns)
}

// settle is the time that the broker has to store a message, as in the paced play of a scenario.
func (j *job) settle() time.Duration { return j.broker.Target.Timeout/8 + j.broker.Target.Settle }

// brief is how long a quick play waits for a packet. It follows the slowest answer in the play, and so the load.
func (j *job) brief(p *replay.Played) time.Duration {
	read, slowest := p.Transcript(), j.o.Idle
	for _, c := range read.Conns {
		for _, r := range c.Requests {
			if r.Answered < transcript.Never && r.Answered > r.At {
				slowest = max(slowest, read.Elapsed(r.At, r.Answered))
			}
		}
	}
	return min(j.settle()+4*slowest, j.broker.Target.Timeout)
}

// fair tells whether all packets of a play were sent, to a broker that accepted its clients.
func (j *job) fair(p *replay.Played) bool {
	if j.ctx.Err() != nil || p.Refusal != nil || p.Log.Truncated || p.Log.Refused() {
		return false
	}
	for _, w := range p.Log.Waits {
		if st := p.Script[w.Step]; st.Op == script.Expect && st.Want.Type == wire.CONNACK && !w.Met {
			return false
		}
	}
	return true
}

// invalidClients counts the connections on which the client has violated the specification.
func invalidClients(p *replay.Played) (n int) {
	for _, c := range p.Transcript().Conns {
		if c.Doubt < transcript.Never {
			n++
		}
	}
	return n
}

// tidy returns the script of a play without the waits that were not met, or that the violation has met.
func (s sighting) tidy() script.Script {
	last := s.violation.Marks[len(s.violation.Marks)-1]
	var void []int
	for _, w := range s.Log.Waits {
		tooLate := last.Role == wire.RoleViolation && w.Event >= last.Event && s.Script[w.Step].Op == script.Expect
		if !w.Met || tooLate {
			void = append(void, w.Step)
		}
	}
	return normalised(withoutBarriers(without(s.Script, void)))
}

func without(s script.Script, places []int) (rest script.Script) {
	for at, st := range s {
		if !slices.Contains(places, at) {
			rest = append(rest, st)
		}
	}
	return rest
}

// firstSighting replays the job's exchange. It tells whether the judge sees the check's violation in it.
// Only the last exchange of an attempt is played again in case the fault is a race.
func (j *job) firstSighting(last bool) (sighting, bool) {
	look := func(s script.Script) (sighting, bool) {
		seen := j.look(s, j.mayBeOwn, j.longestWait+s.Duration())
		i := slices.IndexFunc(seen.all, func(v record.Outcome) bool { return j.isOwn(seen.Played, v) })
		seen.shows = i >= 0
		if seen.shows {
			seen.violation = seen.all[i]
		}
		return seen, seen.shows
	}
	if j.outcome.Symptom == "" && !j.byJudge() && j.isSlow(j.source) { // an assertion is likely to be needed
		j.prefetch(j.source, j.quietOfCheck())
	}
	forms := j.variants(j.source)
	first, shows := firstShowing(j, j.withShortPauses(forms), look)
	// The judge demands nothing after an invalid packet, so only a scenario itself sees that one was accepted.
	judgeHasSeenIt := j.outcome.Symptom != "" || j.byJudge() && first.Played != nil && invalidClients(first.Played) == 0
	if shows || !judgeHasSeenIt || !last {
		return first, shows
	}
	return firstThatShows(inEachPhase(j, j.ordered(forms[0]), func(s script.Script) sighting {
		seen, _ := look(s)
		return seen
	}))
}

func firstThatShows(plays []sighting) (sighting, bool) {
	i := slices.IndexFunc(plays, func(s sighting) bool { return s.shows })
	return plays[max(0, i)], i >= 0
}

// receiveMaximum is the statement on the number of messages in flight.
const receiveMaximum = "v5/MQTT-3.3.4-9"

// longestKept is the number of steps up to which a job keeps each play until it ends.
const longestKept = 40

// reduceJudged reduces an exchange with the judge as the oracle. The statement and the identity stay those of
// the first replay, and no client may become invalid.
func (j *job) reduceJudged(first sighting) (record.Reduction, error) {
	same := func(v record.Outcome) bool {
		return v.Statement == first.violation.Statement && v.Identity == first.violation.Identity
	}
	invalid := invalidClients(first.Played)
	var plays memo[sighting]
	look := func(s script.Script) sighting {
		seen := j.look(j.ordered(s), same, first.took+j.second())
		seen.shows = seen.shows && invalidClients(seen.Played) <= invalid
		// The plays of long scripts would take most of the memory. One that shows the fault can be repeated if need be.
		mayBeControl := !seen.shows && j.outcome.Identity.Act == record.Omits
		if earlier, _ := plays.get(s); !earlier.shows && (len(s) <= longestKept || mayBeControl) {
			plays.put(s, seen)
		}
		return seen
	}
	start := first.tidy()
	stages, needed := j.shrink(start, shrink.Oracle{
		Shows: func(s script.Script) (script.Script, bool) {
			if seen := look(s); seen.shows {
				return seen.tidy(), true
			}
			return nil, false
		},
		Reached: func(s script.Script) {
			if j.isSlow(s) || !sameScript(s, start) { // the first script is seldom the last
				j.prefetch(j.ordered(s), j.quiet())
			}
		},
		// With automatic acknowledgements, no assertion could count the messages in flight.
		Keeps: func(st script.Step) bool { return st.Op == script.Hold && first.violation.Statement == receiveMaximum },
	})
	for i, s := range j.finalists(stages) {
		seen, played := plays.get(s)
		if !played {
			seen = look(s)
		}
		if !seen.shows {
			seen, _ = firstThatShows(inEachPhase(j, s, look))
		}
		red, assertion, confirmed := j.confirm(withoutLateWaits(seen, look), same, look)
		if !confirmed {
			continue
		}
		if assertion != nil && i == 0 {
			red.Control = control(*assertion, needed, &plays)
		}
		return red, nil
	}
	return record.Reduction{}, errNoRecurrence
}

// finalists returns the scripts to confirm in turn, the result of the last stage first.
func (j *job) finalists(stages []script.Script) []script.Script {
	last := len(stages) - 1
	list := []script.Script{stages[last]}
	// A quick play gives the broker little time to store a message or publish a will. With the whole timeout, the judge
	// may need a longer pause before the connection that looks for the message.
	if j.outcome.Identity.Act == record.Omits {
		list = append(list, withPauseBeforeLastConnection(stages[last], 2*(j.broker.Target.Timeout+j.settle())))
	}
	// Two stages that were wrong make the others doubtful too.
	list = append(list, stages[max(0, last-1)], stages[0])
	var distinct []script.Script
	for _, s := range list {
		if !slices.ContainsFunc(distinct, func(earlier script.Script) bool { return sameScript(s, earlier) }) {
			distinct = append(distinct, s)
		}
	}
	return distinct
}

// withoutLateWaits returns a play without the waits that were met only after the script had gone on, if that still
// shows the fault. Their packets may depend on later steps, and a play that is not lenient would stop there.
func withoutLateWaits(seen sighting, look func(script.Script) sighting) sighting {
	if !seen.shows {
		return seen
	}
	var late []int
	for _, w := range seen.Log.Waits {
		if w.Late {
			late = append(late, w.Step)
		}
	}
	if len(late) == 0 {
		return seen
	}
	if prompt := look(normalised(withoutBarriers(without(seen.Script, late)))); prompt.shows {
		return prompt
	}
	return seen
}

// confirm plays a reduced script with the whole timeout, and with an assertion if there is one.
func (j *job) confirm(seen sighting, same goal, look func(script.Script) sighting) (_ record.Reduction, assertion *script.Step, confirmed bool) {
	if !seen.shows {
		return record.Reduction{}, nil, false
	}
	s := seen.Script
	if portable, references := j.portable(seen, look); references != nil {
		f := fault{
			script: portable.Script, marks: portable.violation.Marks, triggers: triggersOf(portable.Trace.History(), portable.violation.Marks),
			broker: observePlay(portable.Played), references: references,
			aspects: exactClaim(portable.Played, portable.violation).Aspects,
		}
		if st, found := f.assertion(); found {
			s = j.withDeadline(append(withGrants(portable.Script, f), st))
			assertion = &s[len(s)-1]
		}
	}
	healthy := j.meanwhile(func() bool { return assertion != nil && j.referencesPass(s, false) })
	finals := inEachPhase(j, s, func(s script.Script) sighting { return j.look(s, same, 0) })
	plays := len(finals)
	if finals = slices.DeleteFunc(finals, func(s sighting) bool { return !s.shows }); len(finals) == 0 {
		return record.Reduction{}, nil, false
	}
	final := finals[max(0, slices.IndexFunc(finals, func(s sighting) bool { return failsLastStep(s.Played) }))]
	if !healthy() || !failsLastStep(final.Played) {
		assertion = nil
	}
	red := j.reduction(final.Played, final.violation.Marks, assertion != nil)
	red.Expected, red.Observed = j.shown(final.Played, final.violation.Expected), j.shown(final.Played, final.violation.Observed)
	if assertion != nil { // a fault may strike another packet than the one that the script asserts
		finals = slices.DeleteFunc(finals, func(s sighting) bool { return !failsLastStep(s.Played) })
	}
	red.Race = raceOf(len(finals), plays)
	red.Signature = signature(final.violation.Cause, seen.Script)
	return red, assertion, true
}

// control describes the first change of a script after which the missing packet arrives, or returns "".
func control(assertion script.Step, needed []shrink.Change, plays *memo[sighting]) string {
	what := "the " + assertion.Want.Type.String()
	switch {
	case assertion.Op != script.Must || assertion.Want.Type == fields.Close:
		return ""
	case assertion.Want.Type == wire.PUBLISH:
		what = "the message"
	}
	for _, change := range needed {
		seen, played := plays.get(change.Script)
		if !played || seen.Log.Refused() {
			continue
		}
		conn := latestConn(seen.Played, assertion.Client)
		if conn >= 0 && observePlay(seen.Played)[conn].passes(assertion) {
			return strings.ToUpper(change.Words[:1]) + change.Words[1:] + ", " + what + " arrives."
		}
	}
	return ""
}
