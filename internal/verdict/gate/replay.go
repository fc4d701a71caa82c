package gate

import (
	"slices"
)

const (
	// ConfirmingPlays is how often a case has to show a change: once in the run, and in six replays. Some races
	// of real brokers survive three or four replays.
	ConfirmingPlays = 7
	// mostMisses is how often a case may go unplayed before the replays give it up.
	mostMisses = 3
	// mostOfFamily bounds the changed scenarios of a family that one replay has. Each may wait for a timeout.
	mostOfFamily = 32
)

// Pending returns the ids of the cases that have to be played again before [Compare] can be trusted.
//
// Once a regression is confirmed, the answer is certain. Only the replays that are under way are finished then.
func Pending(b *Baseline, now Behaviour) (ids []string) {
	changes := Compare(b, now).Changes
	decided := slices.ContainsFunc(changes, func(c Change) bool { return c.Kind == Regression && c.Plays >= ConfirmingPlays })
	suspects := map[string]int{} // by group
	for _, c := range changes {
		underWay := c.Plays > ConfirmingPlays/2
		if c.Plays >= ConfirmingPlays || now.givenUp(c.Case) || decided && !underWay {
			continue
		}
		switch c.Kind {
		case Regression:
			suspects[groupOf(c.Case)]++
			if suspects[groupOf(c.Case)] <= mostOfFamily {
				ids = append(ids, c.Case)
			}
		case Unplayed:
			// A failure blocks scenarios, or ends the run under --fail-fast. They matter only if it was a race.
			if len(suspects) == 0 {
				ids = append(ids, c.Case)
			}
		case Fixed:
			ids = append(ids, c.Case)
		}
	}
	if !decided {
		ids = append(ids, LeftOut(b, now)...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// LeftOut returns the scenarios with a known fault that their family has not played. A family plays some
// scenarios only as parts of one that fails, so a fix can leave them out.
func LeftOut(b *Baseline, now Behaviour) (ids []string) {
	played := func(id string) bool { return slices.ContainsFunc(now.Plays[id], Play.played) }
	for _, e := range b.Entries {
		family := groupOf(e.Case)
		if e.Kind == KnownFault && family != e.Case && played(family) && !played(e.Case) && !now.givenUp(e.Case) {
			ids = append(ids, e.Case)
		}
	}
	return ids
}

// givenUp tells whether further replays of a case are futile. One whose violation is not selected yields no play.
func (b Behaviour) givenUp(id string) bool {
	plays := b.Plays[id]
	return len(plays)-len(filter(plays, Play.played)) >= mostMisses || b.asked[id] > len(plays)+b.Recordings-1
}
