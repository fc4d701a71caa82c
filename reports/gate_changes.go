package reports

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// maxEvidence is how many changes get packets of their own.
const maxEvidence = 10

// describeChanges puts the changes of the gate into words. The cases of one finding become one change, as do
// cases without a finding that have the same words.
func (r Result) describeChanges(changes []gate.Change, replays []record.Run) (list []Change) {
	changes = slices.Clone(changes)
	slices.SortStableFunc(changes, func(a, b gate.Change) int {
		byKind := slices.Index(gate.ChangeKinds, a.Kind) - slices.Index(gate.ChangeKinds, b.Kind)
		return cmp.Or(byKind, min(b.Plays, gate.ConfirmingPlays)-min(a.Plays, gate.ConfirmingPlays))
	})
	again, findings := r.rerun(), r.findingIndex()
	listed := map[[2]string]int{}
	for _, c := range changes {
		change := Change{Kind: string(c.Kind), Cases: []string{c.Case}, Replays: max(0, c.Plays-1)}
		change.Was, change.Now = r.wasAndNow(c)
		var f Finding
		switch {
		case c.Kind == gate.Fixed:
			change.Title = c.Known[0].Title
		case len(c.Lost) > 0:
			change.Title = r.observed(c.Case, c.Lost[0].Key)
		case len(c.Now.Faults) > 0:
			f, _ = findings.of(c.Case, c.Now.Faults[0])
			change.Title = f.Title
		}
		key := [2]string{change.Kind, cmp.Or(change.Title, change.Was+" "+change.Now)}
		if i, isListed := listed[key]; isListed {
			list[i].Cases = append(list[i].Cases, c.Case)
			continue
		}
		change.Confirmed = c.Kind == gate.Regression && c.Plays >= gate.ConfirmingPlays
		if !gate.InProfile(c.Case) {
			change.Command = again.Of(c.Case)
		}
		shownAsNew := f.verdict() == Fail && !f.Known
		if c.Kind == gate.Regression && len(c.Now.Faults) > 0 && !shownAsNew && len(list) < maxEvidence {
			change.Evidence = r.evidenceIn(replays, c)
			change.Title = cmp.Or(change.Evidence, &f).Title
		}
		listed[key] = len(list)
		list = append(list, change)
	}
	return list
}

// observed returns what a check has observed under a key, as a title.
func (r Result) observed(check, key string) string {
	var values []string
	for _, o := range r.Observations {
		if o.CheckID == check && o.Key == key {
			values = append(values, o.Value)
		}
	}
	return strings.Join(values, "; ")
}

const withoutFault = "free of that fault"

// crashInWords returns what follows "was" or "now" for a kind of crash.
func crashInWords(kind string) string {
	if kind == string(Died) || kind == string(record.ClientCrashed) {
		return "crashing"
	}
	return "stalling"
}

func crashChange(f Finding) Change {
	return Change{
		Kind: string(gate.Regression), Title: f.Title, Cases: f.Checks, Confirmed: true, Command: f.Command,
		Was: withoutFault, Now: crashInWords(f.Kind),
	}
}

// evidenceIn returns the finding that a replay of a changed case has by itself, or nil.
func (r Result) evidenceIn(replays []record.Run, c gate.Change) *Finding {
	for _, replay := range replays {
		for _, a := range replay.Attempts {
			if a.ID != c.Case || a.Obstacle != "" {
				continue
			}
			a.Repeat = false
			info := RunInfo{ID: r.Run.ID, Role: r.Run.Role, Target: r.Target}
			record.In(&info).Attempts = []record.Attempt{a}
			if f, found := Build(info, nil).findingIndex().of(c.Case, c.Now.Faults[0]); found {
				f.Command = ""
				return &f
			}
		}
	}
	return nil
}

// wasAndNow describes a case in the baseline and in this run.
func (r Result) wasAndNow(c gate.Change) (was, now string) {
	var known []gate.Fault
	for _, e := range c.Known {
		known = append(known, e.Fault)
	}
	switch {
	case c.Kind == gate.Unplayed:
		return "passing", "not played"
	case len(c.Lost) > 0:
		return choicesInWords(c)
	case len(known) > 0:
		was = r.faultsInWords(known)
	case c.Passed:
		was = "passing"
	default:
		was = "not guarded"
	}
	switch {
	case c.Kind == gate.Fixed && c.Now.Verdict == record.Pass:
		return was, "passing"
	case c.Kind == gate.Fixed:
		return was, withoutFault
	case len(c.Now.Faults) > 0:
		return was, r.faultsInWords(c.Now.Faults)
	}
	return was, string(c.Now.Verdict)
}

func choicesInWords(c gate.Change) (was, now string) {
	key := c.Lost[0].Key
	values := func(choices []gate.Choice) string {
		var list []string
		for _, choice := range choices {
			if choice.Key == key {
				list = append(list, `"`+choice.Value+`"`)
			}
		}
		return cmp.Or(strings.Join(list, ", "), "not observed")
	}
	return values(c.Lost), values(c.Now.Choices) + " (" + key + ")"
}

// actWords has what a program does in each act. The type of a packet follows.
var actWords = map[record.Act]string{
	record.Accepts: "accepts an invalid ", record.Closes: "closes the connection after ", record.Refuses: "refuses with ",
	record.Sends: "sends a wrong or unexpected ", record.Omits: "does not send ",
}

// faultsInWords returns a text such as "failing v5/MQTT-4.5.0-1 (lost-message: the broker does not send PUBLISH)".
func (r Result) faultsInWords(faults []gate.Fault) string {
	var list []string
	for _, f := range faults[:min(len(faults), maxKeys)] {
		text := map[record.Verdict]string{record.Fail: "failing", record.Warn: "warning"}[f.Verdict]
		if f.Statement != "" && f.Verdict == record.Warn {
			text += " of"
		}
		var details []string
		if f.Rule != "" && !strings.HasPrefix(f.Rule, record.Assertion) {
			details = append(details, f.Rule)
		}
		if act := actWords[f.Act]; act != "" {
			unnamed := map[record.Act]string{record.Closes: "a packet", record.Omits: "a packet"}[f.Act]
			details = append(details, "the "+r.subject().Noun()+" "+act+cmp.Or(f.Packet, unnamed, "packet"))
		}
		text = strings.TrimSpace(text + " " + f.Statement)
		if len(details) > 0 {
			text += " (" + strings.Join(details, ": ") + ")"
		}
		list = append(list, text)
	}
	return strings.Join(list, " and ")
}

// findingIndex finds the finding that accounts for a fault of a case.
type findingIndex struct {
	findings []Finding
	byPlace  map[faultPlace]int
}

// faultPlace is a fault in a case, in a family, or anywhere. A statement follows, if the fault has one.
type faultPlace struct {
	place    string
	identity record.Identity
}

func (r Result) findingIndex() findingIndex {
	index := findingIndex{findings: r.Findings, byPlace: map[faultPlace]int{}}
	add := func(i int, identity record.Identity, places ...string) {
		for _, place := range places {
			if _, taken := index.byPlace[faultPlace{place, identity}]; !taken {
				index.byPlace[faultPlace{place, identity}] = i
			}
		}
	}
	failed, _ := r.failedChecks()
	byCase := map[string][]failedCheck{}
	for _, m := range failed {
		id := cmp.Or(m.check.SeenIn, m.check.ID)
		byCase[id] = append(byCase[id], m)
	}
	for i, f := range r.Findings {
		for _, id := range f.Checks {
			if isBreakdown(f.Kind) {
				add(i, record.Identity{Rule: f.Kind}, id)
			}
			for _, m := range byCase[id] {
				if f.Kind == Violation && slices.Contains(f.Statements, m.statement.ID) {
					family := familyOrCheck(id)
					add(i, m.check.identity(), id+" "+m.statement.ID, id, family+" "+m.statement.ID, family+" ", m.statement.ID, "")
				}
			}
		}
	}
	return index
}

// of prefers a finding that has the case itself. A family reports only the smallest scenario of each fault.
func (index findingIndex) of(id string, f gate.Fault) (_ Finding, found bool) {
	for _, place := range []string{id + " " + f.Statement, id, familyOrCheck(id) + " " + f.Statement, f.Statement} {
		if i, found := index.byPlace[faultPlace{place, f.Identity}]; found {
			return index.findings[i], true
		}
	}
	return Finding{}, false
}
