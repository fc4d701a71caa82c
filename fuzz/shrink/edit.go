package shrink

import (
	"fmt"
	"maps"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// An edit replaces some steps of a script. Several edits of one script can be applied together.
type edit struct {
	// changes has a function for each place in the script. It returns the steps that replace the one there.
	changes map[int]change
	// words describe the edit to a reader, if it says something about a fault that the fault is gone after it.
	words string
}

type change func(script.Step) []script.Step

func leaveOut(script.Step) []script.Step { return nil }

// leavingOut returns the edit that leaves out the steps at some places.
func leavingOut(words string, places ...int) edit {
	e := edit{changes: map[int]change{}, words: words}
	for _, at := range places {
		e.changes[at] = leaveOut
	}
	return e
}

// overlaps tells whether two edits change the same step.
func (e edit) overlaps(other edit) bool {
	for at := range e.changes {
		if other.changes[at] != nil {
			return true
		}
	}
	return false
}

// identity describes what an edit does to the actions of a script. It stays the same after edits of other steps.
func (e edit) identity(s script.Script) string {
	var text []byte
	for _, at := range slices.Sorted(maps.Keys(e.changes)) {
		if s[at].Op == script.Expect { // waits come and go with other edits
			continue
		}
		for _, st := range append([]script.Step{s[at]}, e.changes[at](s[at])...) {
			text = fmt.Appendf(text, "%d %d %d %x ", st.Line, st.Client, st.Op, st.Bytes)
		}
	}
	return string(text)
}

// inRuns joins edits into runs, from a number of runs up to a greater one. Each time it halves the runs.
// The edits must not change the same step in different ways.
func inRuns(edits []edit, fewest, most int) (runs []edit) {
	for parts := fewest; parts <= most && len(edits) >= 2*parts; parts *= 2 {
		for some := range slices.Chunk(edits, (len(edits)+parts-1)/parts) {
			run := edit{changes: map[int]change{}}
			for _, e := range some {
				maps.Copy(run.changes, e.changes)
			}
			runs = append(runs, run)
		}
	}
	return runs
}

func edited(s script.Script, edits ...edit) (less script.Script) {
	for at, st := range s {
		steps := []script.Step{st}
		for _, e := range edits {
			if change := e.changes[at]; change != nil && len(steps) > 0 {
				if replaced := change(steps[0]); len(replaced) > 0 {
					steps = slices.Concat(replaced, steps[1:])
				} else {
					steps = nil
				}
			}
		}
		less = append(less, steps...)
	}
	return less
}
