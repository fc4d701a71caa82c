// Package nearest suggests names for one that does not exist.
package nearest

import (
	"cmp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Shown is the most names that are suggested.
const Shown = 3

// Names returns the known names that somebody who wrote name may have meant, the likeliest first.
func Names(name string, known []string) []string {
	name = strings.ToLower(strings.ReplaceAll(name, "_", "-"))
	distance := make(map[string]int, len(known))
	for _, k := range known {
		distance[k] = 2 * normative.Distance(name, k)
		if len(name) > 2 && (strings.Contains(k, name) || strings.Contains(name, k)) {
			distance[k] = min(distance[k], 5) // nearer than three edits
		}
	}
	known = slices.Clone(known)
	slices.SortStableFunc(known, func(a, b string) int { return cmp.Compare(distance[a], distance[b]) })
	return known[:min(Shown, len(known))]
}
