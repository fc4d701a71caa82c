package fields

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"
)

// shortestRun is the number of equal bytes from which Quote writes them as a count.
const shortestRun = 16

// Quote returns text as a script has it: a bare word, or quoted parts such as "a b"+"x"*300.
func Quote(text string) string {
	var parts []string
	start := 0
	for at := 0; at < len(text); {
		n := 1
		for at+n < len(text) && text[at+n] == text[at] {
			n++
		}
		if n < shortestRun {
			at += n
			continue
		}
		if at > start {
			parts = append(parts, quoted(text[start:at]))
		}
		parts = append(parts, fmt.Sprintf("%s*%d", quoted(text[at:at+1]), n))
		at += n
		start = at
	}
	if start == 0 && isBare(text) {
		return text
	}
	if start < len(text) || start == 0 {
		parts = append(parts, quoted(text[start:]))
	}
	return strings.Join(parts, "+")
}

func isBare(text string) bool {
	special := func(r rune) bool { return r <= ' ' || r > '~' || r == '"' || r == '\\' }
	return text != "" && text[0] != '\'' && !strings.ContainsFunc(text, special) && EscapeBraces(text) == text
}

func quoted(text string) string { return EscapeBraces(strconv.QuoteToASCII(text)) }

// braced matches a word that looks like a placeholder.
var braced = regexp.MustCompile(`\{[A-Za-z]{1,8}\}`)

// CheckSpelling finds the mistakes in a value that would otherwise be taken for text. word is the value as
// it is written, after {n} has been replaced.
func CheckSpelling(name, word string) error {
	if word == "" {
		return fmt.Errorf(`%.40s has no value: write it right after =, or write "" for an empty one`, name)
	}
	if !utf8.ValidString(word) {
		return fmt.Errorf(`%.40s is not UTF-8: save the file as UTF-8, or write other bytes as in "\xe9"`, name)
	}
	if first, _ := utf8.DecodeRuneInString(word); strings.ContainsRune("'‘’‚“”„«»", first) {
		return fmt.Errorf(`%.40s begins with %c: write straight double quotes, as in "a b"`, name, first)
	}
	for _, placeholder := range braced.FindAllString(word, -1) {
		switch placeholder {
		case Run:
		case "{n}":
			return errors.New("{n} is the number of the round: use it between repeat and end")
		default:
			return fmt.Errorf(`%s is not a placeholder: did you mean %s? For this text, write "\x7b%s"`,
				placeholder, Suggest(placeholder, []string{Run, "{n}"}), placeholder[1:])
		}
	}
	return nil
}

// EscapeBraces escapes what looks like a placeholder in quoted text, apart from Run itself, so that a parser keeps it.
func EscapeBraces(text string) string {
	return braced.ReplaceAllStringFunc(text, func(word string) string {
		if word == Run {
			return word
		}
		return `\x7b` + word[1:]
	})
}

// Unquote reads a value of at most so many bytes.
func Unquote(word string, most int) (string, error) {
	if !strings.HasPrefix(word, `"`) {
		if strings.Contains(word, `"`) {
			return "", fmt.Errorf("%.40s has a quote in the middle: put the whole value in quotes", word)
		}
		return word, nil
	}
	var text strings.Builder
	for more := true; more; {
		literal, err := strconv.QuotedPrefix(word)
		if err != nil || literal[0] != '"' {
			return "", errQuoted
		}
		part, _ := strconv.Unquote(literal) // QuotedPrefix has checked it
		var count string
		count, word, more = strings.Cut(word[len(literal):], "+")
		times := uint64(1)
		if count != "" {
			if times, err = strconv.ParseUint(strings.TrimPrefix(count, "*"), 10, 32); err != nil || count[0] != '*' {
				return "", errQuoted
			}
		}
		if uint64(text.Len())+times*uint64(len(part)) > uint64(most) {
			return "", fmt.Errorf("a value has at most %d bytes: shorten it", most)
		}
		text.WriteString(strings.Repeat(part, int(times)))
	}
	return text.String(), nil
}

var errQuoted = errors.New(`a quoted value is not valid: write "a b", "\x00", "x"*300 or "a"+"x"*300`)
