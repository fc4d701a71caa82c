package wire

import (
	"net/url"
	"slices"
	"strings"
)

// leastToken is the length below which a value is taken for an option, such as v=5.
const leastToken = 8

// Tokens returns what may be a credential in the address: the query of the URL, its values,
// the values of the headers, and their words.
func (a Address) Tokens() []string {
	var list []string
	_, query, _ := strings.Cut(a.URL, "?")
	for pair := range strings.SplitSeq(query, "&") {
		if _, value, _ := strings.Cut(pair, "="); len(value) >= leastToken {
			plain, _ := url.QueryUnescape(value)
			list = append(list, value, plain)
		}
	}
	for _, header := range a.Headers {
		_, value, _ := strings.Cut(header, ": ")
		words := strings.FieldsFunc(value, func(r rune) bool { return strings.ContainsRune(` ,;="`, r) })
		list = append(list, slices.DeleteFunc(append(words, value), func(w string) bool { return len(w) < leastToken })...)
	}
	return append(list, query)
}
