package probe

import (
	"cmp"
	"fmt"
	"reflect"
	"strings"

	"github.com/onsi/gomega/matchers"
	"github.com/onsi/gomega/types"

	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// What a matcher asks for and what a value is, in the specification's words.

// fieldNames are the fields of packets as the specification calls them.
var fieldNames = map[string]string{
	"Dup": "DUP", "Retain": "RETAIN", "ID": "Packet Identifier", "Topic": "Topic Name", "Payload": "payload",
	"Code": "code", "Codes": "codes", "Properties": "properties", "Type": "type", "Flags": "flags",
}

var comparisons = map[string]string{
	"<": "below", "<=": "at most", ">": "above", ">=": "at least", "==": "exactly", "~": "about",
}

// phrase says what a matcher, or a plain value, asks for: "DUP 1", "at most 2". It is ""
// where that cannot be said. field is the field of a packet to which it is applied.
func phrase(expected any, field string) string {
	switch m := expected.(type) {
	case worded:
		return m.words
	case packetMatcher:
		return joined("a packet with ", phrase(m.packet, ""))
	case *matchers.HaveFieldMatcher:
		return joined(cmp.Or(fieldNames[m.Field], m.Field)+" ", phrase(m.Expected, m.Field))
	case *matchers.EqualMatcher:
		return showField(m.Expected, field)
	case *matchers.BeZeroMatcher:
		return "0"
	case *matchers.BeNumericallyMatcher:
		return comparisons[m.Comparator] + " " + showField(m.CompareTo[0], field)
	case *matchers.BeElementOfMatcher:
		return phrases(flat(m.Elements), field, " or ")
	case *matchers.HavePrefixMatcher:
		return "beginning with " + show(m.Prefix)
	case *matchers.HaveSuffixMatcher:
		return "ending with " + show(m.Suffix)
	case *matchers.AndMatcher:
		return strings.ReplaceAll(phrases(flat([]any{m.Matchers}), field, " and "), " and a packet with ", " with ")
	case *matchers.OrMatcher:
		return phrases(flat([]any{m.Matchers}), field, " or ")
	case *matchers.NotMatcher:
		return joined("not ", phrase(m.Matcher, field))
	case *matchers.HaveLenMatcher:
		return fmt.Sprintf("%d in all", m.Count)
	case *matchers.HaveEachMatcher:
		return joined("all ", phrase(m.Element, field))
	case *matchers.ContainElementMatcher:
		return joined("including ", phrase(m.Element, field))
	case *matchers.ContainElementsMatcher:
		return joined("including ", phrases(flat(m.Elements), field, ", "))
	case *matchers.ConsistOfMatcher:
		return joined("in any order ", phrases(flat(m.Elements), field, ", "))
	case *matchers.HaveExactElementsMatcher:
		return joined("only ", phrases(flat(m.Elements), field, ", "))
	case types.GomegaMatcher:
		return ""
	}
	return showField(expected, field)
}

// joined puts words before a phrase, unless there is none.
func joined(before, phrase string) string {
	if phrase == "" {
		return ""
	}
	return before + phrase
}

// mostShown is how many elements of a list are shown.
const mostShown = 8

func phrases(list []any, field, between string) string {
	var parts []string
	for _, e := range list[:min(len(list), mostShown)] {
		if p := phrase(e, field); p != "" {
			parts = append(parts, p)
		}
	}
	if more := len(list) - mostShown; more > 0 && len(parts) > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(parts, between), more)
	}
	return strings.Join(parts, between)
}

// flat returns the elements that a matcher was given: one by one, or as a single list.
func flat(given []any) []any {
	if len(given) == 1 {
		if list, ok := elements(given[0]); ok {
			return list
		}
	}
	return given
}

// elements takes a slice or array apart.
func elements(v any) (list []any, ok bool) {
	r := reflect.ValueOf(v)
	if r.Kind() != reflect.Slice && r.Kind() != reflect.Array {
		return nil, false
	}
	for i := range r.Len() {
		list = append(list, r.Index(i).Interface())
	}
	return list, true
}

func show(v any) string { return showField(v, "") }

// highestQoS is the highest that two bits hold. A byte above it is a code.
const highestQoS = 3

// showField puts a value on one line of bounded length.
func showField(v any, field string) string {
	switch v := v.(type) {
	case nil:
		return "nothing"
	case interface{ GomegaString() string }:
		return v.GomegaString()
	case wire.Property:
		return wire.Properties{v}.String()
	case fmt.Stringer:
		return cmp.Or(strings.TrimSpace(v.String()), "none")
	case bool:
		if v {
			return "1"
		}
		return "0"
	case string:
		return words.Quote(v)
	case []byte:
		if len(v) > mostShown && field != "Codes" {
			return show(string(v))
		}
	case byte, int:
		if b, _ := v.(byte); strings.HasPrefix(field, "Code") || b > highestQoS {
			return fmt.Sprintf("0x%02X", v)
		}
	}
	if list, ok := elements(v); ok {
		return cmp.Or(phrases(list, field, ", "), "none")
	}
	return fmt.Sprintf("%.400s", fmt.Sprint(v))
}

// matches tells whether a value is what a matcher, or a plain value, asks for.
func matches(expected, v any) bool {
	if m, ok := expected.(types.GomegaMatcher); ok {
		is, err := m.Match(v)
		return is && err == nil
	}
	return reflect.DeepEqual(expected, v)
}

// decidingField returns the field of a packet for which a matcher gives what it gives, and
// that field in words: "DUP 0".
func decidingField(m any, p wire.Packet) (field, words string) {
	var parts []types.GomegaMatcher
	switch m := m.(type) {
	case packetMatcher:
		return decidingField(m.packet, p)
	case *matchers.AndMatcher:
		parts = m.Matchers
	case *matchers.OrMatcher:
		parts = m.Matchers
	case *matchers.HaveFieldMatcher:
		if v := reflect.ValueOf(p); v.Kind() == reflect.Struct && v.FieldByName(m.Field).IsValid() {
			return m.Field, cmp.Or(fieldNames[m.Field], m.Field) + " " + showField(v.FieldByName(m.Field).Interface(), m.Field)
		}
	}
	for _, part := range parts {
		if matches(part, p) == matches(m, p) {
			return decidingField(part, p)
		}
	}
	return "", ""
}
