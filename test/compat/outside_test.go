package compat_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// This test runs the tests in testdata/outside and in the folder "outside" of each release
// as one package of another module. They use the released Go API and read the stored files.
func TestAnotherModule_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	dependOnTree()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "outside"))); err != nil {
		t.Fatal(err)
	}
	for _, path := range released(t, "outside/*.go") {
		name := filepath.Base(filepath.Dir(filepath.Dir(path))) + "-" + filepath.Base(path)
		write(t, filepath.Join(dir, name), read(t, path))
	}
	for _, folder := range slices.Concat(released(t, "stored"), released(t, "user-files")) {
		err := filepath.WalkDir(folder, func(path string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() {
				write(t, filepath.Join(dir, strings.TrimSuffix(path, ".gz")), read(t, path))
			}
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	// With the requirements of the tree no module has to be looked up.
	for _, name := range []string{"go.mod", "go.sum"} {
		write(t, filepath.Join(dir, name), read(t, filepath.Join(*tree, name)))
	}
	if _, err := goCommand(dir, "mod", "edit", "-module", "example.com/outside", "-require", module+"@v0.0.0", "-replace", module+"="+*tree); err != nil {
		t.Fatal(err)
	}
	out, err := goCommand(dir, "test", "-count=1", "-vet=off", "-ldflags=-s -w", "-timeout", hangLimit.String(), "-v", ".",
		"-free-url", freeURL(t))
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s", out)
}
