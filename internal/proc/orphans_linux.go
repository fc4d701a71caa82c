package proc

import (
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"syscall"
)

var adopting atomic.Bool

// AdoptOrphans has App.Stop also end the descendants that have left the process group, as those of timeout(1)
// and setsid(1) do. The calling process must have no child but one App at a time.
func AdoptOrphans() {
	const setChildSubreaper = 36
	_, _, errno := syscall.RawSyscall(syscall.SYS_PRCTL, setChildSubreaper, 1, 0)
	adopting.Store(errno == 0)
}

// killOrphans kills and reaps the children of this process. The children of each become its children in turn.
func killOrphans() {
	if !adopting.Load() {
		return
	}
	const generations = 100
	for range generations {
		children, _ := processes(statParent, os.Getpid())
		if len(children) == 0 {
			return
		}
		for _, child := range children {
			pid, _ := strconv.Atoi(filepath.Base(child.dir))
			_ = syscall.Kill(pid, syscall.SIGKILL)
			_, _ = syscall.Wait4(pid, nil, 0, nil)
		}
	}
}
