// Package quota lets the scheduler change how many scenarios a running family plays at a time.
package quota

import "sync/atomic"

// A Setting refers to that number. A public struct that embeds it under an unexported alias gains
// no exported field or method.
type Setting struct{ scenarios *atomic.Int64 }

func (s *Setting) quota() *Setting { return s }

// A Holder is a pointer to a struct that embeds a [Setting].
type Holder interface{ quota() *Setting }

// Follow makes h and its copies follow a number.
func Follow(h Holder, scenarios *atomic.Int64) { h.quota().scenarios = scenarios }

// Of returns the current number, or 0 if h follows none.
func Of(h Holder) int {
	if n := h.quota().scenarios; n != nil {
		return int(n.Load())
	}
	return 0
}
