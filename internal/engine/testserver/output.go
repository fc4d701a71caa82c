package testserver

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// How much of a program's output a reason shows.
const (
	mostLines     = 6
	mostLineBytes = 160
)

// programSays returns how the program has ended and the end of its output, to follow a reason.
func (s *Server) programSays() string {
	if s.program == nil {
		return ""
	}
	text := ""
	if s.exited() {
		text = "; the program exited (" + s.program.Status() + ")"
	}
	lines := s.output()
	if len(lines) == 0 {
		return text + "; it printed nothing"
	}
	return text + "\nIts output ends with:\n  " + strings.Join(lines, "\n  ")
}

// output returns the last lines that the program has written, with secrets masked.
func (s *Server) output() (lines []string) {
	if s.program == nil {
		return nil
	}
	for _, line := range lastWords(s.redactor().text(s.program.Output())) {
		lines = append(lines, fmt.Sprintf("%.*s", mostLineBytes, line))
	}
	return lines
}

// errorLine matches the line with which the runtimes of Go, Java, Node.js and Rust begin a stack trace.
var errorLine = regexp.MustCompile(`^(panic: |fatal error: |Exception in thread |thread '.*' panicked|\w*Error\b)`)

// lastWords returns the last lines of an output. If those are the end of a stack trace, it returns its beginning.
func lastWords(output string) []string {
	lines := strings.FieldsFunc(output, func(c rune) bool { return c == '\n' || c == '\r' })
	from := max(0, len(lines)-mostLines)
	for i, line := range slices.Backward(lines) {
		if errorLine.MatchString(line) {
			if i < from {
				return append(lines[i:i+mostLines-1:i+mostLines-1], "…")
			}
			break
		}
	}
	return lines[from:]
}
