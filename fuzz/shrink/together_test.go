package shrink

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

func TestTheLaterStepsAreMinimised(t *testing.T) {
	const noise = "A open 5\nB open 5\nB hold pubcomp\nA ack 80\nA stall 1s\nrestart\nA frames binary:1 ping text > c0 00\npause 4s\nB fence\npause 4s\nA fin\n"
	s, err := script.Parse(strings.NewReader(noise))
	if err != nil {
		t.Fatal(err)
	}
	for _, needed := range [][]string{{"restart"}, {"A stall"}, {"A ack\n|A ack 80"}, {"text"}, {"pause 4s", "A fin"}} {
		shows := func(s script.Script) bool {
			return !slices.ContainsFunc(needed, func(words string) bool {
				return !slices.ContainsFunc(strings.Split(words, "|"), func(w string) bool { return strings.Contains(s.String(), w) })
			})
		}
		got := Script(t.Context(), s, Limits{Time: time.Hour, Together: 8}, shows)
		if text := got.Script.String(); len(got.Script) != len(needed) || !got.Whole || !shows(got.Script) || strings.Contains(text, "ping") || strings.Contains(text, "ack 80") {
			t.Errorf("%q is needed, and this is left (whole: %v):\n%s", needed, got.Whole, text)
		}
	}
}
