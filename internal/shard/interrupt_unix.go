//go:build unix

package shard

import (
	"os"
	"syscall"
)

// interruptSelf sends this process the signal of Ctrl-C.
func interruptSelf() { _ = syscall.Kill(os.Getpid(), syscall.SIGINT) }
