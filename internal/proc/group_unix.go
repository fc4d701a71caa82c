//go:build unix

package proc

import (
	"os/exec"
	"syscall"
)

// Shell returns the arguments that run a command line by the shell. The program
// may be a child of the shell: dash does not exec a simple command.
func Shell(line string) []string { return []string{"/bin/sh", "-c", line} }

// OwnGroup makes the process the leader of a group of its own, so that a
// Ctrl-C at the terminal does not reach it and that it can be ended together
// with its children.
func OwnGroup(cmd *exec.Cmd) { cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true} }

// KillGroup kills a process that OwnGroup was called for, with its children.
func KillGroup(cmd *exec.Cmd) { group(cmd.Process.Pid).kill() }

// EndGroup kills the group of an App whose parent has died.
func EndGroup(id int) { group(id).kill() }

// Interrupt sends this process the signal of Ctrl-C.
func Interrupt() error { return syscall.Kill(syscall.Getpid(), syscall.SIGINT) }

// group is a process with its descendants: the id of a process group.
type group int

func startGroup(cmd *exec.Cmd) (group, error) {
	OwnGroup(cmd)
	if err := cmd.Start(); err != nil {
		return 0, err
	}
	return group(cmd.Process.Pid), nil
}

func (g group) terminate() { _ = syscall.Kill(-int(g), syscall.SIGTERM) }

func (g group) kill() { _ = syscall.Kill(-int(g), syscall.SIGKILL) }

// runs tells whether a process of the group is still running.
func (g group) runs() bool { return syscall.Kill(-int(g), 0) == nil && !onlyZombies(int(g)) }

func (group) release() {}
