package gate

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Header is the line by which a file is a recorded baseline. Earlier releases wrote only lists of failures.
const Header = formatName + " 2"

const formatName = "mqttcheck-baseline"

// generated begins the comments that an update writes anew. Other comments are the user's.
const generated = "##"

// The first words of the lines.
const (
	knownWord     = "known"
	flakyWord     = "flaky"
	choiceWord    = "choice"
	passWord      = "pass"
	scenariosWord = "scenarios"

	crashWord = "crash" // in the place of a case
)

// IsRecorded tells whether the lines of a file are those of a recorded baseline, of any version.
func IsRecorded(lines []string) bool {
	return slices.ContainsFunc(lines, func(line string) bool { return firstWord(line) == formatName })
}

// IsLine tells whether a line is one that [Parse] reads, apart from comments.
func IsLine(line string) bool {
	return slices.Contains([]string{formatName, knownWord, flakyWord, choiceWord, passWord, scenariosWord}, firstWord(line))
}

func firstWord(line string) string {
	for word := range strings.FieldsSeq(line) {
		return word
	}
	return ""
}

// ErrLaterRelease is the error of a header with another version.
var ErrLaterRelease = errors.New("a later release has written this baseline: upgrade mqttcheck")

// LineError is a line that cannot be read.
type LineError struct {
	Number int // from 1
	Err    error
}

// Parse reads the lines of a baseline. A line that it cannot read becomes a comment.
func Parse(lines []string) (b *Baseline, invalid []LineError) {
	b = &Baseline{}
	var title string
	var comments []string
	for i, line := range lines {
		line = strings.TrimSpace(line)
		switch {
		case line == "":
			title = ""
			if len(b.Entries)+len(b.passes) == 0 { // the head of the file
				b.Comments = append(b.Comments, comments...)
				comments = nil
			}
		case strings.HasPrefix(line, generated+" "):
			title = strings.TrimSpace(line[len(generated):])
		case line[0] == '#':
			comments = append(comments, line)
		case !IsLine(line):
			b.Rest = append(slices.Concat(b.Rest, comments), line)
			comments = nil
		default:
			text, reason, _ := strings.Cut(line, "#")
			e := Entry{Title: title, Reason: strings.TrimSpace(reason), Comments: comments}
			if err := b.read(strings.Fields(text), e); err != nil {
				invalid = append(invalid, LineError{i + 1, err})
				comments = append(comments, "# not a valid entry: "+line)
				continue
			}
			comments = nil
		}
	}
	b.Comments = append(b.Comments, comments...)
	return b, invalid
}

// read adds a line, given an entry with the texts around it.
func (b *Baseline) read(words []string, e Entry) (err error) {
	kind, words := words[0], words[1:]
	if len(words) == 0 {
		return fmt.Errorf("something has to follow %q", kind)
	}
	subject, rest := words[0], words[1:]
	switch {
	case kind == formatName && kind+" "+subject != Header:
		return ErrLaterRelease
	case kind == formatName, kind == passWord, kind == scenariosWord:
		return b.readList(kind, subject, rest, e)
	case kind != choiceWord && subject == crashWord:
		if len(rest) < 2 {
			return errors.New("write the kind and the place of the crash")
		}
		e.Kind = map[string]EntryKind{knownWord: KnownCrash, flakyWord: FlakyCrash}[kind]
		e.Crash = Crash{Kind: rest[0], Site: strings.Join(rest[1:], " ")}
	case strings.Count(subject, "/") < 2:
		return fmt.Errorf("write the id of a check after %q", kind)
	case kind == choiceWord:
		if len(rest) < 2 {
			return errors.New("write the key and the value of the choice")
		}
		e.Kind, e.Case, e.Title = SteadyChoice, subject, ""
		e.Choice = Choice{rest[0], strings.Join(rest[1:], " ")}
	case kind == flakyWord && len(rest) == 0:
		e.Kind, e.Case = FlakyCase, subject
	default:
		e.Kind, e.Case = map[string]EntryKind{knownWord: KnownFault, flakyWord: FlakyFault}[kind], subject
		if e.Fault, err = ParseFault(strings.Join(rest, " ")); err != nil {
			return err
		}
	}
	b.Entries = append(b.Entries, e)
	return nil
}

// readList adds the header or a line of cases that pass. Their comments move to the head of the file.
func (b *Baseline) readList(kind, prefix string, names []string, around Entry) error {
	switch {
	case kind == passWord && strings.Count(prefix, "/") != 1:
		return errors.New("write a version and a section after \"pass\", such as v5/3.3.1")
	case kind == scenariosWord && !isFamily(prefix):
		return errors.New("write the id of a family after \"scenarios\"")
	case kind == formatName:
		names = nil
	case kind == scenariosWord:
		if len(names) != 2 || names[0] != strconv.Itoa(len(names[1])/digestLength) || len(names[1])%digestLength != 0 {
			return errors.New("the list of scenarios is damaged: restore the line, or remove it")
		}
		digests := names[1]
		for names = nil; digests != ""; digests = digests[digestLength:] {
			names = append(names, digests[:digestLength])
		}
	}
	for _, name := range names {
		b.addPass(prefix, name)
	}
	b.Comments = append(b.Comments, around.Comments...)
	if around.Reason != "" {
		b.Comments = append(b.Comments, "# "+prefix+": "+around.Reason)
	}
	return nil
}

// String returns the line of an entry without its reason.
func (e Entry) String() string {
	switch e.Kind {
	case KnownFault:
		return fmt.Sprint(knownWord, " ", e.Case, " ", e.Fault)
	case FlakyFault:
		return fmt.Sprint(flakyWord, " ", e.Case, " ", e.Fault)
	case FlakyCase:
		return flakyWord + " " + e.Case
	case KnownCrash:
		return fmt.Sprint(knownWord, " ", crashWord, " ", e.Crash.Kind, " ", e.Crash.Site)
	case FlakyCrash:
		return fmt.Sprint(flakyWord, " ", crashWord, " ", e.Crash.Kind, " ", e.Crash.Site)
	}
	return fmt.Sprint(choiceWord, " ", e.Case, " ", e.Choice)
}

func (e Entry) lines() []string {
	line := e.String()
	if e.Reason != "" {
		line += "  # " + e.Reason
	}
	return append(slices.Clone(e.Comments), line)
}

// The comments that every file has.
const (
	introduction    = `mqttcheck --baseline fails a run that does worse than this file, and --write-baseline updates it.`
	introductionEnd = `Write your reason after "#" at the end of a line. An update keeps it, and your comment lines too.`
	choicesTitle    = "Implementation-defined behaviour and limits"
	passesTitle     = "The checks and features that pass, and for each family the number and the hashes of its scenarios that pass"
	restTitle       = "Entries of fuzz, soak, replay and earlier releases"
	noTitle         = "Other entries"
)

// Lines returns the text of the baseline: the findings, the choices, and then all that passes.
func (b *Baseline) Lines() []string {
	lines := []string{Header}
	if b.Subject != "" {
		lines = append(lines, generated+" The behaviour of "+b.Subject+".")
	}
	lines = append(lines, generated+" "+introduction, generated+" "+introductionEnd)
	if len(b.Comments) > 0 {
		lines = slices.Concat(lines, []string{""}, b.Comments)
	}
	section := func(title string, body []string) {
		if len(body) > 0 {
			lines = slices.Concat(lines, []string{"", generated + " " + title}, body)
		}
	}
	var titles, choices []string
	byTitle := map[string][]string{}
	for _, e := range b.Entries {
		if e.Kind == SteadyChoice {
			continue
		}
		if e.Title == "" {
			e.Title = noTitle
		}
		if byTitle[e.Title] == nil {
			titles = append(titles, e.Title)
		}
		byTitle[e.Title] = append(byTitle[e.Title], e.lines()...)
	}
	for _, title := range titles {
		section(title, byTitle[title])
	}
	steady := filter(b.Entries, func(e Entry) bool { return e.Kind == SteadyChoice })
	slices.SortFunc(steady, func(a, b Entry) int { return strings.Compare(a.String(), b.String()) })
	for _, e := range steady {
		choices = append(choices, e.lines()...)
	}
	section(choicesTitle, choices)
	section(passesTitle, b.passLines())
	section(restTitle, b.Rest)
	return lines
}

// passLines returns a line for each section, and then one for each family.
func (b *Baseline) passLines() []string {
	var checks, scenarios []string
	for _, prefix := range slices.Sorted(maps.Keys(b.passes)) {
		switch names := slices.Sorted(maps.Keys(b.passes[prefix])); {
		case len(names) == 0:
		case isFamily(prefix):
			scenarios = append(scenarios, fmt.Sprintf("%s %s %d %s", scenariosWord, prefix, len(names), strings.Join(names, "")))
		default:
			checks = append(checks, fmt.Sprintf("%s %s %s", passWord, prefix, strings.Join(names, " ")))
		}
	}
	return append(checks, scenarios...)
}
