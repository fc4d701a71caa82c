package playqueue

import "context"

// Spec is the Ginkgo spec of a family whose scenarios wait in a queue. Ginkgo runs one spec at a time, so it runs
// this one twice. The first run tests the premises, sets Play and is suspended. The owner of the queue then calls
// Play, beside the plays of other families. The second run reports the Result.
//
// Only one goroutine at a time uses a Spec.
type Spec struct {
	Lane *Lane
	// Play plays the scenarios and sets Result.
	Play   func(context.Context)
	Result any
	// State is what the first run leaves for the second.
	State any
}

// Suspended tells whether the spec waits for its scenarios to be played. It is false for nil.
func (s *Spec) Suspended() bool { return s != nil && s.Play != nil && s.Result == nil }

// Resumed tells whether the scenarios have been played. It is false for nil.
func (s *Spec) Resumed() bool { return s != nil && s.Result != nil }

// A Setting refers to a Spec. A public struct that embeds it under an unexported alias gains no exported field
// or method.
type Setting struct{ spec *Spec }

func (s *Setting) queued() *Setting { return s }

// A Holder is a pointer to a struct that embeds a [Setting].
type Holder interface{ queued() *Setting }

// Set puts a Spec into h and its later copies.
func Set(h Holder, s *Spec) { h.queued().spec = s }

// Of returns the Spec of h. It is nil in a caller's own Ginkgo suite, where each spec plays its scenarios itself.
func Of(h Holder) *Spec { return h.queued().spec }
