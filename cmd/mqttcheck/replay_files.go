package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/engine/scriptrun"
)

// hasExtension tells whether a path has the extension of scripts, in any letter case.
func hasExtension(path string) bool { return strings.EqualFold(filepath.Ext(path), finding.Extension) }

// isAddress tells whether an argument of replay that follows the first is an address and no path.
func isAddress(arg string) bool {
	_, err := os.Stat(arg)
	return strings.Contains(arg, "://") || err != nil && !hasExtension(arg) && !strings.ContainsAny(arg, `/\`)
}

// findingPaths returns the files that the arguments name, and the findings in the folders among them.
func findingPaths(args []string) (paths []string, err error) {
	for _, arg := range args {
		info, err := os.Stat(arg)
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil, fmt.Errorf("there is no file %s", arg)
		case err != nil || !info.IsDir():
			paths = append(paths, arg)
			continue
		}
		// With the separator a link to a folder is followed.
		err = filepath.WalkDir(arg+string(filepath.Separator), func(path string, d fs.DirEntry, err error) error {
			switch {
			case err != nil:
				return err
			case d.IsDir() && d.Name() == "conversations" && filepath.Clean(path) != filepath.Clean(arg): // of a corpus
				return fs.SkipDir
			case !d.IsDir() && hasExtension(path) && !strings.HasPrefix(d.Name(), "."):
				paths = append(paths, path)
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	return slices.Compact(paths), nil
}

// replayedFile is a file that replay has checked. Its steps are read again when it is played, since all
// files together may be too large to keep.
type replayedFile struct {
	path, name string
	// A finding of the fuzzer to which a user has added waits or assertions is both.
	isFinding, isScript bool
}

// notInKeys matches what a key of a baseline cannot have.
var notInKeys = regexp.MustCompile(`[\s\pZ\pC#]+`)

// checkFiles reads all files, so that a mistake in one is reported before the first is played.
func checkFiles(paths []string) (list []replayedFile, err error) {
	uses := map[string]int{}
	for _, path := range paths {
		uses[filepath.Base(path)]++
	}
	for _, path := range paths {
		file, err := finding.Load(path)
		if err == nil && scriptrun.IsScript(file) {
			err = scriptrun.Check(file)
		}
		if err != nil {
			return nil, exitf(exitUsage, "%s: %w", path, err)
		}
		name := filepath.Base(path)
		if uses[name] > 1 {
			name = filepath.ToSlash(filepath.Clean(path))
		}
		list = append(list, replayedFile{path, notInKeys.ReplaceAllString(name, "-"), file.Oracle != "", scriptrun.IsScript(file)})
	}
	return list, nil
}

func (f replayedFile) load() (scriptrun.File, error) {
	file, err := finding.Load(f.path)
	if err != nil {
		return scriptrun.File{}, exitf(exitUsage, "%s: %w", f.path, err)
	}
	file.Path = f.path
	return scriptrun.File{File: file, Name: f.name}, nil
}
