package script

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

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
// What follows a # is for the reader.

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

// Append writes the steps as lines, with what each packet is beside it.
func (s Script) Append(b []byte) []byte {
	versions := map[int]wire.Version{}
	for _, st := range s {
		switch {
		case st.Op == Pause:
			b = fmt.Appendf(b, "pause %s\n", st.Pause)
		case st.Op == Restart:
			b = append(b, "restart\n"...)
		case st.Op == Stall:
			b = fmt.Appendf(b, "%s stall %s\n", Name(st.Client), st.Pause)
		case st.Op == Acknowledge && st.Code != 0:
			b = fmt.Appendf(b, "%s ack %02x\n", Name(st.Client), st.Code)
		case st.Op == Open:
			versions[st.Client] = st.Version
			b = fmt.Appendf(b, "%s open %s\n", Name(st.Client), VersionName(st.Version))
		case st.Op == Send:
			if b = append(b, Name(st.Client)...); len(st.Frames) > 0 {
				b = append(b, " frames"...)
			}
			for _, f := range st.Frames {
				b = fmt.Appendf(b, " %s", f)
			}
			b = append(b, " >"...)
			if st.Split > 0 {
				b = strconv.AppendInt(b, int64(st.Split), 10)
			}
			b = appendBytes(b, st.Bytes)
			if what := Describe(st.Bytes, versions[st.Client]); what != "" {
				b = fmt.Appendf(b, "  # %s", what)
			}
			b = append(b, '\n')
		default:
			b = fmt.Appendf(b, "%s %s\n", Name(st.Client), words[st.Op])
		}
	}
	return b
}

// String is Append as text.
func (s Script) String() string { return string(s.Append(nil)) }

// VersionName is how a script writes a version.
func VersionName(v wire.Version) string {
	if v == wire.V5 {
		return "5"
	}
	return "3.1.1"
}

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

// Parse reads the text form. An error names the line.
func Parse(r io.Reader) (Script, error) {
	var s Script
	size := 0
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLine)
	for n := 1; lines.Scan(); n++ {
		st, ok, err := parseLine(lines.Text())
		if err != nil {
			return nil, fmt.Errorf("line %d: %w", n, err)
		}
		if !ok {
			continue
		}
		s = append(s, st)
		for _, f := range st.Frames {
			size += frameBytes + f.Size
		}
		if size += len(st.Bytes); len(s) > maxSteps || size > maxBytes {
			return nil, fmt.Errorf("line %d: %w", n, errTooLarge)
		}
	}
	if err := lines.Err(); errors.Is(err, bufio.ErrTooLong) {
		return nil, errTooLarge
	} else if err != nil {
		return nil, fmt.Errorf("the text cannot be read: %w", err)
	}
	return s, nil
}

func parseLine(line string) (st Step, ok bool, err error) {
	// Only a Send may be more than three words: its frames and bytes are read one by one.
	var fields []string
	for len(fields) < 4 && (len(fields) != 2 || !strings.HasPrefix(fields[1], ">") && fields[1] != "frames") {
		var word string
		if word, line, err = nextWord(line); err != nil {
			return st, false, err
		}
		if word == "" {
			break
		}
		fields = append(fields, word)
	}
	if len(fields) == 0 {
		return st, false, nil
	}
	if fields[0] == "pause" {
		if len(fields) != 2 {
			return st, false, errors.New("write pause and a time, such as pause 20ms")
		}
		st.Op = Pause
		err = st.parseTime("pause", fields[1])
		return st, err == nil, err
	}
	if fields[0] == "restart" {
		if len(fields) != 1 {
			return st, false, errors.New("write restart alone on its line")
		}
		return Step{Op: Restart}, true, nil
	}
	if len(fields[0]) != 1 || fields[0][0] < 'A' || fields[0][0] >= 'A'+MaxClients {
		return st, false, fmt.Errorf("%.40q is not a client: they are called A to %s", fields[0], Name(MaxClients-1))
	}
	st.Client = int(fields[0][0] - 'A')
	if len(fields) == 1 {
		return st, false, fmt.Errorf("client %s does nothing: write %s", fields[0], stepWords)
	}
	if count, sends := strings.CutPrefix(fields[1], ">"); sends {
		err = st.parseSend(count, line)
	} else if fields[1] == "frames" {
		err = st.parseFrames(line)
	} else {
		err = st.parseOp(fields[1], fields[2:])
	}
	return st, err == nil, err
}

func (st *Step) parseTime(op, text string) (err error) {
	if st.Pause, err = time.ParseDuration(text); err != nil || st.Pause < 0 || st.Pause > maxPause {
		return fmt.Errorf("%s %.40q: write a time from 0 to %s, such as 20ms", op, text, maxPause)
	}
	return nil
}

// maxFrames bounds those of one step.
const maxFrames = 64

// parseFrames reads the frames of a Send, and then its bytes.
func (st *Step) parseFrames(rest string) error {
	for {
		word, after, err := nextWord(rest)
		if err != nil {
			return err
		}
		count, sends := strings.CutPrefix(word, ">")
		switch f, ok := parseFrame(word); {
		case sends && len(st.Frames) > 0:
			return st.parseSend(count, after)
		case sends || word == "" || len(st.Frames) == maxFrames:
			return fmt.Errorf("write 1 to %d frames, > and the bytes, such as frames binary:1 binary > c0 00", maxFrames)
		case !ok:
			return fmt.Errorf("%.40q is not a frame: write an opcode, attributes and a size, such as binary+more:3", word)
		default:
			st.Frames, rest = append(st.Frames, f), after
		}
	}
}

func (st *Step) parseOp(op string, rest []string) error {
	if op == "open" {
		if len(rest) != 1 || rest[0] != "5" && rest[0] != "3.1.1" {
			return errors.New("write open 5 or open 3.1.1")
		}
		st.Op, st.Version = Open, wire.V311
		if rest[0] == "5" {
			st.Version = wire.V5
		}
		return nil
	}
	if op == "stall" {
		st.Op = Stall
		return st.parseTime(op, strings.Join(rest, " "))
	}
	if op == "ack" && len(rest) > 0 {
		code, err := hex.DecodeString(strings.Join(rest, " "))
		if err != nil || len(code) != 1 {
			return errors.New("write ack alone, or with a Reason Code in hex, such as ack 80")
		}
		st.Op, st.Code = Acknowledge, code[0]
		return nil
	}
	op = strings.Join(append([]string{op}, rest...), " ")
	for code, word := range words {
		if word == op {
			st.Op = code
			return nil
		}
	}
	return fmt.Errorf("%.40q is not a step: write %s", op, stepWords)
}

func (st *Step) parseSend(count, rest string) error {
	st.Op = Send
	if count != "" {
		n, err := strconv.ParseUint(count, 10, 16)
		if err != nil || n == 0 {
			return fmt.Errorf(">%.40s: write > and how many bytes are written at a time", count)
		}
		st.Split = int(n)
	}
	for {
		word, after, err := nextWord(rest)
		if err != nil || word == "" {
			return err
		}
		rest = after
		b, err := parseBytes(word)
		if err != nil {
			return err
		}
		if st.Bytes = append(st.Bytes, b...); len(st.Bytes) > maxBytes {
			return errTooLarge
		}
	}
}

// parseBytes reads one word: hex, "text", or hex*count.
func parseBytes(word string) ([]byte, error) {
	if strings.HasPrefix(word, `"`) {
		text, err := strconv.Unquote(word)
		if err != nil {
			return nil, fmt.Errorf("%.40s is not a quoted text", word)
		}
		return []byte(text), nil
	}
	digits, times, repeated := strings.Cut(word, "*")
	b, err := hex.DecodeString(digits)
	if err != nil || len(b) == 0 {
		return nil, fmt.Errorf("%.40q is not hex: write pairs of hex digits, \"text\" or 61*300", word)
	}
	if repeated {
		n, err := strconv.ParseUint(times, 10, 32)
		if err != nil || n*uint64(len(b)) > maxBytes {
			return nil, fmt.Errorf("%.40q: write how many times, at most %d bytes", word, maxBytes)
		}
		b = bytes.Repeat(b, int(n))
	}
	return b, nil
}

// blanks separate words. A script that is copied from a web page has no-break spaces.
const blanks = " \t\r\u00a0"

// nextWord returns the first word of a line and the rest; the word is "" at the end of
// the line or at a comment. A text in quotes is one word.
func nextWord(line string) (word, rest string, err error) {
	line = strings.TrimLeft(line, blanks)
	if strings.HasPrefix(line, `"`) {
		if word, err = strconv.QuotedPrefix(line); err != nil {
			return "", "", errors.New("a quoted text has no closing quote")
		}
		return word, line[len(word):], nil
	}
	end := strings.IndexAny(line, blanks+`#"`)
	if end < 0 {
		end = len(line)
	}
	return line[:end], line[end:], nil
}
