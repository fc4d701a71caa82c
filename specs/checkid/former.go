package checkid

import (
	_ "embed"
	"strings"
	"sync"
)

// formerNames has a line for each check name of a released version: the version
// of the protocol, the name, and the successor. Lines are only ever added.
//
//go:embed former-names.tsv
var formerNames string

var successors = sync.OnceValue(func() map[[2]string]string {
	table := map[[2]string]string{}
	for line := range strings.Lines(formerNames) {
		if f := strings.Split(strings.TrimRight(line, "\r\n"), "\t"); len(f) == 3 {
			table[[2]string{f[0], f[1]}] = f[2]
		}
	}
	return table
})

// Successor returns what stands today for a check name of a released version:
// the id of a check or, where the check was merged away, the key of its
// statement. White space in the name is compared as single spaces.
func Successor(version, name string) (string, bool) {
	successor, ok := successors()[[2]string{version, strings.Join(strings.Fields(name), " ")}]
	return successor, ok
}

// moved has the statements that a check of a released version no longer cites, by the key
// and the id, and the check that judges them in its place. Lines are only ever added.
var moved = map[[2]string]string{
	{"v5/3.2.2.3.5-retain-available-default", "v5/3.3.1/retained-stored"}: "v5/3.2.2/feature-works/retain",
}

// ForStatement returns the check that judges a statement in place of the one with an id,
// which is nearly always that one itself.
func ForStatement(key, id string) string {
	if other, ok := moved[[2]string{key, id}]; ok {
		return other
	}
	return id
}
