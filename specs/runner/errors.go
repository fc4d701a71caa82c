package runner

import (
	"errors"

	"github.com/mqttcheck/mqttcheck/internal/engine/message"
)

// The kinds of error that Run and RunClient return; test for them with [errors.Is].
var (
	// ErrConfig is a wrong configuration, or a file that cannot be used.
	ErrConfig = errors.New("wrong configuration")
	// ErrNoBroker is a broker that cannot be started or reached, does not speak
	// MQTT, or refuses the client.
	ErrNoBroker = errors.New("no broker to judge")
	// ErrNoClient is a client that does not connect, or that exits, hangs or floods the server at once.
	// Further lines of the error have the end of its output.
	ErrNoClient = errors.New("no client to test")
	// ErrNoChecks is a selection without checks, or without a version that the
	// broker offers.
	ErrNoChecks = errors.New("no check to run")
	// ErrReport is a report that could not be written. The result is valid.
	ErrReport = errors.New("cannot write a report")
)

// runError is an error of one of the kinds, with the text of its cause.
type runError struct{ kind, cause error }

func (e runError) Error() string   { return message.Of(e.cause) }
func (e runError) Unwrap() []error { return []error{e.kind, e.cause} }
