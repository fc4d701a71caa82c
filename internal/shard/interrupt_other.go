//go:build !unix

package shard

import "os"

// interruptSelf ends this process: the signal cannot be sent here.
func interruptSelf() { os.Exit(1) }
