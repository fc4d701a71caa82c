package scheduler

import (
	"cmp"
	"iter"
)

// pool has the workers whose children have not ended yet.
type pool map[*worker]bool

// batches yields those of all workers.
func (p pool) batches() iter.Seq[*batch] {
	return func(yield func(*batch) bool) {
		for w := range p {
			for _, b := range w.batches {
				if !yield(b) {
					return
				}
			}
		}
	}
}

// any tells whether some batch meets a condition.
func (p pool) any(meets func(*batch) bool) bool {
	for b := range p.batches() {
		if meets(b) {
			return true
		}
	}
	return false
}

// bestFor returns the worker that suits a batch best, or nil if it needs a new one. All scenarios go to one child.
// Otherwise a kind of batch stays with a few children whose memory has grown to fit it. A lone check needs a new
// child, so the idle workers end.
func (p pool) bestFor(b *batch) *worker {
	fit := func(w *worker) (n int) {
		if w.latest.queued == b.queued {
			n += 4
		}
		if w.latest.kind == b.kind {
			n += 2
		}
		if w.latest.version == b.version { // its witness is connected
			n++
		}
		return n
	}
	var best *worker
	for w := range p {
		switch {
		case b.queued && b.kind != lone && w.playing():
			return w
		case !w.idle():
		case b.kind == lone:
			w.stop()
		case best == nil || cmp.Or(fit(w)-fit(best), w.heard.Compare(best.heard)) > 0:
			best = w
		}
	}
	return best
}

func (p pool) stopAll() {
	for w := range p {
		w.stop()
	}
}

func (p pool) killAll() {
	for w := range p {
		w.Kill()
	}
}
