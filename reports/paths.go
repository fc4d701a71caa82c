package reports

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
)

// CheckPaths refuses an output that is the same file as an input or as another
// output, however the two are spelt or linked. It ignores "", "-" and whatever
// is no regular file, such as /dev/null or a pipe.
func CheckPaths(inputs, outputs []string) error {
	for i, out := range outputs {
		for _, in := range inputs {
			if sameFile(in, out) {
				return fmt.Errorf("reports: writing %s would overwrite the input %s: choose another name for the output", out, in)
			}
		}
		for _, other := range outputs[:i] {
			if sameFile(other, out) {
				return fmt.Errorf("reports: the outputs %s and %s are the same file: give each its own name", other, out)
			}
		}
	}
	return nil
}

// sameFile tells whether two paths name one regular file, now or once it has
// been created.
func sameFile(a, b string) bool {
	if a == "" || a == "-" || b == "" || b == "-" {
		return false
	}
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	if errA == nil || errB == nil {
		return errA == nil && errB == nil && infoA.Mode().IsRegular() && os.SameFile(infoA, infoB)
	}
	dirA, nameA := filepath.Split(followLinks(a))
	dirB, nameB := filepath.Split(followLinks(b))
	ignoresCase := runtime.GOOS == "windows" || runtime.GOOS == "darwin"
	if nameA != nameB && !(ignoresCase && strings.EqualFold(nameA, nameB)) {
		return false
	}
	infoA, errA = os.Stat(dirA + ".")
	infoB, errB = os.Stat(dirB + ".")
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// followLinks returns where a chain of symbolic links ends, even if nothing is
// there. The path is not cleaned: after a linked folder, ".." is not lexical.
func followLinks(path string) string {
	for range 40 { // links may form a cycle
		target, err := os.Readlink(path)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			dir, _ := filepath.Split(path)
			target = dir + target
		}
		path = target
	}
	return path
}
