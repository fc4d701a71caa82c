package secrets

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	// shellToken matches an operator, or a word with its quotes.
	shellToken = regexp.MustCompile(`(?s)[;&|()<>\n]|(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s;&|()<>])+`)
	// shellPart matches the parts of a word that a shell replaces, and quotedPart those within double quotes.
	shellPart  = regexp.MustCompile(`(?s)'[^']*'|"(?:\\.|[^"\\])*"|\\.|` + variable)
	quotedPart = regexp.MustCompile("\\\\[\"\\\\$`]|" + variable)

	assignment = regexp.MustCompile(`(?s)^([\w.-]+)=([^=].*)$`)
	address    = regexp.MustCompile(`^\w+://(?:(.*)@)?[^?\s]*(?:\?(.*))?$`)
	// loginName matches an option or a variable whose value is a credential.
	loginName = regexp.MustCompile(`^-[Pu]$|(?i:(pass(word|wd|phrase)?|[-_]pwd?|[-_]pin|psk|secret|token|user(name)?)$)`)
	// secretVariable matches the names of environment variables that are masked even if the command does not use them.
	secretVariable = regexp.MustCompile(`(?i)(pass(word|wd|phrase)?|secret|token|_key)$`)
	// packageName matches an argument that may be part of the names in a stack trace, such as com.acme.Broker.
	packageName = regexp.MustCompile(`^[a-z]+([._/-][A-Za-z]+\d?)+$`)
	// harmless matches a port, a duration, a version, a numeric or local address, and the name of a file.
	harmless = regexp.MustCompile(`^(\d{1,5}([.:]\d{1,5})*(ms|s|m|h)?|localhost(:\d+)?|[\w./-]+\.[a-z]{1,4}|[.~]{0,2}/[a-z][\w./-]*)$`)
)

// variable matches the use of a variable in a POSIX shell or in cmd.exe.
const variable = `\$\w+|\$\{[^}]*\}|%[A-Za-z_]\w{2,}%`

// maxNesting bounds how deep commands within arguments are searched, as in sh -c '...'.
const maxNesting = 3

// New returns a set with the secrets of an environment, whose entries have the form NAME=VALUE.
func New(environment []string) *Set {
	s := &Set{variables: map[string]string{}}
	for _, entry := range environment {
		name, value, _ := strings.Cut(entry, "=")
		s.variables[name] = value
		if secretVariable.MatchString(name) && !harmless.MatchString(value) {
			s.add(value)
		}
	}
	return s
}

// AddLine adds the possible secrets in a command line for a shell.
func (s *Set) AddLine(line string) { s.addLine(line, 0) }

// AddCommand adds the possible secrets in the arguments of a program. The first word is the program.
func (s *Set) AddCommand(words []string) { s.addCommand(words, 0) }

func (s *Set) addLine(line string, depth int) {
	var typed, expanded []string
	tokens := shellToken.FindAllString(strings.ReplaceAll(line, "\\\n", ""), -1)
	for _, token := range append(tokens, ";") {
		if !strings.ContainsAny(token[:1], ";&|()<>\n") {
			typed = append(typed, strings.Trim(token, `'"`))
			expanded = append(expanded, shellPart.ReplaceAllStringFunc(token, s.expand))
			continue
		}
		s.addCommand(expanded, depth)
		if !slices.Equal(typed, expanded) { // cmd.exe has other rules, and a shell quotes the line in its errors
			s.addCommand(typed, depth)
		}
		typed = nil
		expanded = nil
	}
}

// expand returns what a shell makes of a match of shellPart.
func (s *Set) expand(part string) string {
	switch part[0] {
	case '\'':
		return part[1 : len(part)-1]
	case '"':
		return quotedPart.ReplaceAllStringFunc(part[1:len(part)-1], s.expand)
	case '\\':
		return part[1:]
	}
	name, fallback, _ := strings.Cut(strings.Trim(part, "${}%"), ":")
	if s.variables[name] == "" {
		return strings.TrimPrefix(fallback, "-")
	}
	return s.variables[name]
}

func (s *Set) addCommand(words []string, depth int) {
	var program, previous string
	for _, word := range words {
		pair := assignment.FindStringSubmatch(word)
		switch {
		case strings.HasPrefix(previous, "-") && loginName.MatchString(previous) && !isFile(word):
			s.add(word)
		case pair != nil && loginName.MatchString(pair[1]):
			s.add(pair[2])
		case pair != nil:
			s.addArgument(pair[1], pair[2], depth)
		case program == "" || program == "exec":
			program = filepath.Base(word)
		case strings.HasPrefix(word, "--"):
		case strings.HasPrefix(word, "-"): // the value may be attached, as in -Psecret
			if len(word) > 2 && (word[1] == 'P' || strings.ContainsAny(word, digits)) {
				s.addArgument(word[:2], word[2:], depth)
				s.addAfter(word[:2], word[2:])
			}
		case (program == "echo" || program == "printf") && isProse(word):
			if depth < maxNesting {
				s.addCommand(append([]string{program}, strings.Fields(word)...), maxNesting)
			}
		default:
			s.addArgument(previous, word, depth)
		}
		previous = word
	}
}

const digits = "0123456789"

// isProse reports whether an argument of echo looks like part of a message that the user wants to see.
func isProse(word string) bool {
	return strings.Contains(word, " ") || !strings.ContainsAny(word, digits+"@")
}

// addArgument adds an argument of unknown meaning.
func (s *Set) addArgument(previous, value string, depth int) {
	url := address.FindStringSubmatch(value)
	switch {
	case url != nil:
		_, password, _ := strings.Cut(url[1], ":")
		s.add(password)
		s.add(url[2])
		for parameter := range strings.SplitSeq(url[2], "&") {
			name, content, _ := strings.Cut(parameter, "=")
			s.addArgument(name, content, depth)
		}
	case value == "" || harmless.MatchString(value) || isFile(value):
	case plainWord.MatchString(value):
		s.addAfter(previous, value)
	case packageName.MatchString(value):
		s.addRule(wordStart, value, wordEnd)
	default:
		s.add(value)
		if strings.Contains(value, " ") && depth < maxNesting {
			s.addLine(value, depth+1)
		}
	}
}

// isFile reports whether a word is the path of a file or folder. A word without a dot or a separator
// may be the name of a file by chance.
func isFile(word string) bool {
	_, err := os.Stat(word)
	return err == nil && strings.ContainsAny(word, `./\`)
}
