package reports

import (
	"fmt"
	"strings"
	"time"
)

// headline says the outcome in a few words and a sentence, in the same words
// in every format.
type headline struct {
	Mood   string // "good", "bad" or "open"
	Head   string // "Not conformant"
	Detail string // "4 of 63 tested MUST statements are violated."
	Rest   string // what stayed open, and why
}

func (r Result) headline() headline {
	all, must := r.Summary.ByVerdict, r.Summary.ByLevel["MUST"]
	var h headline
	switch {
	case all.Fail > 0:
		h = headline{Mood: "bad", Head: "Not conformant", Detail: fmt.Sprintf("%s violated", plural(all.Fail, "statement is", "statements are"))}
		if must.Fail > 0 {
			h.Detail = fmt.Sprintf("%d of %d tested MUST statements %s violated", must.Fail, must.Judged(), areIs(must.Fail))
			if others := all.Fail - must.Fail; others > 0 {
				h.Detail += fmt.Sprintf(", and %d without a MUST", others)
			}
		}
		h.Detail += "."
	case r.has(Critical) || r.has(Failure):
		h = headline{Mood: "bad", Head: "The broker failed", Detail: fmt.Sprintf("No violation was found besides, in %s.", plural(all.Judged(), "statement", "statements"))}
		if r.has(Critical) {
			h.Head = "The broker died"
		}
	case r.Run.BrokerGone:
		h = headline{Mood: "bad", Head: "The broker died", Detail: fmt.Sprintf("No violation was found before that, in %s.", plural(all.Judged(), "statement", "statements"))}
	case r.Summary.Checks == 0:
		h = headline{Mood: "open", Head: "Nothing was tested", Detail: "No check ran."}
	case r.Run.Partial:
		h = headline{Mood: "open", Head: "Partial run", Detail: fmt.Sprintf("No violation was found in the %s that %s tested.", plural(all.Judged(), "statement", "statements"), wasWere(all.Judged()))}
	case r.exitCode(false) == exitNothing:
		h = headline{Mood: "open", Head: "Nothing was tested", Detail: "Every check was skipped; the reasons say what each needs."}
	case r.ExitCode() == exitNothing:
		h = headline{Mood: "open", Head: "Nothing was tested", Detail: "Every check was skipped or inconclusive."}
	case r.exitCode(false) != 0:
		h = headline{Mood: "open", Head: "Undecided", Detail: fmt.Sprintf("No violation was found, but %s not be decided.", plural(all.Inconclusive+all.Error, "statement could", "statements could"))}
	case !r.judged():
		h = headline{Mood: "good", Head: "No violation", Detail: "the checks found only optional features that the broker lacks, or choices that are left to it."}
	case len(r.Run.Selectors) > 0:
		h = headline{Mood: "good", Head: "No violation", Detail: fmt.Sprintf("in the selection: %s of %d tested.", plural(all.Judged(), "statement", "statements"), all.Total())}
	case all.Pass == 0:
		h = headline{Mood: "open", Head: "Nothing was decided", Detail: "No statement passed and none failed."}
	default:
		h = headline{Mood: "good", Head: "Conformant", Detail: fmt.Sprintf("none of the %s tested of %s is violated.", plural(all.Judged(), "statement", "statements"), r.versions(" and "))}
	}
	var sentences, counts []string
	if since := r.sinceBaseline(); since != "" {
		sentences = append(sentences, since)
	}
	if len(r.incidents()) > 0 {
		sentence := oneLine(clip(r.incidents()[0].Title, maxTitle))
		if more := len(r.incidents()) - 1; more > 0 {
			sentence += fmt.Sprintf(" (and %s)", plural(more, "more finding", "more findings"))
		}
		sentences = append(sentences, sentence+".")
	}
	if r.Run.Partial && r.Run.PartialReason != "" {
		sentences = append(sentences, "The run ended early: "+Visible(r.Run.PartialReason)+".")
	}
	for _, part := range []struct {
		n    int
		text string
	}{
		{all.Warn, "warned"}, {all.Inconclusive, "inconclusive"}, {all.Error, "in error"},
		{all.Unsupported, "not supported by the broker"}, {all.Skip, "skipped"}, {all.Untested, "untested"},
	} {
		if part.n > 0 {
			counts = append(counts, fmt.Sprintf("%d %s", part.n, part.text))
		}
	}
	if len(counts) > 0 {
		sentences = append(sentences, strings.Join(counts, ", ")+".")
	}
	if n := r.Summary.Blocked; n > 0 {
		sentences = append(sentences, fmt.Sprintf("%s inconclusive where other checks decided the statement.", plural(n, "check was", "checks were")))
	}
	h.Rest = strings.Join(sentences, " ")
	return h
}

// whyPartial says in one line why the run ended early.
func (r Result) whyPartial() string {
	switch {
	case r.Run.PartialReason != "":
		return oneLine(clip(r.Run.PartialReason, 500))
	case r.Run.Interrupted:
		return "interrupted"
	case r.Run.BrokerGone:
		return "the broker is gone"
	}
	return "no reason was recorded"
}

// versions returns the names of the versions that were asked for.
func (r Result) versions(between string) string {
	names := make([]string, len(r.Run.Versions))
	for i, v := range r.Run.Versions {
		names[i] = VersionName(v)
	}
	return strings.Join(names, between)
}

// footer is how much was done in what time.
func (r Result) footer() string {
	return fmt.Sprintf("%s on %s in %s", plural(r.Summary.Checks, "check", "checks"),
		plural(len(r.Statements), "statement", "statements"), duration(r.Run.DurationMs))
}

// broker is the name of the broker, or of its address.
func (r Result) broker() string {
	switch {
	case r.Broker.Name != "":
		return clip(strings.TrimSpace(oneLine(r.Broker.Name+" "+r.Broker.Version)), 80)
	case r.Target.Embedded:
		return "the embedded reference broker"
	case r.Target.URL != "" && r.Broker.Version != "":
		return Visible(MaskURL(r.Target.URL)) + " " + clip(oneLine(r.Broker.Version), 40)
	case r.Target.URL != "":
		return Visible(MaskURL(r.Target.URL))
	}
	return "broker"
}

func plural(n int, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	return fmt.Sprintf("%d %s", n, many)
}

func areIs(n int) string {
	if n == 1 {
		return "is"
	}
	return "are"
}

func wasWere(n int) string {
	if n == 1 {
		return "was"
	}
	return "were"
}

// duration returns milliseconds as people read them.
func duration(ms float64) string {
	switch {
	case ms >= 60_000:
		return (time.Duration(ms) * time.Millisecond).Round(time.Second).String()
	case ms >= 1000:
		return fmt.Sprintf("%.1f s", ms/1000)
	case ms >= 10 || ms == 0:
		return fmt.Sprintf("%.0f ms", ms)
	}
	return fmt.Sprintf("%.1f ms", ms)
}
