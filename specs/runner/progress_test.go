package runner

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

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

func TestALogIsNeverSilentForLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out strings.Builder
		p := newProgress(&out, false)
		stop := p.keepAlive()
		p.Status("reducing failures: %d of %d done", 1, 2)
		time.Sleep(time.Minute)
		stop()

		if n := strings.Count(out.String(), "reducing failures: 1 of 2 done\n"); n != 5 {
			t.Errorf("%d lines in a minute: %q", n, out.String())
		}
	})
}
