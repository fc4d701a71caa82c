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

	"github.com/mqttcheck/mqttcheck/internal/engine/files/stamp"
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
		return Check(nil, Output{Path: filepath.Clean(dir)})
	case !info.IsDir():
		return fmt.Errorf("cannot write the reproducers to %s: it is not a folder", dir)
	}
	return Check(nil, Output{Path: filepath.Join(dir, "FINDING.md")})
}

// WriteReproducers writes the files of [reports.Reproducers] to a folder, which it creates. It replaces
// only unedited reproducers. Where it keeps a file, it writes the new file under another name and says so.
func WriteReproducers(dir string, result reports.Result, say func(format string, args ...any)) error {
	if dir == "" {
		return nil
	}
	if err := os.Mkdir(dir, 0o777); err != nil && !errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("cannot write the reproducers: %w", err)
	}
	var outputs []Output
	contents := reports.Reproducers(result)
	for _, name := range slices.Sorted(maps.Keys(contents)) {
		usual := filepath.Join(dir, name)
		path := stamp.Place(usual)
		if path != usual {
			say("%s is kept, because it may contain your edits; the new file is %s", usual, filepath.Base(path))
		}
		outputs = append(outputs, Output{Path: path, Render: func(w io.Writer, _ reports.Result) error {
			_, err := io.WriteString(w, stamp.Add(path, contents[name]))
			return err
		}})
	}
	return Write(io.Discard, result, outputs)
}
