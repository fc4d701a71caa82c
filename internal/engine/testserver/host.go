// Package testserver is the scripted server of the client checks. A Server plays one check: it starts the
// program under test or waits for a device, answers as a broker would unless the check says otherwise, and
// records the history that package clientjudge reads.
package testserver

import (
	"cmp"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Target is all that a check knows of the client and of how to reach it.
type Target struct {
	// Command starts the program for each check. Without it the server waits at the address Listen.
	Command, Listen string
	Transport       listener.Transport
	Certificate     listener.Certificate
	CAFile          string // has the authority of the certificate

	Timeout      time.Duration // for a packet that must come
	StartTimeout time.Duration // for a started program to connect
	// Versions are those of the run.
	Versions []wire.Version
	// Profile is that of the check's version. It is empty in the check that measures it.
	Profile Profile
}

// RegisterChecks adds the checks of a version to the current Ginkgo suite. Package specs/client sets it, and so
// exports nothing.
var RegisterChecks func(host *Host, t Target, version string)

// FirstCheck is the id, without its version, of the check that calls Server.Measure.
const FirstCheck = "3.1/first-connection"

// Launch is what the program under test is told.
type Launch struct {
	URL, Address, CAFile string
	Version              wire.Version
	KeepAlive            uint16
}

// Fill returns a command with the values in place of the words in braces.
func (l Launch) Fill(command string) string {
	host, port, _ := net.SplitHostPort(l.Address)
	version := "3.1.1"
	if l.Version == wire.V5 {
		version = "5"
	}
	return strings.NewReplacer(
		"{url}", l.URL, "{host}", host, "{port}", port, "{version}", version,
		"{keepalive}", strconv.Itoa(int(l.KeepAlive)), "{cafile}", l.CAFile,
	).Replace(command)
}

// Program is a running program under test. proc.App describes the methods.
type Program interface {
	Exited() <-chan struct{}
	Status() string
	ExitCode() int
	Crashed() bool
	Output() string
	Stop()
}

// Starter runs a program under test in place of the command. Tests in virtual time need that.
type Starter func(Launch) Program

// Setting holds a Starter in a public struct that embeds it, without exporting anything.
type Setting struct{ start Starter }

func (s *Setting) starter() *Starter { return &s.start }

// StarterIn returns the Starter of a struct that embeds a Setting.
func StarterIn(holder interface{ starter() *Starter }) *Starter { return holder.starter() }

// Host is what outlasts a check. Its checks run one after the other.
type Host struct {
	Network network.Network
	Start   Starter // or nil
	// Awaiting is told what a check waits for, if that depends on the user of a device.
	Awaiting func(what string)
	// Started is told the process group of each program, and 0 when the program has ended.
	Started func(group int)
	// Measured is the result of the latest Server.Measure.
	Measured Profile

	// A device keeps its address and its Session from one check to the next.
	listener *listener.Listener
	device   peerState
}

// peerState is what the server knows of its client between connections.
type peerState struct {
	clientID      string
	expiry        time.Duration // how long its Session outlasts a connection
	left          time.Time     // when its latest connection ended
	subscriptions []wire.Subscription
	former        []wire.Subscription // those of its previous Session
	lastID        uint16              // the highest Packet Identifier of the server
	payloads      map[string]bool     // of the server's messages in earlier checks, which a device may still echo
	secrets       []string            // its credentials
	accepted      int64               // the listener's count at the latest CONNECT
	obstacle      string              // why a connection since then was not taken
	waiting       *arrival            // a connection that is left to the next check
	opening       *listener.Conn      // a connection whose first packet is not complete
}

func (p *peerState) rememberPayloads(events []Event) {
	if p.payloads == nil {
		p.payloads = map[string]bool{}
	}
	for _, e := range events {
		if e.Kind == clientjudge.FromServer && e.Type() == wire.PUBLISH {
			p.payloads[Message(e).Payload] = true
		}
	}
}

// Close ends the listening.
func (h *Host) Close() {
	h.device.setOpening(nil)
	if h.device.waiting != nil {
		h.device.waiting.conn.Close()
	}
	if h.listener != nil {
		h.listener.Close()
	}
}

// listen returns the listener and the state of the client for a check.
func (h *Host) listen(t Target) (l *listener.Listener, peer *peerState, err error) {
	open := func() (*listener.Listener, error) {
		return listener.Listen(cmp.Or(h.Network, network.System), cmp.Or(t.Listen, "127.0.0.1:0"), t.Transport,
			t.Certificate)
	}
	if t.Listen == "" {
		l, err = open()
		return l, &peerState{}, err
	}
	if h.listener == nil {
		h.listener, err = open()
	}
	return h.listener, &h.device, err
}

// start starts the program. The variables make most TLS libraries trust the server without a line of code.
func (h *Host) start(command string, l Launch) (Program, error) {
	if h.Start != nil {
		return h.Start(l), nil
	}
	var env []string
	if l.CAFile != "" {
		env = []string{"SSL_CERT_FILE=" + l.CAFile, "NODE_EXTRA_CA_CERTS=" + l.CAFile}
	}
	app, err := proc.StartApp(l.Fill(command), env)
	if err != nil {
		return nil, err
	}
	h.Started(app.Group())
	return app, nil
}
