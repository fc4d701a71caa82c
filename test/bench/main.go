// Command bench prints the cost of a run on mosquitto beside that of another commit. It runs only on Linux.
// Run it with make bench, which CONTRIBUTING.md describes.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/mqttcheck/mqttcheck/internal/proc"
)

// mode is a way to call mqttcheck run.
type mode struct {
	name  string
	flags []string
}

var (
	defaultMode = mode{name: "default"}
	modes       = []mode{defaultMode, {"no-reduce", []string{"--no-reduce"}}, {"quick", []string{"--depth", "quick"}}}
)

// series is the runs of one program in one mode.
type series struct {
	build   string // "base" or "new"
	program string
	mode    mode
	runs    []measurement
}

func (s series) name() string { return s.build + " " + s.mode.name }

// options are the flags.
type options struct {
	base, new, only, out string
	runs                 int
}

func main() {
	var o options
	flag.StringVar(&o.base, "base", "", "compare with this `commit`, or with the mqttcheck at this path")
	flag.StringVar(&o.new, "new", "", "measure this `commit`, or the mqttcheck at this path (default: the working tree)")
	flag.StringVar(&o.only, "only", "", "measure only these `modes` of the new build: default, no-reduce, quick")
	flag.StringVar(&o.out, "out", "mqttcheck-out/bench", "keep the result and the output of each run in this `folder`")
	flag.IntVar(&o.runs, "runs", 3, "print the median of this `number` of runs")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := bench(ctx, o)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		os.Exit(1)
	}
}

func bench(ctx context.Context, o options) error {
	switch {
	case runtime.GOOS != "linux":
		return errors.New("this program reads /proc, so it runs only on Linux")
	case flag.NArg() > 0:
		return fmt.Errorf("%q is not a flag", flag.Arg(0))
	case o.base == "":
		return errors.New("give -base a commit or the path of an mqttcheck")
	case o.runs < 1:
		return errors.New("-runs must be at least 1")
	}
	chosen, err := chooseModes(o.only)
	if err != nil {
		return err
	}
	if _, err := proc.Find("mosquitto"); err != nil {
		return err
	}
	if err := os.MkdirAll(o.out, 0o755); err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "mqttcheck-bench-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)

	baseProgram, err := programOf(ctx, o.base, filepath.Join(work, "base"))
	if err != nil {
		return err
	}
	newProgram, err := programOf(ctx, o.new, filepath.Join(work, "new"))
	if err != nil {
		return err
	}
	all := []series{{build: "base", program: baseProgram, mode: defaultMode}}
	for _, m := range chosen {
		all = append(all, series{build: "new", program: newProgram, mode: m})
	}
	if err := measureInTurns(ctx, all, o, work); err != nil {
		return err
	}
	fmt.Print(report(all))
	return nil
}

// measureInTurns adds the runs to each series. They take turns, so that a slow period of the machine affects all.
func measureInTurns(ctx context.Context, all []series, o options, work string) error {
	proc.AdoptOrphans()
	for round := 1; round <= o.runs; round++ {
		for i := range all {
			s := &all[i]
			stem := filepath.Join(o.out, fmt.Sprintf("%s-%s-%d", s.build, s.mode.name, round))
			m, err := measure(ctx, s.program, s.mode, work, stem)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name(), err)
			}
			s.runs = append(s.runs, m)
			fmt.Fprintf(os.Stderr, "%s, run %d of %d: %.1f s, %.1f s of CPU\n",
				s.name(), round, o.runs, m.wall.Seconds(), m.cpu.Seconds())
		}
	}
	return nil
}

// chooseModes returns the modes in a list with commas or spaces. An empty list chooses all modes.
func chooseModes(list string) ([]mode, error) {
	names := strings.Fields(strings.ReplaceAll(list, ",", " "))
	if len(names) == 0 {
		return modes, nil
	}
	for _, name := range names {
		if !slices.ContainsFunc(modes, func(m mode) bool { return m.name == name }) {
			return nil, fmt.Errorf("there is no mode %q: choose default, no-reduce or quick", name)
		}
	}
	return slices.DeleteFunc(slices.Clone(modes), func(m mode) bool { return !slices.Contains(names, m.name) }), nil
}
