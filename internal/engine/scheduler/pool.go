package scheduler

import (
	"cmp"
	"time"
)

// pool has the workers whose children have not ended yet.
type pool map[*worker]bool

// bestIdle returns the idle worker that suits a kind of batch best, or nil. Ordinary checks thereby stay with
// a few children whose memory has grown to fit them. A lone check needs a new child, so the idle workers end.
func (p pool) bestIdle(k kind, version string) *worker {
	fit := func(w *worker) (n int) {
		if w.kind == k {
			n += 2
		}
		if w.version == version { // its witness is connected
			n++
		}
		return n
	}
	var best *worker
	for w := range p {
		switch {
		case w.busy || w.finished:
		case k == lone:
			w.finish()
		case best == nil || cmp.Or(fit(w)-fit(best), w.heard.Compare(best.heard)) > 0:
			best = w
		}
	}
	return best
}

func (p pool) interruptAll() {
	for w := range p {
		w.interrupt(time.Now())
	}
}

func (p pool) killAll() {
	for w := range p {
		w.Kill()
	}
}
