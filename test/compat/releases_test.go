package compat_test

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// released returns the files that match a pattern in the folders of all releases. An early
// release may have none, but some release must, unless -release has chosen a single release.
func released(t *testing.T, pattern string) []string {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join("testdata", cmp.Or(*release, "*"), pattern))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join("testdata", *release)); err != nil {
		t.Fatal(err)
	}
	if len(paths) == 0 && *release == "" {
		t.Fatalf("no release has %s", pattern)
	}
	return paths
}

// forEach runs a parallel subtest for each released file that matches a pattern.
func forEach(t *testing.T, pattern string, test func(t *testing.T, path string)) {
	t.Helper()
	for _, path := range released(t, pattern) {
		t.Run(strings.TrimPrefix(filepath.ToSlash(path), "testdata/"), func(t *testing.T) {
			t.Parallel()
			test(t, path)
		})
	}
}

// entries returns the lines of a file that are not comments.
func entries(t *testing.T, path string) []string {
	t.Helper()
	list := slices.DeleteFunc(lines(string(read(t, path))), func(line string) bool { return line[0] == '#' })
	if len(list) == 0 {
		t.Fatalf("%s is empty", path)
	}
	return list
}

// unpacked copies a file into a new folder, decompressed, and returns the path of the copy.
func unpacked(t *testing.T, path string) string {
	t.Helper()
	copied := filepath.Join(t.TempDir(), strings.TrimSuffix(filepath.Base(path), ".gz"))
	write(t, copied, read(t, path))
	return copied
}

// toFreeze returns where -freeze writes a part of the surface.
func toFreeze(name string) string { return filepath.Join("testdata", *release, "surface", name) }

// freezeList writes a list of the surface, sorted.
func freezeList(t *testing.T, name string, list []string) {
	t.Helper()
	list = slices.Compact(slices.Sorted(slices.Values(list)))
	write(t, toFreeze(name), []byte(strings.Join(list, "\n")+"\n"))
}

// keeps demands that every line of a list, in every release, is among today's lines.
func keeps(t *testing.T, name string, now []string) {
	t.Helper()
	if *freeze {
		freezeList(t, name, now)
	}
	now = slices.Sorted(slices.Values(now))
	for _, path := range released(t, "surface/"+name) {
		for _, line := range entries(t, path) {
			if _, found := slices.BinarySearch(now, line); !found {
				t.Errorf("%s: released, but gone or changed: %s", path, line)
			}
		}
	}
}
