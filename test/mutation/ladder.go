package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/mqttcheck/mqttcheck/reports"
)

// The rungs of the ladder: ever larger parts of a default run.
const (
	cited = "cited" // a quick run of the statements that the mutant cites
	quick = "quick"
	whole = "whole"
)

// limits end the run of a mutant that hangs.
var limits = map[string]time.Duration{cited: 2 * time.Minute, quick: 2 * time.Minute, whole: 5 * time.Minute}

// healthy is the number of no mutant.
const healthy = -1

// ladder runs the suite on the mutants of one binary. It keeps what each run wrote in
// dir, and makes no run twice.
type ladder struct {
	binary, dir string
	usual       []string            // the complaints about the healthy broker
	reached     map[string][]string // by rung: the numbers of the mutants that a healthy run reaches
}

func newLadder(binary, dir string) (*ladder, error) {
	l := &ladder{binary: binary, dir: dir, reached: map[string][]string{}}
	for _, rung := range []string{quick, whole} {
		complaints, err := l.run(healthy, rung, nil)
		if err != nil {
			return nil, err
		}
		numbers, err := os.ReadFile(l.path(healthy, rung, "reached"))
		if err != nil {
			return nil, err
		}
		l.usual, l.reached[rung] = append(l.usual, complaints...), strings.Fields(string(numbers))
	}
	l.reached[cited], l.reached[whole] = l.reached[quick], slices.Concat(l.reached[quick], l.reached[whole])
	return l, nil
}

func (l *ladder) path(n int, rung, kind string) string {
	return filepath.Join(l.dir, fmt.Sprintf("%d.%s.%s", n, rung, kind))
}

// climb returns the first rung that kills a mutant and the gravest new complaint. A
// rung that does not reach the mutant is left out.
func (l *ladder) climb(n int, m mutant, rungs ...string) (rung, complaint string, err error) {
	rung = "unreached"
	for _, next := range rungs {
		if !slices.Contains(l.reached[next], fmt.Sprint(n)) || next == cited && len(m.cites) == 0 {
			continue
		}
		rung = next
		complaints, err := l.run(n, rung, m.cites)
		if err != nil {
			return rung, "", err
		}
		complaints = slices.DeleteFunc(complaints, func(c string) bool { return slices.Contains(l.usual, c) })
		if len(complaints) > 0 {
			return rung, slices.Min(complaints), nil // "died", "fail", "stalled", "warn"
		}
	}
	return rung, "", nil
}

// run returns the complaints of one run.
func (l *ladder) run(n int, rung string, cites []string) ([]string, error) {
	result, log := l.path(n, rung, "json"), l.path(n, rung, "log")
	said, err := os.ReadFile(log)
	if errors.Is(err, fs.ErrNotExist) {
		ctx, cancel := context.WithTimeout(context.Background(), limits[rung])
		defer cancel()
		cmd := exec.CommandContext(ctx, l.binary, "run", "--quiet", "--json", result)
		if rung != whole {
			cmd.Args = append(cmd.Args, "--depth", "quick")
		}
		if rung == cited {
			cmd.Args = append(cmd.Args, cites...)
		}
		cmd.Env = append(withoutSettings(os.Environ()), fmt.Sprint("MQTTCHECK_MUTANT=", n))
		if n == healthy {
			cmd.Env = append(cmd.Env, "MQTTCHECK_REACHED="+l.path(n, rung, "reached"))
		}
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGQUIT) } // it prints its stacks
		cmd.WaitDelay = 10 * time.Second
		if said, err = cmd.CombinedOutput(); cmd.ProcessState == nil {
			return nil, err
		}
		said = fmt.Appendf(said, "%v\n", cmd.ProcessState)
		err = os.WriteFile(log, said, 0o600)
	}
	if err != nil {
		return nil, err
	}
	text, err := os.ReadFile(result)
	if err == nil {
		r, err := reports.Read(bytes.NewReader(text))
		return complaintsOf(r), err
	}
	if complaints, ok := complaintsWithoutResult(string(said)); ok && n != healthy {
		return complaints, nil
	}
	return nil, fmt.Errorf("a run gave no result: see %s", log)
}

// withoutSettings removes the user's mqttcheck settings from an environment, so that a run
// tests the embedded broker, which holds the mutants.
func withoutSettings(env []string) []string {
	return slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, "MQTTCHECK_") })
}

// complaintsWithoutResult reads the output of a run that wrote no result. The broker is
// in the same process, so its panic ends the run, and its endless loop keeps it from ending.
func complaintsWithoutResult(said string) (complaints []string, ok bool) {
	timedOut := strings.Contains(said, "SIGQUIT: quit")
	switch {
	case strings.HasSuffix(said, "exit status 3\n"), timedOut && strings.Contains(said, "reference.(*Fleet).Close"):
		return []string{"stalled: the first round trip fails"}, true
	case timedOut, strings.HasSuffix(said, "exit status 5\n"): // no check matches
		return nil, true
	case strings.Contains(said, "\ngoroutine ") && strings.Contains(said, "/reference/"):
		return []string{"died: the broker panics, and the run with it"}, true
	}
	return nil, false
}

// complaintsOf returns the failures, warnings and incidents of a result, without
// those that a second run did not confirm.
func complaintsOf(r reports.Result) (complaints []string) {
	for _, f := range r.Findings {
		switch reports.IncidentKind(f.Kind) {
		case reports.Died:
			complaints = append(complaints, "died")
		case reports.Stalled, reports.StoppedRouting:
			complaints = append(complaints, "stalled")
		}
	}
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if (c.Verdict == reports.Fail || c.Verdict == reports.Warn) && !c.Elsewhere && (c.Confirmation == "" || c.Confirmation == "confirmed") {
				complaints = append(complaints, fmt.Sprint(c.Verdict, " ", s.ID))
			}
		}
	}
	return complaints
}
