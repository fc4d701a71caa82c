package probe

import (
	"fmt"
	"path"
	"runtime"

	"github.com/onsi/gomega"
	"github.com/onsi/gomega/types"
)

// Gomega is the language of assertions, and only its matchers' Match is used: a failure
// becomes an Outcome from the values themselves, never from a matcher's message.

// asserter is a Gomega whose failed assertions are outcomes of one grade.
type asserter struct {
	gomega.Gomega // for all but Expect
	grade
}

// grade is what an assertion that does not hold amounts to.
type grade struct {
	verdict   string // "fail" or "warn"
	statement string // "": the first that the check cites
	lenient   bool   // a warning for a breach that the broker need not detect
	goesOn    bool   // the check continues
}

func graded(g grade) gomega.Gomega {
	plain := gomega.NewGomega(func(message string, _ ...int) { g.report(unexplained(message)) })
	return asserter{plain, g}
}

// install has Gomega's own Expect fail the first statement that the running check cites.
func install() {
	if _, done := gomega.Default.(asserter); !done {
		gomega.Default = asserter{gomega.Default, grade{verdict: "fail"}}
	}
}

// Inner is how Gomega finds its own instance inside a replaced Default.
func (a asserter) Inner() gomega.Gomega {
	if wrapper, ok := a.Gomega.(interface{ Inner() gomega.Gomega }); ok {
		return wrapper.Inner()
	}
	return a.Gomega
}

func (a asserter) Expect(actual any, extra ...any) types.Assertion {
	return a.ExpectWithOffset(0, actual, extra...)
}

func (a asserter) Ω(actual any, extra ...any) types.Assertion {
	return a.ExpectWithOffset(0, actual, extra...)
}

func (a asserter) ExpectWithOffset(offset int, actual any, extra ...any) types.Assertion {
	s := current.Load()
	if s == nil || s.ended.Load() || len(extra) > 0 { // a spec of the caller's own suite
		return a.Gomega.ExpectWithOffset(offset+1, actual, extra...)
	}
	return assertion{a, s, actual}
}

// assertion is one Expect inside a check.
type assertion struct {
	asserter
	spec   *spec
	actual any
}

func (a assertion) To(m types.GomegaMatcher, note ...any) bool        { return a.holds(m, true, note) }
func (a assertion) Should(m types.GomegaMatcher, note ...any) bool    { return a.holds(m, true, note) }
func (a assertion) NotTo(m types.GomegaMatcher, note ...any) bool     { return a.holds(m, false, note) }
func (a assertion) ToNot(m types.GomegaMatcher, note ...any) bool     { return a.holds(m, false, note) }
func (a assertion) ShouldNot(m types.GomegaMatcher, note ...any) bool { return a.holds(m, false, note) }
func (a assertion) WithOffset(int) types.Assertion                    { return a }
func (a assertion) Error() types.Assertion                            { return a.Gomega.Expect(a.actual).Error() }

func (a assertion) holds(m types.GomegaMatcher, want bool, note []any) bool {
	matches, err := m.Match(a.actual)
	if err != nil && noElements(m, a.actual) {
		matches, err = true, nil
	}
	switch {
	case err != nil && unreadable(a.actual):
		Inconclusive("the check needs a packet that can be decoded, but got %s", show(a.actual))
	case err != nil:
		broken(fmt.Sprintf("the assertion at %s cannot be applied to %s: %v", site(), show(a.actual), err))
	case matches == want:
		return true
	}
	o := a.spec.explain(claim{m, want, noteOf(note), a.verdict == "fail"}, a.actual)
	o.Cause = site()
	a.report(o)
	return false
}

// noteOf reads the annotation of an assertion as Gomega does.
func noteOf(note []any) string {
	if len(note) == 0 {
		return ""
	}
	switch first := note[0].(type) {
	case func() string:
		return first()
	case string:
		if len(note) == 1 {
			return first
		}
		return fmt.Sprintf(first, note[1:]...)
	}
	return fmt.Sprint(note...)
}

// site is the place of the assertion that is being made.
func site() string {
	_, file, line, _ := runtime.Caller(inSpec(0))
	return fmt.Sprintf("%s:%d", path.Base(file), line)
}

// unexplained is the outcome of a failure of which only a message is known.
func unexplained(message string) Outcome {
	o := Outcome{Reason: message, Absence: true, Cause: site()}
	if s := current.Load(); s != nil {
		e := s.evidence()
		p := e.latest()
		o.Identity = e.identity(p)
		o.Marks = &p.marks
	}
	return o
}
