package wire

import (
	"bytes"
	"fmt"
	"slices"
)

// What a connection writes into its trace. All of it passes the redactor.

// confidential tells whether bytes begin a packet of a type that has credentials.
func confidential(b []byte) bool {
	return len(b) > 0 && (Type(b[0]>>4) == CONNECT || Type(b[0]>>4) == AUTH)
}

// traceSent records a write that follows the unfinished beginning of a packet. The
// parts of a packet with credentials are not shown one by one: they could not be masked,
// and their number could tell a length.
func (c *Conn) traceSent(unfinished, raw []byte) EventID {
	if c.trace == nil {
		return 0
	}
	if confidential(unfinished) {
		raw = slices.Concat(unfinished, raw)
		if size, ok := FrameSize(raw); !ok && len(raw) < 5 || size > len(raw) {
			return 0
		}
		c.trace.Note(c.name, "the rest of the packet goes out; it is shown as a whole")
	}
	return c.trace.packet(c.name, c.trace.redactor.sent(raw, c.version), c.version, sent)
}

// traceFrames records the WebSocket frames that carry the data of one write; where
// that has credentials, without their number and sizes.
func (c *Conn) traceFrames(frames []WSFrame, data []byte) {
	if c.trace == nil {
		return
	}
	c.mu.Lock()
	continues := confidential(c.checker.rest)
	c.mu.Unlock()
	if continues {
		return
	}
	secret := !bytes.Equal(masked(data, c.version, c.trace.redactor.secrets), data)
	var notes []string
	for _, f := range frames {
		note := fmt.Sprintf("a %s frame of %d byte(s) goes out", f.Op, len(f.Payload))
		if secret {
			note = fmt.Sprintf("one or more %s frames go out", f.Op)
		}
		if f.More {
			note += ", and the message goes on"
		}
		if f.Slow {
			note += ", its header one byte at a time"
		}
		if !secret || !slices.Contains(notes, note) {
			notes = append(notes, note)
			c.trace.Note(c.name, "%s", note)
		}
	}
}

// traceReceived records a packet of the broker and tells whether it holds a secret.
func (c *Conn) traceReceived(r Received) (id EventID, secret bool) {
	if c.trace == nil {
		return 0, false
	}
	shown, foreign, secret := c.trace.redactor.received(r, c.version, c.foreign)
	c.foreign = c.foreign || foreign
	return c.trace.packet(c.name, shown, c.version, came), secret
}

// traceTorn records the beginning of a packet with which the connection ended.
func (c *Conn) traceTorn(raw []byte) EventID {
	if c.trace == nil {
		return 0
	}
	shown := c.trace.redactor.torn(raw, c.version, c.foreign)
	return c.trace.add(Event{Client: c.name, Dir: "recv", Text: partOfPacket(shown), Bytes: shown})
}

// traceText tells the trace of a text that the broker sent outside of MQTT packets.
func (c *Conn) traceText(text string) {
	if c.trace != nil {
		c.trace.redactor.outside(text)
	}
}

// traceEnd records which side ended the connection: the first that did.
func (c *Conn) traceEnd(kind StepKind, event EventID) {
	if !c.over.Swap(true) {
		c.trace.step(Step{Kind: kind, Conn: c.index, Event: event})
	}
}
