package runner

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/testserver"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/listener"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// ClientConfig describes the run of a client. Either Start or Listen is required. A field that has a flag of
// `mqttcheck client` means what the flag does, and errors name it by the flag.
type ClientConfig struct {
	// Start is a shell command that runs an echo client. It is started for each check, with values in place of
	// {url}, {host}, {port}, {version}, {keepalive} and {cafile}.
	Start string
	// StartTimeout bounds the wait for a started program to connect (default: 20 s).
	StartTimeout time.Duration
	// Listen is where a device or an unmodified program connects: PORT on loopback, or HOST:PORT.
	Listen string
	// Transport is "tcp", "tls", "ws" or "wss" (default: "tcp").
	Transport string
	// Cert and Key are the server's certificate and private key, as PEM. Listen needs them for TLS. For Start the
	// run makes its own.
	Cert, Key []byte
	// Name is the client's name in the reports.
	Name string

	// The following fields mean what they do in [Config].
	Versions, Select, Skip []string
	Depth                  probe.Depth
	Strict                 bool
	Baseline               string
	MaxTime                time.Duration // default: 10 minutes
	Procs                  int
	Timeout                time.Duration
	Reports                Reports // without Reproducers
	Progress               io.Writer
	Quiet                  bool
	Abort                  <-chan struct{}
	Origin                 Origin

	//lint:ignore U1000 package network reads it through the promoted method
	onNetwork
	//lint:ignore U1000 package testserver reads it through the promoted method
	inProcess
}

// inProcess is for tests that run the client in their own process. Embedded, it exports nothing.
type inProcess = testserver.Setting

const defaultStartTimeout = 20 * time.Second

// clientPlan is a ClientConfig that has been validated. Its plan has the settings that the run of a broker has too.
type clientPlan struct {
	plan
	client testserver.Target
}

func newClientPlan(c ClientConfig) (clientPlan, error) {
	p := clientPlan{plan: plan{Config: Config{
		Name: c.Name, Versions: c.Versions, Select: c.Select, Skip: c.Skip, Strict: c.Strict,
		Depth: cmp.Or(c.Depth, probe.DepthDefault), Baseline: c.Baseline, MaxTime: c.MaxTime, Procs: c.Procs, Timeout: cmp.Or(c.Timeout, probe.DefaultTimeout),
		Reports: c.Reports, Origin: c.Origin,
	}}}
	p.selection.OfClient = true
	network.Set(&p.target, network.Of(&c))
	p.client = testserver.Target{
		Command: c.Start, Transport: listener.Transport(strings.ToLower(cmp.Or(c.Transport, string(listener.TCP)))),
		Certificate: listener.Certificate{Chain: c.Cert, Key: c.Key},
		Timeout:     p.Timeout, StartTimeout: cmp.Or(c.StartTimeout, defaultStartTimeout),
	}
	if err := cmp.Or(p.checkNumbers(), p.readSelection(), c.check(p.client.Transport), p.checkOutputs()); err != nil {
		return clientPlan{}, err
	}
	for _, version := range p.selection.Versions {
		p.client.Versions = append(p.client.Versions, protocol.Of(version).Wire)
	}
	var err error
	if c.Listen != "" {
		p.client.Listen, err = listenAddress(network.Of(&c), c.Listen)
	}
	return p, err
}

func (c ClientConfig) check(transport listener.Transport) error {
	hasCertificate := len(c.Cert)+len(c.Key) > 0
	switch {
	case c.Start != "" && c.Listen != "":
		return errors.New("--start runs a program and --listen waits for one: give only one of them")
	case c.Start == "" && c.Listen == "":
		return errors.New("there is no client to test: give --start with its command, or --listen with a port")
	case c.Start != "" && !strings.Contains(c.Start, "{url}") && !strings.Contains(c.Start, "{port}"):
		return errors.New("--start does not tell the program where to connect: put {url}, or {host} and {port}, into the command")
	case !slices.Contains(listener.Transports, transport):
		return fmt.Errorf("--transport %q: write tcp, tls, ws or wss", c.Transport)
	case strings.Contains(c.Start, "{cafile}") && !transport.Secure():
		return errors.New("--start has {cafile}, which is for TLS: add --transport tls or wss")
	case c.StartTimeout < 0:
		return fmt.Errorf("--start-timeout %s: write a time above 0, such as 1m", c.StartTimeout)
	case c.Reports.Reproducers != "":
		return errors.New("the run of a client writes no reproducers: leave Reports.Reproducers empty")
	case hasCertificate && !transport.Secure():
		return errors.New("--cert and --key are for TLS: add --transport tls or wss")
	case hasCertificate:
		if _, err := tls.X509KeyPair(c.Cert, c.Key); err != nil {
			return fmt.Errorf("--cert and --key must be a certificate and its unencrypted key, as PEM (%w)", err)
		}
	case transport.Secure() && c.Listen != "":
		return errors.New("--listen with TLS needs a certificate that the client trusts: give --cert and --key")
	}
	return nil
}

// listenAddress completes the address of --listen, and tries it.
func listenAddress(n network.Network, text string) (string, error) {
	host, port, err := net.SplitHostPort(text)
	if err != nil {
		host, port = "", text
	}
	if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 {
		return "", fmt.Errorf("--listen %q: write PORT for loopback, or HOST:PORT such as 0.0.0.0:1883; --transport chooses the scheme", text)
	}
	address := net.JoinHostPort(cmp.Or(host, "127.0.0.1"), port)
	l, err := n.Listen(address)
	if err != nil {
		return "", fmt.Errorf("--listen: %w; choose another port, or an address of this machine", err)
	}
	return address, l.Close()
}

// certify gives a started program a server that it can trust. The function that it returns removes the file.
func (p *clientPlan) certify() (remove func(), err error) {
	t := &p.client
	if !t.Transport.Secure() || t.Listen != "" {
		return func() {}, nil
	}
	authority := t.Certificate.Chain
	if len(authority) == 0 {
		if t.Certificate, authority, err = listener.NewCertificate(); err != nil {
			return nil, err
		}
	}
	if t.CAFile, remove, err = listener.WriteAuthority(authority); err != nil {
		return nil, fmt.Errorf("cannot write the certificate for {cafile} (%w): set TMPDIR to a writable folder", err)
	}
	return remove, nil
}
