//go:build !linux

package proc

import "time"

// Starved is known on Linux only.
func Starved(int) time.Duration { return 0 }
