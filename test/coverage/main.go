// Command coverage measures which share of the reference server's statements that the whole suite
// runs is run by the fuzzer too, and lists the others. Run it with `go run ./test/coverage` in the root of the
// repository.
//
// The suite meets the reference broker with all its variants. The fuzzer gets two thirds of its time
// on the plain broker, and the rest on two that are set up like the variants.
package main

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/tools/cover"

	"github.com/mqttcheck/mqttcheck/internal/proc"
)

const (
	module = "github.com/mqttcheck/mqttcheck/"
	server = "reference/internal/server"
	goal   = 0.9
)

// brokers are the set-ups that are fuzzed, each with its share in sixths.
var brokers = []struct {
	scheme, serve, fuzz string
	sixths              int
}{
	{"mqtt", "", "", 4},
	{"ws", "-u user -P sesame --policy auth-secret=sesame", "-u user -P sesame --auth-method SCRAM-SHA-256 --auth-method mqttcheck-hmac", 1},
	{"mqtt", "--policy maximum-qos=1 --policy retain=no --policy wildcards=no --policy shared=no --policy subscription-identifiers=no " +
		"--policy receive-maximum=2 --policy empty-client-id=refuse", "", 1},
}

func main() {
	duration := flag.Duration("duration", time.Minute, "time of the fuzzer")
	cases := flag.Int("cases", 0, "number of test cases, in place of a time: the same on any machine")
	flag.Parse()
	log.SetFlags(0)
	dir, err := os.MkdirTemp("", "mqttcheck-coverage")
	if err == nil {
		err = errors.Join(measure(dir, *duration, *cases), os.RemoveAll(dir))
	}
	if err != nil {
		log.Fatal(err)
	}
}

func measure(dir string, duration time.Duration, cases int) error {
	program := filepath.Join(dir, "mqttcheck")
	if err := run(dir, "go", "build", "-cover", "-coverpkg", "./cmd/mqttcheck,./"+server, "-o", program, "./cmd/mqttcheck"); err != nil {
		return err
	}
	if err := run(filepath.Join(dir, "suite"), program, "run", "--quiet"); err != nil {
		return err
	}
	suite, err := covered(filepath.Join(dir, "suite"))
	if err != nil {
		return err
	}
	var shares []float64
	var missed []block
	for _, b := range brokers {
		port, err := proc.FreePort()
		if err != nil {
			return err
		}
		url := fmt.Sprintf("%s://127.0.0.1:%d", b.scheme, port)
		args := []string{"fuzz", url, "--quiet", "--start", fmt.Sprintf("exec %q serve --listen %s %s", program, url, b.serve)}
		if cases > 0 {
			args = append(args, "--duration", "1h", "--max-conversations", fmt.Sprint(max(1, cases*b.sixths/6)))
		} else {
			args = append(args, "--duration", (duration * time.Duration(b.sixths) / 6).String())
		}
		if err := run(filepath.Join(dir, "fuzz"), program, append(args, strings.Fields(b.fuzz)...)...); err != nil {
			return err
		}
		fuzzed, err := covered(filepath.Join(dir, "fuzz"))
		if err != nil {
			return err
		}
		missed = slices.DeleteFunc(slices.Collect(maps.Keys(suite)), func(b block) bool { return fuzzed[b] })
		shares = append(shares, 1-float64(statements(missed))/float64(statements(slices.Collect(maps.Keys(suite)))))
	}
	if err := list(missed); err != nil {
		return err
	}
	share := shares[len(shares)-1]
	fmt.Printf("\nThe suite runs %d statements of %s. The fuzzer runs %.1f %% of them; %.1f %% on the plain broker alone.\n",
		statements(slices.Collect(maps.Keys(suite))), server, 100*share, 100*shares[0])
	if share < goal {
		return fmt.Errorf("that is less than %.0f %%", 100*goal)
	}
	return nil
}

// run runs a program, whose counters go into a folder.
func run(counters, program string, args ...string) error {
	if err := os.MkdirAll(counters, 0o755); err != nil {
		return err
	}
	cmd := exec.Command(program, args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "GOCOVERDIR="+counters), os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w", filepath.Base(program), strings.Join(args, " "), err)
	}
	return nil
}

// block is some statements that run together.
type block struct {
	file                     string
	line, column, statements int
}

func statements(blocks []block) (n int) {
	for _, b := range blocks {
		n += b.statements
	}
	return n
}

// covered returns the blocks of the server that the counters in a folder show as run.
func covered(counters string) (map[block]bool, error) {
	text := counters + ".txt"
	if err := run(counters, "go", "tool", "covdata", "textfmt", "-i", counters, "-o", text, "-pkg", module+server); err != nil {
		return nil, err
	}
	profiles, err := cover.ParseProfiles(text)
	blocks := map[block]bool{}
	for _, p := range profiles {
		for _, b := range p.Blocks {
			if b.Count > 0 && b.NumStmt > 0 {
				blocks[block{strings.TrimPrefix(p.FileName, module), b.StartLine, b.StartCol, b.NumStmt}] = true
			}
		}
	}
	if err == nil && len(blocks) == 0 {
		err = fmt.Errorf("%s has no counters of the server", counters)
	}
	return blocks, err
}

// list prints the line at which each block begins.
func list(blocks []block) error {
	slices.SortFunc(blocks, func(a, b block) int {
		return cmp.Or(cmp.Compare(a.file, b.file), cmp.Compare(a.line, b.line), cmp.Compare(a.column, b.column))
	})
	fmt.Println("\nRun by the suite, and never by the fuzzer:")
	for _, b := range blocks {
		source, err := os.ReadFile(b.file)
		if err != nil {
			return err
		}
		fmt.Printf("%s:%d: %s\n", b.file, b.line, bytes.TrimSpace(bytes.Split(source, []byte("\n"))[b.line-1]))
	}
	return nil
}
