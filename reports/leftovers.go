package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// Bounds of the leftovers in a result, and of those that a report names.
const (
	maxLeftovers      = 1_000
	maxLeftoverName   = 1_024 // bytes
	maxShownLeftovers = 5
)

// leftovers returns what the checks left on the broker, each once and in order,
// and how many more there are.
func leftovers(all []record.Leftover) (list []Leftover, omitted int) {
	for _, l := range all {
		list = append(list, Leftover(l))
	}
	slices.SortFunc(list, func(a, b Leftover) int {
		return cmp.Or(cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	list = slices.Compact(list)
	omitted = max(0, len(list)-maxLeftovers)
	list = list[:len(list)-omitted]
	for i, l := range list {
		list[i].Name = clip(l.Name, maxLeftoverName)
	}
	return list, omitted
}

// leftoverNote is what every report says of the leftovers. Its texts are visible.
type leftoverNote struct {
	Head   string
	Items  []string
	Remedy string
}

// leftoverNote returns nil when the run left nothing.
func (r Result) leftoverNote() *leftoverNote {
	if len(r.Leftovers) == 0 {
		return nil
	}
	total := len(r.Leftovers) + max(0, r.LeftoversOmitted)
	note := &leftoverNote{Head: fmt.Sprintf("Clean-up could not remove %s from the broker", plural(total, "item", "items"))}
	for _, l := range r.Leftovers[:min(len(r.Leftovers), maxShownLeftovers)] {
		note.Items = append(note.Items, Visible(clip(l.Kind, 20)+" "+clip(l.Name, 200)))
	}
	if more := total - len(note.Items); more > 0 {
		note.Items = append(note.Items, fmt.Sprintf("and %d more: see leftovers in the JSON result", more))
	}
	var remedies []string
	for _, remedy := range []struct{ kind, text string }{
		{"retained", "To remove a retained message, publish an empty retained message to its topic."},
		{"session", "To remove a Session, connect with its Client Identifier and Clean Start (3.1.1: CleanSession) set."},
	} {
		if r.LeftoversOmitted > 0 || slices.ContainsFunc(r.Leftovers, func(l Leftover) bool { return l.Kind == remedy.kind }) {
			remedies = append(remedies, remedy.text)
		}
	}
	note.Remedy = strings.Join(remedies, " ")
	return note
}
