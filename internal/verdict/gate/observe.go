package gate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/grade"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Observe returns the plays in the record of a run and of its replays.
func Observe(r record.Run) Behaviour {
	b := Behaviour{Plays: playsOf(r), Recordings: 1}
	for _, replay := range r.Replays {
		b.Add(replay)
	}
	return b
}

// Add adds the plays of one replay.
func (b *Behaviour) Add(replay record.Run) {
	for id, plays := range playsOf(replay) {
		b.Plays[id] = append(b.Plays[id], plays...)
	}
	if b.asked == nil {
		b.asked = map[string]int{}
	}
	for _, id := range replay.Planned {
		b.asked[id]++
	}
	if replay.Recording {
		b.Recordings++
	}
}

// notSelected marks the play of a scenario whose violation the user has left out. Such a case is not compared.
const notSelected = record.Verdict(record.NotSelected)

func playsOf(r record.Run) map[string][]Play {
	all := map[string][]Play{}
	planned := map[string]bool{}
	for _, id := range r.Planned {
		planned[id] = true
		all[id] = []Play{{Verdict: record.Untested}}
	}
	add := func(id string, p Play) {
		if r.Planned == nil || planned[id] || planned[groupOf(id)] {
			all[id] = append(all[id], p)
		}
	}
	for _, a := range slices.Concat(r.Profile, r.Attempts) {
		if a.AfterLimit { // the earlier attempts have met a limit of the broker
			delete(all, a.ID)
		}
		if a.Obstacle != "" {
			add(a.ID, obstructedPlay(a))
			continue
		}
		for _, c := range a.Cases {
			add(c.ID, newPlay(c.Verdict, c.Violations))
		}
		if groupOf(a.ID) == a.ID { // the attempt of a scenario only repeats its case
			add(a.ID, checkPlay(a))
		}
	}
	for id, plays := range all {
		all[id] = furthest(plays)
		if slices.ContainsFunc(plays, func(p Play) bool { return p.Verdict == notSelected }) {
			delete(all, id)
		}
	}
	return all
}

// furthest returns the plays that got furthest. The scheduler repeats a check because its first attempt was not fair.
func furthest(plays []Play) []Play {
	for _, farEnough := range []func(Play) bool{Play.conclusive, Play.played} {
		if far := filter(plays, farEnough); len(far) > 0 {
			return far
		}
	}
	return plays[:1]
}

func filter[T any](list []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(list), func(item T) bool { return !keep(item) })
}

// obstructedPlay keeps the violations that the grader holds proved despite the obstacle of an attempt.
func obstructedPlay(a record.Attempt) Play {
	proved := filter(violationsOf(grade.Obstructed(a)), func(o record.Outcome) bool { return o.Accuses() && !o.Absence })
	return newPlay(record.Untested, proved)
}

func checkPlay(a record.Attempt) Play {
	p := newPlay(grade.Alone(a, false), violationsOf(a))
	for _, o := range a.Observations {
		if o.Choice != "" && p.conclusive() {
			p.Choices = append(p.Choices, Choice{o.Key, o.Choice})
		}
	}
	slices.SortFunc(p.Choices, func(a, b Choice) int { return strings.Compare(a.String(), b.String()) })
	p.Choices = slices.Compact(p.Choices)
	return p
}

// violationsOf returns all violations of an attempt, including those with an excuse.
func violationsOf(a record.Attempt) (list []record.Outcome) {
	for _, o := range slices.Concat(a.Outcomes, a.Validation.Judged) {
		if o.Verdict.IsViolation() {
			o.Statement = a.StatementOf(o)
			list = append(list, o)
		}
	}
	for _, v := range a.Validation.Malformed {
		list = append(list, record.Outcome{Verdict: record.Fail, Statement: v.Key, Identity: record.MalformedIdentity(v)})
	}
	for _, b := range grade.Breakdowns(record.Run{Attempts: []record.Attempt{a}}, false) {
		list = append(list, record.Outcome{Verdict: b.Verdict, Identity: record.Identity{Rule: string(b.Kind)}})
	}
	return list
}

// harmlessExcuses leave a case its pass. With any other excuse the case has not shown that the broker conforms.
var harmlessExcuses = []record.Rule{record.SameBehaviour, record.MalformedPacket, record.Permitted, record.FirstConnection}

func newPlay(verdict record.Verdict, violations []record.Outcome) Play {
	p := Play{Verdict: verdict}
	switch verdict {
	case record.Info:
		p.Verdict = record.Pass
	case record.Skip, record.Error:
		p.Verdict = record.Untested
	case record.Fail, record.Warn: // only the violations without an excuse count
		p.Verdict = record.Inconclusive
	}
	for _, o := range violations {
		switch {
		case o.Excuse.Rule == record.NotSelected:
			return Play{Verdict: notSelected}
		case o.Accuses():
			p.Faults = append(p.Faults, faultOf(o))
		case p.Verdict == record.Pass && !slices.Contains(harmlessExcuses, o.Excuse.Rule):
			p.Verdict = record.Inconclusive
		}
	}
	slices.SortFunc(p.Faults, func(a, b Fault) int { return strings.Compare(a.String(), b.String()) })
	p.Faults = slices.Compact(p.Faults)
	if len(p.Faults) > 0 {
		p.Verdict = p.Faults[0].Verdict // "fail" comes before "warn"
	}
	return p
}

func faultOf(o record.Outcome) Fault {
	f := Fault{Statement: o.Statement, Identity: o.Identity}
	f.Rule = cmp.Or(f.Rule, record.Assertion)
	f.Verdict = grade.Sighting{Statement: o.Statement, Tolerated: o.Verdict == record.Warn}.Verdict(false)
	if o.General && !f.isGeneric() { // the narrower statement is a guess, which only the grader may charge
		f.Statement = o.Broad
	}
	return f
}
