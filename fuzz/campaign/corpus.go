package campaign

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// corpus is a folder that outlives a campaign:
//
//	conversations/*.mqr   each test case that was the first in some situation or with some kind of answer
//	FuzzDecode/*          what its clients sent, for the native fuzz target of that name
//	next-SEED             the number of the conversation that the seed goes on with
type corpus struct {
	dir  string
	keys map[string]bool // of what is kept
	kept map[string]bool // checksums of the scripts
	old  []generate.Case // of former campaigns: they are had again first
}

// kept is the oracle of a conversation that is no finding.
const kept = "corpus"

// The limits of a corpus. A campaign stops adding at mostKept, far below what is read.
const (
	mostKept       = 2000
	maxCorpusFiles = 4000
	maxCorpusBytes = 256 << 20 // its files and the bytes that their scripts send, together
	maxNextBytes   = 64
)

// ErrCorpus is wrapped by the error of Run when the folder of the corpus cannot be used.
var ErrCorpus = errors.New("the corpus")

// openCorpus reads the folder, and goes on where the last campaign of the seed
// has ended.
func (c *campaign) openCorpus() error {
	if c.o.Corpus == "" {
		return nil
	}
	k := &corpus{dir: c.o.Corpus, keys: map[string]bool{}, kept: map[string]bool{}}
	err := cmp.Or(os.MkdirAll(k.conversations(), 0o755), os.MkdirAll(k.native(), 0o755))
	if err == nil {
		err = c.readCorpus(k)
	}
	if err == nil && c.o.First == 0 {
		c.o.First, err = k.readNext(c.o.Seed)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrCorpus, err)
	}
	c.next.Store(c.o.First)
	c.corpus = k
	return nil
}

// readCorpus reads the test cases. A file that holds none is left out with a note.
func (c *campaign) readCorpus(k *corpus) error {
	paths, err := scriptFiles(k.conversations())
	if err != nil {
		return err
	}
	if len(paths) > maxCorpusFiles {
		return fmt.Errorf("%s has more than %d test cases: remove some", k.conversations(), maxCorpusFiles)
	}
	var size int64
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			size += info.Size()
		}
		f, err := finding.Load(path)
		if size += int64(f.Script.Size()); size > maxCorpusBytes {
			return fmt.Errorf("%s has more than %d MiB of test cases: remove the largest", k.conversations(), maxCorpusBytes>>20)
		}
		if err != nil {
			c.note("the corpus: %s is left out: %v", filepath.Base(path), err)
			continue
		}
		for _, key := range append(strings.Split(f.Covers, "; "), f.Key) {
			k.keys[key] = true
		}
		k.kept[checksum([]byte(f.Script.String()))] = true
		// The release kept a test case once for each thing that was new in it.
		same := func(other generate.Case) bool {
			return other.Prefix == f.Prefix && slices.EqualFunc(other.Script, f.Script, script.Step.Equal)
		}
		if speaks(f.Script, c.o.Versions) && !slices.ContainsFunc(k.old, same) {
			k.old = append(k.old, generate.Case{Script: f.Script, Prefix: f.Prefix, Broken: -1, Origin: "corpus " + filepath.Base(path)})
		}
	}
	return nil
}

// readNext returns the number of the test case that a seed goes on with.
func (k *corpus) readNext(seed uint64) (uint64, error) {
	r, err := os.Open(k.next(seed))
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, err
	}
	defer r.Close()
	text, err := io.ReadAll(io.LimitReader(r, maxNextBytes))
	if err != nil {
		return 0, err
	}
	number := strings.TrimSpace(strings.TrimPrefix(string(text), "\ufeff"))
	if number == "" {
		return 0, nil // a campaign was killed while it wrote the file
	}
	n, err := strconv.ParseUint(number, 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s holds no number: remove it to begin with the first test case", k.next(seed))
	}
	return n, nil
}

// scriptFiles returns the paths of the .mqr files in a folder, in the order of their names.
func scriptFiles(dir string) ([]string, error) {
	entries, err := os.ReadDir(dir)
	var paths []string
	for _, e := range entries {
		if strings.HasSuffix(e.Name(), finding.Extension) && !strings.HasPrefix(e.Name(), ".") {
			paths = append(paths, filepath.Join(dir, e.Name()))
		}
	}
	return paths, err
}

func (k *corpus) conversations() string { return filepath.Join(k.dir, "conversations") }
func (k *corpus) native() string        { return filepath.Join(k.dir, "FuzzDecode") }
func (k *corpus) next(seed uint64) string {
	return filepath.Join(k.dir, fmt.Sprintf("next-%d", seed))
}

// speaks tells whether a script uses these versions only.
func speaks(s script.Script, versions []wire.Version) bool {
	for _, st := range s {
		ok := st.Op != script.Open
		for _, v := range versions {
			ok = ok || st.Version == v
		}
		if !ok {
			return false
		}
	}
	return true
}

// share is the part of the corpus that a worker plays. Test cases with one prefix go to
// one worker: side by side they would receive each other's messages.
func (k *corpus) share(worker, workers int) []generate.Case {
	if k == nil {
		return nil
	}
	var list []generate.Case
	owner := map[string]int{}
	for _, c := range k.old {
		if _, ok := owner[c.Prefix]; !ok {
			owner[c.Prefix] = len(owner) % workers
		}
		if owner[c.Prefix] == worker {
			list = append(list, c)
		}
	}
	return list
}

func checksum(b []byte) string { return fmt.Sprintf("%.8x", sha256.Sum256(b)) }

// keep keeps a test case that has brought something new, once. The lock of the campaign is held.
func (k *corpus) keep(c generate.Case, seed uint64, keys []string) error {
	if k == nil || len(k.kept) >= mostKept || !isQuick(c.Script) { // it is played before all else
		return nil
	}
	if keys = slices.DeleteFunc(keys, func(key string) bool { return k.keys[key] }); len(keys) == 0 {
		return nil
	}
	for _, key := range keys {
		k.keys[key] = true
	}
	sum := checksum([]byte(c.Script.String()))
	if k.kept[sum] {
		return nil
	}
	k.kept[sum] = true
	f := finding.File{Oracle: kept, Key: keys[0], Covers: strings.Join(keys[1:], "; "), Prefix: c.Prefix, Seed: c.Name(seed), Script: c.Script, Readable: true}
	_, err := f.Save(k.conversations())
	return errors.Join(err, k.export(c.Script))
}

// export writes what each client sends as inputs of the native target
// FuzzDecode: the bytes, the version, and that they come from a client.
func (k *corpus) export(s script.Script) error {
	var failed error
	for _, client := range s.Clients() {
		var stream []byte
		version := wire.V311
		for _, st := range s {
			switch {
			case st.Client != client:
			case st.Op == script.Open:
				version = st.Version
			case st.Op == script.Send:
				stream = append(stream, st.Bytes...)
			}
		}
		if len(stream) == 0 || len(stream) > 4096 {
			continue
		}
		text := fmt.Sprintf("go test fuzz v1\n[]byte(%q)\nbyte('\\x%02x')\nbyte('\\x01')\n", stream, byte(version))
		failed = errors.Join(failed, os.WriteFile(filepath.Join(k.native(), checksum([]byte(text))), []byte(text), 0o644))
	}
	return failed
}

// close notes where the next campaign goes on.
func (k *corpus) close(seed, next uint64) error {
	if k == nil {
		return nil
	}
	return os.WriteFile(k.next(seed), fmt.Appendf(nil, "%d\n", next), 0o644)
}
