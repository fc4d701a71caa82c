// Package files reads and writes the files that a command line or a
// configuration names. The path "-" is standard input or output. Each error is
// one line for a user.
//
// The package also decides which files may be replaced: [Check] for an output that
// the user names, and package stamp for a file that mqttcheck names.
package files

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/engine/message"
	"github.com/mqttcheck/mqttcheck/internal/verdict/gate"
	"github.com/mqttcheck/mqttcheck/reports"
)

// Output is one report to write, and how.
type Output struct {
	Path   string // "" for none
	Format Format // of a file that the output may replace
	Render func(io.Writer, reports.Result) error
}

// Baseline is the output of --write-baseline, which updates a file that exists.
func Baseline(path string) Output {
	return Output{path, baseline, func(w io.Writer, r reports.Result) error {
		info, err := os.Stat(path)
		if streamPath.MatchString(path) || err != nil || !info.Mode().IsRegular() {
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

// RecordedIn returns the recorded behaviour in a baseline that is to be updated, or nil. An update repairs most
// damage, so the only error is that of a file from a later release.
func RecordedIn(path string) (*gate.Baseline, error) {
	if info, err := os.Stat(path); streamPath.MatchString(path) || err != nil || !info.Mode().IsRegular() {
		return nil, nil
	}
	return Read(nil, path, func(in io.Reader) (*gate.Baseline, error) {
		known, err := reports.ReadBaseline(in)
		if errors.Is(err, gate.ErrLaterRelease) {
			return nil, err
		}
		return gate.Among(known), nil
	})
}

// JSON is the output of --json for a result.
func JSON(path string) Output { return Output{path, Result, reports.JSON} }

// Renderings are the outputs of --junit, --html and --markdown.
func Renderings(junit, html, markdown string) []Output {
	return []Output{{junit, JUnit, reports.JUnit}, {html, HTML, reports.HTML}, {markdown, Markdown, reports.Markdown}}
}

// Check finds, before any work is done, an output that cannot be written or that would
// overwrite an input, another output or a file of another format.
func Check(inputs []string, outputs ...Output) error {
	var paths []string
	for _, o := range outputs {
		paths = append(paths, o.Path)
	}
	if err := CheckDistinct(inputs, paths); err != nil {
		return err
	}
	for _, o := range outputs {
		if o.Path == "" || streamPath.MatchString(o.Path) {
			continue
		}
		if err := cmp.Or(reports.CheckOutput(o.Path), o.checkReplace()); err != nil {
			return errors.New(message.Of(err))
		}
	}
	return nil
}

// CheckDistinct is the part of [Check] that finds an output that is also an input or another output.
func CheckDistinct(inputs, outputs []string) error {
	if err := reports.CheckPaths(inputs, outputs); err != nil {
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

// Write writes outputs that have passed [Check]. One that cannot be written keeps none of
// the others back: what was measured is not lost to a full disk.
func Write(stdout io.Writer, result reports.Result, outputs []Output) error {
	var failed []string
	for _, o := range outputs {
		var err error
		render := func(w io.Writer) error { return o.Render(w, result) }
		switch {
		case o.Path == "":
		case streamPath.MatchString(o.Path):
			err = writeStream(stdout, o.Path, render)
		default:
			err = reports.WriteFile(o.Path, render)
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
