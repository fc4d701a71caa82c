// Package finding is the file of a finding: a header that says what was wrong,
// and the script that shows it, to be read, edited and played again.
package finding

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/engine/files/stamp"
)

// Extension is that of the files.
const Extension = ".mqr"

// File is the content of one.
type File struct {
	Oracle string // which oracle found it
	Key    string // what it is known by
	// ID is its key in a baseline. Several causes may have one Key, and each has its own ID.
	ID        string
	Statement string // that it violates, if any
	// Recurs says how often it happened when the script was verified: see [Recurrence].
	Recurs string
	// Covers lists, for a test case of a corpus, the further keys that it was kept for.
	Covers string
	About  string // what was seen, on one line
	Broker string // on which broker
	Seed   string // of the campaign, and the number of the conversation
	Prefix string // with which the topics of the script begin
	// Transport is the scheme of the only kind of listener on which the fault is known to show, such as "ws".
	Transport string
	// Minimised tells how far the script has been made small.
	Minimised Minimised
	// Plays is how often a part of the script was played to make it small. It is
	// not saved.
	Plays int
	// Path is where a campaign has saved the file. It is not saved.
	Path   string
	Script script.Script
	// Readable tells that the file is in format 3, which has packets and fields by name. A script
	// with steps that only format 3 has is always written in it.
	Readable bool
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
	if slices.EqualFunc(f.Script, than.Script, script.Step.Equal) && f.Minimised == than.Minimised {
		_, plays := f.Rate()
		return plays > 0 || than.Recurs == "" // the later verification counts
	}
	if f.recurs() != than.recurs() {
		return f.recurs()
	}
	if f.Minimised != than.Minimised {
		return f.Minimised.order() < than.Minimised.order()
	}
	return f.Script.Size() < than.Script.Size()
}

// Unverified is the value of Recurs for a script that there was no time or no way to verify.
const Unverified = "not verified, and possibly not reproducible"

const notReproducible = "not reproducible, "

// Recurrence returns the value of Recurs for a finding that happened in some of so many plays.
func Recurrence(times, plays int, fresh bool) string {
	if plays == 0 {
		return Unverified
	}
	text := fmt.Sprintf("%d of %d plays", times, plays)
	if fresh {
		text += " on a fresh broker"
	}
	if times == 0 {
		return notReproducible + text
	}
	return text
}

// Rate returns in how many of how many plays the finding recurred; 0 plays if that is not known.
func (f File) Rate() (times, plays int) {
	if _, err := fmt.Sscanf(strings.TrimPrefix(f.Recurs, notReproducible), "%d of %d", &times, &plays); err != nil || times < 0 || times > plays {
		return 0, 0
	}
	return times, plays
}

// recurs tells whether the file raises no doubt that it can be replayed.
func (f File) recurs() bool {
	times, _ := f.Rate()
	return times > 0 || f.Recurs == ""
}

// header is a line of the header that holds a text.
type header struct {
	name  string
	value *string
}

func (f *File) headers() []header {
	return []header{
		{"oracle", &f.Oracle}, {"key", &f.Key}, {"id", &f.ID}, {"statement", &f.Statement}, {"about", &f.About}, {"recurs", &f.Recurs},
		{"covers", &f.Covers}, {"broker", &f.Broker}, {"seed", &f.Seed}, {"prefix", &f.Prefix}, {"transport", &f.Transport},
	}
}

// title begins the first line of a file, and the version of the format follows it.
const title = "mqttcheck-replay"

// readable is the latest version of the format.
const readable = 3

const (
	scriptMark   = "-- script --"
	observedMark = "-- observed --"
)

// Format writes the file.
func (f File) Format() []byte {
	var b bytes.Buffer
	version, text := readable, f.Script.Text
	if !f.Readable {
		version, text = f.Script.Format(), f.Script.String
	}
	fmt.Fprintln(&b, title, version)
	for _, h := range f.headers() {
		if *h.value != "" {
			fmt.Fprintf(&b, "%s: %s\n", h.name, oneLine(*h.value))
		}
	}
	if f.Minimised != Fully {
		fmt.Fprintln(&b, "minimised:", oneLine(string(f.Minimised)))
	}
	fmt.Fprintln(&b, scriptMark)
	b.WriteString(text())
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

// path returns where the file belongs in a folder. The first cause of a key has the plain
// name, and each further one a name with a checksum of its ID.
func (f File) path(dir string) string {
	plain := filepath.Join(dir, f.Name())
	own := fmt.Sprintf("%s-%08x%s", strings.TrimSuffix(plain, Extension), crc32.ChecksumIEEE([]byte(f.ID)), Extension)
	if _, err := os.Stat(own); err == nil {
		return own
	}
	for _, path := range []string{plain, stamp.Place(plain)} {
		old, err := Load(path)
		if err == nil && old.ID != f.ID && old.ID != "" && f.ID != "" {
			return own
		}
	}
	return plain
}

// saving keeps two findings from choosing the same free name.
var saving sync.Mutex

// Save writes the file into a folder, beside what is there already: a finding that is
// known is replaced only by one that is reproducible where that is not, or smaller. A file that
// may have been edited is never replaced: a different script gets another name. It returns the path.
func (f File) Save(dir string) (string, error) {
	saving.Lock()
	defer saving.Unlock()
	usual := f.path(dir)
	path := stamp.Place(usual)
	if path != usual {
		kept, err := Load(usual)
		if err == nil && kept.Key == f.Key && slices.EqualFunc(f.Script, kept.Script, script.Step.Equal) {
			return usual, nil
		}
	}
	if old, err := Load(path); err == nil && !f.better(old) {
		return path, nil
	}
	temporary, err := os.CreateTemp(dir, "."+f.Name()+"-*")
	if err != nil {
		return "", err
	}
	defer os.Remove(temporary.Name())
	_, err = temporary.WriteString(stamp.Add(path, string(f.Format())))
	if err = errors.Join(err, temporary.Chmod(0o644), temporary.Close()); err != nil {
		return "", err
	}
	return path, os.Rename(temporary.Name(), path)
}
