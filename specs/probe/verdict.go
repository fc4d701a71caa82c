package probe

import (
	"fmt"
	"path"
	"regexp"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Outcome is what a spec found, as it travels in its report entry "verdict".
type Outcome struct {
	Verdict   string `json:"verdict"` // fail warn info unsupported inconclusive skip error
	Statement string `json:"statement,omitempty"`
	Reason    string `json:"reason,omitempty"`
	Expected  string `json:"expected,omitempty"`
	Observed  string `json:"observed,omitempty"`
	// Marks point at the events of the trace that prove it.
	Marks []wire.Mark `json:"marks,omitempty"`
	// Absence tells that it rests on something that did not come in time, and so needs
	// a Confirmation. Anything else is proved by a packet.
	Absence bool `json:"absence,omitempty"`
	// Cause names the rule or the assertion: the same in every check that has it.
	Cause string `json:"cause,omitempty"`
	// BlockedBy is the statement whose violation broke the premise of the check.
	BlockedBy string `json:"blockedBy,omitempty"`
}

// Confirmation is what a second run, with the broker otherwise idle and longer waits,
// showed of an Outcome that rests on absence. It travels in the report entry
// "confirmation" of the first run.
type Confirmation struct {
	Statement string             `json:"statement"`
	Cause     string             `json:"cause"`
	Result    ConfirmationResult `json:"result"`
	// After is how long the packet took, for Late.
	After time.Duration `json:"after,omitempty"`
	// Reason says why there was no fair second run, for Unconfirmed.
	Reason string `json:"reason,omitempty"`
}

// ConfirmationResult is how a second run came out.
type ConfirmationResult string

// The results of a confirmation.
const (
	Confirmed    ConfirmationResult = "confirmed"    // it was missing again
	Intermittent ConfirmationResult = "intermittent" // it came in time
	Late         ConfirmationResult = "late"         // it came, after the first run would have given up
	Unconfirmed  ConfirmationResult = "unconfirmed"  // the second run did not get that far
)

// current is the running spec: Gomega's fail handler has no other way to it.
var current atomic.Pointer[spec]

// Fail is the fail handler for Gomega: an assertion that does not hold is a
// failure of the first statement that the spec cites.
func Fail(message string, callerSkip ...int) {
	fail("fail", "", message, callerSkip)
}

func fail(verdict, statement, message string, callerSkip []int) {
	skip := 1
	if len(callerSkip) > 0 {
		skip += callerSkip[0]
	}
	skip = inSpec(skip + 1)
	if strings.Contains(message, "atcher expects ") {
		// The assertion itself is wrong: that accuses nobody.
		record(Outcome{Verdict: "error", Reason: message})
		ginkgo.Fail(redactedText(message), skip)
	}
	record(outcome(verdict, statement, message))
	if verdict == "fail" {
		ginkgo.Fail(redactedText(message), skip)
	}
	ginkgo.Skip(redactedText(message), skip)
}

// inSpec returns how many calls above its caller, and at least skip, the first one stands
// that is not of this package: the line at which Ginkgo is to say that a spec has ended.
// GinkgoHelper would do the same, but walks the stack for each packet.
func inSpec(skip int) int {
	_, self, _, _ := runtime.Caller(0)
	for ; ; skip++ {
		if _, file, _, ok := runtime.Caller(skip + 1); !ok || path.Dir(file) != path.Dir(self) {
			return skip
		}
	}
}

func record(o Outcome) {
	if s := current.Load(); s != nil {
		s.record(o)
	}
}

// What Gomega writes around the values, which says nothing to the reader.
var (
	typePrefix = regexp.MustCompile(`<[^<>\n]*>: ?`)
	fieldNote  = regexp.MustCompile(`Value for field '([^']*)' failed to satisfy matcher\.\s*`)
	verb       = regexp.MustCompile(`(?m)^(not t|[tT])o `)
	idle       = regexp.MustCompile(`^be (true|false|a packet)$`) // says nothing beside a note
	internals  = regexp.MustCompile(`[mM]atcher|Field: |0x[0-9a-f]{8,}`)
)

// outcome splits a message of Gomega into what was expected and what was seen.
// The annotation of an assertion says best what was expected.
func outcome(verdict, statement, message string) Outcome {
	o := Outcome{Verdict: verdict, Statement: statement, Reason: message}
	note, rest, ok := strings.Cut(message, "Expected\n")
	if !ok {
		return o
	}
	field := ""
	if m := fieldNote.FindStringSubmatch(note); m != nil {
		field = m[1] + " "
		note = fieldNote.ReplaceAllString(note, "")
	}
	observed, expected := typePrefix.ReplaceAllString(rest, ""), ""
	if at := verb.FindStringIndex(observed); at != nil {
		observed, expected = observed[:at[0]], observed[at[0]:]
	}
	note = strings.TrimSpace(note)
	detail := strings.TrimPrefix(strings.Join(trimmed(expected), " "), "to ")
	if internals.MatchString(detail) || note != "" && idle.MatchString(detail) {
		detail = ""
	} else if detail != "" {
		detail = field + detail
	}
	o.Observed = strings.TrimSpace(field + strings.Join(trimmed(observed), "\n"))
	switch {
	case note == "":
		o.Expected, o.Reason = detail, strings.Join(strings.Fields(detail+", but "+o.Observed), " ")
	case detail == "":
		o.Expected, o.Reason = note, note
	default:
		o.Expected, o.Reason = note+" ("+detail+")", note
	}
	return o
}

// trimmed returns the lines of a text without their indentation.
func trimmed(text string) []string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = strings.TrimSpace(line)
	}
	return lines
}

// For returns assertions whose failure is one of the statement with this key,
// for a spec that cites several.
func For(key string) gomega.Gomega {
	known(key)
	return gomega.NewGomega(func(message string, callerSkip ...int) { fail("fail", key, message, callerSkip) })
}

// Reaction returns assertions on how the broker reacts to a breach of the
// statement with this key that the tester committed. What binds the server
// decides the grade: an undetected breach is a failure where the text tells
// the server to check, in MQTT 3.1.1 also where it calls the case an error,
// and a warning, "lenient", elsewhere (section 4.13.1 of MQTT 5.0 leaves the
// depth of checking free).
func Reaction(key string) gomega.Gomega {
	verdict := reaction(known(key))
	return gomega.NewGomega(func(message string, callerSkip ...int) {
		if verdict == "warn" {
			message = "lenient: " + message
		}
		fail(verdict, key, message, callerSkip)
	})
}

// reaction returns the verdict on a breach that the broker does not detect.
func reaction(st normative.Statement) string {
	binding := st.Binding()
	if binding == "explicit" || binding == "stated" && st.Version == normative.V311 {
		return "fail"
	}
	return "warn"
}

// Advice returns assertions for a SHOULD: a failure is recorded as a warning
// and the spec goes on.
func Advice(key string) gomega.Gomega {
	known(key)
	return gomega.NewGomega(func(message string, _ ...int) { record(outcome("warn", key, message)) })
}

// Warns returns assertions whose failure is a warning and ends the spec.
func Warns(key string) gomega.Gomega {
	known(key)
	return gomega.NewGomega(func(message string, callerSkip ...int) { fail("warn", key, message, callerSkip) })
}

func known(key string) normative.Statement {
	st, ok := normative.Lookup(key)
	if !ok {
		panic(fmt.Sprintf("no such statement: %q", key))
	}
	return st
}

// Unsupported ends the spec: the broker announced, or showed by a permitted
// freedom, that it has not what the check is about.
func Unsupported(format string, args ...any) {
	end("unsupported", format, args...)
}

// Inconclusive ends the spec: it did not get as far as its own matter.
func Inconclusive(format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	record(Outcome{Verdict: "inconclusive", Reason: message})
	ginkgo.Fail("inconclusive: "+redactedText(message), inSpec(0))
}

// SkipFor ends the spec: a hook, an address or a variant was not given.
func SkipFor(format string, args ...any) {
	end("skip", format, args...)
}

func end(verdict, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	record(Outcome{Verdict: verdict, Reason: message})
	ginkgo.Skip(verdict+": "+redactedText(message), inSpec(0))
}
