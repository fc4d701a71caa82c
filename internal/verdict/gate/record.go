package gate

import (
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Describe returns the title under which a new entry stands, and its reason if the run knows one.
type Describe func(Entry) (title, reason string)

// Record returns a baseline that has the behaviour of a run, and what an earlier baseline says of the cases that
// the run did not have. The earlier baseline may be empty. Its titles, reasons and comments are kept.
func Record(old *Baseline, now Behaviour, describe Describe) *Baseline {
	b := &Baseline{Comments: slices.Clone(old.Comments), Rest: old.Rest, Accepted: old.Accepted}
	b.recordPasses(old, now)

	seen := entriesOf(now)
	isSeen := map[string]bool{}
	for _, e := range seen {
		isSeen[e.String()] = true
	}
	var removed []Entry
	for _, e := range old.Entries {
		if isSeen[e.String()] || now.leaves(e) {
			b.Entries = append(b.Entries, e)
			delete(isSeen, e.String())
		} else {
			removed = append(removed, e)
		}
	}
	for _, e := range seen {
		if _, known := b.KnownCrash(e.Crash); !isSeen[e.String()] || known {
			continue
		}
		if e.Kind != SteadyChoice {
			e.Title, e.Reason = describe(e)
		}
		b.Entries = append(b.Entries, e)
	}
	for _, e := range removed {
		b.inherit(e)
	}
	return b
}

// recordPasses guards each case that has passed twice, and that has never been inconclusive or unsupported.
func (b *Baseline) recordPasses(old *Baseline, now Behaviour) {
	for prefix, names := range old.passes {
		plays, inRun := now.Plays[prefix]
		familyLeftOut := inRun && !slices.ContainsFunc(plays, Play.played)
		for name := range names {
			if !familyLeftOut {
				b.addPass(prefix, name)
			}
		}
	}
	for id, plays := range now.Plays {
		prefix, name := passKey(id)
		delete(b.passes[prefix], name)
		plays = filter(plays, Play.played)
		passes := len(filter(plays, func(p Play) bool { return p.Verdict == record.Pass }))
		enough := passes >= min(2, now.Recordings) || old.passed(id)
		if passes > 0 && enough && len(filter(plays, Play.conclusive)) == len(plays) {
			b.addPass(prefix, name)
		}
	}
}

// entriesOf returns the crashes, faults and steady choices of a run.
func entriesOf(now Behaviour) (entries []Entry) {
	for _, c := range now.Crashes {
		entries = append(entries, Entry{Kind: KnownCrash, Crash: Crash{Kind: c.Kind, Site: c.Site}})
	}
	listed := map[string][]Entry{} // by case
	for _, id := range slices.Sorted(maps.Keys(now.Plays)) {
		plays := filter(now.Plays[id], Play.conclusive)
		inAll := func(has func(Play) bool) bool { return len(filter(plays, has)) == len(plays) }
		for _, p := range plays {
			for _, f := range p.Faults {
				e := Entry{Kind: KnownFault, Case: id, Fault: f}
				if !inAll(func(p Play) bool { return p.shows(f) }) {
					e = Entry{Kind: FlakyFault, Case: groupOf(id), Fault: f}
				}
				if !accepting(listed[e.Case], f) {
					listed[e.Case] = append(listed[e.Case], e)
					entries = append(entries, e)
				}
			}
		}
		if len(plays) == 0 || len(plays) < min(2, now.Recordings) {
			continue
		}
		for _, c := range plays[0].Choices {
			if inAll(func(p Play) bool { return slices.Contains(p.Choices, c) }) {
				entries = append(entries, Entry{Kind: SteadyChoice, Case: id, Choice: c})
			}
		}
	}
	return entries
}

// leaves tells whether an entry that the run has not confirmed stays, because the run has not refuted it either.
func (b Behaviour) leaves(e Entry) bool {
	plays := b.Plays[e.Case]
	switch e.Kind {
	case KnownCrash:
		return !b.lacksCrash(e)
	case KnownFault:
		return !slices.ContainsFunc(plays, Play.conclusive)
	case SteadyChoice:
		return !slices.ContainsFunc(plays, Play.played)
	case FlakyFault: // a race does not show in the same family each time
		return e.Reason != "" || !slices.ContainsFunc(plays, Play.played) || b.showsFlaky(e)
	}
	return true
}

// showsFlaky tells whether the fault of a flaky entry is still there, in its own case or as a race in any other.
func (b Behaviour) showsFlaky(e Entry) bool {
	for id, plays := range b.Plays {
		if !slices.ContainsFunc(plays, func(p Play) bool { return p.shows(e.Fault) }) {
			continue
		}
		lacks := func(p Play) bool { return p.conclusive() && !p.shows(e.Fault) }
		if groupOf(id) == e.Case || slices.ContainsFunc(plays, lacks) {
			return true
		}
	}
	return false
}

// inherit keeps what the user has written about a removed entry. The reason goes to another entry of the finding,
// and leaves the file only with the whole finding.
func (b *Baseline) inherit(removed Entry) {
	sameFinding := func(e Entry) bool {
		if removed.Kind == SteadyChoice {
			return e.Case == removed.Case && e.Choice.Key == removed.Choice.Key
		}
		sameFault := e.Case != "" && groupOf(e.Case) == groupOf(removed.Case) && e.Fault == removed.Fault
		return sameFault || e.Title != "" && e.Title == removed.Title
	}
	heirs := filter(b.Entries, sameFinding)
	first := slices.IndexFunc(b.Entries, sameFinding)
	if first < 0 {
		b.Comments = append(b.Comments, removed.Comments...)
		return
	}
	heir := &b.Entries[first]
	heir.Comments = slices.Concat(heir.Comments, removed.Comments)
	switch {
	case removed.Reason == "" || slices.ContainsFunc(heirs, func(e Entry) bool { return e.Reason == removed.Reason }):
	case heir.Reason == "":
		heir.Reason = removed.Reason
	default:
		heir.Reason += "; " + removed.Reason
	}
}

// Races is the number of faults that come and go, counted once for each family or check.
func (b Behaviour) Races() int {
	return len(filter(entriesOf(b), func(e Entry) bool { return e.Kind == FlakyFault }))
}
