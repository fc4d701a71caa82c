package testserver

import (
	"fmt"
	"time"

	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// End ends the check with a verdict that accuses nobody.
func (s *Server) End(v record.Verdict, format string, args ...any) {
	s.attempt.Outcomes = append(s.attempt.Outcomes, record.Outcome{Verdict: v, Reason: fmt.Sprintf(format, args...)})
	panic(ended{})
}

// GiveUp ends the check as inconclusive, with the program's own output.
func (s *Server) GiveUp(format string, args ...any) {
	o := record.Outcome{Verdict: record.Inconclusive, Reason: fmt.Sprintf(format, args...) + s.programSays()}
	if s.exited() || s.attempt.Breakdown != nil {
		o.Cause = record.ClientGone
	}
	s.attempt.Outcomes = append(s.attempt.Outcomes, o)
	panic(ended{})
}

// Violate ends the check with a violation.
func (s *Server) Violate(x clientjudge.Violation) {
	s.attempt.Outcomes = append(s.attempt.Outcomes, x.Outcomes(s.history)...)
	panic(ended{})
}

// Otherwise returns assertions whose failure ends the check with a violation. Gomega's own text is not shown.
func (s *Server) Otherwise(x clientjudge.Violation) gomega.Gomega {
	return gomega.NewGomega(func(string, ...int) { s.Violate(x) })
}

// Observe records a choice that a section of the specification leaves to the client.
func (s *Server) Observe(section, name, choice, value string) {
	version := normative.V311
	if s.Version == wire.V5 {
		version = normative.V5
	}
	o := record.Observation{Key: version + "/" + section + "-" + name, Section: section, Choice: choice, Value: value}
	s.attempt.Observations = append(s.attempt.Observations, o)
}

// Missing returns the violation that something, such as "PUBACK for id 3", has not followed the triggers.
func (s *Server) Missing(
	rule clientjudge.Rule, expected string, what Awaited, waited time.Duration, triggers ...Event,
) clientjudge.Violation {
	x := clientjudge.Violation{Rule: rule, Absence: true, Expected: expected, Marks: triggerMarks(triggers)}
	x.Observed = fmt.Sprintf("no %s arrived within %s", what, waited.Round(100*time.Millisecond))
	x.Marks = append(x.Marks, wire.Mark{Event: s.Latest().ID, Role: wire.RoleMissing, Client: clientjudge.Name(s.conns),
		Text: what.String(), Awaited: what.Type, AwaitsClose: what == theClose})
	return x
}

// Wrong returns the violation that a packet of the client proves.
func Wrong(rule clientjudge.Rule, expected, observed string, packet Event, triggers ...Event) clientjudge.Violation {
	marks := append(triggerMarks(triggers), wire.Mark{Event: packet.ID, Role: wire.RoleViolation})
	return clientjudge.Violation{Rule: rule, Expected: expected, Observed: observed, Marks: marks}
}

func triggerMarks(triggers []Event) (marks []wire.Mark) {
	for _, e := range triggers {
		marks = append(marks, clientjudge.Trigger(e.ID)...)
	}
	return marks
}

// MustAccept says that what the server sends from now on is valid, and is a matter for the library alone. A client
// that closes the connection then violates the rule.
func (s *Server) MustAccept(rule clientjudge.Rule, expected string) {
	s.MayClose()
	s.mustAccept = &clientjudge.Violation{Rule: rule, Expected: expected}
}

// MustRead is MustAccept for a test of the client's parser, where to stop responding is the violation too.
func (s *Server) MustRead(rule clientjudge.Rule, expected string) {
	s.MustAccept(rule, expected)
	s.mustRead = true
}

// MustTolerate is MustAccept for a variation of traffic that the client has handled in its usual form. An exit of
// the program is then the violation too.
func (s *Server) MustTolerate(rule clientjudge.Rule, expected string) {
	s.MustAccept(rule, expected)
	s.mustSurvive = true
}

// MayClose ends what MustAccept, MustRead or MustTolerate has begun.
func (s *Server) MayClose() { s.mustAccept, s.mustRead, s.mustSurvive = nil, false, false }

// NeedConnection ends the check if the client has none.
func (s *Server) NeedConnection() {
	if s.Connected() {
		return
	}
	closed := s.closed
	exitExplains := s.Exits() && !s.mustSurvive
	if exitExplains || s.mustAccept == nil || closed.Kind != clientjudge.ClientClosed {
		s.GiveUp("the client closed the connection before the check was complete")
	}
	trigger := s.lastSent
	if s.varied.ID != 0 {
		trigger = s.varied
	}
	x := Wrong(s.mustAccept.Rule, s.mustAccept.Expected, "the client closed the connection", closed, trigger)
	x.Absence = true // it may have had another reason
	s.Violate(x)
}

// MustClose ends the check with a violation unless the client closes the connection.
func (s *Server) MustClose(rule clientjudge.Rule, expected string, trigger Event) {
	s.provocation.refusal = true
	s.Watch(s.Timeout)
	open := s.Missing(rule, expected, theClose, s.Timeout, trigger)
	open.Observed = "the connection was still open after " + s.Timeout.String()
	if trigger.Invalid && s.Device() && s.Connected() {
		s.needReader()
	}
	s.Otherwise(open).Expect(s.Connected()).To(gomega.BeFalse())
	if trigger.Invalid && s.Exits() {
		s.Violate(Wrong(survives.And(rule), expected+", and goes on", "the connection ended"+s.programSays(),
			s.Latest(), trigger))
	}
}

// needReader skips the check unless a device responds to a further message. It may have gone to sleep before the
// packet under test arrived.
func (s *Server) needReader() {
	if !s.responds() {
		s.End(record.Skip, "nothing shows that the device read the packet: it did not respond to a further message")
	}
}

// survives is for a program whose exit has closed the connection. The application may have chosen to exit.
var survives = clientjudge.Should(exitsAfterInvalid, "", "")

const exitsAfterInvalid = "exits-after-invalid-packet"

func (s *Server) interrupted() {
	s.attempt.Interrupted = true
	panic(ended{})
}
