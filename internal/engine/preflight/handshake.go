package preflight

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/base/words"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// replyLimit bounds the bytes that are read of what answers a CONNECT: more
// than any CONNACK that a client has to expect.
const replyLimit = 1 << 18

// shape is what came of one CONNECT.
type shape int

const (
	accepted    shape = iota // CONNACK with success, in the form of the version
	unoffered                // a packet that says, or a form that shows, that the version is not offered
	refused                  // the credentials
	unavailable              // CONNACK with another refusal
	closed                   // the end of the connection, without a byte
	silent                   // nothing, in time
	foreign                  // bytes that are no CONNACK
	unreachable              // no connection
)

// reply is the outcome of one CONNECT, with what was seen in words.
type reply struct {
	shape   shape
	seen    string
	connack wire.Connack // where one came
	err     error        // of a dial that failed
}

// greet connects, sends a CONNECT of the version, and tells what came. It
// bounds the time and the bytes that it reads.
func greet(ctx context.Context, t probe.Target, v wire.Version) (r reply) {
	_, _ = sockerr.Outlast(ctx, func() error {
		r = greetOnce(ctx, t, v)
		return r.err
	})
	return r
}

func greetOnce(ctx context.Context, t probe.Target, v wire.Version) reply {
	ctx, done, err := t.Permits.Await(ctx)
	if err != nil {
		return reply{shape: unreachable, seen: err.Error()}
	}
	defer done()
	limited, cancel := context.WithTimeout(ctx, max(t.Timeout, probe.DefaultTimeout))
	defer cancel()
	conn, err := wire.Open(limited, t.Address())
	if err != nil {
		return reply{shape: unreachable, seen: Redact(t, dialError(t, err)), err: err}
	}
	defer conn.Close()
	stop := context.AfterFunc(limited, func() { _ = conn.SetDeadline(time.Unix(1, 0)) })
	defer stop()

	sent := plainConnect(t).Append(nil, v)
	if _, err := conn.Write(sent); err != nil {
		return reply{shape: closed, seen: "it closes the connection without an answer to CONNECT"}
	}
	got, readErr := readPacket(io.LimitReader(conn, replyLimit))
	if alert, ok := alerted(readErr); ok && len(got) == 0 {
		return reply{shape: unreachable, seen: alertError(t, alert)}
	}
	h := recognize(got, readErr, sent, v)
	h.seen = Redact(t, h.seen) + reasonString(t, h.connack)
	switch h.shape {
	case silent:
		if ctx.Err() == nil && !t.Rules.Safe && speaksHTTP(conn) {
			h = reply{shape: foreign, seen: seenHTTP}
		}
	case accepted:
		_, _ = conn.Write(wire.Disconnect{}.Append(nil, v))
	}
	return h
}

// errNoPacket says that what was read does not begin a CONNACK.
var errNoPacket = errors.New("no CONNACK")

// readPacket reads one packet, as long as it can be a CONNACK, and returns the
// bytes that it read. No length is believed before its bytes are there.
func readPacket(r io.Reader) ([]byte, error) {
	var got bytes.Buffer
	if _, err := io.CopyN(&got, r, 1); err != nil {
		return nil, err
	}
	if got.Bytes()[0]>>4 != byte(wire.CONNACK) {
		// Some more of it tells what it is; whether it comes is no matter.
		_, _ = io.CopyN(&got, r, 15)
		return got.Bytes(), errNoPacket
	}
	size, ok := 0, false
	for !ok && got.Len() < 5 {
		if _, err := io.CopyN(&got, r, 1); err != nil {
			return got.Bytes(), err
		}
		size, ok = wire.FrameSize(got.Bytes())
	}
	if !ok || size > replyLimit {
		return got.Bytes(), errNoPacket
	}
	_, err := io.CopyN(&got, r, int64(size-got.Len()))
	return got.Bytes(), err
}

// recognize tells what the answer to a CONNECT is.
func recognize(got []byte, readErr error, sent []byte, v wire.Version) reply {
	switch {
	case len(got) == 0 && errors.Is(readErr, os.ErrDeadlineExceeded):
		return reply{shape: silent, seen: "it does not answer CONNECT"}
	case len(got) == 0:
		return reply{shape: closed, seen: "it closes the connection without an answer to CONNECT"}
	case bytes.HasPrefix(got, []byte("HTTP/")):
		return reply{shape: foreign, seen: seenHTTP}
	case bytes.HasPrefix(sent, got) && got[0]>>4 == byte(wire.CONNECT):
		return reply{shape: foreign, seen: "it sends the CONNECT back, as an echo server does"}
	case readErr != nil:
		return reply{shape: foreign, seen: fmt.Sprintf("it answers CONNECT with % x, which is not a CONNACK", clipBytes(got))}
	}
	body := wire.Body(got)
	if v == wire.V5 && len(body) == 2 {
		return reply{shape: unoffered, seen: fmt.Sprintf("it answers a CONNECT of 5.0 with a CONNACK of 3.1.1, return code 0x%02x", body[1])}
	}
	if v == wire.V311 && len(body) != 2 {
		if len(body) > 2 && body[1] == 0x84 {
			return reply{shape: unoffered, seen: "CONNACK with reason code 0x84"}
		}
		return reply{shape: foreign, seen: fmt.Sprintf("it answers a CONNECT of 3.1.1 with % x, which is not a CONNACK of 3.1.1", clipBytes(got))}
	}
	packet, err := wire.Parse(got[0], body, v)
	ack, ok := packet.(wire.Connack)
	if err != nil || !ok {
		return reply{shape: foreign, seen: fmt.Sprintf("it answers CONNECT with % x, which is not a CONNACK", clipBytes(got))}
	}
	return ofConnack(ack, v)
}

// ofConnack tells what a well-formed CONNACK says.
func ofConnack(ack wire.Connack, v wire.Version) reply {
	name := "return code"
	if v == wire.V5 {
		name = "reason code"
	}
	const firstRefusal5 = 0x80 // a lower code is one of 3.1.1, also in answer to a CONNECT of 5.0
	seen := fmt.Sprintf("CONNACK with %s %s", name, words.Code("CONNACK", ack.Code, ack.Code >= firstRefusal5))
	credentials := []byte{4, 5}
	if v == wire.V5 {
		credentials = []byte{0x86, 0x87, 0x8C}
	}
	switch {
	case ack.Code == 0:
		return reply{shape: accepted, seen: seen, connack: ack}
	case ack.Code == 1 || ack.Code == 0x84:
		return reply{shape: unoffered, seen: seen}
	case slices.Contains(credentials, ack.Code):
		return reply{shape: refused, seen: seen, connack: ack}
	case v == wire.V5 && (ack.Code == 0x9C || ack.Code == 0x9D):
		return reply{shape: unavailable, seen: seen + ": it sends its clients to another server" + named(ack)}
	default:
		return reply{shape: unavailable, seen: seen, connack: ack}
	}
}

// named tells which other server a CONNACK names.
func named(ack wire.Connack) string {
	if p, ok := ack.Properties.First(wire.ServerReference); ok {
		return fmt.Sprintf(", %.100q", p.Str)
	}
	return ""
}

func clipBytes(b []byte) []byte { return b[:min(len(b), 16)] }
