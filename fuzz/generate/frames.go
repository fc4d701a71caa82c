package generate

import (
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// frames divides so many bytes into WebSocket messages, and those into fragments. Some are empty.
func (w *writer) frames(size int) []script.Frame {
	list := make([]script.Frame, 2+w.IntN(3))
	op := wire.OpBinary
	for i := range list {
		list[i].Header.Op, op = op, wire.OpBinary
		if i == len(list)-1 {
			break
		}
		if list[i].Size = oneOf(w, 0, 1, 2, 125, 126, w.IntN(min(size, math.MaxUint16)+1), w.IntN(8)); w.chance(50) {
			list[i].Header.More, op = true, wire.OpContinuation
		}
	}
	return list
}

// misframe sends a packet in frames that violate RFC 6455, or that hardly any client sends.
func (c *client) misframe() {
	w := c.w
	b := c.sample()
	list := []script.Frame{{Header: wire.WSFrame{Op: wire.OpBinary}}}
	if w.chance(50) {
		list = w.frames(len(b))
	}
	at := w.IntN(len(list))
	switch h := &list[at].Header; w.pick(3, 1, 2, 1, 3, 1, 1, 5) {
	case 0:
		h.Op = oneOf(w, wire.OpText, wire.OpText, wire.OpContinuation, wire.OpBinary, wire.Opcode(w.IntN(16)))
	case 1:
		h.Unmasked = true
	case 2:
		h.Reserved = byte(1 + w.IntN(7))
	case 3:
		h.Wide = true
	case 4:
		h.Length = oneOf(w, 1, uint64(len(b)+1), 126, math.MaxUint16, math.MaxUint16+1, math.MaxInt32+1, math.MaxUint32+1, math.MaxInt64, math.MaxUint64)
	case 5:
		h.More = !h.More
	case 6:
		h.Slow = true
	default:
		control := wire.WSFrame{Op: oneOf(w, wire.OpPing, wire.OpPing, wire.OpPong, wire.OpClose), More: w.chance(10)}
		list = slices.Insert(list, at, script.Frame{Header: control, Size: oneOf(w, 0, 1, 2, 125, 126)})
	}
	w.note(c, b, Malformed)
	w.step(script.Step{Client: c.index, Op: script.Send, Bytes: b, Frames: list})
}
