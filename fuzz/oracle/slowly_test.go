package oracle

import (
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// An answer may come after the PINGRESP of a fence, so it needs time before its connection ends.
func TestSlowlyPausesBeforeWhatEndsAConnection(t *testing.T) {
	for line, want := range map[string]int{
		"A fin": 2, "A > e0 00": 2, "A > c0 00 c0": 2, "A > c0 04 00": 2, "A frames text > c0 00": 2, "restart": 2,
		"A > c0 00 c0 00": 1, "A frames binary:1 binary > c0 00": 1, "A fence": 1,
	} {
		s, err := script.Parse(strings.NewReader(line))
		if err != nil {
			t.Fatal(err)
		}
		if slow := Slowly(s, time.Second); len(slow) != want || !slow[want-1].Equal(s[0]) {
			t.Errorf("%s becomes\n%s", line, slow)
		}
	}
}
