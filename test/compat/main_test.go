// Package compat_test checks that what was released keeps working: the Go API,
// the command line, names, JSON fields and stored files. See README.md.
package compat_test

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime/debug"
	"strings"
	"sync"
	"testing"
	"time"
)

const module = "github.com/mqttcheck/mqttcheck"

// hangLimit ends a program that hangs. It is no bound on speed.
const hangLimit = 5 * time.Minute

// thisTree is the checkout that these tests belong to.
const thisTree = "../.."

var (
	tree    = flag.String("tree", thisTree, "the `checkout` of mqttcheck to test")
	release = flag.String("release", "", "test only against this `folder` of testdata")
	freeze  = flag.Bool("freeze", false, "write the surface of the checkout to the folder of -release")

	binary    string // mqttcheck, built from the tree
	otherTree bool   // -tree names another checkout
)

func TestMain(m *testing.M) {
	// Most tests wait for a child process, so more of them can run at a time than there are cores.
	_ = flag.Set("test.parallel", "8")
	flag.Parse()
	if *freeze && flag.Lookup("test.run").Value.String() == "" {
		_ = flag.Set("test.run", ".") // the tests of both tiers write the surface
	}
	debug.SetGCPercent(400) // for the whole run, which is in this process
	code, err := buildAndRun(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

func buildAndRun(m *testing.M) (code int, err error) {
	if *freeze && *release == "" {
		return 0, errors.New("-freeze needs -release, the name of the folder to write")
	}
	otherTree = *tree != thisTree
	if *tree, err = filepath.Abs(*tree); err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp("", "mqttcheck-compat-")
	if err != nil {
		return 0, err
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "mqttcheck.exe") // Windows needs the suffix, the others ignore it
	if _, err := goCommand(*tree, "build", "-ldflags=-s -w", "-o", binary, "./cmd/mqttcheck"); err != nil {
		return 0, err
	}
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "MQTTCHECK_") {
			_ = os.Unsetenv(name) // a setting of the user
		}
	}
	if err := os.Setenv("GOPROXY", "off"); err != nil {
		return 0, err
	}
	return m.Run(), nil
}

// goCommand runs the go command in a folder and returns its standard output.
func goCommand(dir string, args ...string) ([]byte, error) {
	var stderr bytes.Buffer
	cmd := exec.Command("go", args...)
	cmd.Dir, cmd.Stderr, cmd.Env = dir, &stderr, append(os.Environ(), "GOWORK=off")
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s%s", strings.Join(args, " "), err, out, &stderr)
	}
	return out, nil
}

// dependOnTree opens the folders of the tree. The cache of go test knows only what the
// test process itself has opened, and would keep a result when the product changes.
var dependOnTree = sync.OnceFunc(func() {
	_ = filepath.WalkDir(*tree, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && path != *tree && strings.HasPrefix(d.Name(), ".") {
			return fs.SkipDir
		}
		return nil
	})
})

// outcome is how a call of mqttcheck ended.
type outcome struct {
	code           int
	stdout, stderr string
}

// command prepares a call of mqttcheck. As in a shell, the first arguments may set its variables.
func command(t *testing.T, args ...string) *exec.Cmd {
	dependOnTree()
	ctx, cancel := context.WithTimeout(t.Context(), hangLimit)
	t.Cleanup(cancel)
	env := os.Environ()
	for len(args) > 0 && strings.HasPrefix(args[0], "MQTTCHECK_") {
		env, args = append(env, args[0]), args[1:]
	}
	cmd := exec.CommandContext(ctx, binary, args...)
	cmd.Env = env
	return cmd
}

// call runs mqttcheck to its end.
func call(t *testing.T, args ...string) outcome {
	t.Helper()
	var stdout, stderr strings.Builder
	cmd := command(t, args...)
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return outcome{cmd.ProcessState.ExitCode(), stdout.String(), stderr.String()}
}

// exits runs mqttcheck and demands an exit code.
func exits(t *testing.T, code int, args ...string) outcome {
	t.Helper()
	o := call(t, args...)
	if o.code != code {
		t.Fatalf("mqttcheck %s: exit code %d, want %d\n%.4000s\n%.4000s", strings.Join(args, " "), o.code, code, o.stderr, o.stdout)
	}
	return o
}

// read returns the content of a file, decompressed if its name ends in .gz.
func read(t *testing.T, path string) []byte {
	t.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasSuffix(path, ".gz") {
		return data
	}
	z, err := gzip.NewReader(bytes.NewReader(data))
	if err == nil {
		data, err = io.ReadAll(z)
	}
	if err != nil {
		t.Fatalf("%s: %v", path, err)
	}
	return data
}

func write(t *testing.T, path string, data []byte) {
	t.Helper()
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, data, 0o644)); err != nil {
		t.Fatal(err)
	}
}

func lines(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' })
}
