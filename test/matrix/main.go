// Command matrix tests the brokers of brokers/ and the libraries of clients/, stores their results, and
// writes the pages that follow from them. brokers/README.md describes it; run it with make matrix.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/reports"
)

// out is where the whole results go. They have every packet, and are not to be published.
const out = "mqttcheck-out/matrix"

// matrix is one invocation.
type matrix struct {
	root    string // of the repository: "." or an absolute path
	program string // mqttcheck; "" takes the results that are in out
	log     io.Writer
}

func main() {
	m := matrix{root: ".", log: os.Stderr}
	flag.StringVar(&m.program, "program", "", "run this mqttcheck; without it, take the results of the last run")
	pagesOnly := flag.Bool("pages", false, "only write the pages, from the stored results")
	flag.Parse()
	if err := m.run(flag.Args(), *pagesOnly); err != nil {
		fmt.Fprintln(os.Stderr, "matrix:", err)
		os.Exit(1)
	}
}

// run tests the subjects with some names, or all, and writes the files of all.
func (m matrix) run(names []string, pagesOnly bool) error {
	products, err := loadProducts(m.root)
	if err != nil {
		return err
	}
	chosen, err := choose(subjectsOf(products), names)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Join(m.root, out), 0o755); err != nil {
		return err
	}
	if pagesOnly {
		return m.write(products)
	}
	var missing, refused []string
	for _, b := range chosen {
		fmt.Fprintln(m.log, "==", b.Target)
		version, err := m.install(b)
		if err != nil {
			missing = append(missing, b.Target)
			continue
		}
		if err := m.test(b, version); err != nil {
			fmt.Fprintln(m.log, err)
			refused = append(refused, b.Target)
		}
		if err := m.write(products); err != nil { // an interruption loses one result at most
			return err
		}
	}
	if len(missing) > 0 {
		fmt.Fprintf(m.log, "left out, since the package is not available: %s; a stored result stays\n", strings.Join(missing, ", "))
	}
	if len(refused) > 0 {
		return fmt.Errorf("not stored: %s; read the reports in %s, fix the check or add an argument, then run make matrix RERUN=0", strings.Join(refused, ", "), out)
	}
	if len(missing) == len(chosen) {
		return errors.New("nothing was tested")
	}
	return nil
}

// choose returns the subjects whose target or kind is among the names. Without names it returns all.
func choose(all []*subject, names []string) ([]*subject, error) {
	known := []string{string(brokers), string(clients)}
	for _, b := range all {
		known = append(known, b.Target)
	}
	for _, name := range names {
		if !slices.Contains(known, name) {
			return nil, fmt.Errorf("there is no broker or client %q; choose from %s", name, strings.Join(known, " "))
		}
	}
	return slices.DeleteFunc(all, func(b *subject) bool {
		named := slices.Contains(names, b.Target) || slices.Contains(names, string(b.Product.kind()))
		return len(names) > 0 && !named
	}), nil
}

// install returns the version of a subject, which it installs if need be.
func (m matrix) install(b *subject) (string, error) {
	cmd := exec.Command("brokers/install", b.Target)
	if b.IsClient() {
		cmd = exec.Command("clients/install", "--version", b.Target)
	}
	cmd.Dir, cmd.Stderr = m.root, m.log
	version, err := cmd.Output()
	return strings.TrimSpace(string(version)), err
}

// test gives a subject a new record, unless there are objections to its result.
func (m matrix) test(b *subject, version string) error {
	stem := filepath.Join(m.root, out, b.Target)
	if m.program != "" {
		if err := m.suite(b, stem+".json", "--html", stem+".html"); err != nil {
			return err
		}
	}
	r, err := readResult(stem + ".json")
	if err != nil {
		return err
	}
	if lines := b.objections(r); len(lines) > 0 {
		return errors.New(b.Target + ": " + strings.Join(lines, "\n"+b.Target+": "))
	}
	b.Record = b.recordOf(r, version)
	return nil
}

// suite runs mqttcheck on a subject. The result says how it went, so the
// exit code matters only where there is none.
func (m matrix) suite(b *subject, result string, args ...string) error {
	if err := os.RemoveAll(result); err != nil {
		return err
	}
	cmd := exec.Command(m.program, slices.Concat(b.command(), []string{"--quiet", "--json", result}, args)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = m.root, m.log, m.log
	exit := cmd.Run()
	if _, err := os.Stat(result); err != nil {
		return fmt.Errorf("%s: the run wrote no result: %v", b.Target, exit)
	}
	return nil
}

func readResult(path string) (reports.Result, error) {
	file, err := os.Open(path)
	if err != nil {
		return reports.Result{}, err
	}
	defer file.Close()
	return reports.Read(file)
}

// write stores the generated files, and the comparison of the brokers as a web page.
func (m matrix) write(products []*product) error {
	files, err := generate(m.root, products)
	if err != nil {
		return err
	}
	for path, text := range files {
		if err := os.WriteFile(filepath.Join(m.root, path), text, 0o644); err != nil {
			return err
		}
	}
	var results []reports.Named
	for _, b := range recorded(products, brokers) {
		r, err := b.result()
		if err != nil {
			return err
		}
		results = append(results, r)
	}
	return reports.WriteFile(filepath.Join(m.root, "mqttcheck-out", "matrix.html"), func(w io.Writer) error { return reports.CompareHTML(w, results) })
}
