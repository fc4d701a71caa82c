package testserver

import (
	"slices"
	"strings"
	"testing"
)

func TestAStackTraceIsShownFromItsError(t *testing.T) {
	frames := strings.Repeat("    at handle (client.js:1)\n", 10)
	for output, want := range map[string]string{
		"connected\nTypeError: x is undefined\n" + frames: "TypeError: x is undefined",
		"Traceback:\n" + frames + "KeyError: 1\n":         "KeyError: 1",
		frames + "gave up\r\n":                            "gave up",
	} {
		if got := lastWords(output); !slices.Contains(got, want) || len(got) != mostLines {
			t.Errorf("got %q, want %d lines with %q", got, mostLines, want)
		}
	}
}
