package reports

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Recording is how each case came out: each check, generated scenario and feature. Baselines are made
// from it and compared with it.
type Recording struct {
	Runs   int         `json:"runs"`   // how often all cases were played; --write-baseline plays them several times
	Groups []CaseGroup `json:"groups"` // every case is in one group
}

// CaseGroup is the cases that came out in the same way.
type CaseGroup struct {
	Plays []Play   `json:"plays"` // one for each time that the cases were played, replays included
	Cases []string `json:"cases"` // their ids
}

// Play is how one execution of a case came out, before any violation was attributed to another statement.
type Play struct {
	Verdict Verdict  `json:"verdict"`           // "untested" if the case was not played
	Faults  []string `json:"faults,omitempty"`  // each a verdict, a statement and an identity, as in a baseline
	Choices []string `json:"choices,omitempty"` // each the key of an observation and its choice
}

func recordingOf(b gate.Behaviour) *Recording {
	recording := &Recording{Runs: b.Recordings, Groups: []CaseGroup{}}
	index := map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(b.Plays)) {
		key := fmt.Sprint(b.Plays[id])
		if _, known := index[key]; !known {
			index[key] = len(recording.Groups)
			recording.Groups = append(recording.Groups, CaseGroup{Plays: playsOf(b.Plays[id])})
		}
		g := &recording.Groups[index[key]]
		g.Cases = append(g.Cases, id)
	}
	return recording
}

func playsOf(plays []gate.Play) (list []Play) {
	for _, p := range plays {
		list = append(list, Play{Verdict: Verdict(p.Verdict), Faults: texts(p.Faults), Choices: texts(p.Choices)})
	}
	return list
}

func texts[T fmt.Stringer](values []T) (list []string) {
	for _, v := range values {
		list = append(list, v.String())
	}
	return list
}

// behaviour returns what the gate compares. A result file is not trusted, so no text can break a line of a baseline.
func (r Result) behaviour() gate.Behaviour {
	b := gate.Behaviour{Plays: map[string][]gate.Play{}, Recordings: 1}
	b.Whole = r.whole() && len(r.Run.Versions) == len(protocolVersions)
	for _, f := range r.Findings {
		if c, crashed := f.crash(); crashed {
			b.Crashes = append(b.Crashes, c)
		}
	}
	if r.Recording == nil {
		r.addReleasedPlays(b.Plays)
		return b
	}
	b.Recordings = max(1, r.Recording.Runs)
	for _, g := range r.Recording.Groups {
		var plays []gate.Play
		for _, p := range g.Plays[:min(len(g.Plays), maxPlays)] {
			plays = append(plays, p.typed())
		}
		for _, id := range g.Cases {
			if isCaseID(id) {
				b.Plays[id] = plays
			}
		}
	}
	return b
}

// maxPlays is more than any run has of one case.
const maxPlays = 100

func isCaseID(id string) bool {
	return strings.Count(id, "/") >= 2 && !strings.Contains(id, " ") && baselineWords(id) == id
}

// baselineWords returns a text as words that a line of a baseline can hold.
func baselineWords(text string) string {
	return strings.Join(strings.Fields(strings.ReplaceAll(oneLine(clip(text, maxNameBytes)), "#", "_")), " ")
}

func (p Play) typed() gate.Play {
	play := gate.Play{Verdict: record.Verdict(p.Verdict)}
	for _, text := range p.Faults {
		if f, err := gate.ParseFault(baselineWords(text)); err == nil {
			play.Faults = append(play.Faults, f)
		}
	}
	for _, text := range p.Choices {
		if key, value, complete := strings.Cut(baselineWords(text), " "); complete {
			play.Choices = append(play.Choices, gate.Choice{Key: key, Value: value})
		}
	}
	return play
}

// crash returns a finding as the gate knows it, if it is about a crash or a stall.
func (f Finding) crash() (c gate.Crash, isCrash bool) {
	kinds := []string{string(Died), string(Stalled), string(StoppedRouting), string(record.ClientCrashed)}
	return gate.Crash{Kind: f.Kind, Site: baselineWords(f.Site), Checks: f.Checks}, slices.Contains(kinds, f.Kind)
}

// addReleasedPlays makes a play of each check in the result of an earlier release. Such a result has neither
// its passing scenarios nor the identities of its violations.
func (r Result) addReleasedPlays(all map[string][]gate.Play) {
	add := func(id string, change func(*gate.Play)) {
		if all[id] == nil {
			all[id] = []gate.Play{{Verdict: record.Pass}}
		}
		change(&all[id][0])
	}
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			id := cmp.Or(c.SeenIn, c.ID)
			if c.Elsewhere || c.sumsUp() && c.SeenIn == "" || !isCaseID(id) {
				continue
			}
			add(id, func(p *gate.Play) {
				switch {
				case c.Verdict.accuses():
					p.Verdict = record.Verdict(c.Verdict)
					p.Faults = append(p.Faults, gate.Fault{Verdict: p.Verdict, Statement: s.ID})
				case len(p.Faults) > 0:
				case c.Verdict == Inconclusive || c.Verdict == Unsupported:
					p.Verdict = record.Verdict(c.Verdict)
				case c.Verdict == Skip || c.Verdict == Error:
					p.Verdict = record.Untested
				}
			})
		}
	}
	for _, o := range r.Observations {
		if all[o.CheckID] != nil {
			add(o.CheckID, func(p *gate.Play) { p.Choices = append(p.Choices, gate.Choice{Key: o.Key, Value: o.Choice}) })
		}
	}
}
