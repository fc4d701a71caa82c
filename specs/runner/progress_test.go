package runner

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/layout"
)

// shown returns what a run of two checks prints, one of which runs again.
func shown(terminal, quiet bool) string {
	var out strings.Builder
	p := newProgress(&out, quiet)
	p.terminal = terminal
	p.begin(2)
	p.Done()
	p.Say("a warning")
	p.Done()
	p.finish()
	return out.String()
}

func TestProgress(t *testing.T) {
	if log := shown(false, false); !strings.HasPrefix(log, "0/2 checks\n") || !strings.HasSuffix(log, "\n2/2 checks\n") {
		t.Errorf("in a log: %q", log)
	}
	screen := shown(true, false)
	if !strings.Contains(screen, layout.ClearLine+"mqttcheck: a warning\n"+layout.ClearLine+"██████████░") || !strings.HasSuffix(screen, layout.ClearLine) {
		t.Errorf("on a terminal: %q", screen)
	}
	if quiet := shown(true, true); quiet != "mqttcheck: a warning\n" {
		t.Errorf("quiet: %q", quiet)
	}
}
