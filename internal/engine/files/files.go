// Package files reads and writes the files that a command line or a
// configuration names. The path "-" is standard input or output. Each error is
// one line for a user.
package files

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Output is one report to write, and how.
type Output struct {
	Path   string // "" for none
	Render func(io.Writer, reports.Result) error
}

// Baseline is the output of --write-baseline, which updates a file that exists.
func Baseline(path string) Output {
	return Output{path, func(w io.Writer, r reports.Result) error {
		if info, err := os.Stat(path); path == "-" || err != nil || !info.Mode().IsRegular() {
			return reports.WriteBaseline(w, r)
		}
		old, err := os.Open(path)
		if err != nil {
			return err
		}
		defer old.Close()
		return reports.RewriteBaseline(w, r, old)
	}}
}

// Paths returns the paths of outputs.
func Paths(outputs []Output) []string {
	paths := make([]string, len(outputs))
	for i, o := range outputs {
		paths[i] = o.Path
	}
	return paths
}

// Check finds, before any work is done, an output that cannot be written or that
// would overwrite an input or another output.
func Check(inputs, outputs []string) error {
	err := reports.CheckPaths(inputs, outputs)
	for _, path := range outputs {
		if err == nil && path != "" && path != "-" {
			err = reports.CheckOutput(path)
		}
	}
	if err != nil {
		return errors.New(message.Of(err))
	}
	return nil
}

// Read reads a file with the reader of its format.
func Read[T any](stdin io.Reader, path string, read func(io.Reader) (T, error)) (content T, err error) {
	in := stdin
	if path != "-" {
		f, err := os.Open(path)
		if err != nil {
			if fault := (*fs.PathError)(nil); errors.As(err, &fault) {
				err = fault.Err
			}
			return content, fmt.Errorf("%s: %w", path, err)
		}
		defer f.Close()
		in = f
	}
	if content, err = read(in); err != nil {
		return content, fmt.Errorf("%s: %s", path, message.Of(err))
	}
	return content, nil
}

// Write writes the outputs. One that cannot be written keeps none of the others
// back: what was measured is not lost to a full disk.
func Write(stdout io.Writer, result reports.Result, outputs []Output) error {
	var failed []string
	for _, o := range outputs {
		var err error
		switch o.Path {
		case "":
		case "-":
			err = o.Render(stdout, result)
		default:
			err = reports.WriteFile(o.Path, func(w io.Writer) error { return o.Render(w, result) })
		}
		if err != nil {
			failed = append(failed, message.Of(err))
		}
	}
	if len(failed) > 0 {
		return errors.New(strings.Join(failed, "; "))
	}
	return nil
}
