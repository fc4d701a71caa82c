//go:build !linux

package proc

import "os/exec"

// StartDrowsy is cmd.Start: only Linux lets a parent slacken the timers of its child.
func StartDrowsy(cmd *exec.Cmd) error { return cmd.Start() }
