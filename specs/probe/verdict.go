package probe

import (
	"fmt"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/judge"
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
	// Marks point at the events of the trace that prove it; see [Outcome.Marked]. The
	// pointer keeps an Outcome comparable.
	Marks *[]wire.Mark `json:"marks,omitempty"`
	// Absence tells that it rests on something that did not come in time, and so needs
	// a Confirmation. Anything else is proved by a packet.
	Absence bool `json:"absence,omitempty"`
	// Cause names the rule or the assertion: the same in every check that has it.
	Cause string `json:"cause,omitempty"`
	// Identity is the kind of a violation. Unlike the Cause of an assertion, it is the same in every release.
	Identity judge.Identity `json:"identity,omitzero"`
	// General tells that the behaviour is wrong, but that the violation of a more exact
	// statement could explain it.
	General bool `json:"general,omitempty"`
	// Broad is the statement that is violated whatever the explanation, if there is one.
	Broad string `json:"broad,omitempty"`
	// BlockedBy is the statement whose violation broke the premise of the check.
	BlockedBy string `json:"blockedBy,omitempty"`

	excuse record.Excuse
}

// recorded returns the outcome as a record has it.
func (o Outcome) recorded() record.Outcome {
	return record.Outcome{
		Verdict: record.Verdict(o.Verdict), Statement: o.Statement, Cause: o.Cause, Marks: o.Marked(), Absence: o.Absence,
		General: o.General, Broad: o.Broad, BlockedBy: o.BlockedBy, Excuse: o.excuse,
		Reason: o.Reason, Expected: o.Expected, Observed: o.Observed, Identity: o.Identity,
	}
}

// outcomeOf is the reverse of recorded.
func outcomeOf(o record.Outcome) Outcome {
	return Outcome{
		Verdict: string(o.Verdict), Statement: o.Statement, Cause: o.Cause, Marks: &o.Marks, Absence: o.Absence,
		General: o.General, Broad: o.Broad, BlockedBy: o.BlockedBy,
		Reason: o.Reason, Expected: o.Expected, Observed: o.Observed, Identity: o.Identity,
	}
}

// Marked returns the marks of the outcome.
func (o Outcome) Marked() []wire.Mark {
	if o.Marks == nil {
		return nil
	}
	return *o.Marks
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

// Fail is the fail handler for Gomega. Inside a check Expect does not need it, and
// says more: it is left with failures that are only a message.
func Fail(message string, _ ...int) { grade{verdict: "fail"}.report(unexplained(message)) }

// report records the outcome of an assertion that does not hold, and ends the spec
// unless that is to go on.
func (g grade) report(o Outcome) {
	o.Verdict, o.Statement = g.verdict, g.statement
	if g.lenient {
		o.Reason = "lenient: " + o.Reason
	}
	addOutcome(o)
	message := o.Reason
	if o.Observed != "" {
		message = fmt.Sprintf("expected: %s\nobserved: %s", o.Expected, o.Observed)
	}
	switch {
	case o.excuse.Given():
		endExcused(o.excuse)
	case g.goesOn:
	case g.verdict == "fail":
		ginkgo.Fail(redactedText(message), inSpec(0))
	default:
		ginkgo.Skip(redactedText(message), inSpec(0))
	}
}

// broken ends the spec for a fault of its own, which accuses nobody.
func broken(message string) {
	addOutcome(Outcome{Verdict: "error", Reason: message})
	ginkgo.Fail(redactedText(message), inSpec(0))
}

// inSpec returns how many calls above its caller, and at least skip, the first one stands
// that is not of this package, the shared steps or Gomega: the line at which Ginkgo is to say that
// a spec has ended. GinkgoHelper would do the same, but walks the stack for each packet.
func inSpec(skip int) int {
	_, self, _, _ := runtime.Caller(0)
	helpers := []string{path.Dir(self), path.Join(self, "../../internal/scenario")}
	for ; ; skip++ {
		if _, file, _, ok := runtime.Caller(skip + 1); !ok || !slices.Contains(helpers, path.Dir(file)) && !strings.Contains(file, "/onsi/gomega") {
			return skip
		}
	}
}

func addOutcome(o Outcome) {
	if s := current.Load(); s != nil {
		s.record(o)
	}
}

// For returns assertions whose failure is one of the statement with this key,
// for a spec that cites several.
func For(key string) gomega.Gomega {
	known(key)
	return graded(grade{verdict: "fail", statement: key})
}

// Reaction returns assertions on how the broker reacts to a breach of the
// statement with this key that the tester committed. What binds the server
// decides the grade: an undetected breach is a failure where the text tells
// the server to check, in MQTT 3.1.1 also where it calls the case an error,
// and a warning, "lenient", elsewhere (section 4.13.1 of MQTT 5.0 leaves the
// depth of checking free).
func Reaction(key string) gomega.Gomega {
	verdict := reaction(known(key))
	return graded(grade{verdict: verdict, statement: key, lenient: verdict == "warn"})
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
	return graded(grade{verdict: "warn", statement: key, goesOn: true})
}

// Warns returns assertions whose failure is a warning and ends the spec.
func Warns(key string) gomega.Gomega {
	known(key)
	return graded(grade{verdict: "warn", statement: key})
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
	addOutcome(Outcome{Verdict: "inconclusive", Reason: message})
	ginkgo.Fail("inconclusive: "+redactedText(message), inSpec(0))
}

// SkipFor ends the spec: a hook, an address or a variant was not given.
func SkipFor(format string, args ...any) {
	end("skip", format, args...)
}

func end(verdict, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	addOutcome(Outcome{Verdict: verdict, Reason: message})
	ginkgo.Skip(verdict+": "+redactedText(message), inSpec(0))
}
