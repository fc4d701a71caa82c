package client

import (
	"slices"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
)

// nearest returns the name that the fewest edits make of word.
func nearest(word string, names []string) string {
	return slices.MinFunc(names, func(a, b string) int { return words.Distance(word, a) - words.Distance(word, b) })
}
