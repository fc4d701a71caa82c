package layout

import (
	"io"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestWrapKeepsKeysWhole(t *testing.T) {
	got := Wrap("violates v5/MQTT-3.3.1-4 and v311/MQTT-3.3.1-4", 20)
	if want := []string{"violates", "v5/MQTT-3.3.1-4 and", "v311/MQTT-3.3.1-4"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestWrapFitsAndLosesNothing(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	words := []string{" ", " ", "a", "-", "漢字", "é", "PUBLISH", strings.Repeat("x", 30)}
	for range 2000 {
		var text string
		for range random.IntN(30) {
			text += words[random.IntN(len(words))]
		}
		width := 10 + random.IntN(30)
		lines := Wrap(text, width)
		if slices.ContainsFunc(lines, func(line string) bool { return Columns(line) > width }) ||
			strings.ReplaceAll(strings.Join(lines, ""), " ", "") != strings.ReplaceAll(text, " ", "") {
			t.Fatalf("%q at %d columns: %q", text, width, lines)
		}
	}
}

func TestColumnsAreThoseOfATerminal(t *testing.T) {
	if got := Pad(Paint(Red, "漢a"), 5); got != "\x1b[31m漢a\x1b[m  " {
		t.Errorf("padded: %q", got)
	}
	if got := Clip("漢字漢字", 6); got != "漢字…" {
		t.Errorf("clipped: %q", got)
	}
}

func TestWithoutATerminal(t *testing.T) {
	null, err := os.OpenFile(os.DevNull, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer null.Close()
	if IsTerminal(null) || IsTerminal(io.Discard) {
		t.Error("taken for a terminal")
	}
	for columns, want := range map[string]int{"": DefaultWidth, "72": 72, "0": DefaultWidth, "-3": DefaultWidth, "99999999": DefaultWidth} {
		t.Setenv("COLUMNS", columns)
		if got := WidthOf(null); got != want {
			t.Errorf("COLUMNS=%s: %d, want %d", columns, got, want)
		}
	}
}
