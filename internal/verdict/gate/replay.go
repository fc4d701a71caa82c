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
	givenUp := func(id string) bool {
		return len(now.Plays[id])-len(filter(now.Plays[id], Play.played)) >= mostMisses
	}
	decided := slices.ContainsFunc(changes, func(c Change) bool { return c.Kind == Regression && c.Plays >= ConfirmingPlays })
	suspects := map[string]int{} // by group
	for _, c := range changes {
		underWay := c.Plays > ConfirmingPlays/2
		if c.Plays >= ConfirmingPlays || givenUp(c.Case) || decided && !underWay {
			continue
		}
		switch group := groupOf(c.Case); c.Kind {
		case Regression:
			if suspects[group]++; suspects[group] <= mostOfFamily {
				ids = append(ids, c.Case)
			}
		case Unplayed:
			// A scenario is left out if a simpler one fails. If that is a regression, each would wait for it again.
			if suspects[group] == 0 {
				ids = append(ids, c.Case)
			}
		case Fixed:
			ids = append(ids, c.Case)
		}
	}
	// A family plays some scenarios only as parts of one that fails, so a fix can leave a known case unplayed.
	for _, e := range b.Entries {
		unplayed := !slices.ContainsFunc(now.Plays[e.Case], Play.played)
		familyRan := groupOf(e.Case) != e.Case && slices.ContainsFunc(now.Plays[groupOf(e.Case)], Play.played)
		if e.Kind == KnownFault && unplayed && familyRan && !decided && !givenUp(e.Case) {
			ids = append(ids, e.Case)
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}
