// Package words is how a sentence shows a value of a packet, and how near two words are.
package words

import "fmt"

// longest is how many bytes of a text are shown.
const longest = 60

// Quote shows a text on one line, cut if it is long. Every text of a broker in a sentence
// has to pass through here: redaction recognises no other cut.
func Quote(s string) string {
	if len(s) > longest {
		return fmt.Sprintf("%q... (%d bytes)", s[:longest], len(s))
	}
	return fmt.Sprintf("%q", s)
}
