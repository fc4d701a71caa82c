package wire

import (
	"bufio"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"net/url"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gobwas/ws"

	"github.com/mqttcheck/mqttcheck/internal/base/waitlock"
)

// Opcode is the type of a WebSocket frame [RFC 6455, section 5.2].
type Opcode byte

// The opcodes that RFC 6455 defines.
const (
	OpContinuation Opcode = 0
	OpText         Opcode = 1
	OpBinary       Opcode = 2
	OpClose        Opcode = 8
	OpPing         Opcode = 9
	OpPong         Opcode = 10
)

var opcodeNames = map[Opcode]string{
	OpContinuation: "continuation", OpText: "text", OpBinary: "binary", OpClose: "Close", OpPing: "ping", OpPong: "pong",
}

// String returns the name of the opcode, or its number.
func (op Opcode) String() string {
	if name, ok := opcodeNames[op]; ok {
		return name
	}
	return fmt.Sprintf("0x%x", byte(op))
}

// WSFrame is one WebSocket frame as a client sends it.
type WSFrame struct {
	Op      Opcode
	More    bool // further frames of the message follow: FIN is 0
	Slow    bool // its header goes out one byte at a time
	Payload []byte

	// These violate RFC 6455.
	Unmasked bool
	Reserved byte   // RSV1 to RSV3 as a number
	Wide     bool   // the length takes 64 bits, however small it is
	Length   uint64 // is announced in place of the true length, unless it is 0
}

// bytes returns the frame as it is written.
func (f WSFrame) bytes() []byte {
	b := []byte{f.Reserved&7<<4 | byte(f.Op)&0x0f, 0}
	if !f.More {
		b[0] |= 0x80
	}
	switch n := cmp.Or(f.Length, uint64(len(f.Payload))); {
	case f.Wide || n > math.MaxUint16:
		b[1] = 127
		b = binary.BigEndian.AppendUint64(b, n)
	case n > 125:
		b[1] = 126
		b = binary.BigEndian.AppendUint16(b, uint16(n))
	default:
		b[1] = byte(n)
	}
	if f.Unmasked {
		return append(b, f.Payload...)
	}
	mask := ws.NewMask()
	b[1] |= 0x80
	b = slices.Concat(b, mask[:], f.Payload)
	ws.Cipher(b[len(b)-len(f.Payload):], mask, 0)
	return b
}

// Limits of a WebSocket against a hostile broker.
const (
	maxIdleFrames  = 20_000 // consecutive frames that carry nothing for MQTT
	farewellWindow = 200 * time.Millisecond
)

// webSocket is the byte stream in the data frames of a WebSocket. What it reads
// it takes from frames of any size, text frames too; each Write is one binary
// frame.
type webSocket struct {
	net.Conn    // TCP or TLS
	in          *bufio.Reader
	subprotocol string // that the broker returned

	// saw is told of each frame that begins to arrive; nil tells nobody.
	saw  func(op Opcode)
	rest int64 // bytes of the data frame that are not read yet
	open bool  // the message goes on behind the frame
	idle int   // frames since the last byte for MQTT

	kept atomic.Bool // a Close frame is not answered: see Conn.KeepOpen

	writing waitlock.Mutex
	closing bool // a Close frame was sent
	patient time.Duration
}

// NetConn returns the connection underneath.
func (s *webSocket) NetConn() net.Conn { return s.Conn }

// Read reads what the frames carry. Pings are answered on the way.
func (s *webSocket) Read(b []byte) (int, error) {
	for s.rest == 0 {
		if err := s.nextFrame(); err != nil {
			return 0, err
		}
	}
	n, err := s.in.Read(b[:min(int64(len(b)), s.rest)])
	s.rest -= int64(n)
	if errors.Is(err, io.EOF) {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// nextFrame reads the header of a frame, and all of a control frame.
func (s *webSocket) nextFrame() error {
	h, err := ws.ReadHeader(s.in)
	if err != nil {
		return err
	}
	state := ws.StateClientSide
	if s.open {
		state = state.Set(ws.StateFragmented)
	}
	if err := ws.CheckHeader(h, state); err != nil {
		return fmt.Errorf("a WebSocket frame from the broker breaks RFC 6455: %w", err)
	}
	op := Opcode(h.OpCode)
	if s.saw != nil {
		s.saw(op)
	}
	if op >= OpClose {
		return s.control(op, int(h.Length))
	}
	s.open, s.rest = !h.Fin, h.Length
	if h.Length == 0 {
		return s.idled()
	}
	s.idle = 0
	return nil
}

func (s *webSocket) idled() error {
	if s.idle++; s.idle > maxIdleFrames {
		return errFlood
	}
	return nil
}

// control reads and answers a control frame, which has at most 125 bytes.
func (s *webSocket) control(op Opcode, size int) error {
	payload := make([]byte, size)
	if _, err := io.ReadFull(s.in, payload); err != nil {
		return err
	}
	switch op {
	case OpPing:
		if err := s.answer(WSFrame{Op: OpPong, Payload: payload}); err != nil {
			return err
		}
	case OpClose:
		if !s.kept.Load() {
			_ = s.answer(WSFrame{Op: OpClose, Payload: payload[:min(size, 2)]})
		}
		return closedByFrame(payload)
	}
	return s.idled()
}

// answer sends a control frame, unless the client has said goodbye.
func (s *webSocket) answer(f WSFrame) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	if s.closing {
		return nil
	}
	s.closing = f.Op == OpClose
	if err := s.SetWriteDeadline(time.Now().Add(s.patient)); err != nil {
		return err
	}
	return s.put(f)
}

// closeFrame is how a connection ends by a Close frame of the broker.
type closeFrame struct {
	code   int
	reason string
}

func closedByFrame(payload []byte) error {
	if len(payload) < 2 {
		return closeFrame{}
	}
	return closeFrame{code: int(binary.BigEndian.Uint16(payload)), reason: string(payload[2:])}
}

func (c closeFrame) Error() string {
	switch {
	case c.code == 0:
		return "the broker closed the connection (Close frame)"
	case c.reason == "":
		return fmt.Sprintf("the broker closed the connection (Close frame, code %d)", c.code)
	}
	return fmt.Sprintf("the broker closed the connection (Close frame, code %d, %q)", c.code, c.reason)
}

// Write sends the bytes as one binary frame.
func (s *webSocket) Write(b []byte) (int, error) {
	s.writing.Lock()
	defer s.writing.Unlock()
	if err := s.put(WSFrame{Op: OpBinary, Payload: b}); err != nil {
		return 0, err
	}
	return len(b), nil
}

// send sends frames as they are, all in one write.
func (s *webSocket) send(frames []WSFrame) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.closing = s.closing || slices.ContainsFunc(frames, func(f WSFrame) bool { return f.Op == OpClose })
	return s.put(frames...)
}

// put masks frames and writes them, all in one write but for slow headers; the lock is held.
func (s *webSocket) put(frames ...WSFrame) error {
	var all []byte
	for _, f := range frames {
		b := f.bytes()
		for f.Slow && len(b) > len(f.Payload) {
			if _, err := s.Conn.Write(append(all, b[0])); err != nil {
				return err
			}
			all, b = nil, b[1:]
			time.Sleep(segmentPause)
		}
		all = append(all, b...)
	}
	if len(all) == 0 {
		return nil
	}
	_, err := s.Conn.Write(all)
	return err
}

// sayClose sends a Close frame, if none was sent and no write is under way.
func (s *webSocket) sayClose() {
	if !s.writing.TryLock() {
		return
	}
	defer s.writing.Unlock()
	if s.closing {
		return
	}
	s.closing = true
	_ = s.SetWriteDeadline(time.Now().Add(farewellWindow))
	_ = s.put(WSFrame{Op: OpClose, Payload: ws.NewCloseFrameBody(ws.StatusNormalClosure, "")})
}

// CloseWrite sends a Close frame and ends the sending half underneath.
func (s *webSocket) CloseWrite() error {
	s.sayClose()
	return closeWrite(s.Conn)
}

// Close sends a Close frame and ends the connection without waiting for the
// answer.
func (s *webSocket) Close() error {
	s.sayClose()
	return s.Conn.Close()
}

func dialWS(ctx context.Context, a Address, u *url.URL) (net.Conn, error) {
	nc, err := dialTCPAt(ctx, a, hostPort(u, "80"))
	if err != nil {
		return nil, err
	}
	return upgrade(ctx, nc, a, u)
}

func dialWSS(ctx context.Context, a Address, u *url.URL) (net.Conn, error) {
	nc, err := dialTLSAt(ctx, a, u, "443")
	if err != nil {
		return nil, err
	}
	return upgrade(ctx, nc, a, u)
}

// Subprotocol returns what the broker answered in the handshake of a WebSocket;
// "" where it returned none.
func (c *Conn) Subprotocol() string {
	if s, ok := c.nc.(*webSocket); ok {
		return s.subprotocol
	}
	return ""
}

// GotCloseFrame tells whether the connection has ended by a Close frame of the broker.
func (c *Conn) GotCloseFrame() bool {
	_, why, _ := c.Ended()
	return errors.As(why, &closeFrame{})
}

// SendFrames sends WebSocket frames as they are, all in one write but for slow headers.
func (c *Conn) SendFrames(frames ...WSFrame) error {
	s, ok := c.nc.(*webSocket)
	if !ok {
		return errors.New("wire: the connection is no WebSocket")
	}
	var all []byte
	for _, f := range frames {
		if f.Op < OpClose {
			all = append(all, f.Payload...)
		}
	}
	if err := c.admit(all, frames); err != nil {
		return err
	}
	c.traceFrames(frames, all)
	if len(all) > 0 {
		// In one piece, in which secrets are found.
		c.record(all)
	}
	if err := c.nc.SetWriteDeadline(time.Now().Add(c.writeTimeout)); err != nil {
		return fmt.Errorf("wire: %w", err)
	}
	if err := s.send(frames); err != nil {
		return fmt.Errorf("wire: %w", err)
	}
	return nil
}

// sawFrame records a frame that begins to arrive. Of frames with data those are
// noted that are not what MQTT wants: a broker may send each byte in its own.
func (c *Conn) sawFrame(op Opcode) {
	if op != OpBinary && op != OpContinuation {
		c.trace.Note(c.name, "the broker sends a %s frame", op)
	}
	if op != OpBinary && op != OpText || c.Subprotocol() == "" {
		return // what a WebSocket carries that is not for MQTT is not judged
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checker.dataFrame(op, len(c.history)+1)
}
