package finding

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"unicode/utf16"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// The limits of a file that is read, in bytes. Package script has those of the script.
const (
	maxHeader   = 64 << 10
	maxObserved = 1 << 20 // the room for it beside the largest script
	maxFile     = maxHeader + script.MaxText + maxObserved
)

var errTooLong = fmt.Errorf("the file is longer than %d MB, the limit for a finding: shorten its script", maxFile/1_000_000)

// Load reads a file by its path.
func Load(path string) (File, error) {
	r, err := os.Open(path)
	if err != nil {
		return File{}, err
	}
	defer r.Close()
	if info, err := r.Stat(); err == nil && info.Size() > maxFile {
		return File{}, errTooLong
	}
	return Read(r)
}

// Read parses a file in UTF-8, or in UTF-16 with a byte order mark. Lines may end in
// LF, CRLF or CR. An error says what is wrong, and in which line.
func Read(r io.Reader) (File, error) {
	in := bufio.NewReader(io.LimitReader(r, maxFile+1))
	// The title comes first, so another kind of file is refused without reading it all.
	head, err := in.Peek(in.Size())
	if err != nil && err != io.EOF {
		return File{}, fmt.Errorf("the file cannot be read: %w", err)
	}
	if err := checkTitle(decode(head)); err != nil {
		return File{}, err
	}
	data, err := io.ReadAll(in)
	switch {
	case err != nil:
		return File{}, fmt.Errorf("the file cannot be read: %w", err)
	case len(data) > maxFile:
		return File{}, errTooLong
	}
	return parse(decode(data))
}

// decode returns a file as UTF-8 without a byte order mark, with LF line ends.
func decode(data []byte) string {
	var order binary.ByteOrder
	switch {
	case bytes.HasPrefix(data, []byte{0xff, 0xfe}):
		order = binary.LittleEndian
	case bytes.HasPrefix(data, []byte{0xfe, 0xff}):
		order = binary.BigEndian
	}
	text := string(data)
	if order != nil {
		units := make([]uint16, len(data)/2)
		for i := range units {
			units[i] = order.Uint16(data[2*i:])
		}
		text = string(utf16.Decode(units))
	}
	return strings.ReplaceAll(strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r\n", "\n"), "\r", "\n")
}

// checkTitle checks the first line that is not blank.
func checkTitle(text string) error {
	first, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	name, _, _ := strings.Cut(title, " ")
	switch first = strings.TrimSpace(first); {
	case first == title || first == title2:
		return nil
	case strings.HasPrefix(first, name+" "):
		return fmt.Errorf("the format is %.40q, and this mqttcheck reads up to %q: use a later version", first, title2)
	}
	return fmt.Errorf("this is not an mqttcheck finding: the first line must be %q", title)
}

// parse reads a text whose title has been checked.
func parse(text string) (File, error) {
	var f File
	size, number, titled := 0, 0, false
	for line := range strings.Lines(text) {
		if size, number = size+len(line), number+1; size > maxHeader {
			return f, fmt.Errorf("the header is longer than %d bytes: end it with the line %q", maxHeader, scriptMark)
		}
		switch line = strings.TrimSpace(line); {
		case !titled:
			titled = line != ""
		case line == scriptMark:
			err := f.readBody(text[size:], number)
			return f, err
		default:
			if err := f.readHeader(line); err != nil {
				return f, fmt.Errorf("line %d: %w", number, err)
			}
		}
	}
	return f, fmt.Errorf("the line %q is missing", scriptMark)
}

func (f *File) readHeader(line string) error {
	if line == "" || strings.HasPrefix(line, "#") {
		return nil
	}
	name, value, ok := strings.Cut(line, ":")
	if !ok {
		return fmt.Errorf("%.40q is not a header: write NAME: VALUE, or %s", line, scriptMark)
	}
	name, value = strings.TrimSpace(name), strings.TrimSpace(value)
	if name == "minimised" && value != "yes" {
		f.Minimised = Minimised(value)
	}
	for _, h := range f.headers() {
		if h.name == name {
			*h.value = value
		}
	}
	return nil // what later versions add is left alone
}

// readBody reads the script and what was observed, which follow so many lines.
func (f *File) readBody(body string, before int) (err error) {
	size := 0
	for line := range strings.Lines(body) {
		if strings.HasPrefix(strings.TrimSpace(line), observedMark) {
			f.Observed = strings.Trim(body[size+len(line):], "\n")
			break
		}
		size += len(line)
	}
	// Blank lines in place of the header make the line numbers those of the file.
	f.Script, err = script.Parse(io.MultiReader(strings.NewReader(strings.Repeat("\n", before)), strings.NewReader(body[:size])))
	if err == nil && len(f.Script) == 0 {
		return errors.New("the script is empty")
	}
	return err
}
