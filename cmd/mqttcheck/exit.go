package main

import (
	"errors"
	"fmt"
)

// The exit codes of mqttcheck. They are part of its interface and are never
// renumbered.
const (
	exitOK          = 0   // nothing that a broker must do is broken
	exitFail        = 1   // a statement failed
	exitUsage       = 2   // wrong usage, configuration, file or output path
	exitBroker      = 3   // unreachable, no MQTT broker, refused, or died
	exitUnsure      = 4   // an error of ours, or inconclusive checks and no failure
	exitNothing     = 5   // nothing was tested
	exitInterrupted = 130 // Ctrl-C or SIGTERM
)

// exitHelp explains the codes at the end of the help.
const exitHelp = "Exit codes:\n  0    no statement failed\n  1    a statement failed or, with --baseline, there is a regression\n  2    wrong usage, configuration, file or output path\n  3    the broker cannot be reached, is not an MQTT broker, refuses the credentials, delivers\n       no message, or died\n  4    none failed, but there is an error, an inconclusive check or an early end\n  5    nothing was tested: no check matches, all are skipped, or no requested version is offered\n  130  interrupted; the results so far are reported"

// exitError is an error that decides the exit code. A nil err means that
// everything there is to say has been said.
type exitError struct {
	code int
	err  error
}

func (e *exitError) Error() string {
	if e.err == nil {
		return fmt.Sprintf("exit %d", e.code)
	}
	return e.err.Error()
}

func (e *exitError) Unwrap() error { return e.err }

// exitf returns an exitError with a message.
func exitf(code int, format string, args ...any) error {
	return &exitError{code, fmt.Errorf(format, args...)}
}

// exitWith returns an exitError without a message, and nil for success.
func exitWith(code int) error {
	if code == exitOK {
		return nil
	}
	return &exitError{code: code}
}

// exitCode returns the code for what a command returned. What carries no code
// is about the command line, or a file that it names.
func exitCode(err error) (code int, message string) {
	if err == nil {
		return exitOK, ""
	}
	if e := (*exitError)(nil); errors.As(err, &e) {
		if e.err == nil {
			return e.code, ""
		}
		return e.code, err.Error()
	}
	return exitUsage, err.Error()
}
