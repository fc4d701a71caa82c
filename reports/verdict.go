package reports

import "slices"

// Verdict is what a check, or all checks of a statement together, say of the
// broker.
type Verdict string

// The verdicts of checks, and Untested, which only a statement can have.
const (
	Pass         Verdict = "pass"         // the broker keeps it
	Fail         Verdict = "fail"         // the broker breaks what binds it
	Warn         Verdict = "warn"         // a recommendation missed, or lenient where the text leaves it open
	Info         Verdict = "info"         // a freedom was used
	Unsupported  Verdict = "unsupported"  // an optional feature that the broker has not
	Inconclusive Verdict = "inconclusive" // set-up not reached, or the broker gone
	Skip         Verdict = "skip"         // a hook, address or variant was not given
	Error        Verdict = "error"        // a fault of the suite
	Untested     Verdict = "untested"     // no check ran; the reason says why
)

// Verdicts is every verdict in the order of tables and filters.
var Verdicts = []Verdict{Fail, Error, Inconclusive, Warn, Pass, Info, Unsupported, Skip, Untested}

// ofCheck is the order in which the checks of a statement are shown.
var ofCheck = []Verdict{Fail, Error, Inconclusive, Warn, Unsupported, Skip, Info, Pass}

// known tells whether v is one of the verdicts.
func (v Verdict) known() bool { return slices.Contains(Verdicts, v) }

// accuses tells whether v is held against the broker.
func (v Verdict) accuses() bool { return v == Fail || v == Warn }

// glyph is the sign that stands before the verdict, so that colour is never
// the only difference.
func (v Verdict) glyph() string {
	switch v {
	case Pass:
		return "✓"
	case Fail:
		return "✗"
	case Warn:
		return "!"
	case Info:
		return "i"
	case Unsupported:
		return "–"
	case Inconclusive:
		return "?"
	case Skip:
		return "↷"
	case Error:
		return "‼"
	}
	return "·"
}
