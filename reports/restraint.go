package reports

import (
	"fmt"
	"strings"
)

// Limits are the bounds that a run kept to. Zero stands for none.
type Limits struct {
	Preset         string  `json:"preset,omitempty"`         // of a hosted broker
	MaxConnections int     `json:"maxConnections,omitempty"` // open at a time
	ConnectRate    int     `json:"connectRate,omitempty"`    // connections opened in any second
	ReconnectGapMs float64 `json:"reconnectGapMs,omitempty"` // between two CONNECTs with one Client Identifier
}

// safeRun is what every report says of a run with --safe.
const safeRun = "a safe run (--safe): only valid packets were sent, below the prefixes"

// restraint says in a sentence how the run spared the broker, or is empty.
func (r Result) restraint() string {
	var parts []string
	add := func(given bool, format string, args ...any) {
		if given {
			parts = append(parts, fmt.Sprintf(format, args...))
		}
	}
	l := r.Run.Limits
	add(l.Preset != "", "preset %s", Visible(clip(oneLine(l.Preset), 40)))
	add(l.MaxConnections > 0, "%d connections at a time", l.MaxConnections)
	add(l.ConnectRate > 0, "%d new connections per second", l.ConnectRate)
	add(l.ReconnectGapMs > 0, "%g s before a Client Identifier is reused", l.ReconnectGapMs/1000)
	var sentences []string
	if r.Run.Safe {
		sentences = append(sentences, "This was "+safeRun+".")
	}
	if len(parts) > 0 {
		sentences = append(sentences, "Limits: "+strings.Join(parts, ", ")+".")
	}
	return strings.Join(sentences, " ")
}
