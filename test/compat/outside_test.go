package compat_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestAnotherModule runs the tests in testdata/outside as a module of their own that
// depends on the tree. They use the released Go API and read the stored files.
func TestAnotherModule(t *testing.T) {
	t.Parallel()
	dependOnTree()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(filepath.Join("testdata", "outside"))); err != nil {
		t.Fatal(err)
	}
	err := fs.WalkDir(os.DirFS("testdata"), "stored", func(path string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			write(t, filepath.Join(dir, strings.TrimSuffix(path, ".gz")), read(t, filepath.Join("testdata", path)))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	// With the requirements of the tree no module has to be looked up.
	for _, name := range []string{"go.mod", "go.sum"} {
		write(t, filepath.Join(dir, name), read(t, filepath.Join(*tree, name)))
	}
	if _, err := goCommand(dir, "mod", "edit", "-module", "example.com/outside", "-require", module+"@v0.0.0", "-replace", module+"="+*tree); err != nil {
		t.Fatal(err)
	}
	out, err := goCommand(dir, "test", "-count=1", "-vet=off", "-timeout", hangLimit.String(), "-v", ".")
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%s", out)
}
