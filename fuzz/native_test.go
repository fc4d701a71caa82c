package fuzz_test

import (
	"archive/zip"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// target is a native fuzz target.
type target struct{ folder, name string }

// targets are those of the module.
func targets(t *testing.T) (list []target) {
	t.Helper()
	declaration := regexp.MustCompile(`(?m)^func (Fuzz\w+)\(`)
	err := filepath.WalkDir("..", func(path string, d fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := os.ReadFile(path)
		folder := filepath.ToSlash(strings.TrimPrefix(filepath.Dir(path), ".."+string(filepath.Separator)))
		for _, m := range declaration.FindAllSubmatch(text, -1) {
			list = append(list, target{folder, string(m[1])})
		}
		return err
	})
	if err != nil || len(list) < 10 {
		t.Fatalf("%d targets, %v", len(list), err)
	}
	return list
}

// Every native fuzz target is listed in docs/contributing/native-fuzzing.md, with its package.
func TestTargetsAreDocumented(t *testing.T) {
	doc, err := os.ReadFile(filepath.Join("..", "docs", "contributing", "native-fuzzing.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, k := range targets(t) {
		if row := "| `" + k.folder + "` | `" + k.name + "` |"; !strings.Contains(string(doc), row) {
			t.Errorf("docs/contributing/native-fuzzing.md has no row that begins with %s", row)
		}
	}
}

// This test runs oss-fuzz/build.sh on a copy of the module, with stand-ins for
// the tools of OSS-Fuzz. With -all they also compile each target and run its seeds.
func TestTargetsAreBuiltForOSSFuzz_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for _, program := range []string{"bash", "zip", "unzip"} {
		proc.Need(t, program)
	}
	clone, out := t.TempDir(), t.TempDir()
	tools, err := filepath.Abs("testdata/oss-fuzz")
	if err != nil {
		t.Fatal(err)
	}
	build := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c",
		`tar -c --exclude=./.git --exclude=./test --exclude=./mqttcheck --exclude=./mqttcheck-out --exclude=./brokers --exclude=./dist . | tar -xC "$0"; cd "$0"; oss-fuzz/build.sh`, clone)
	build.Dir = ".."
	build.Env = append(os.Environ(), "PATH="+tools+string(os.PathListSeparator)+os.Getenv("PATH"),
		"OUT="+out, "WORK="+t.TempDir(), "COMPILE=")
	if *all {
		build.Env = append(build.Env, "COMPILE=yes")
	}
	if text, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	var want []string
	for _, k := range targets(t) {
		name := strings.ReplaceAll(k.folder, "/", "_") + "_" + k.name
		want = append(want, name)
		if _, err := os.Stat(filepath.Join("..", k.folder, "testdata", "fuzz", k.name)); err == nil {
			want = append(want, name+"_seed_corpus.zip")
		}
	}
	slices.Sort(want)
	if got, _ := fs.Glob(os.DirFS(out), "*"); !slices.Equal(got, want) {
		t.Errorf("it builds\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	seeds, err := zip.OpenReader(filepath.Join(out, "reference_packet_FuzzDecode_seed_corpus.zip"))
	if err != nil {
		t.Fatal(err)
	}
	defer seeds.Close()
	numbers := regexp.MustCompile(`\)\nuint8\([45]\)\nuint8\(1\)\n$`)
	if text, err := fs.ReadFile(seeds, seeds.File[0].Name); err != nil || !numbers.Match(text) {
		t.Errorf("the version and the sender of a seed are not numbers: %q, %v", text, err)
	}
}
