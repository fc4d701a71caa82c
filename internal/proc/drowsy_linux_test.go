package proc

import (
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
)

func TestOnlyTheDrowsyChildHasSlackTimers(t *testing.T) {
	runtime.LockOSThread() // all children are of one thread
	defer runtime.UnlockOSThread()
	slack := func(start func(*exec.Cmd) error) string {
		var out strings.Builder
		cmd := exec.Command("cat", "/proc/self/timerslack_ns")
		cmd.Stdout = &out
		if err := start(cmd); err != nil {
			t.Fatal(err)
		}
		if err := cmd.Wait(); err != nil {
			t.Skipf("this kernel does not tell the slack of timers: %v", err)
		}
		return strings.TrimSpace(out.String())
	}
	usual := slack((*exec.Cmd).Start)
	if got, want := slack(StartDrowsy), strconv.FormatInt(timerSlack.Nanoseconds(), 10); got != want {
		t.Errorf("a drowsy child has %s ns, want %s", got, want)
	}
	if got := slack((*exec.Cmd).Start); got != usual {
		t.Errorf("the next child has %s ns, want %s", got, usual)
	}
}
