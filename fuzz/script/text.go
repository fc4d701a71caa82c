package script

import (
	"encoding/hex"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// The text form has one line for each step:
//
//	A open 5                           # a connection, in MQTT 5.0 (or 3.1.1)
//	A > 10 0f 0004 "MQTT" 05 02 003c   # bytes: hex, text in quotes, 61*300 for 300 times 61
//	A >2 c0 00                         # the same, two bytes at a time
//	A fence                            # until the broker has dealt with it
//	A hold                             # no acknowledgements from here on
//	A fin
//	A rst
//	pause 20ms
//
// Format 2 adds these:
//
//	A hold pubcomp                     # no PUBCOMP from here on
//	A ack                              # what was held back, and everything from here on
//	A ack 80                           # the same, with this Reason Code in PUBACK and PUBREC
//	A stall 1s                         # read nothing for so long, or until the next fence
//	A frames binary+more:1 continuation > c0 00
//	restart
//
// What follows a # is for the reader. Format 3 adds names; see ParseText.

// The bounds of a file that is read.
const (
	maxSteps = 100_000
	maxBytes = 16 << 20 // of all that a script sends
	maxPause = 10 * time.Second
	// A byte takes three characters at most, and the rest of its line no more than lineRest.
	lineRest = 160
	maxLine  = 3*maxBytes + lineRest
	// A frame counts as so many bytes beside its size: its text is no longer than theirs.
	frameBytes = 32
)

var errTooLarge = fmt.Errorf("a script has at most %d steps and sends at most %d MiB: shorten it", maxSteps, maxBytes>>20)

// MaxText is the most bytes that Append writes of a script that Parse takes.
const MaxText = 3*maxBytes + maxSteps*lineRest

var words = map[Op]string{Fence: "fence", Finish: "fin", Reset: "rst", Hold: "hold", HoldPubcomp: "hold pubcomp", Acknowledge: "ack"}

const stepWords = "open, >, frames, fence, fin, rst, hold, ack or stall"

// Name returns the letter of a client.
func Name(client int) string { return string(rune('A' + client)) }

// Append writes the steps as lines, with what each packet is beside it. It uses the earliest
// format that has all steps.
func (s Script) Append(b []byte) []byte {
	if s.Format() == 3 {
		return append(b, s.Text()...)
	}
	versions := map[int]wire.Version{}
	for _, st := range s {
		if st.Op == Open {
			versions[st.Client] = st.Version
		}
		b = append(st.appendPlain(b, versions[st.Client]), '\n')
	}
	return b
}

// appendPlain writes a step of format 1 or 2, on a connection with a protocol version.
func (s Step) appendPlain(b []byte, v wire.Version) []byte {
	switch {
	case s.Op == Pause:
		return fmt.Appendf(b, "pause %s", s.Pause)
	case s.Op == Restart:
		return append(b, "restart"...)
	case s.Op == Kill:
		return append(b, "kill"...)
	case s.Op == Stall:
		return fmt.Appendf(b, "%s stall %s", s.ClientName(), s.Pause)
	case s.Op == Acknowledge && s.Code != 0:
		return fmt.Appendf(b, "%s ack %02x", s.ClientName(), s.Code)
	case s.Op == Open:
		return fmt.Appendf(b, "%s open %s", s.ClientName(), VersionName(s.Version))
	case s.Op == Send:
		return s.appendRaw(s.appendArrow(b), v)
	}
	return fmt.Appendf(b, "%s %s", s.ClientName(), words[s.Op])
}

// appendArrow writes the part of a Send that stands before its bytes.
func (s Step) appendArrow(b []byte) []byte {
	if b = append(b, s.ClientName()...); len(s.Frames) > 0 {
		b = append(b, " frames"...)
	}
	for _, f := range s.Frames {
		b = fmt.Appendf(b, " %s", f)
	}
	if b = append(b, " >"...); s.Split > 0 {
		b = strconv.AppendInt(b, int64(s.Split), 10)
	}
	return b
}

// appendRaw writes the bytes of a Send, and a comment that describes them.
func (s Step) appendRaw(b []byte, v wire.Version) []byte {
	b = appendBytes(b, s.Bytes)
	if what := Describe(s.Bytes, v); what != "" {
		b = fmt.Appendf(b, "  # %s", what)
	}
	return b
}

// String is Append as text.
func (s Script) String() string { return string(s.Append(nil)) }

// VersionName is how a script writes a version.
func VersionName(v wire.Version) string { return fields.VersionName(v) }

// Describe names the packets in the bytes, on one line.
func Describe(b []byte, v wire.Version) string {
	var names []string
	for len(b) > 0 && len(names) < 4 {
		size, ok := wire.FrameSize(b)
		if !ok || size > len(b) || size == 0 {
			names = append(names, "no whole packet")
			break
		}
		_, used, _ := wire.Varint(b[1:size])
		p, err := wire.Parse(b[0], b[1+used:size], v)
		text := fmt.Sprint(p)
		if err != nil {
			text += " (" + err.Error() + ")"
		}
		names = append(names, text)
		b = b[size:]
	}
	text := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r > 0x7e {
			return '.'
		}
		return r
	}, strings.Join(names, ", "))
	if len(text) > 120 {
		text = text[:117] + "..."
	}
	return text
}

// appendBytes writes bytes as hex, with runs of equal bytes and longer texts in
// short forms.
func appendBytes(b, raw []byte) []byte {
	for i := 0; i < len(raw); {
		if n := run(raw[i:]); n >= 8 {
			b = fmt.Appendf(b, " %02x*%d", raw[i], n)
			i += n
			continue
		}
		if n := plain(raw[i:]); n >= 4 {
			b = append(append(append(b, ` "`...), raw[i:i+n]...), '"')
			i += n
			continue
		}
		b = hex.AppendEncode(append(b, ' '), raw[i:i+1])
		i++
	}
	return b
}

func run(b []byte) int {
	n := 1
	for n < len(b) && b[n] == b[0] {
		n++
	}
	return n
}

// plain counts the letters and signs that stand in quotes as they are.
func plain(b []byte) int {
	n := 0
	for n < len(b) && n < 60 && b[n] > ' ' && b[n] < 0x7f && b[n] != '"' && b[n] != '\\' && run(b[n:]) < 8 {
		n++
	}
	return n
}
