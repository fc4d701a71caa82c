package proc

import (
	"os/exec"
	"runtime"
	"syscall"
	"time"
)

// timerSlack is how late the kernel may wake a drowsy process from a sleep. What comes on
// a socket wakes it at once.
const timerSlack = time.Millisecond

// StartDrowsy is cmd.Start for one of many Go programs that work in short bursts: its
// timers may run a millisecond late. During each burst the monitor of Go's runtime wakes
// every 20 µs, which for the children of a run is a sixth of all their CPU time.
func StartDrowsy(cmd *exec.Cmd) error {
	// A process inherits the slack of the thread that starts it.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	setTimerSlack(timerSlack)
	defer setTimerSlack(0)
	return cmd.Start()
}

// setTimerSlack sets that of the calling thread, with 0 to what it began with. Where
// that is refused, nothing is lost but time.
func setTimerSlack(d time.Duration) {
	_, _, _ = syscall.RawSyscall(syscall.SYS_PRCTL, syscall.PR_SET_TIMERSLACK, uintptr(d), 0)
}
