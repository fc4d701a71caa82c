package script

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Parse reads formats 1 and 2. An error names the line.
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
		if size += st.weight(); len(s) > maxSteps || size > maxBytes {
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

// weight is how many bytes a step counts for in the limits of a script.
func (st Step) weight() int {
	n := len(st.Bytes)
	for _, f := range st.Frames {
		n += frameBytes + f.Size
	}
	return n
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
		err = cmp.Or(st.parseSplit(count), st.parseRaw(line))
	} else if fields[1] == "frames" {
		if line, err = st.parseFrames(line); err == nil {
			err = st.parseRaw(line)
		}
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

// parseFrames reads the frames of a Send and its arrow, and returns the rest of the line.
func (st *Step) parseFrames(rest string) (string, error) {
	for {
		word, after, err := nextWord(rest)
		if err != nil {
			return "", err
		}
		count, sends := strings.CutPrefix(word, ">")
		switch f, ok := parseFrame(strings.ToLower(word)); {
		case sends && len(st.Frames) > 0:
			return after, st.parseSplit(count)
		case sends || word == "" || len(st.Frames) == maxFrames:
			return "", fmt.Errorf("write 1 to %d frames, > and the bytes, such as frames binary:1 binary > c0 00", maxFrames)
		case !ok:
			return "", fmt.Errorf("%.40q is not a frame: write an opcode, attributes and a size, such as binary+more:3", word)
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

// parseSplit reads the number after the arrow of a Send.
func (st *Step) parseSplit(count string) error {
	st.Op = Send
	if count != "" {
		n, err := strconv.ParseUint(count, 10, 16)
		if err != nil || n == 0 {
			return fmt.Errorf(">%.40s: write > and how many bytes are written at a time", count)
		}
		st.Split = int(n)
	}
	return nil
}

// parseRaw reads the bytes of a Send.
func (st *Step) parseRaw(rest string) error {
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
