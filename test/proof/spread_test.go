package proof

import (
	"errors"
	"flag"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"testing"
)

var (
	all     = flag.Bool("all", false, "try every case, and not a sample")
	workers = flag.Int("workers", runtime.NumCPU(), "with -all, the number of processes that share the cases")
	claims  = flag.String("claims", "", "for a worker: the folder in which the workers claim cases")
)

// spread makes a subtest of each name, and returns by name what those that ran have returned.
//
// A process can have only one run in virtual time at once. So with -all the test binary is started
// again for each processor, and these workers take the cases in turn. In a worker spread returns nil.
func spread(t *testing.T, names []string, try func(t *testing.T, name string) string) map[string]string {
	t.Helper()
	folder := *claims
	if folder == "" {
		folder = t.TempDir()
	}
	file := func(i int) string { return filepath.Join(folder, strconv.Itoa(i)) }
	if *claims == "" && *all && *workers > 1 {
		runWorkers(t, folder)
	}
	for i, name := range names { // none is left after workers that have come to their end
		claim, err := os.OpenFile(file(i), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
		if errors.Is(err, fs.ErrExist) {
			continue
		} else if err != nil {
			t.Fatal(err)
		}
		t.Run(name, func(t *testing.T) { _, err = claim.WriteString(try(t, name)) })
		if err := errors.Join(err, claim.Close()); err != nil {
			t.Fatal(err)
		}
	}
	if *claims != "" {
		return nil
	}
	returned := map[string]string{}
	for i, name := range names {
		if text, err := os.ReadFile(file(i)); err != nil {
			t.Fatal(err)
		} else if len(text) > 0 {
			returned[name] = string(text)
		}
	}
	return returned
}

// runWorkers runs the test in further processes, which print their own results.
func runWorkers(t *testing.T, folder string) {
	t.Helper()
	run := "^" + t.Name() + "$"
	if _, cases, chosen := strings.Cut(flag.Lookup("test.run").Value.String(), "/"); chosen {
		run += "/" + cases
	}
	args := []string{"-claims=" + folder, "-test.run=" + run}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.v" || f.Name == "test.timeout" {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	var running sync.WaitGroup
	for range *workers {
		cmd := exec.CommandContext(t.Context(), os.Args[0], args...)
		cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=400") // as in a run, also for the screen
		cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
		running.Go(func() {
			if err := cmd.Run(); err != nil {
				t.Errorf("a worker has failed, see above: %v", err)
			}
		})
	}
	running.Wait()
}
