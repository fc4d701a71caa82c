//go:build !unix

package proc

import "os/exec"

// OwnGroup does nothing: without process groups only the process itself is
// ended, and never gently.
func OwnGroup(*exec.Cmd) {}

func terminateGroup(cmd *exec.Cmd) { _ = cmd.Process.Kill() }

// KillGroup kills the process.
func KillGroup(cmd *exec.Cmd) { _ = cmd.Process.Kill() }

// groupRuns is false: terminateGroup has killed the only process that is known.
func groupRuns(*exec.Cmd) bool { return false }
