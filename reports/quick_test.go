package reports

import (
	"strings"
	"testing"
)

func TestTheVerdictOfAQuickRunSaysThatAPassIsPartial(t *testing.T) {
	for depth, want := range map[string]bool{"quick": true, "default": false} {
		r := failuresOf("v5/3.3/one")
		r.Run.Depth = depth
		r.Summary.Checks = 1

		detail := r.headline().Detail

		if says := strings.Contains(detail, "quick run"); says != want {
			t.Errorf("--depth %s: %q", depth, detail)
		}
	}
}
