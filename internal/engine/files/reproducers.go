package files

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reports"
)

// CheckReproducers finds, before any work is done, that a folder cannot take the reproducers.
// The folder need not exist yet, but its parent must. The path "" is no folder.
func CheckReproducers(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case dir == "":
		return nil
	case dir == "-":
		return errors.New("the reproducers need a folder, not standard output")
	case err != nil:
		return Check(nil, []string{filepath.Clean(dir)})
	case !info.IsDir():
		return fmt.Errorf("cannot write the reproducers to %s: it is not a folder", dir)
	}
	return Check(nil, []string{filepath.Join(dir, "FINDING.md")})
}

// WriteReproducers writes the files of [reports.Reproducers] to a folder, which it creates. It replaces
// only reproducers of an earlier run, and deletes nothing.
func WriteReproducers(dir string, result reports.Result) error {
	if dir == "" {
		return nil
	}
	if err := os.Mkdir(dir, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("cannot write the reproducers: %w", err)
	}
	var outputs []Output
	var foreign []string
	contents := reports.Reproducers(result)
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		path := filepath.Join(dir, name)
		if !replaceable(path) {
			foreign = append(foreign, name)
			continue
		}
		outputs = append(outputs, Output{path, func(w io.Writer, _ reports.Result) error {
			_, err := io.WriteString(w, contents[name])
			return err
		}})
	}
	if err := Write(io.Discard, result, outputs); err != nil || foreign == nil {
		return err
	}
	return fmt.Errorf("cannot write %s in %s: mqttcheck replaces only its own files", strings.Join(foreign, ", "), dir)
}

// replaceable tells whether a path is free, or a regular file that begins as a reproducer does.
func replaceable(path string) bool {
	info, err := os.Lstat(path)
	if err != nil || !info.Mode().IsRegular() {
		return errors.Is(err, fs.ErrNotExist)
	}
	start, err := Read(nil, path, func(in io.Reader) ([]byte, error) { return io.ReadAll(io.LimitReader(in, 200)) })
	isScript := strings.HasPrefix(string(start), "mqttcheck-replay 3\nabout: ")
	return err == nil && (isScript || strings.Contains(string(start), "Written by mqttcheck"))
}
