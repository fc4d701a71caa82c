package gate

import (
	"crypto/sha256"
	"encoding/base64"
	"slices"
	"strings"
)

// Baseline is the recorded behaviour of a broker or a client.
type Baseline struct {
	// Subject names the program for the reader of the file, if it has a name.
	Subject string
	// Entries are in the order of the file.
	Entries []Entry
	// passes has the cases that passed: the name of each case, by the beginning of its id. See passKey.
	passes map[string]map[string]bool
	// Comments are those of the user that belong to no entry.
	Comments []string
	// Rest are the lines of other commands and of earlier releases, with their comments.
	Rest []string
	// Accepted has the statements of which Rest accepts every violation.
	Accepted map[string]bool
}

// Entry is a line about a fault, a crash or a choice.
type Entry struct {
	Kind EntryKind
	// Case is empty for a crash. A flaky fault of a scenario has the id of the family.
	Case   string
	Fault  Fault
	Choice Choice
	Crash  Crash

	// Title is that of the finding under which the entry stands.
	Title string
	// Reason is the user's comment at the end of the line, and Comments are the user's lines above it.
	Reason   string
	Comments []string
}

// EntryKind is what an entry says.
type EntryKind int

// The kinds of entries.
const (
	KnownFault EntryKind = iota // the case had the fault in every play
	FlakyFault                  // it had the fault in some plays
	FlakyCase                   // the user has exempted the case
	KnownCrash
	FlakyCrash // the user keeps it, because it is too rare for each recording to show
	SteadyChoice
)

// passKey returns where the baseline has a case that passed. There are thousands of scenarios with long ids, so it
// holds only 30 bits of a hash of each. A new scenario is then taken for a recorded one about once in a million.
func passKey(id string) (prefix, name string) {
	if family := groupOf(id); family != id {
		sum := sha256.Sum256([]byte(id))
		return family, base64.RawURLEncoding.EncodeToString(sum[:4])[:digestLength]
	}
	version, rest, _ := strings.Cut(id, "/")
	section, name, _ := strings.Cut(rest, "/")
	return version + "/" + section, name
}

const digestLength = 5

// isFamily tells whether a prefix of passKey is that of scenarios.
func isFamily(prefix string) bool { return strings.Count(prefix, "/") == 2 }

func (b *Baseline) passed(id string) bool {
	prefix, name := passKey(id)
	return b.passes[prefix][name]
}

func (b *Baseline) addPass(prefix, name string) {
	if b.passes == nil {
		b.passes = map[string]map[string]bool{}
	}
	if b.passes[prefix] == nil {
		b.passes[prefix] = map[string]bool{}
	}
	b.passes[prefix][name] = true
}

// Guarded is the number of checks and scenarios that the baseline has.
func (b *Baseline) Guarded() (n int) {
	for prefix, names := range b.passes {
		if !InProfile(prefix + "/") {
			n += len(names)
		}
	}
	failing := map[string]bool{}
	for _, e := range b.Entries {
		if e.Kind == KnownFault && !b.passed(e.Case) && !InProfile(e.Case) {
			failing[e.Case] = true
		}
	}
	return n + len(failing)
}

// Flaky is the number of entries that accept a fault only because it comes and goes.
func (b *Baseline) Flaky() int {
	return len(filter(b.Entries, func(e Entry) bool { return e.Kind == FlakyFault || e.Kind == FlakyCase }))
}

// expectation is what a baseline says of one case.
type expectation struct {
	passed       bool
	known, flaky []Entry
	// masked are the faults that the recordings could not see in the case, because a race struck first.
	masked   []Entry
	choices  []Choice
	accepted map[string]bool
	exempt   bool
}

// expectations returns a look-up by the id of a case.
func (b *Baseline) expectations() func(id string) expectation {
	byCase := map[string][]Entry{}
	for _, e := range b.Entries {
		byCase[e.Case] = append(byCase[e.Case], e)
	}
	known, races := b.distinctFaults(KnownFault), b.distinctFaults(FlakyFault)
	isSteady := func(e Entry) bool { return !slices.ContainsFunc(races, e.Fault.mayBeRace) }
	return func(id string) expectation {
		x := expectation{passed: b.passed(id), accepted: b.Accepted}
		entries := byCase[id]
		if family := groupOf(id); family != id {
			entries = slices.Concat(entries, byCase[family])
		}
		for _, e := range entries {
			switch {
			case e.Kind == FlakyFault:
				x.flaky = append(x.flaky, e)
			case e.Kind == FlakyCase:
				x.exempt = true
			case e.Case != id:
			case e.Kind == KnownFault:
				x.known = append(x.known, e)
			case e.Kind == SteadyChoice:
				x.choices = append(x.choices, e.Choice)
			}
		}
		if !x.passed && len(x.known) > 0 && !slices.ContainsFunc(x.known, isSteady) {
			x.masked = known
		}
		return x
	}
}

// distinctFaults returns one entry for each fault that the entries of a kind have.
func (b *Baseline) distinctFaults(kind EntryKind) (list []Entry) {
	seen := map[Fault]bool{}
	for _, e := range b.Entries {
		if e.Kind == kind && !seen[e.Fault] {
			seen[e.Fault] = true
			list = append(list, e)
		}
	}
	return list
}

func (x expectation) guarded() bool { return !x.exempt && (x.passed || len(x.known) > 0) }

func accepting(entries []Entry, f Fault) bool {
	return slices.ContainsFunc(entries, func(e Entry) bool { return e.Fault.accepts(f) })
}

// newFaults returns the faults of a play that the baseline does not have for the case.
func (x expectation) newFaults(p Play) []Fault {
	return filter(p.Faults, func(f Fault) bool {
		listed := accepting(x.known, f) || accepting(x.flaky, f) || accepting(x.masked, f)
		return !x.exempt && !x.accepted[f.Statement] && !listed
	})
}

// lostChoices returns the recorded choices that a play has not made. A fault that the recordings did not
// always have may have ended the play before its choice.
func (x expectation) lostChoices(p Play) []Choice {
	if !p.conclusive() || slices.ContainsFunc(p.Faults, func(f Fault) bool { return !accepting(x.known, f) }) {
		return nil
	}
	return filter(x.choices, func(c Choice) bool { return !slices.Contains(p.Choices, c) })
}

// deviates tells whether a play is worse than the baseline, or has another choice.
func (x expectation) deviates(p Play) bool {
	return len(x.newFaults(p)) > 0 || len(x.lostChoices(p)) > 0 || x.passed && !p.conclusive()
}

// Reason returns the reason that the user has given for the finding of a case, or "".
func (b *Baseline) Reason(id string) string {
	family := groupOf(id)
	i := slices.IndexFunc(b.Entries, func(e Entry) bool {
		return e.Case == id && e.Kind != SteadyChoice || e.Case == family && e.Kind == FlakyFault
	})
	if i < 0 {
		return ""
	}
	own := b.Entries[i]
	for _, e := range b.Entries {
		if own.Reason == "" && own.Title != "" && e.Title == own.Title {
			own.Reason = e.Reason
		}
	}
	return own.Reason
}

// KnownCrash returns the entry that accepts a crash.
func (b *Baseline) KnownCrash(c Crash) (Entry, bool) {
	for _, e := range b.Entries {
		if (e.Kind == KnownCrash || e.Kind == FlakyCrash) && e.Crash.accepts(c) {
			return e, true
		}
	}
	return Entry{}, false
}

// Carrier lets a public struct hold a Baseline without exporting anything. The struct embeds it.
type Carrier struct{ baseline *Baseline }

// Carrying returns a Carrier of a baseline.
func Carrying(b *Baseline) Carrier { return Carrier{b} }

func (c Carrier) carried() *Baseline { return c.baseline }

// Among returns the first Baseline in some structs that embed a Carrier, or nil.
func Among[T interface{ carried() *Baseline }](holders []T) *Baseline {
	for _, h := range holders {
		if b := h.carried(); b != nil {
			return b
		}
	}
	return nil
}
