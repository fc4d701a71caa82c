package reports

import (
	"maps"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
)

// comparedFact is a feature or an announced property. Its texts are visible.
type comparedFact struct {
	Name    string
	Cells   []fact
	Differs bool
}

// fact is what one result says of a feature or a property.
type fact struct {
	Text    string  // "": the result does not say
	Verdict Verdict // whose sign and colour it has, if any
	Detail  string
}

// clientFeatures are the headings of the features that only a client has.
var clientFeatures = map[string]string{
	"echo": "Echoes a message", "reconnect": "Reconnects", "session": "Resumes its Session",
}

func (f Feature) title(s subject) string {
	if heading, known := clientFeatures[f.Name]; known && s.IsClient() {
		return heading
	}
	return clip(oneLine(words.FeatureHeading(f.Name)), 80)
}

func (f Feature) fact() fact {
	detail := clip(oneLine(f.Detail), 300)
	switch f.State {
	case "works":
		return fact{"yes", Pass, detail}
	case "broken":
		return fact{"broken", Fail, detail}
	}
	return fact{"no", Unsupported, detail}
}

func offeredFact(accepted bool) fact {
	if accepted {
		return fact{Text: "yes", Verdict: Pass}
	}
	return fact{Text: "no", Verdict: Unsupported}
}

// factTable collects rows in the order in which they first occur.
type factTable struct {
	columns int
	rows    []comparedFact
	index   map[string]int
}

func newFactTable(columns int) *factTable {
	return &factTable{columns: columns, index: map[string]int{}}
}

func (t *factTable) set(name string, column int, f fact) {
	if _, ok := t.index[name]; !ok {
		t.index[name] = len(t.rows)
		t.rows = append(t.rows, comparedFact{Name: name, Cells: make([]fact, t.columns)})
	}
	row := &t.rows[t.index[name]]
	row.Cells[column] = f
	row.Differs = row.Differs || slices.ContainsFunc(row.Cells, func(other fact) bool { return other.Text != "" && other.Text != f.Text })
}

func comparedFeatures(results []Named) []comparedFact {
	t := newFactTable(len(results))
	for _, version := range protocolVersions {
		for i, r := range results {
			if accepted, tried := r.Broker.Offered[version]; tried {
				t.set(VersionName(version), i, offeredFact(accepted))
			}
			for _, f := range r.Broker.Features {
				if f.Version == version {
					t.set(VersionName(version)+" · "+f.title(r.subject()), i, f.fact())
				}
			}
		}
	}
	return t.rows
}

func comparedAnnounced(results []Named) []comparedFact {
	names := map[string]bool{}
	for _, r := range results {
		for name := range r.Broker.Announced {
			names[name] = true
		}
	}
	t := newFactTable(len(results))
	for _, name := range slices.Sorted(maps.Keys(names)) {
		for i, r := range results {
			value, ok := r.Broker.Announced[name]
			if !ok && r.Broker.Offered["v5"] {
				value = "absent"
			}
			t.set(clip(oneLine(name), 80), i, fact{Text: clip(oneLine(value), 80)})
		}
	}
	return t.rows
}

// comparedBehaviour is one implementation-defined behaviour.
type comparedBehaviour struct {
	Key      string
	Variants []variant
	Cells    []int // the index of each result's variant; -1: not observed
}

// variant is one way to behave, in the words of the first result that has it.
type variant struct {
	Text    string
	Results []string
	seen    []Observation
}

// Differs tells whether the results that observed the behaviour saw several.
func (b comparedBehaviour) Differs() bool { return len(b.Variants) > 1 }

func comparedBehaviours(results []Named) []comparedBehaviour {
	byKey := map[string][][]Observation{} // for each result
	var firsts []Observation
	for i, r := range results {
		for _, o := range r.Observations {
			if byKey[o.Key] == nil {
				byKey[o.Key] = make([][]Observation, len(results))
				firsts = append(firsts, o)
			}
			byKey[o.Key][i] = append(byKey[o.Key][i], o)
		}
	}
	slices.SortStableFunc(firsts, func(a, b Observation) int {
		return CompareSections(versionOf(a.Key)+"/"+a.Section, versionOf(b.Key)+"/"+b.Section)
	})
	var list []comparedBehaviour
	for _, o := range firsts {
		b := comparedBehaviour{Key: o.Key}
		for i, seen := range byKey[o.Key] {
			b.add(clip(oneLine(results[i].Name), 60), seen)
		}
		b.describe()
		list = append(list, b)
	}
	return list
}

func (b *comparedBehaviour) add(result string, seen []Observation) {
	at := -1
	if len(seen) > 0 {
		if at = slices.IndexFunc(b.Variants, func(v variant) bool { return sameBehaviour(v.seen, seen) }); at < 0 {
			at, b.Variants = len(b.Variants), append(b.Variants, variant{seen: seen})
		}
		b.Variants[at].Results = append(b.Variants[at].Results, result)
	}
	b.Cells = append(b.Cells, at)
}

// describe words each variant, without the sentences that all variants have.
func (b *comparedBehaviour) describe() {
	having := map[string]int{}
	for _, v := range b.Variants {
		for _, sentence := range distinct(v.seen, valueOf) {
			having[sentence]++
		}
	}
	for i, v := range b.Variants {
		all := distinct(v.seen, valueOf)
		own := slices.DeleteFunc(slices.Clone(all), func(s string) bool { return having[s] == len(b.Variants) })
		if len(own) == 0 {
			own = all
		}
		b.Variants[i].Text = clip(oneLine(strings.Join(own, "; ")), 600)
	}
}

// sameBehaviour compares by choice or, if one of the results has none, by wording.
func sameBehaviour(a, b []Observation) bool {
	x, y := distinct(a, choiceOf), distinct(b, choiceOf)
	if x[0] == "" || y[0] == "" {
		x, y = distinct(a, valueOf), distinct(b, valueOf)
	}
	return slices.Equal(x, y)
}

func valueOf(o Observation) string  { return o.Value }
func choiceOf(o Observation) string { return o.Choice }

// distinct returns one field of the observations, sorted and each value once.
func distinct(list []Observation, field func(Observation) string) []string {
	values := make([]string, len(list))
	for i, o := range list {
		values[i] = field(o)
	}
	slices.Sort(values)
	return slices.Compact(values)
}
