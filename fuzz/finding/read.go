package finding

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/fields"
)

// The limits of a file that is read, in bytes. Package script has those of the script.
const (
	maxHeader   = 64 << 10
	maxObserved = 1 << 20 // the room for it beside the largest script
	maxFile     = maxHeader + script.MaxText + maxObserved
)

var errTooLong = fmt.Errorf("the file is longer than %d MB, the limit for a script: shorten its script", maxFile/1_000_000)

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
	version, err := checkTitle(decode(head))
	if err != nil {
		return File{}, err
	}
	data, err := io.ReadAll(in)
	switch {
	case err != nil:
		return File{}, fmt.Errorf("the file cannot be read: %w", err)
	case len(data) > maxFile:
		return File{}, errTooLong
	}
	return parse(decode(data), version == readable)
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

// isBlank tells whether a line without its surrounding spaces is empty or a comment.
func isBlank(line string) bool { return line == "" || line[0] == '#' }

// checkTitle checks the first line that is not blank, and returns the version of the format.
func checkTitle(text string) (version int, err error) {
	var words []string
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if words = strings.Fields(line); len(words) > 0 {
			break
		}
	}
	if len(words) != 2 || !strings.EqualFold(words[0], title) {
		return 0, fmt.Errorf("this is not an mqttcheck script: the first line must be \"%s %d\"", title, readable)
	}
	if version, err = strconv.Atoi(words[1]); err != nil || version < 1 || version > readable {
		return 0, fmt.Errorf("the format is %.40q, and this mqttcheck reads up to %d: use a later version", words[1], readable)
	}
	return version, nil
}

// headerLine matches a line of the header. No step looks like one.
var headerLine = regexp.MustCompile(`^[A-Za-z-]+\s*:`)

// isStep tells whether a line that is not blank begins the script. In the earlier formats no client has
// the name of a header, so a header that lacks its colon is recognised.
func (f *File) isStep(line string) bool {
	first := strings.Fields(line)[0]
	lacksColon := !f.Readable && slices.ContainsFunc(f.headers(), func(h header) bool { return h.name == first })
	return !headerLine.MatchString(line) && !lacksColon
}

// parse reads a text whose title has been checked. The script may follow the header without a mark.
func parse(text string, named bool) (File, error) {
	f := File{Readable: named}
	size, number, titled := 0, 0, false
	unmarked := named || !strings.Contains(strings.ToLower(text), scriptMark)
	for whole := range strings.Lines(text) {
		line := strings.TrimSpace(whole)
		marked := strings.EqualFold(line, scriptMark)
		if unmarked && titled && !marked && !isBlank(line) && f.isStep(line) {
			err := f.readBody(text[size:], number)
			return f, err
		}
		if size, number = size+len(whole), number+1; size > maxHeader {
			return f, fmt.Errorf("the header is longer than %d bytes: end it with the line %q", maxHeader, scriptMark)
		}
		switch {
		case isBlank(line):
		case !titled:
			titled = true
		case marked:
			err := f.readBody(text[size:], number)
			return f, err
		default:
			if err := f.readHeader(line); err != nil {
				return f, fmt.Errorf("line %d: %w", number, err)
			}
		}
	}
	if named {
		return f, errEmpty
	}
	return f, fmt.Errorf("the line %q is missing", scriptMark)
}

var errEmpty = errors.New("the script is empty: add steps such as sub > CONNECT")

func (f *File) readHeader(line string) error {
	name, value, ok := strings.Cut(line, ":")
	if !ok {
		return fmt.Errorf("%.40q is not a header: write NAME: VALUE, or %s", line, scriptMark)
	}
	name, value = strings.ToLower(strings.TrimSpace(name)), strings.TrimSpace(value)
	if name == "minimised" && value != "yes" {
		f.Minimised = Minimised(value)
	}
	known := []string{"minimised"}
	for _, h := range f.headers() {
		if h.name == name {
			*h.value = value
		}
		known = append(known, h.name)
	}
	if f.Readable && !slices.Contains(known, name) { // the earlier formats allow any name
		return fmt.Errorf("%.40q is not a header: did you mean %s? Write # before a comment", name, fields.Suggest(name, known))
	}
	return nil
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
	text := strings.Repeat("\n", before) + body[:size]
	if f.Readable {
		f.Script, err = script.ParseText(text)
	} else {
		f.Script, err = parseEarlier(text)
	}
	if !f.Readable && f.Oracle == "" { // the report of a user's script names lines
		numberSteps(f.Script, text)
	}
	if err == nil && len(f.Script) == 0 {
		return errEmpty
	}
	return err
}

// parseEarlier reads the steps of format 1 or 2, and recognises those of format 3 under the wrong first line.
func parseEarlier(text string) (script.Script, error) {
	s, err := script.Parse(strings.NewReader(text))
	if err == nil {
		return s, nil
	}
	if _, other := script.ParseText(text); other == nil {
		return nil, fmt.Errorf("%w, or begin the file with \"%s %d\"", err, title, readable)
	}
	return nil, err
}

// numberSteps sets the lines of steps in format 1 or 2, where each line that is not blank is one step.
func numberSteps(s script.Script, text string) {
	number := 0
	for line := range strings.Lines(text) {
		if number++; len(s) > 0 && !isBlank(strings.TrimSpace(line)) {
			s[0].Line, s = number, s[1:]
		}
	}
}
