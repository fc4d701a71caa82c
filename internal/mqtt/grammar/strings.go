package grammar

// IllFormed has a byte sequence of each class that a UTF-8 Encoded String must not contain
// [section 1.5.4 of MQTT 5.0, 1.5.3 of 3.1.1]. The most common come first.
var IllFormed = []struct{ ID, Words, Bytes string }{
	{"ff", "an invalid byte", "\xff"},
	{"null", "U+0000", "\x00"},
	{"surrogate", "a surrogate", "\xed\xa0\x80"},
	{"overlong-null", "an overlong U+0000", "\xc0\x80"},
	{"truncated-3", "a truncated three-byte sequence", "\xe2\x82"},
	{"low-surrogate", "a low surrogate", "\xed\xbf\xbf"},
	{"surrogate-pair", "a surrogate pair", "\xed\xa0\xbd\xed\xb8\x80"},
	{"overlong-2", "an overlong two-byte form", "\xc1\xa1"},
	{"overlong-3", "an overlong three-byte form", "\xe0\x9f\xbf"},
	{"overlong-4", "an overlong four-byte form", "\xf0\x8f\xbf\xbd"},
	{"truncated-2", "a truncated two-byte sequence", "\xc3"},
	{"truncated-4", "a truncated four-byte sequence", "\xf0\x9f\x98"},
	{"continuation", "a lone continuation byte", "\x80"},
	{"above-10ffff", "a code point above U+10FFFF", "\xf4\x90\x80\x80"},
	{"lead-f5", "a lead byte above F4", "\xf5\x80\x80\x80"},
	{"five-bytes", "a five-byte sequence", "\xf8\x88\x80\x80\x80"},
}

// Places are where in a string the invalid bytes stand. A topic begins with the tester's own
// levels, so its start is that of the next level.
var Places = []struct{ ID, Words, Before, After string }{
	{"end", "at the end of", "a", ""},
	{"middle", "in the middle of", "a", "b"},
	{"start", "at the start of", "", "b"},
	{"late", "after multi-byte characters in", "\u00e9\u20ac-0123456789-0123456789-0123456789", "b"},
}

var unaltered = both("MQTT-4.7.3-4")

// LegalStrings has a string of each class that every server has to take, with one that a
// server might confuse it with.
var LegalStrings = []struct {
	ID, Words, Text, Twin string
	Subject               Statement
}{
	{"bom-start", "U+FEFF at the start", "\ufeffa", "a", Statement{"MQTT-1.5.3-3", "MQTT-1.5.4-3"}},
	{"bom-middle", "U+FEFF in the middle", "a\ufeffb", "ab", Statement{"MQTT-1.5.3-3", "MQTT-1.5.4-3"}},
	{"bom-end", "U+FEFF at the end", "a\ufeff", "a", Statement{"MQTT-1.5.3-3", "MQTT-1.5.4-3"}},
	{"upper-case", "upper case", "Ab", "ab", both("4.7.3-case-sensitive")},
	{"upper-case-accent", "an upper-case letter outside ASCII", "\u00c9", "\u00e9", both("4.7.3-case-sensitive")},
	{"space-start", "a leading space", " a", "a", both("4.7.3-spaces")},
	{"space-end", "a trailing space", "a ", "a", both("4.7.3-spaces")},
	{"spaces", "two spaces", "a  b", "a b", both("4.7.3-spaces")},
	{"combining", "a combining accent", "e\u0301", "\u00e9", unaltered},
	{"ligature", "a ligature", "\ufb01", "fi", unaltered},
	{"no-break-space", "U+00A0", "a\u00a0b", "a b", unaltered},
	{"zero-width", "U+200B", "a\u200bb", "ab", unaltered},
	{"two-bytes", "U+07FF", "\u07ff", "?", unaltered},
	{"three-bytes", "U+0800", "\u0800", "?", unaltered},
	{"around-surrogates", "U+D7FF and U+E000", "\ud7ff\ue000", "??", unaltered},
	{"replacement", "U+FFFD", "\ufffd", "?", unaltered},
	{"four-bytes", "U+10000 and U+1F600", "\U00010000\U0001f600", "\U00010000\U0001f601", unaltered},
	{"highest", "U+10FFFD", "\U0010fffd", "\ufffd", unaltered},
	{"low-bytes", "code points that end in the bytes of +, #, / and U+0000", "\u012b\u0123\u012f\u0100", "a", unaltered},
	{"full-width", "a full-width +", "\uff0b", "a", unaltered},
	{"dot", "a dot", "a.b", "a/b", unaltered},
	{"dots", "the level ..", "b/../a", "a", unaltered},
	{"star", "an asterisk", "*", "a", unaltered},
	{"greater", "a greater-than sign", ">", "a", unaltered},
	{"backslash", "a backslash", `a\b`, "a/b", unaltered},
	{"percent", "a percent escape", "a%2Fb", "a/b", unaltered},
	{"format", "format verbs", "%s%c%u", "a", unaltered},
	{"pattern", "a regular expression", "[ab]?(a|b)", "a", unaltered},
	{"punctuation", "punctuation", `a,b;c:d='e'&"f"`, "a", unaltered},
	{"number", "leading zeros", "007", "7", unaltered},
}

// WildcardNames are levels that a Topic Name must not have [section 4.7].
var WildcardNames = []string{"+", "#", "a+", "#a", "a+b", "a#b", "+/a", "#/a", "a/+/b", "a/b/#"}

// InvalidFilters are levels of a Topic Filter with a misplaced wildcard [section 4.7.1].
var InvalidFilters = []string{"a#", "#a", "a#b", "##", "#/", "#/a", "#/#", "#/+", "a/#/b", "+/a#", "a#/b", "a+", "+a", "a+b", "++", "a+/b", "+a/#", "+/b+", "a/+b/c"}

// InvalidShareNames are no ShareName [section 4.8.2].
var InvalidShareNames = []string{"", "+", "#", "g+", "+g", "g#", "#g", "g+h", "g#h"}

// Unnamed follows the user's prefix in what the fuzzer sends in place of an empty Client Identifier.
const Unnamed = "mqttcheck-fuzz-unnamed-"
