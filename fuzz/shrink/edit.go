package shrink

import (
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
