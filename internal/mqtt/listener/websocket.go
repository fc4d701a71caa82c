package listener

import (
	"bufio"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/gobwas/ws"
	"github.com/gobwas/ws/wsutil"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// upgrade answers a WebSocket handshake, and returns the stream of the client's binary frames. A client that
// does not offer the subprotocol mqtt gets the first one that it offers, so that the checks can go on.
func (c *Conn) upgrade(in *bufio.Reader) (io.Reader, error) {
	upgrader := ws.Upgrader{ProtocolCustom: c.noteSubprotocols, OnBeforeUpgrade: c.chooseSubprotocol}
	_, err := upgrader.Upgrade(struct {
		io.Reader
		io.Writer
	}{io.LimitReader(in, maxHandshake), c.nc})
	c.WebSocket = true
	f := &frames{conn: c}
	f.Reader = wsutil.Reader{Source: in, State: ws.StateServerSide, OnIntermediate: f.control}
	return f, err
}

// noteSubprotocols reads one Sec-WebSocket-Protocol header. It chooses nothing, because the header may be repeated
// (RFC 6455, section 11.3.4).
func (c *Conn) noteSubprotocols(header []byte) (chosen string, valid bool) {
	for name := range strings.SplitSeq(string(header), ",") {
		c.Subprotocols = append(c.Subprotocols, strings.TrimSpace(name))
	}
	return "", true
}

// chooseSubprotocol returns the header of the response, once all headers of the request are read.
func (c *Conn) chooseSubprotocol() (ws.HandshakeHeader, error) {
	chosen := wire.Subprotocol
	if len(c.Subprotocols) == 0 {
		return ws.HandshakeHeaderString(""), nil
	}
	if !slices.Contains(c.Subprotocols, chosen) {
		chosen = c.Subprotocols[0]
	}
	return ws.HandshakeHeaderHTTP(http.Header{"Sec-WebSocket-Protocol": {chosen}}), nil
}

// frames joins the payloads of binary frames.
type frames struct {
	wsutil.Reader
	conn      *Conn
	inMessage bool
}

func (f *frames) Read(b []byte) (int, error) {
	for {
		if f.inMessage {
			n, err := f.Reader.Read(b)
			if err == io.EOF {
				f.inMessage, err = false, nil
			}
			if n > 0 || err != nil {
				return n, err
			}
			continue
		}
		header, err := f.NextFrame()
		switch {
		case err != nil:
			return 0, err
		case header.OpCode == ws.OpText:
			return 0, ErrTextFrame
		case header.OpCode == ws.OpBinary:
			f.inMessage = true
		default:
			if err := f.control(header, &f.Reader); err != nil {
				return 0, err
			}
		}
	}
}

// control answers a Ping or Close frame.
func (f *frames) control(header ws.Header, body io.Reader) error {
	payload, err := io.ReadAll(body) // the reader has refused more than 125 bytes
	switch {
	case err != nil:
		return err
	case header.OpCode == ws.OpPing:
		return f.conn.write(ws.OpPong, payload)
	case header.OpCode == ws.OpClose:
		_ = f.conn.write(ws.OpClose, nil) // the connection is over either way
		return io.ErrClosedPipe
	}
	return nil
}
