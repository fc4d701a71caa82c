package scenario

import (
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// IllFormedStrings holds byte sequences that are no UTF-8, by what is wrong with them.
var IllFormedStrings = []struct{ ID, What, Bytes string }{
	{"overlong", "an overlong form (C0 80)", "\xc0\x80"},
	{"surrogate", "a surrogate (ED A0 80)", "\xed\xa0\x80"},
	{"truncated-sequence", "a truncated sequence (E2 82)", "\xe2\x82"},
	{"invalid-byte", "an invalid byte (FF)", "\xff"},
}

// InvalidStrings holds what no UTF-8 Encoded String may hold.
var InvalidStrings = append(IllFormedStrings[:len(IllFormedStrings):len(IllFormedStrings)], struct{ ID, What, Bytes string }{"null", "U+0000", "a\x00b"})

// EncodedString returns the encoded form of a string: its length and its bytes.
func EncodedString(s string) []byte { return wire.AppendString(nil, s) }

// Concat puts byte slices together.
func Concat(parts ...[]byte) []byte { return slices.Concat(parts...) }

func LongText(n int) string {
	const letters = "abcdefghijklmnopqrstuvwxyz"
	return strings.Repeat(letters, n/len(letters)+1)[:n]
}

// Filler is a payload of n bytes.
func Filler(n int) string { return strings.Repeat("x", n) }
