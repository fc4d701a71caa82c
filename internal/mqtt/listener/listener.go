// Package listener accepts the connections of MQTT clients over TCP, TLS and WebSocket, and cuts what they
// send into packets. A client is not trusted: no length is believed before its bytes are there.
package listener

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"sync/atomic"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

// Transport is how packets travel.
type Transport string

// The transports.
const (
	TCP Transport = "tcp"
	TLS Transport = "tls"
	WS  Transport = "ws"
	WSS Transport = "wss"
)

// Transports are all of them.
var Transports = []Transport{TCP, TLS, WS, WSS}

// Secure tells whether the transport has TLS.
func (t Transport) Secure() bool { return t == TLS || t == WSS }

// WebSocket tells whether the transport has WebSocket frames.
func (t Transport) WebSocket() bool { return t == WS || t == WSS }

// URL returns the address of a listener at a host, with or without a port.
func (t Transport) URL(host string) string {
	switch t {
	case TCP:
		return "mqtt://" + host
	case TLS:
		return "mqtts://" + host
	}
	return string(t) + "://" + host + "/mqtt"
}

// Limits against peers that connect and then stall.
const (
	maxHandshakes    = 32
	handshakeTimeout = 30 * time.Second
	maxHandshake     = 64 << 10 // bytes of a WebSocket handshake
)

// Listener hands out the connections on which a client has begun to send.
type Listener struct {
	socket    net.Listener
	transport Transport
	tls       *tls.Config
	conns     chan *Conn
	problem   atomic.Pointer[string]
	accepted  atomic.Int64
	close     context.CancelFunc
}

// Listen listens at an address. Only a transport with TLS needs the certificate.
func Listen(n network.Network, address string, t Transport, c Certificate) (*Listener, error) {
	l := &Listener{transport: t, conns: make(chan *Conn)}
	if t.Secure() {
		pair, err := tls.X509KeyPair(c.Chain, c.Key)
		if err != nil {
			return nil, err
		}
		l.tls = &tls.Config{Certificates: []tls.Certificate{pair}}
	}
	var err error
	if l.socket, err = n.Listen(address); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(context.Background())
	l.close = cancel
	go l.accept(ctx)
	return l, nil
}

// Address returns the host and the port.
func (l *Listener) Address() string { return l.socket.Addr().String() }

// Conns delivers the connections. Whoever takes one has to close it.
func (l *Listener) Conns() <-chan *Conn { return l.conns }

// Problem says why the latest connection that was not delivered has failed, or is "".
func (l *Listener) Problem() string {
	if p := l.problem.Load(); p != nil {
		return *p
	}
	return ""
}

// Accepted returns the number of TCP connections so far.
func (l *Listener) Accepted() int64 { return l.accepted.Load() }

// Close closes the listener and the connections that nobody has taken.
func (l *Listener) Close() {
	l.close()
	_ = l.socket.Close() // nothing is written to it
}

func (l *Listener) accept(ctx context.Context) {
	slots := make(chan struct{}, maxHandshakes)
	for {
		select {
		case slots <- struct{}{}:
		case <-ctx.Done():
			return
		}
		nc, err := l.socket.Accept()
		if err != nil {
			return
		}
		l.accepted.Add(1)
		go func() {
			defer func() { <-slots }()
			l.offer(ctx, nc)
		}()
	}
}

func (l *Listener) offer(ctx context.Context, nc net.Conn) {
	stop := context.AfterFunc(ctx, func() { _ = nc.Close() })
	defer stop()
	c, err := l.handshake(nc)
	if err != nil {
		problem := err.Error()
		l.problem.Store(&problem)
		_ = nc.Close()
		return
	}
	l.problem.Store(nil)
	select {
	case l.conns <- c:
	case <-ctx.Done():
		c.Close()
	}
}

// httpRequest matches the first line of an HTTP request, whose method would otherwise be read as a fixed header.
var httpRequest = regexp.MustCompile(`^[A-Z]{3,7} \S+ HTTP/`)

// handshake opens the layers below MQTT, and waits for the first bytes.
func (l *Listener) handshake(nc net.Conn) (*Conn, error) {
	if err := nc.SetDeadline(time.Now().Add(handshakeTimeout)); err != nil {
		return nil, err
	}
	if l.tls != nil {
		secure := tls.Server(nc, l.tls)
		if err := secure.Handshake(); err != nil {
			return nil, fmt.Errorf("its TLS handshake failed (%w); it has to use TLS and trust the server's certificate", err)
		}
		nc = secure
	}
	in := bufio.NewReader(nc)
	first, _ := in.Peek(2)
	arrived, _ := in.Peek(in.Buffered())
	switch {
	case len(first) == 0:
		return nil, errors.New("it opened a connection and sent nothing")
	case bytes.HasPrefix(first, []byte{0x16, 0x03}):
		return nil, errors.New("it began a TLS handshake; give --transport tls or wss")
	case string(first) == "GE" && !l.transport.WebSocket():
		return nil, errors.New("it sent an HTTP request; give --transport ws or wss")
	case string(first) != "GE" && httpRequest.Match(arrived):
		return nil, errors.New("it sent an HTTP request that is no WebSocket handshake")
	case string(first) != "GE" && l.transport.WebSocket():
		return nil, errors.New("it sent no WebSocket handshake; give --transport tcp or tls")
	}
	c := newConn(nc)
	var stream io.Reader = in
	if l.transport.WebSocket() {
		var err error
		if stream, err = c.upgrade(in); err != nil {
			return nil, fmt.Errorf("its WebSocket handshake failed (%w)", err)
		}
	}
	if err := nc.SetDeadline(time.Time{}); err != nil {
		return nil, err
	}
	go c.read(bufio.NewReader(stream))
	return c, nil
}
