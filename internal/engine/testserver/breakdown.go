package testserver

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/stack"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// provocation is what the server has done on the latest connection that may make an application give up.
type provocation struct {
	invalid bool // it has sent an invalid packet
	refusal bool // it has reported an error, or disagrees with the client about the Session
	outage  bool // it has closed the connection, or withheld answers
}

// Exits tells whether the program has exited. A connection closes a moment before that is known.
func (s *Server) Exits() bool {
	s.awaitExit(s.Timeout / 2)
	if !s.exited() && s.ctx.Err() != nil {
		s.interrupted()
	}
	return s.exited()
}

// exited tells whether the history has the program's exit.
func (s *Server) exited() bool { return s.exitNote.ID != 0 }

// awaitExit adds the program's exit to the history, if it happens in time.
func (s *Server) awaitExit(wait time.Duration) {
	if s.program == nil || s.exited() {
		return
	}
	select {
	case <-s.program.Exited():
	case <-time.After(wait):
	case <-s.ctx.Done():
	}
	select {
	case <-s.program.Exited():
		s.exitNote = s.Note("the program exited (%s)", s.program.Status())
	default:
	}
}

// recordExit adds the program's exit to the attempt, whether or not the check has noticed it. The program gets
// a moment to read the last packet of the check.
func (s *Server) recordExit() {
	wait := s.pause()
	if s.Latest().Kind == clientjudge.ClientClosed {
		wait = s.Timeout / 2
	}
	s.awaitExit(time.Until(s.began.Add(s.Latest().At + wait)))
	if !s.exited() {
		return
	}
	kind := record.ClientExited
	if s.program.Crashed() {
		kind = record.ClientCrashed
	}
	exit := &record.Exit{Breakdown: s.breakdown(kind, s.exitNote, s.lastSent), Status: s.program.Status()}
	exit.Excuse = s.exitExcuse()
	if s.exitIsFailure() {
		exit.Verdict = record.Fail
	}
	s.attempt.Exit = exit
}

// mayGiveUp tells whether the server has given the application a reason to exit.
func (s *Server) mayGiveUp() bool {
	p := s.provocation
	return p.invalid || p.refusal || p.outage && !s.Profile.Reconnects
}

// exitIsFailure tells whether valid traffic has ended the program against its will.
func (s *Server) exitIsFailure() bool {
	if s.program.Crashed() {
		return !s.provocation.invalid
	}
	return s.program.ExitCode() != 0 && s.conns > 0 && !s.mayGiveUp()
}

// exitExcuse returns the reason why the program's exit needs no finding of its own, if there is one.
func (s *Server) exitExcuse() record.Excuse {
	reportsExit := func(o record.Outcome) bool { return o.Cause == exitsAfterInvalid }
	isEchoClient := s.Profile.Echoes && s.Profile.Reconnects
	hasStackTrace := len(stack.LastWords(s.program.Output(), true)) > 0
	switch {
	case s.conns == 0 && !s.Profile.Connected:
		return record.Excuse{Rule: record.NeverConnected, Why: "the program did not connect, so this version was not tested"}
	case slices.ContainsFunc(s.attempt.Outcomes, reportsExit):
		return record.Excuse{Rule: record.SameBehaviour, Why: "the finding " + exitsAfterInvalid + " reports this exit"}
	case s.program.Crashed() || hasStackTrace:
	case s.program.ExitCode() == 0 && !isEchoClient:
		return record.Excuse{Rule: record.CleanExit, Why: "a program that is not an echo client may exit when it is done"}
	case s.mayGiveUp():
		return record.Excuse{Rule: record.ExitAfterError, Why: "an application may exit after an error of the server"}
	}
	return record.Excuse{}
}

// breakdown describes a breakdown that a note in the history shows.
func (s *Server) breakdown(kind record.BreakdownKind, note, trigger Event) record.Breakdown {
	b := record.Breakdown{Kind: kind, Verdict: record.Warn, Observed: note.Text, Output: strings.Join(s.output(), "\n")}
	b.Marks = append(clientjudge.Trigger(trigger.ID), wire.Mark{Event: note.ID, Role: wire.RoleViolation})
	return b
}

// hung ends the check of a client that has stopped responding after a packet of the server.
func (s *Server) hung(trigger Event, format string, args ...any) {
	reason := fmt.Sprintf(format, args...)
	b := s.breakdown(record.ClientHung, s.Note("the client does not respond"), trigger)
	b.Observed = reason
	s.attempt.Breakdown = &b
	s.GiveUp("%s", reason)
}

// needResponse ends the check unless the client responds to a further message. missing is what the client has not
// sent after the trigger.
func (s *Server) needResponse(trigger Event, missing string) {
	if s.responds() {
		return
	}
	if !s.Connected() {
		s.Exits()
		s.GiveUp("the client sent no %s, and closed the connection after a further message", missing)
	}
	s.hung(trigger, "the client has stopped responding, or hangs: it sent no %s, and no answer to further messages", missing)
}

// flooded ends the check of a client that sends too much.
func (s *Server) flooded(how string) {
	s.drop(clientjudge.ServerClosed, "the server closes the connection, since the client floods it")
	b := s.breakdown(record.ClientFlooded, s.Latest(), Event{})
	b.Observed = "the client floods the server: " + how
	s.attempt.Breakdown = &b
	s.GiveUp("%s", b.Observed)
}

// marks returns all marks of the attempt, except those of an excused exit.
func (s *Server) marks() (marks []wire.Mark) {
	for _, o := range slices.Concat(s.attempt.Outcomes, s.attempt.Validation.Judged) {
		marks = append(marks, o.Marks...)
	}
	if b := s.attempt.Breakdown; b != nil {
		marks = append(marks, b.Marks...)
	}
	if exit := s.attempt.Exit; exit != nil && !exit.Excuse.Given() {
		marks = append(marks, exit.Marks...)
	}
	return marks
}
