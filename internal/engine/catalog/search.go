package catalog

import (
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

var (
	// A phrase has no dot, and a slash only in a topic such as $SYS/broker. So a mistyped key is no phrase.
	phraseShape = regexp.MustCompile(`^(\pL|0[xX])[\pL\d $_-]*$|^\$[\pL\d $_/-]*$`)
	// selectorShape matches a version or the start of a statement's number, however it is spelt.
	selectorShape = regexp.MustCompile(`(?i)^((v|mqtt)\d+$|(v\d+[ _-])?mqtt-\d)`)
)

// IsPhrase tells whether an argument is a word or phrase to search for, and not meant as a selector.
func IsPhrase(text string) bool {
	return phraseShape.MatchString(text) && !selectorShape.MatchString(text)
}

// Match is a statement that a search has found. A higher score is a better match.
type Match struct {
	normative.Statement
	Score int
}

// A match scores by where the phrase appears. The title of a section says most about the subject.
const (
	inTitle   = 8
	inSummary = 4
	inKey     = 2
	inCheck   = 1
)

// fewMatches is the number of matching statements below which the checks are searched too. Checks find
// subjects that the specification hardly names, such as a restart. For a common word they only add noise.
const fewMatches = 10

// Search returns the statements that have a phrase, in the order of the specification. It ignores case and
// punctuation, and matches at the beginning of a word: "retain" finds "Retained", but "will" does not find
// "unwilling". If nothing has the phrase, it returns the statements that have all its words.
func Search(phrase string, checks []scheduler.Check) []Match {
	matches := withAll([]string{phrase}, nil)
	if len(matches) < fewMatches {
		matches = withAll([]string{phrase}, textsOf(checks))
	}
	if len(matches) == 0 {
		matches = withAll(strings.Fields(phrase), nil)
	}
	return matches
}

// textsOf returns the ids and names of checks, by the key of the statement that each check is about.
func textsOf(checks []scheduler.Check) map[string][]string {
	texts := map[string][]string{}
	for _, c := range checks {
		if !c.Family && len(c.Keys) > 0 { // a family is about no statement in particular
			texts[c.Keys[0]] = append(texts[c.Keys[0]], c.ID, c.Name)
		}
	}
	return texts
}

// withAll returns the statements that have all the terms. ofChecks has further texts for a statement's key.
func withAll(terms []string, ofChecks map[string][]string) (matches []Match) {
	for _, st := range normative.All() {
		total := 0
		for _, term := range terms {
			n := score(spaced(term), st, ofChecks[st.Key])
			if n == 0 {
				total = 0
				break
			}
			total += n
		}
		if total > 0 {
			matches = append(matches, Match{st, total})
		}
	}
	return matches
}

// score rates a statement for a term that spaced has returned. It is 0 if the term does not appear.
func score(term string, st normative.Statement, ofChecks []string) (n int) {
	has := func(text string) bool { return beginsWord(term, spaced(text)) }
	if has(st.Title) {
		n += inTitle
	}
	// A key adds nothing to a summary, or the numbered statements would always come last.
	if has(st.Summary) {
		n += inSummary
	} else if has(st.ID) {
		n += inKey
	}
	if slices.ContainsFunc(ofChecks, has) {
		n += inCheck
	}
	return n
}

// beginsWord tells whether a term appears in a text from the beginning of a word. Both come from spaced.
// Spaces within the term do not count: "keepalive" finds "Keep Alive", and "clean session" finds "CleanSession".
func beginsWord(term, text string) bool {
	term = strings.ReplaceAll(term, " ", "")
	rest := strings.ReplaceAll(text, " ", "")
	for word := range strings.FieldsSeq(text) {
		if strings.HasPrefix(rest, term) {
			return true
		}
		rest = rest[len(word):]
	}
	return false
}

// spaced returns the words of a text in lower case, each after one space. A dollar sign counts as a word,
// so "share" finds "$share", but "$share" does not find "shared".
func spaced(text string) string {
	isSeparator := func(r rune) bool { return r != '$' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }
	text = strings.ReplaceAll(strings.ToLower(text), "$", " $ ")
	return " " + strings.Join(strings.FieldsFunc(text, isSeparator), " ")
}
