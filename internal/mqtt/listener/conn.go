package listener

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/gobwas/ws"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	maxPacket    = 4 << 20 // bytes
	writeTimeout = 5 * time.Second
)

// The reasons, other than a close, why nothing more is read from a connection.
var (
	ErrLength          = errors.New("a Remaining Length has more than four bytes")
	ErrTooLarge        = fmt.Errorf("a packet has more than %d bytes", maxPacket)
	ErrTextFrame       = errors.New("a WebSocket text frame")
	ErrUnmasked  error = ws.ErrProtocolMaskRequired
)

// Input is a whole packet, or the end of the connection with the bytes of an unfinished one.
type Input struct {
	Raw []byte
	End error
}

// Conn is the connection of a client.
type Conn struct {
	// WebSocket tells that the connection has frames, and Subprotocols what its handshake offered.
	WebSocket    bool
	Subprotocols []string

	nc      net.Conn
	input   chan Input
	closed  chan struct{}
	once    sync.Once
	writing waitlock.Mutex // the reader answers the control frames of a WebSocket
}

func newConn(nc net.Conn) *Conn {
	return &Conn{nc: nc, input: make(chan Input, 4), closed: make(chan struct{})}
}

// Input delivers what the client sends. The last one has End set.
func (c *Conn) Input() <-chan Input { return c.input }

// Write sends bytes in one write, and over WebSocket in one binary frame.
func (c *Conn) Write(b []byte) error { return c.write(ws.OpBinary, b) }

// WriteText is Write with a text frame.
func (c *Conn) WriteText(b []byte) error { return c.write(ws.OpText, b) }

func (c *Conn) write(op ws.OpCode, b []byte) (err error) {
	if c.WebSocket {
		if b, err = ws.CompileFrame(ws.NewFrame(op, true, b)); err != nil {
			return err
		}
	}
	c.writing.Lock()
	defer c.writing.Unlock()
	if err := c.nc.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return err
	}
	_, err = c.nc.Write(b)
	return err
}

// Close ends the connection, as a network failure does: without a Close frame.
func (c *Conn) Close() {
	c.once.Do(func() {
		close(c.closed)
		_ = c.nc.Close() // the client may have closed it already
	})
}

func (c *Conn) read(in *bufio.Reader) {
	for {
		raw, err := readPacket(in)
		select {
		case c.input <- Input{raw, err}:
		case <-c.closed:
			return
		}
		if err != nil {
			return
		}
	}
}

// readPacket returns the bytes of one packet, or with an error those that it has read.
func readPacket(in *bufio.Reader) ([]byte, error) {
	const longestHeader = 5
	var packet bytes.Buffer
	for {
		size, known := wire.FrameSize(packet.Bytes())
		switch {
		case known && size > maxPacket:
			return packet.Bytes(), ErrTooLarge
		case known:
			_, err := io.CopyN(&packet, in, int64(size-packet.Len()))
			return bytes.Clone(packet.Bytes()), err // the buffer has room to spare
		case packet.Len() == longestHeader:
			return packet.Bytes(), ErrLength
		}
		b, err := in.ReadByte()
		if err != nil {
			return packet.Bytes(), err
		}
		packet.WriteByte(b)
	}
}
