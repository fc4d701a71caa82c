package wire

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha1"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
)

// Subprotocol is the name of MQTT among the subprotocols of WebSocket.
const Subprotocol = "mqtt"

// maxHandshake bounds the bytes that are read of the answer to a handshake.
const maxHandshake = 64 << 10

// HandshakeError is an answer to the handshake of a WebSocket that is not 101
// Switching Protocols, or not one by RFC 6455, or the end of the connection.
type HandshakeError struct {
	Status int    // of HTTP; 0 for the end
	Text   string // what is wrong
}

func (e *HandshakeError) Error() string { return e.Text }

// upgrade makes a WebSocket of a connection, which it closes on an error.
func upgrade(ctx context.Context, nc net.Conn, a Address, u *url.URL) (net.Conn, error) {
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Unix(1, 0)) })
	s, err := shakeHands(nc, a, u)
	if !stop() && err == nil {
		err = ctx.Err()
	}
	if err != nil {
		_ = nc.Close()
		if ctx.Err() != nil {
			err = ctx.Err()
		}
		return nil, err
	}
	return s, nil
}

func shakeHands(nc net.Conn, a Address, u *url.URL) (*webSocket, error) {
	key := base64.StdEncoding.EncodeToString([]byte(rand.Text()[:16]))
	request := handshake(u, key, a)
	if _, err := nc.Write(request); err != nil {
		return nil, err
	}
	bounded := &io.LimitedReader{R: nc, N: maxHandshake}
	in := bufio.NewReaderSize(bounded, 16<<10)
	answer, err := http.ReadResponse(in, &http.Request{Method: http.MethodGet})
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF), sockerr.Reset(err):
		return nil, &HandshakeError{Text: "it closes the connection during the WebSocket handshake"}
	case err != nil:
		return nil, fmt.Errorf("the WebSocket handshake: %w", err)
	}
	defer answer.Body.Close()
	if err := judgeHandshake(answer, key, offeredExtensions(a)); err != nil {
		return nil, err
	}
	bounded.N = math.MaxInt64
	return &webSocket{
		Conn: nc, in: in, patient: writeTimeout,
		subprotocol: strings.Join(answer.Header.Values("Sec-WebSocket-Protocol"), ", "),
	}, nil
}

// handshake returns the request.
func handshake(u *url.URL, key string, a Address) []byte {
	subprotocols := a.Subprotocols
	if subprotocols == nil {
		subprotocols = []string{Subprotocol}
	}
	var b bytes.Buffer
	fmt.Fprintf(&b, "GET %s HTTP/1.1\r\n", u.RequestURI())
	if !slices.ContainsFunc(a.Headers, func(h string) bool { return strings.HasPrefix(strings.ToLower(h), "host:") }) {
		fmt.Fprintf(&b, "Host: %s\r\n", hostHeader(u))
	}
	for _, header := range a.Headers {
		b.WriteString(header + "\r\n")
	}
	b.WriteString("Upgrade: websocket\r\nConnection: Upgrade\r\n")
	fmt.Fprintf(&b, "Sec-WebSocket-Key: %s\r\nSec-WebSocket-Version: 13\r\n", key)
	if len(subprotocols) > 0 {
		fmt.Fprintf(&b, "Sec-WebSocket-Protocol: %s\r\n", strings.Join(subprotocols, ", "))
	}
	b.WriteString("\r\n")
	return b.Bytes()
}

// hostHeader leaves out the default port (RFC 6455, 4.1), as a presigned URL does in what it signs.
func hostHeader(u *url.URL) string {
	if u.Scheme == "wss" {
		return strings.TrimSuffix(u.Host, ":443")
	}
	return strings.TrimSuffix(u.Host, ":80")
}

// judgeHandshake tells whether the answer makes the connection a WebSocket. The
// subprotocol is left to whoever wants to judge it.
func judgeHandshake(answer *http.Response, key string, offered []string) error {
	refused := func(format string, args ...any) error {
		return &HandshakeError{Status: answer.StatusCode, Text: fmt.Sprintf(format, args...)}
	}
	accept := sha1.Sum([]byte(key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"))
	switch {
	case answer.StatusCode != http.StatusSwitchingProtocols:
		return refused("it answers the WebSocket handshake with HTTP status %d %s", answer.StatusCode, http.StatusText(answer.StatusCode))
	case !strings.EqualFold(answer.Header.Get("Upgrade"), "websocket"):
		return refused("its answer to the WebSocket handshake lacks the header Upgrade: websocket")
	case !slices.Contains(headerTokens(answer.Header.Values("Connection")...), "upgrade"):
		return refused("its answer to the WebSocket handshake lacks the header Connection: Upgrade")
	case answer.Header.Get("Sec-WebSocket-Accept") != base64.StdEncoding.EncodeToString(accept[:]):
		return refused("its answer to the WebSocket handshake has the wrong Sec-WebSocket-Accept")
	}
	for _, name := range headerTokens(answer.Header.Values(extensionsHeader)...) {
		if !slices.Contains(offered, name) {
			return refused("its answer to the WebSocket handshake has the extension %q, which was not offered", name)
		}
	}
	return nil
}

const extensionsHeader = "Sec-WebSocket-Extensions"

// offeredExtensions returns the extensions in the user's own headers. mqttcheck itself offers none.
func offeredExtensions(a Address) (names []string) {
	for _, header := range a.Headers {
		if name, value, _ := strings.Cut(header, ":"); strings.EqualFold(name, extensionsHeader) {
			names = append(names, headerTokens(value)...)
		}
	}
	return names
}

// headerTokens returns the items of comma-separated header values, in lower case and without parameters.
func headerTokens(values ...string) (tokens []string) {
	for item := range strings.SplitSeq(strings.Join(values, ","), ",") {
		token, _, _ := strings.Cut(item, ";")
		if token = strings.TrimSpace(token); token != "" {
			tokens = append(tokens, strings.ToLower(token))
		}
	}
	return tokens
}
