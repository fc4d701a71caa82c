package scenario

import (
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// EncodedString returns the encoded form of a string: its length and its bytes.
func EncodedString(s string) []byte { return wire.AppendString(nil, s) }

func LongText(n int) string {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	return strings.Repeat(letters, n/len(letters)+1)[:n]
}

// Filler is a payload of n bytes.
func Filler(n int) string { return strings.Repeat("x", n) }
