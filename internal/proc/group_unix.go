//go:build unix

package proc

import (
	"os/exec"
	"syscall"
)

// OwnGroup makes the process the leader of a group of its own, so that a
// Ctrl-C at the terminal does not reach it and that it can be ended together
// with its children.
func OwnGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

func terminateGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }

// KillGroup kills a process that OwnGroup was called for, with its children.
func KillGroup(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }

// groupRuns tells whether a process of the group is still running.
func groupRuns(cmd *exec.Cmd) bool {
	return syscall.Kill(-cmd.Process.Pid, 0) == nil && !onlyZombies(cmd.Process.Pid)
}
