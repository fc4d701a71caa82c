// Command mutation measures how many mechanical mutants of the reference server the
// suite kills. Run it with `go run ./test/mutation` in the root of the repository.
//
// It draws a sample of mutants, builds one mqttcheck that has each behind a switch, and
// runs ever larger parts of the suite on each until one kills it. It prints a line for
// each mutant, then the figures. A survivor needs a row in labels.tsv: without one, or if it
// changes nothing on the wire, it does not meet the whole suite. The runs are kept in
// mqttcheck-out, so the same command goes on where it stopped.
package main

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"os"
	"path/filepath"
	"strings"
	"sync"
)

//go:embed labels.tsv
var labelRows string

// label says what a mutant changes; labels.tsv defines the values.
type label string

const (
	same      label = "same"
	permitted label = "permitted"
	violation label = "violation"
)

// outcome is what became of a mutant.
type outcome struct {
	label  label
	killed bool
}

func main() {
	seed := flag.Int("seed", 1, "seed of the sample")
	size := flag.Uint("n", 150, "size of the sample")
	flag.Parse()
	log.SetFlags(0)
	if *size == 0 {
		log.Fatal("-n 0: a sample has at least one mutant")
	}
	if err := measure(*seed, int(*size)); err != nil {
		log.Fatal(err)
	}
}

func measure(seed, size int) error {
	labels, err := parseLabels(labelRows)
	if err != nil {
		return err
	}
	sources, err := load("./reference/internal/server", "./reference/topic")
	if err != nil {
		return err
	}
	var all []mutant
	for _, s := range sources {
		all = append(all, s.mutants()...)
	}
	mutants := sample(all, seed, size)
	scratch, err := os.MkdirTemp("", "mutation")
	if err != nil {
		return err
	}
	defer os.RemoveAll(scratch)
	binary, err := build(scratch, "./cmd/mqttcheck", sources, mutants)
	if err != nil {
		return err
	}
	program, err := os.ReadFile(binary)
	if err != nil {
		return err
	}
	dir := filepath.Join("mqttcheck-out", fmt.Sprintf("mutation-%.6x", sha256.Sum256(program)))
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	log.Printf("%d of %d mutants; the runs are in %s", len(mutants), len(all), dir)
	l, err := newLadder(binary, dir)
	if err != nil {
		return err
	}
	log.Printf("the healthy broker gets %q", l.usual)

	outcomes, errs := make([]outcome, len(mutants)), make([]error, len(mutants))
	var running sync.WaitGroup
	slots := make(chan struct{}, 2)
	var order []int // the most telling first
	for _, label := range []label{violation, "", permitted, same} {
		for n, m := range mutants {
			if labels[m.id] == label {
				order = append(order, n)
			}
		}
	}
	for _, n := range order {
		m := mutants[n]
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			rungs, label := []string{cited, quick}, labels[m.id]
			if label == permitted || label == violation {
				rungs = append(rungs, whole)
			}
			rung, complaint, err := l.climb(n, m, rungs...)
			outcomes[n], errs[n] = outcome{label, complaint != ""}, err
			fmt.Printf("%d\t%s\t%s\t%s\tline %d\t%s\n", n, rung, cmp.Or(complaint, "survives"), label, m.at.Line, m.id)
		})
	}
	running.Wait()
	return errors.Join(append(errs, summarize(os.Stdout, outcomes))...)
}

// parseLabels returns the labels by the ids of their mutants.
func parseLabels(rows string) (map[string]label, error) {
	labels := map[string]label{}
	for row := range strings.Lines(rows) {
		if strings.HasPrefix(row, "#") {
			continue
		}
		fields := strings.Split(strings.TrimSpace(row), "\t")
		if l := label(fields[0]); len(fields) != 3 || l != same && l != permitted && l != violation {
			return nil, fmt.Errorf("labels.tsv: %q is not a label, a mutant and a reason", row)
		}
		labels[fields[1]] = label(fields[0])
	}
	return labels, nil
}

// summarize prints the figures. A killed mutant without a label counts as a violation.
func summarize(w io.Writer, outcomes []outcome) error {
	count := map[outcome]int{}
	for _, o := range outcomes {
		if o.killed && o.label == "" {
			o.label = violation
		}
		count[o]++
	}
	if n := count[outcome{"", false}]; n > 0 {
		return fmt.Errorf("%d survivors have no label: add them to test/mutation/labels.tsv and run this again", n)
	}
	if n := count[outcome{same, true}]; n > 0 {
		return fmt.Errorf("%d mutants with the label %s were killed: correct the label, or the suite", n, same)
	}
	killed := func(l label) int { return count[outcome{l, true}] }
	total := func(l label) int { return killed(l) + count[outcome{l, false}] }
	_, err := fmt.Fprintf(w, "no change on the wire: %d\nchange on the wire: %d of %d killed\nviolations among them: %d of %d killed\n",
		total(same), killed(permitted)+killed(violation), total(permitted)+total(violation), killed(violation), total(violation))
	return err
}
