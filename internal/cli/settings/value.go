package settings

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
)

// Value is a text of a target file. One that stands in a variable or another file is
// read only when it is needed, so that a flag can replace a secret that is not there.
type Value struct {
	text, variable, file string

	kind  Kind
	dir   string // of the target file
	where string // FILE:LINE
}

// Read returns the text. A path is joined to the folder of the target file, and a command
// changes to that folder first.
func (v Value) Read() (string, error) {
	text := v.text
	switch {
	case v.variable != "":
		if text = os.Getenv(v.variable); text == "" {
			return "", fmt.Errorf("%s: the environment variable %s is not set", v.where, v.variable)
		}
	case v.file != "":
		var err error
		if text, err = target.ReadSecret("the file", within(v.dir, v.file)); err != nil {
			return "", fmt.Errorf("%s: %w", v.where, err)
		}
	}
	switch {
	case text == "":
	case v.kind == Path && text != "-":
		return within(v.dir, text), nil
	case v.kind == Shell && v.dir != ".":
		dir, err := filepath.Abs(v.dir)
		return runIn(dir, text), err
	}
	return text, nil
}

func within(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// runIn returns a command line that runs another in a folder.
func runIn(dir, line string) string {
	if dir == "." || line == "" {
		return line
	}
	if runtime.GOOS == "windows" {
		return `cd /d "` + dir + `" && ` + line
	}
	return "cd '" + strings.ReplaceAll(dir, "'", `'\''`) + "' || exit; " + line
}

// maxFile is far more than a target file needs.
const maxFile = 1 << 20

func readFile(path string) ([]byte, error) {
	f, err := os.Open(path)
	var data []byte
	if err == nil {
		defer f.Close()
		data, err = io.ReadAll(io.LimitReader(f, maxFile+1))
	}
	if fault := (*fs.PathError)(nil); errors.As(err, &fault) {
		err = fault.Err
	}
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read %s: %w", path, err)
	case len(data) > maxFile:
		return nil, fmt.Errorf("%s is larger than 1 MiB: is it the right file?", path)
	}
	return data, nil
}
