// Package finding is the file of a finding: a header that says what was wrong,
// and the script that shows it, to be read, edited and played again.
package finding

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

// Extension is that of the files.
const Extension = ".mqr"

// File is the content of one.
type File struct {
	Oracle string // which oracle found it
	Key    string // what it is known by
	About  string // what was seen, on one line
	Broker string // on which broker
	Seed   string // of the campaign, and the number of the conversation
	Prefix string // with which the topics of the script begin
	// Minimised tells how far the script has been made small.
	Minimised Minimised
	// Plays is how often a part of the script was played to make it small. It is
	// not saved.
	Plays  int
	Script script.Script
	// Observed is what was seen when it was played, for the reader only.
	Observed string
}

// Minimised tells how far a script has been made small.
type Minimised string

// How far: as far as possible, until time or plays ran out, or not at all, where
// the script is everything that was sent.
const (
	Fully  Minimised = ""
	Partly Minimised = "partly"
	Not    Minimised = "no"
)

// String says it in a word.
func (m Minimised) String() string {
	switch m {
	case Fully:
		return "minimised"
	case Partly:
		return "minimised in part"
	}
	return "not minimised"
}

// order is 0 for the best.
func (m Minimised) order() int {
	switch m {
	case Fully:
		return 0
	case Partly:
		return 1
	}
	return 2
}

// better tells whether a file is worth keeping rather than another.
func (f File) better(than File) bool {
	if f.Minimised != than.Minimised {
		return f.Minimised.order() < than.Minimised.order()
	}
	return f.Script.Size() < than.Script.Size()
}

// header is a line of the header that holds a text.
type header struct {
	name  string
	value *string
}

func (f *File) headers() []header {
	return []header{{"oracle", &f.Oracle}, {"key", &f.Key}, {"about", &f.About}, {"broker", &f.Broker}, {"seed", &f.Seed}, {"prefix", &f.Prefix}}
}

// title is the first line of a file; the number is the version of the format.
const title = "mqttcheck-replay 1"

const (
	scriptMark   = "-- script --"
	observedMark = "-- observed --"
)

// Format writes the file.
func (f File) Format() []byte {
	var b bytes.Buffer
	fmt.Fprintln(&b, title)
	for _, h := range f.headers() {
		if *h.value != "" {
			fmt.Fprintf(&b, "%s: %s\n", h.name, oneLine(*h.value))
		}
	}
	if f.Minimised != Fully {
		fmt.Fprintln(&b, "minimised:", oneLine(string(f.Minimised)))
	}
	fmt.Fprintln(&b, scriptMark)
	b.Write(f.Script.Append(nil))
	if f.Observed != "" {
		fmt.Fprintf(&b, "%s\n%s\n", observedMark, strings.TrimRight(f.Observed, "\n"))
	}
	return b.Bytes()
}

// oneLine makes text of a broker harmless: one line of printable characters.
func oneLine(s string) string {
	clean := strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f || r >= 0x80 && r < 0xa0 || r == 0x2028 || r == 0x2029 || r == 0xfffd {
			return '?'
		}
		return r
	}, s)
	if len(clean) > 2000 {
		clean = strings.ToValidUTF8(clean[:2000], "") + "..."
	}
	return strings.TrimSpace(clean)
}

var unfit = regexp.MustCompile(`[^a-z0-9.-]+`)

// Name is the file's name: findings that are one have the same.
func (f File) Name() string {
	name := strings.Trim(unfit.ReplaceAllString(strings.ToLower(f.Oracle+"-"+f.Key), "-"), "-.")
	return name[:min(len(name), 100)] + Extension
}

// Save writes the file into a folder, beside what is there already: a finding
// that is known is replaced by a smaller one only. It returns the path.
func (f File) Save(dir string) (string, error) {
	path := filepath.Join(dir, f.Name())
	if old, err := Load(path); err == nil && !f.better(old) {
		return path, nil
	}
	temporary, err := os.CreateTemp(dir, "."+f.Name()+"-*")
	if err != nil {
		return "", err
	}
	defer os.Remove(temporary.Name())
	_, err = temporary.Write(f.Format())
	if err = errors.Join(err, temporary.Chmod(0o644), temporary.Close()); err != nil {
		return "", err
	}
	return path, os.Rename(temporary.Name(), path)
}
