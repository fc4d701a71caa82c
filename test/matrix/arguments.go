package main

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.yaml.in/yaml/v3"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// kind says what a product is, and names the folder that holds all such products.
type kind string

const (
	brokers kind = "brokers"
	clients kind = "clients"
)

// product is a file KIND/*/arguments.yaml: why the verdicts on all versions of a broker or client library are right.
type product struct {
	Name      string
	About     string // how it is set up
	Brokers   []*subject
	Clients   []*subject // in place of Brokers
	Incidents []incident
	Arguments []argument
	Notes     []note

	Folder string `yaml:"-"` // such as brokers/aedes
}

// subject is one version of a product, and one row of a table.
type subject struct {
	Target string // the name for KIND/install, and for clients/start or brokers/TARGET.yaml
	From   string // the registry of its package

	Product *product `yaml:"-"`
	Record  *record  `yaml:"-"` // nil before its first run
}

// argument explains one cause, and names the statements that fail or warn for it.
type argument struct {
	Title      string
	Fail, Warn []string
	Only       string     // the one target that it is about
	Occurs     occurrence // if not in every run
	Text       string     // Markdown
}

type occurrence string

const (
	inRace     occurrence = "race"
	inScenario occurrence = "scenario" // a generated one, which a run may not get to
)

// incident explains why a broker dies, stalls or stops routing.
type incident struct {
	Kind reports.IncidentKind
	Only string
	// Report is the address of a public report. Without one, nothing may say which
	// checks cause the incident.
	Report     string
	Statements []string // whose checks cause it
	Text       string
}

// note is something about a product on which no verdict depends.
type note struct{ Title, Text string }

// loadProducts reads the arguments and stored results beneath a repository's root.
func loadProducts(root string) ([]*product, error) {
	paths, _ := filepath.Glob(filepath.Join(root, "brokers", "*", "arguments.yaml"))
	if len(paths) == 0 {
		return nil, fmt.Errorf("there is no brokers/*/arguments.yaml in %s: run make matrix in the repository's root", root)
	}
	libraries, _ := filepath.Glob(filepath.Join(root, "clients", "*", "arguments.yaml"))
	var products []*product
	for _, path := range slices.Concat(paths, libraries) {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		p, err := parseProduct(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		p.Folder = string(p.kind()) + "/" + filepath.Base(filepath.Dir(path))
		if filepath.Dir(path) != filepath.Join(root, p.Folder) {
			return nil, fmt.Errorf("%s lists %s, and belongs in %s", path, p.kind(), p.Folder)
		}
		for _, b := range p.subjects() {
			if b.Record, err = readRecord(filepath.Join(root, b.path(".json"))); err != nil {
				return nil, err
			}
		}
		products = append(products, p)
	}
	return products, nil
}

func parseProduct(text []byte) (*product, error) {
	p := new(product)
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	decoder.KnownFields(true)
	if err := decoder.Decode(p); err != nil {
		return nil, err
	}
	targets := []string{""}
	for _, b := range p.subjects() {
		b.Product, targets = p, append(targets, b.Target)
	}
	for _, a := range p.Arguments {
		switch {
		case a.Title == "" || len(a.Fail)+len(a.Warn) == 0:
			return nil, fmt.Errorf("%q: an argument needs a title, and statements under fail or warn", a.Title)
		case len(a.Fail) > 0 && a.Text == "":
			return nil, fmt.Errorf("%q: a failure needs a text", a.Title)
		case !slices.Contains([]occurrence{"", inRace, inScenario}, a.Occurs):
			return nil, fmt.Errorf("%q: occurs is %s or %s", a.Title, inRace, inScenario)
		case !slices.Contains(targets, a.Only):
			return nil, fmt.Errorf("%q: %s is not among the %s", a.Title, a.Only, p.kind())
		}
		for _, key := range slices.Concat(a.Fail, a.Warn) {
			if _, ok := normative.Lookup(key); !ok {
				return nil, fmt.Errorf("%q: no statement is called %s", a.Title, key)
			}
		}
	}
	for _, i := range p.Incidents {
		if i.Report == "" && len(i.Statements) > 0 {
			return nil, fmt.Errorf("the incident %q names statements and no public report: see SECURITY.md", i.Kind)
		}
	}
	return p, nil
}

func (p *product) kind() kind {
	if len(p.Clients) > 0 {
		return clients
	}
	return brokers
}

func (p *product) subjects() []*subject { return slices.Concat(p.Brokers, p.Clients) }

// Page returns the name of the product's file in docs/findings.
func (p *product) Page() string { return filepath.Base(p.Folder) + ".md" }

func subjectsOf(products []*product) (all []*subject) {
	for _, p := range products {
		all = append(all, p.subjects()...)
	}
	return all
}

// path returns that of one of the subject's stored files, from the repository's root.
func (b *subject) path(ending string) string {
	return b.Product.Folder + "/" + b.Target + ending
}

// IsClient tells whether the subject is a client library.
func (b *subject) IsClient() bool { return b.Product.kind() == clients }

// command returns the arguments with which mqttcheck tests the subject, from the repository's root.
func (b *subject) command() []string {
	if b.IsClient() {
		return []string{"client", "--start", "clients/start " + b.Target + " {url} {version} {keepalive}"}
	}
	return []string{"run", "--config", "brokers/" + b.Target + ".yaml"}
}

func (b *subject) concerns(only string) bool { return only == "" || only == b.Target }

// argued returns the worst verdict that is argued for a statement, or "", and whether
// every run is expected to have it.
func (b *subject) argued(key string) (verdict reports.Verdict, steady bool) {
	steady = true
	for _, a := range b.Product.Arguments {
		fails := slices.Contains(a.Fail, key)
		if !b.concerns(a.Only) || !fails && !slices.Contains(a.Warn, key) {
			continue
		}
		steady = steady && a.Occurs == ""
		if fails {
			verdict = reports.Fail
		} else if verdict == "" {
			verdict = reports.Warn
		}
	}
	return verdict, steady
}

// explained tells whether an incident of a run is argued, and whether it is public.
func (b *subject) explained(f reports.Finding) (argued, public bool) {
	for _, i := range b.Product.Incidents {
		if string(i.Kind) != f.Kind || !b.concerns(i.Only) {
			continue
		}
		if slices.ContainsFunc(f.Statements, func(key string) bool { return slices.Contains(i.Statements, key) }) {
			return true, true
		}
		argued = argued || i.Report == ""
	}
	return argued, false
}

// incidentsOf returns the findings in which a broker stopped serving.
func incidentsOf(r reports.Result) []reports.Finding {
	return slices.DeleteFunc(slices.Clone(r.Findings), func(f reports.Finding) bool {
		return f.Kind == reports.Violation || f.Severity == reports.Warning
	})
}

// objections returns what keeps a result from being published, a line for each.
func (b *subject) objections(r reports.Result) (lines []string) {
	if r.Run.Partial {
		lines = append(lines, "the run ended early: "+r.Run.PartialReason)
	}
	for _, f := range incidentsOf(r) {
		if argued, _ := b.explained(f); !argued {
			lines = append(lines, "not argued: "+f.Title)
		}
	}
	for _, st := range r.Statements {
		switch verdict, _ := b.argued(st.ID); {
		case st.Verdict == reports.Error:
			lines = append(lines, st.ID+" ended in an error: "+st.Reason)
		case st.Verdict == reports.Fail && verdict != reports.Fail:
			lines = append(lines, "not argued: "+st.ID+" fails")
		}
	}
	return lines
}
