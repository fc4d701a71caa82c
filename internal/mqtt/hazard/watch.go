package hazard

import (
	"slices"
	"sync"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Avoid is what a run must not send again.
type Avoid struct {
	IDs   []string   `json:"ids,omitempty"`   // of fatal exchanges
	Rules []Features `json:"rules,omitempty"` // an exchange with all features of a rule is taken to be fatal
}

// Watch keeps the checks of one process from fatal input, and collects their latest exchanges.
// It is safe for concurrent use.
type Watch struct {
	Avoid Avoid

	mu         sync.Mutex
	latest     []Exchange
	unanswered int // exchanges in a row
}

// Admit adds a write to the input of the exchange with an id, or says why it must not be sent.
// conn is any key for the connection. A nil Watch admits everything.
func (w *Watch) Admit(id string, in *Input, conn any, v wire.Version, data []byte) (refusal string) {
	switch {
	case w == nil:
		return ""
	case slices.Contains(w.Avoid.IDs, id):
		return "left out, because the broker did not survive it earlier in the run"
	case len(w.Avoid.Rules) == 0:
		return ""
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	features := in.with(conn, v, data)
	if i := slices.IndexFunc(w.Avoid.Rules, features.includes); i >= 0 {
		return "left out, because the broker did not survive other checks that send " + w.Avoid.Rules[i].String()
	}
	in.features = features
	return ""
}

const (
	// mostKept is more than the scenarios that a family plays at a time.
	mostKept = 256
	// mostUnanswered keeps the exchanges that begin after a crash from displacing its cause.
	mostUnanswered = 32
)

// Ended collects an exchange. It does nothing on a nil Watch.
func (w *Watch) Ended(id string, traces ...*wire.Trace) {
	if w == nil {
		return
	}
	e := Record(id, traces...)
	if !e.replayable() {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.unanswered++; !e.Answered.IsZero() {
		w.unanswered = 0
	}
	if w.unanswered <= mostUnanswered {
		w.latest = append(w.latest[max(0, len(w.latest)+1-mostKept):], e)
	}
}

// Take returns the collected exchanges and forgets them.
func (w *Watch) Take() (list []Exchange) {
	w.mu.Lock()
	defer w.mu.Unlock()
	list, w.latest, w.unanswered = w.latest, nil, 0
	return list
}

// Setting lets a public struct hold a Watch without exporting anything. The struct embeds it.
type Setting struct{ watch *Watch }

func (s *Setting) hazards() *Setting { return s }

type holder interface{ hazards() *Setting }

// Set puts a Watch into a struct that embeds a Setting.
func Set(h holder, w *Watch) { h.hazards().watch = w }

// Of returns the Watch in a struct that embeds a Setting, or nil.
func Of(h holder) *Watch { return h.hazards().watch }
