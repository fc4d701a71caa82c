package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"

	"github.com/coder/websocket"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

const (
	// dialTimeout limits the handshakes of TCP, TLS and WebSocket together.
	dialTimeout = 10 * time.Second
	// closeTimeout limits the last writes and the closing handshake of a connection.
	closeTimeout = 200 * time.Millisecond
)

var usualPorts = map[string]string{"mqtt": "1883", "mqtts": "8883", "ws": "80", "wss": "443"}

// A dialer opens links to one server.
type dialer struct {
	network   network.Network
	address   string
	tls       *tls.Config // nil without TLS
	webSocket string      // the URL of the handshake, "" without WebSocket
}

func newDialer(c Config) (*dialer, error) {
	u, err := url.Parse(c.URL)
	if err != nil {
		return nil, err
	}
	port, known := usualPorts[u.Scheme]
	if !known || u.Hostname() == "" {
		return nil, fmt.Errorf("address %q is not SCHEME://HOST[:PORT] with the scheme mqtt, mqtts, ws or wss", c.URL)
	}
	if u.Port() != "" {
		port = u.Port()
	}
	d := &dialer{network: network.Of(&c.onNetwork), address: net.JoinHostPort(u.Hostname(), port)}
	if u.Scheme == "mqtts" || u.Scheme == "wss" {
		d.tls = &tls.Config{ServerName: u.Hostname()}
		if d.tls.RootCAs, err = readAuthorities(c.CAFile); err != nil {
			return nil, err
		}
	}
	if u.Scheme == "ws" || u.Scheme == "wss" {
		u.Scheme = "ws" // the handshake runs on a stream that is already encrypted
		d.webSocket = u.String()
	}
	return d, nil
}

// readAuthorities returns nil, which stands for the authorities of the system, if no file is named.
func readAuthorities(file string) (*x509.CertPool, error) {
	if file == "" {
		return nil, nil
	}
	pem, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(pem) {
		return nil, fmt.Errorf("%s holds no certificate", file)
	}
	return pool, nil
}

func (d *dialer) dial(ctx context.Context, f *faults) (*link, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	tcp, err := d.network.Dial(ctx, d.address)
	if err != nil {
		return nil, err
	}
	l := &link{tcp: tcp, stream: tcp, faults: f}
	if d.tls != nil {
		secure := tls.Client(tcp, d.tls)
		l.stream, err = secure, secure.HandshakeContext(ctx)
	}
	if err == nil && d.webSocket != "" {
		err = l.upgrade(ctx, d.webSocket)
	}
	if err != nil {
		_ = tcp.Close()
		return nil, err
	}
	return l, nil
}

// A link carries the bytes of one Network Connection. One goroutine may read while another writes.
type link struct {
	tcp       net.Conn
	stream    net.Conn        // tcp, or TLS on top of it
	webSocket *websocket.Conn // nil without WebSocket
	faults    *faults
	scratch   [32 << 10]byte
}

// upgrade performs the opening handshake of WebSocket.
func (l *link) upgrade(ctx context.Context, address string) (err error) {
	transport := &http.Transport{
		DialContext: func(context.Context, string, string) (net.Conn, error) { return l.stream, nil },
	}
	defer transport.CloseIdleConnections()
	options := &websocket.DialOptions{
		HTTPClient:   &http.Client{Transport: transport},
		Subprotocols: []string{"mqtt"}, // [v5/MQTT-6.0.0-3] [v311/MQTT-6.0.0-3]
	}
	if l.faults.offersNoSubprotocol {
		options.Subprotocols = nil
	}
	if l.webSocket, _, err = websocket.Dial(ctx, address, options); err == nil {
		l.webSocket.SetReadLimit(-1)
	}
	return err
}

var errTextFrame = errors.New("a WebSocket data frame is not binary")

// read returns the next bytes: those of one read of the stream, or of one WebSocket message.
func (l *link) read() ([]byte, error) {
	if l.webSocket == nil {
		n, err := l.stream.Read(l.scratch[:])
		if n > 0 {
			return bytes.Clone(l.scratch[:n]), nil // the next read repeats the error
		}
		return nil, err
	}
	kind, data, err := l.webSocket.Read(context.Background())
	if err == nil && kind != websocket.MessageBinary && !l.faults.acceptsTextFrames {
		return nil, errTextFrame // [v5/MQTT-6.0.0-1] [v311/MQTT-6.0.0-1]
	}
	return data, err
}

// write ignores errors. The reader reports the end of the link, after the bytes that arrived first.
func (l *link) write(b []byte) {
	if l.webSocket == nil {
		_, _ = l.stream.Write(b)
		return
	}
	kind := websocket.MessageBinary // [v5/MQTT-6.0.0-1] [v311/MQTT-6.0.0-1]
	if l.faults.sendsTextFrames {
		kind = websocket.MessageText
	}
	_ = l.webSocket.Write(context.Background(), kind, b)
}

// hurry makes every read and write end soon, even if the server does not take part.
func (l *link) hurry() { _ = l.tcp.SetDeadline(time.Now().Add(closeTimeout)) }

func (l *link) close() {
	abort := time.AfterFunc(closeTimeout, func() { _ = l.tcp.Close() })
	defer abort.Stop()
	if l.webSocket != nil {
		_ = l.webSocket.Close(websocket.StatusNormalClosure, "")
	}
	_ = l.stream.Close()
}
