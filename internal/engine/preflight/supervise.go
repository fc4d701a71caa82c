package preflight

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Supervised returns the command for proc.Start that drives the broker of a target by its
// hooks, or nil without a start command. The broker is ready when each of its nodes answers
// a CONNECT. abort and say are as in proc.Command, and may be nil.
func Supervised(h proc.Hooks, t probe.Target, abort <-chan struct{}, say func(line string)) *proc.Command {
	if h.Start == "" {
		return nil
	}
	c := h.Command()
	c.Abort = abort
	if say != nil {
		c.Say = func(line string) { say(Redact(t, line)) }
	}
	for _, node := range eachNode(t) {
		c.Listeners = append(c.Listeners, proc.Listener{
			Name:  target.Mask(node.URL),
			State: func(ctx context.Context) (proc.State, string) { return stateOf(ctx, node) },
		})
	}
	return &c
}

// Supervisor returns the supervisor for the broker of a target. The process may be nil. The caller sets Control.
func Supervisor(t probe.Target, process supervisor.Process) *supervisor.Broker {
	redact := func(text string) string { return Redact(t, text) }
	return &supervisor.Broker{Process: process, Redact: redact, Secrets: t.Privacy().Secrets}
}

// eachNode returns a target for each node of a cluster, or the one of a single broker.
func eachNode(t probe.Target) []probe.Target {
	list := []probe.Target{t}
	for _, url := range t.Nodes[min(1, len(t.Nodes)):] {
		t.URL = url
		list = append(list, t)
	}
	return list
}

// stateOf tells whether a server answers at the target's URL. A refusal that waiting will
// not change counts as an answer: the preflight explains it.
func stateOf(ctx context.Context, t probe.Target) (proc.State, string) {
	var r reply
	for _, v := range protocol.All {
		switch r = greet(ctx, t, v.Wire); r.shape {
		case unreachable:
			return dialState(r.err), r.seen
		case silent, closed, unavailable: // it may be the version that it does not take
		default:
			return proc.Answers, r.seen
		}
	}
	return proc.Accepts, r.seen
}

// dialState tells what a failed dial or handshake says about the listener.
func dialState(err error) proc.State {
	var op *net.OpError
	var handshake *wire.HandshakeError
	var late net.Error
	switch {
	case sockerr.Refused(err), errors.Is(err, fs.ErrNotExist):
		return proc.Closed
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), sockerr.Reset(err):
		return proc.Accepts
	case errors.As(err, &op) && op.Op == "dial", errors.Is(err, context.Canceled), errors.As(err, &late) && late.Timeout():
		return proc.Unreachable
	case errors.As(err, &handshake) && (handshake.Status == 0 || handshake.Status >= http.StatusInternalServerError):
		return proc.Accepts // a proxy without its server
	}
	return proc.Answers
}

// ChoosePort replaces {port} in an address and its hooks with a free port. It changes nothing unless
// the address has {port}.
func ChoosePort(url, start, stop, kill *string) error {
	if !target.HasAnyPort(*url) {
		return nil
	}
	if target.WithPort(*start, 0) == *start {
		return errors.New("{port} in the address needs a --start command with {port}, such as 'mosquitto -p {port}'")
	}
	port, err := proc.FreePort()
	if err != nil {
		return err
	}
	for _, text := range []*string{url, start, stop, kill} {
		*text = target.WithPort(*text, port)
	}
	return nil
}
