package stack

import (
	"cmp"
	"path"
	"regexp"
	"slices"
	"strings"
)

// Crash is what a program has written about its own end.
type Crash struct {
	// Message is the line that gives the reason. It is empty if the program gave none.
	Message string
	// Place is the function, or else the file and line, if the output names one.
	Place string
	// Site is the same for crashes at one place in the code. It is empty without a Message.
	Site string
	// Lines are the report, or else the end of the output.
	Lines []string
}

const (
	pythonOpening = "Traceback (most recent call last):"
	// nearEnd is how many lines may follow a report that programs also log without ending.
	nearEnd = 6
	// lastLines is how much is shown of an output without a report.
	lastLines = 10
)

var (
	// fatal matches the first line of a report after which a program always ends.
	fatal = regexp.MustCompile(`ERROR: \w+Sanitizer|^panic: |^fatal error: |[Aa]ssertion .*failed|^terminate called|FATAL ERROR: `)
	// thrown matches the first line of a report that a program may survive.
	thrown = regexp.MustCompile(`panicked at|^Exception in thread|^Unhandled exception|^[\w.$]*(?:Error|Exception)\b[^:]{0,40}(?::|$)`)

	pythonFrame = regexp.MustCompile(`File "(.+)", line (\d+), in (\S+)`)
	sourceLine  = regexp.MustCompile(`[\w-]+\.(?:go|rs|[cm]?js|ts|java|kt|scala|c|cc|cpp|h|hpp|zig):\d+`)
	runtimeLine = regexp.MustCompile(`/src/(?:internal/)?runtime/|/rustc/|node:|java\.base/`)
)

// Read finds the report of a crash in the output of a program that has ended.
func Read(output string) Crash {
	lines := strings.Split(strings.TrimSpace(strings.ReplaceAll(Plain(output), "\r", "")), "\n")
	if i := lastIndex(lines, fatal.MatchString); i >= 0 {
		return reportAt(lines[i:])
	}
	if i := lastIndex(lines, func(line string) bool { return strings.HasSuffix(line, pythonOpening) }); endsOutput(lines, i) {
		return traceback(lines[i:])
	}
	if i := lastIndex(lines, thrown.MatchString); endsOutput(lines, i) {
		return reportAt(lines[i:])
	}
	return Crash{Lines: lines[max(0, len(lines)-lastLines):]}
}

func lastIndex(lines []string, match func(string) bool) int {
	for i, line := range slices.Backward(lines) {
		if match(line) {
			return i
		}
	}
	return -1
}

// endsOutput tells whether little but an indented stack follows a line.
func endsOutput(lines []string, i int) bool {
	return i >= 0 && len(slices.DeleteFunc(slices.Clone(lines[i+1:]), indented)) <= nearEnd
}

func indented(line string) bool { return line == "" || line[0] == ' ' || line[0] == '\t' }

// reportAt reads a report that begins with its reason and has the innermost frame first.
func reportAt(lines []string) Crash {
	c := Crash{Message: strings.TrimSpace(lines[0]), Lines: lines[:min(len(lines), MostLines)]}
	if reasonFollows := strings.HasSuffix(c.Message, ":") && len(lines) > 1; reasonFollows {
		c.Message += " " + strings.TrimSpace(lines[1])
	}
	own := slices.DeleteFunc(slices.Clone(c.Lines), func(line string) bool {
		return runtimeLine.MatchString(line) || foreignFrame.MatchString(line)
	})
	source := sourceLine.FindString(strings.Join(own, "\n"))
	if !sourceLine.MatchString(lines[0]) {
		c.Place = Function(own)
	}
	c.Place = cmp.Or(c.Place, source)
	c.Site = cmp.Or(source, c.Place, WithoutNumbers(c.Message))
	return c
}

// traceback reads a report of Python, which ends with the innermost frame and the reason.
func traceback(lines []string) Crash {
	c := Crash{Message: lines[len(lines)-1], Lines: lines[max(0, len(lines)-MostLines):]}
	for _, line := range lines[1:] {
		if m := pythonFrame.FindStringSubmatch(line); m != nil {
			c.Place, c.Site = m[3], path.Base(m[1])+":"+m[2]
		} else if !indented(line) {
			c.Message = line
			break
		}
	}
	return c
}
