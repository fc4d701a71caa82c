// Package secrets masks credentials in the output of a program that mqttcheck has started. Programs often
// print their command line, and any argument may be a password. docs/safety.md lists the rules.
package secrets

import (
	"encoding/base64"
	"encoding/hex"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Set holds the possible secrets of some commands. Once they are added, it is safe for concurrent use.
type Set struct {
	variables map[string]string
	rules     []rule
}

// rule masks the first group of its pattern. The pattern is tried only on lines that contain the hint
// in any letter case, so that the log of a busy broker costs little.
type rule struct {
	hint    string
	pattern *regexp.Regexp
}

func newRule(hint, pattern string) rule {
	return rule{strings.ToLower(hint), regexp.MustCompile(pattern)}
}

// labelled are the rules for credentials that the output itself marks as such. They may come from a file or a wrapper.
var labelled = []rule{
	newRule("://", `://([^\s/]+)@`), label("password"), label("passwd"), label("secret"), label("token"),
}

func label(name string) rule {
	return newRule(name, `(?i)(?:--[\w-]*`+name+`['",]* +|`+name+`(?:=|['"]: *))('[^']*'|"[^"]*"|\S+)`)
}

// plainWord matches a word that may also be part of an ordinary sentence or of a function's name.
var plainWord = regexp.MustCompile(`^[A-Za-z][a-z]{0,14}$`)

// The edges of a word that is not part of a path or of a qualified name. A colour code may precede the word.
const (
	wordStart = `(?:^|[^\w/.-]|\x1b\[[\d;]*m)`
	wordEnd   = `(?:$|[^\w/.-]|\.(?:\s|$))`
)

// add masks a secret wherever it appears, also in common encodings. A short secret or a plain word is masked only
// as a whole word, which leaves stack traces intact: baselines identify a crash by a function's name.
func (s *Set) add(secret string) {
	const distinctive = 8
	for line := range strings.Lines(secret) {
		line = strings.TrimSpace(line)
		if line == "" {
			continue
		}
		if len(line) < distinctive || plainWord.MatchString(line) {
			s.addRule(wordStart, line, wordEnd)
			continue
		}
		quoted := strconv.Quote(line)
		for _, form := range []string{
			line, quoted[1 : len(quoted)-1], strings.ReplaceAll(line, "'", `'\''`), url.QueryEscape(line),
			hex.EncodeToString([]byte(line)), base64.RawStdEncoding.EncodeToString([]byte(line)),
		} {
			s.addRule("", form, "")
		}
	}
}

// addAfter masks a word only where the output repeats the command, that is, after the previous argument.
func (s *Set) addAfter(previous, word string) {
	s.addRule(literal(previous)+`[\s'",=]*`, word, wordEnd)
}

func (s *Set) addRule(before, secret, after string) {
	pattern := before + "(" + literal(secret) + ")" + after
	if !slices.ContainsFunc(s.rules, func(r rule) bool { return r.pattern.String() == pattern }) {
		s.rules = append(s.rules, newRule(secret, pattern))
	}
}

// literal returns the pattern for a text. Package regexp reads each byte that is not UTF-8 as U+FFFD.
func literal(text string) string { return regexp.QuoteMeta(string([]rune(text))) }

// Mask returns a text with *** in place of each secret. A nil set masks nothing.
func (s *Set) Mask(text string) string {
	if s == nil {
		return text
	}
	var masked strings.Builder
	rules := slices.Concat(s.rules, labelled)
	for line := range strings.Lines(text) {
		hidden := hiddenBytes(line, rules)
		for i := range len(line) {
			switch {
			case !hidden[i]:
				masked.WriteByte(line[i])
			case i == 0 || !hidden[i-1]:
				masked.WriteString("***")
			}
		}
	}
	return masked.String()
}

// hiddenBytes applies every rule to the original line, because secrets may overlap.
func hiddenBytes(line string, rules []rule) []bool {
	hidden := make([]bool, len(line))
	lower := strings.ToLower(line)
	for _, r := range rules {
		if !strings.Contains(lower, r.hint) {
			continue
		}
		for from := 0; ; {
			match := r.pattern.FindStringSubmatchIndex(line[from:])
			if match == nil {
				break
			}
			for i := match[2]; i < match[3]; i++ {
				hidden[from+i] = true
			}
			from += match[3]
		}
	}
	return hidden
}
