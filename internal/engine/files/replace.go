package files

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
)

// Format is a kind of output. An output replaces a file only if the file is empty or has the same format.
// The zero Format replaces only an empty file.
type Format struct {
	name    string
	matches func(head []byte) bool
}

// The formats. Each pattern must also match the files of all earlier releases.
var (
	// Result is the JSON of run, client, replay, soak and fuzz.
	Result = beginning("a JSON result",
		`\{\s*"schemaVersion":\s*("[\d.]+",\s*"tool":\s*\{\s*"name":\s*"mqttcheck"|1,\s*"broker":)`+
			`|\{\s*"broker":\s*".*",\s*"schemaVersion":\s*1,`) // fuzz in the first release
	// Merged is the summary of fuzz merge. It names no broker if no input had a summary.
	Merged = beginning("a merged summary",
		`\{\s*"schemaVersion":\s*1,\s*"broker":\s*(""|".*",\s*"seed":\s*\d+,\s*"seeds":)`)
	Profile = beginning("a JSON profile", `\{\s*"url":\s*".*",\s*("embedded":\s*\w+,\s*)?"name":\s*".*",\s*"offered":`)
	List    = beginning("a JSON list", `\[\s*\{\s*"id":\s*"v(311|5)/|(\[\]|null)$`)
	JUnit   = beginning("a JUnit report", `<\?xml[^>]*>\s*<testsuites [^>]*>\s*(</testsuites>|(?s:.*) name="mqttcheck[."])`)
	HTML    = beginning("an HTML report", `<!doctype html>\s*<html lang="en">\s*<head>\s*(<meta [^>]*>\s*)*`+
		`<meta http-equiv="Content-Security-Policy" [^>]*>\s*<meta name="color-scheme" content="light dark">\s*`+
		`<meta name="referrer" content="no-referrer">`)
	Markdown = beginning("a Markdown report", `###? [^\w\s] .*\s+\*\*.*\s+.* in \d|### MQTT conformance: \d+ results compared`)

	baseline = Format{"a baseline", isBaseline}
)

// beginning returns the format of the files that begin with a pattern.
func beginning(name, pattern string) Format {
	return Format{name, regexp.MustCompile(`^(?:` + pattern + `)`).Match}
}

// isBaseline allows for mistakes in a baseline that a user has edited: half of the lines that are
// not comments must look like entries.
func isBaseline(head []byte) bool {
	var entries, others int
	for line := range bytes.Lines(bytes.ReplaceAll(head, []byte("\r"), []byte("\n"))) {
		words := bytes.Fields(line)
		switch {
		case len(words) == 0 || words[0][0] == '#':
		case string(words[0]) == "fail" || string(words[0]) == "inconclusive" || gate.IsLine(string(line)):
			entries++
		default:
			others++
		}
	}
	return entries >= others
}

// checkReplace returns an error if writing the output would destroy a file of another kind.
func (o Output) checkReplace() error {
	info, err := os.Stat(o.Path)
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}
	const remedy = "name another file for the output, or remove this file"
	if o.Format.matches == nil {
		return fmt.Errorf("%s exists already: %s", o.Path, remedy)
	}
	head, err := Read(nil, o.Path, readHead)
	if err != nil {
		return fmt.Errorf("cannot replace %w: %s", err, remedy)
	}
	if len(head) > 0 && !o.Format.matches(head) {
		return fmt.Errorf("%s exists and is not %s of mqttcheck: %s", o.Path, o.Format.name, remedy)
	}
	return nil
}

// readHead returns the beginning of a text as UTF-8, without white space around it.
func readHead(in io.Reader) ([]byte, error) {
	const headBytes = 64 << 10
	text := transform.NewReader(in, unicode.BOMOverride(transform.Nop))
	head, err := io.ReadAll(io.LimitReader(text, headBytes))
	return bytes.TrimSpace(head), err
}
