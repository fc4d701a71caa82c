package shrink

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// candidate is a script with what its lines tell. They are costly to print.
type candidate struct {
	script.Script
	// key identifies the script. Script.Text would do that too, but its search for repeated lines costs even more.
	key string
	// weight is how much a reader has to take in.
	weight int
}

func measured(s script.Script) candidate {
	const perStep = 40
	key := strings.Join(s.Lines(), "\n")
	return candidate{Script: s, key: key, weight: perStep*len(s) + len(key) + strings.Count(key, "qos=2")}
}

// lightest returns the candidate with the least weight among those that have a script.
func lightest(list []candidate) (best candidate) {
	for _, c := range list {
		if c.Script != nil && (best.Script == nil || c.weight < best.weight) {
			best = c
		}
	}
	return best
}

// trial is one edit, and the script that it makes.
type trial struct {
	candidate
	edit
	identity string
}

func newTrial(s script.Script, e edit) trial {
	return trial{candidate: measured(edited(s, e)), edit: e, identity: e.identity(s)}
}

func candidatesOf(trials []trial) (list []candidate) {
	for _, t := range trials {
		list = append(list, t.candidate)
	}
	return list
}
