package wire

import (
	"bufio"
	"bytes"
	"context"
	"net"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
)

// Limits of a Stream, of which a program may have a thousand.
const (
	streamBuffer    = 8 << 10   // bytes read at a time
	maxStreamPacket = 256 << 10 // bytes of one packet
	maxRemembered   = 512       // Packet Identifiers of finished flows
)

// Stream is a connection for more packets than a Conn can keep. It applies the same rules,
// and keeps no packet. Read may run beside the other methods, which are for one goroutine.
type Stream struct {
	nc      net.Conn
	in      *bufio.Reader
	out     []byte
	checker *checker
	count   int // packets checked
}

// DialStream opens a Stream to the broker. It sends nothing.
func DialStream(ctx context.Context, a Address, v Version) (*Stream, error) {
	nc, err := Open(ctx, a)
	if err != nil {
		return nil, err
	}
	return &Stream{nc: nc, in: bufio.NewReaderSize(quick{nc}, streamBuffer), checker: newChecker(v)}, nil
}

// Read waits for a packet, and returns its bytes and those of all others that have arrived
// with it. The error says in words how the connection ended.
func (s *Stream) Read() ([][]byte, error) {
	first, err := readFrame(s.in, maxStreamPacket)
	if err != nil {
		return nil, describe(err)
	}
	packets := [][]byte{first}
	for {
		buffered, _ := s.in.Peek(s.in.Buffered())
		size, ok := FrameSize(buffered)
		if !ok || size > len(buffered) {
			return packets, nil
		}
		packets = append(packets, bytes.Clone(buffered[:size]))
		_, _ = s.in.Discard(size) // it is buffered
	}
}

// Check decodes a packet that Read has returned, and returns the rules that it violates.
// Packets have to be checked in their order.
func (s *Stream) Check(raw []byte) (Received, []Violation) {
	c := s.checker
	r := receive(raw, c.version)
	s.count++
	r.Seq, r.Topic, r.Again = s.count, c.topicOf(r), c.repeats(r)
	before := len(c.violations)
	c.received(r)
	if s.count%maxRemembered == 0 {
		c.forgetFinished()
	}
	return r, c.violations[before:]
}

// forgetFinished keeps the memory of a long connection flat. What it drops only makes the
// checker more lenient, or is not used without a Clean Start.
func (c *checker) forgetFinished() {
	for id := range c.latest {
		if _, inFlight := c.open[id]; !inFlight {
			delete(c.latest, id)
		}
	}
	if c.connect != nil && !c.connect.CleanStart {
		clear(c.delivered)
		clear(c.published)
		clear(c.let)
	}
}

// Queue adds a packet to the next Flush, and returns its bytes.
func (s *Stream) Queue(p Packet) []byte {
	start := len(s.out)
	s.out = p.Append(s.out, s.checker.version)
	raw := bytes.Clone(s.out[start:])
	s.checker.sent(raw)
	return raw
}

// Flush writes the queued packets in one write, unless the broker does not read for so long.
func (s *Stream) Flush(timeout time.Duration) error {
	if len(s.out) == 0 {
		return nil
	}
	err := s.nc.SetWriteDeadline(time.Now().Add(timeout))
	if err == nil {
		_, err = s.nc.Write(s.out)
	}
	if s.out = s.out[:0]; err != nil {
		return describe(err)
	}
	return nil
}

// Close ends the connection, if reset is set with a reset (RST) where the transport can.
func (s *Stream) Close(reset bool) {
	if tcp, ok := underlying(s.nc).(network.Resetter); ok && reset {
		_ = tcp.SetLinger(0)
		_ = tcp.Close() // before a layer above can say goodbye
	}
	_ = s.nc.Close()
}

// Show returns the event for bytes of a Stream, without what the trace hides. It adds
// nothing to the trace.
func (t *Trace) Show(client string, v Version, fromBroker bool, raw []byte) Event {
	if !fromBroker {
		return sent(client, t.redactor.sent(raw, v), v).bounded()
	}
	r := receive(raw, v)
	if p, ok := r.Packet.(Publish); ok {
		r.Topic = p.Topic
	}
	shown, _, _ := t.redactor.received(r, v, false)
	return came(client, shown, v).bounded()
}
