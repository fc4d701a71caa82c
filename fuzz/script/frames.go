package script

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Frame is one of the WebSocket frames in which a step sends its bytes. Its text is the opcode,
// each attribute after a +, and the size after a colon: binary+more:3.
type Frame struct {
	// Header is the frame without its payload.
	Header wire.WSFrame
	// Size is how many of the step's bytes a data frame carries; the last carries all that are
	// left. A control frame has a payload of its own, of this size.
	Size int
}

func (f Frame) equal(other Frame) bool { return f.String() == other.String() }

func (f Frame) data() bool { return f.Header.Op < wire.OpClose }

// Cut returns the frames of a step with the bytes in them.
func (s Step) Cut(b []byte) []wire.WSFrame {
	frames := make([]wire.WSFrame, len(s.Frames))
	for i, f := range s.Frames {
		frames[i] = f.Header
		switch {
		case !f.data(): // in a Close frame it reads as status 1000 and a reason
			frames[i].Payload = []byte("\x03\xe8" + strings.Repeat(".", f.Size))[:f.Size]
		case slices.ContainsFunc(s.Frames[i+1:], Frame.data):
			n := min(f.Size, len(b))
			frames[i].Payload, b = b[:n], b[n:]
		default:
			frames[i].Payload = b
		}
	}
	return frames
}

// Misframed tells whether the frames of a step are anything but whole binary messages. The others
// violate RFC 6455 or [v5/MQTT-6.0.0-1], or no statement of MQTT obliges a server to handle them.
func (s Step) Misframed() bool {
	next := wire.OpBinary
	for _, f := range s.Frames {
		if !f.equal(Frame{wire.WSFrame{Op: next, More: f.Header.More}, f.Size}) {
			return true
		}
		if next = wire.OpBinary; f.Header.More {
			next = wire.OpContinuation
		}
	}
	return next != wire.OpBinary
}

// attribute is one that a frame has or lacks.
type attribute struct {
	word string
	set  *bool
}

func attributes(h *wire.WSFrame) []attribute {
	return []attribute{{"more", &h.More}, {"slow", &h.Slow}, {"unmasked", &h.Unmasked}, {"wide", &h.Wide}}
}

func opcodeName(op wire.Opcode) string { return strings.ToLower(op.String()) }

// String returns the text of the frame.
func (f Frame) String() string {
	text := opcodeName(f.Header.Op)
	for _, a := range attributes(&f.Header) {
		if *a.set {
			text += "+" + a.word
		}
	}
	if f.Header.Reserved != 0 {
		text += fmt.Sprintf("+rsv=%d", f.Header.Reserved)
	}
	if f.Header.Length != 0 {
		text += fmt.Sprintf("+length=%d", f.Header.Length)
	}
	if f.Size != 0 {
		text += fmt.Sprintf(":%d", f.Size)
	}
	return text
}

// parseFrame reads the text of a frame.
func parseFrame(text string) (f Frame, ok bool) {
	text, size, sized := strings.Cut(text, ":")
	if n, err := strconv.ParseUint(size, 10, 16); err == nil {
		f.Size = int(n)
	} else if sized {
		return f, false
	}
	words := strings.Split(text, "+")
	for opcodeName(f.Header.Op) != words[0] {
		if f.Header.Op++; f.Header.Op > 0x0f {
			return f, false
		}
	}
	known := attributes(&f.Header)
	for _, word := range words[1:] {
		name, value, _ := strings.Cut(word, "=")
		n, err := strconv.ParseUint(value, 10, 64)
		switch i := slices.IndexFunc(known, func(a attribute) bool { return a.word == word }); {
		case i >= 0:
			*known[i].set = true
		case err == nil && name == "rsv" && n <= 7:
			f.Header.Reserved = byte(n)
		case err == nil && name == "length":
			f.Header.Length = n
		default:
			return f, false
		}
	}
	return f, true
}
