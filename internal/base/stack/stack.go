// Package stack reads what a program writes when it crashes: panics, tracebacks and sanitizer reports.
package stack

import (
	"regexp"
	"slices"
	"strings"
)

// MostLines bounds one report.
const MostLines = 80

var (
	colour = regexp.MustCompile("\x1b\\[[0-9;]*m")
	digits = regexp.MustCompile(`0x[0-9a-f]+|[0-9]+`)
	// signs are in the line in which a program says why it ends, the surest first.
	signs = []string{"ERROR: AddressSanitizer", "panic:", "fatal error:", "panicked at", "Assertion", "Exception in thread", "Error: ", "Segmentation fault"}
	// frames match the lines of a stack that name a function: of Go, a sanitizer, Node.js or Java.
	frames = []*regexp.Regexp{
		regexp.MustCompile(`^\s*([\w./*()-]+[.)][\w.*()\[\]]+)\(`),
		regexp.MustCompile(`^\s*#\d+ (?:0x[0-9a-f]+ in )?([A-Za-z_][^\s(]*)`),
		regexp.MustCompile(`^\s+at (?:new )?([\w.$<>]+) ?\(`),
	}
	foreignFrame = regexp.MustCompile(`^\s*(?:runtime[./]|panic\()|libsanitizer|compiler-rt|lib[almt]san|libubsan|libc\.so|sysdeps/| (?:__interceptor_|__[almt]san|operator |(?:m|c|re)alloc |abort |raise )`)
	closure      = regexp.MustCompile(`(\.(?:func|gowrap)\d+)(\.\d+)*$`)
)

// Plain removes the codes for colours.
func Plain(text string) string { return colour.ReplaceAllString(text, "") }

// WithoutNumbers replaces the values that differ between two crashes of one kind.
func WithoutNumbers(line string) string { return digits.ReplaceAllString(line, "n") }

// LastWords returns the lines in which a program says why it ends, or nothing. An ordinary log
// may have "Error: " too, so that counts only if the program has ended of its own accord.
func LastWords(output string, signalled bool) []string {
	lines := strings.Split(strings.TrimSpace(output), "\n")
	for _, sign := range signs {
		from := 0
		if sign == "Error: " {
			if from = max(0, len(lines)-30); signalled {
				continue
			}
		}
		if i := slices.IndexFunc(lines[from:], func(line string) bool { return strings.Contains(line, sign) }); i >= 0 {
			return lines[from+i : min(len(lines), from+i+MostLines)]
		}
	}
	return nil
}

// Function is the first function in a stack that is of the program itself.
func Function(stack []string) string {
	for _, line := range stack {
		for _, frame := range frames {
			if m := frame.FindStringSubmatch(line); m != nil && !foreignFrame.MatchString(line) {
				return closure.ReplaceAllString(m[1][strings.LastIndexByte(m[1], '/')+1:], "")
			}
		}
	}
	return ""
}
