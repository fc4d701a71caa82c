package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

//go:embed pages.tmpl
var pagesText string

var pages = template.Must(template.New("").Funcs(template.FuncMap{"trim": strings.TrimSpace}).Parse(pagesText))

// readmeMarks are the comments after which the README has a generated table, up to the next empty line.
var readmeMarks = map[kind]string{
	brokers: "<!-- make matrix writes this table. -->\n",
	clients: "<!-- make matrix writes this table of clients. -->\n",
}

// generate returns every file that follows from the arguments and records, by its path
// from the repository's root.
func generate(root string, products []*product) (map[string][]byte, error) {
	files := map[string][]byte{}
	var errs []error
	render := func(name string, data any) []byte {
		var text bytes.Buffer
		errs = append(errs, pages.ExecuteTemplate(&text, name, data))
		return text.Bytes()
	}
	for _, b := range slices.Concat(recorded(products, brokers), recorded(products, clients)) {
		stored, err := json.MarshalIndent(b.Record, "", "\t")
		errs = append(errs, err)
		files[b.path(".json")] = append(stored, '\n')
		files[b.path(".baseline")] = b.baseline()
		files["docs/findings/"+b.Product.Page()] = render("findings", b.Product)
	}
	comparison, err := compare(recorded(products, brokers))
	errs = append(errs, err)

	readme, err := os.ReadFile(filepath.Join(root, "README.md"))
	errs = append(errs, err)
	for k, index := range map[kind]string{brokers: "README.md", clients: "clients.md"} {
		subjects := recorded(products, k)
		if len(subjects) == 0 {
			continue
		}
		data := map[string]any{"Table": table(k, subjects, ""), "Subjects": subjects, "Comparison": comparison}
		files["docs/findings/"+index] = render(string(k), data)
		old := regexp.MustCompile("(?s)" + regexp.QuoteMeta(readmeMarks[k]) + `.*?\n\n`)
		if !old.Match(readme) {
			errs = append(errs, fmt.Errorf("README.md lacks the comment that marks the table of %s", k))
		}
		readme = old.ReplaceAllLiteral(readme, []byte(readmeMarks[k]+table(k, subjects, "docs/findings/")+"\n"))
	}
	files["README.md"] = readme
	return files, errors.Join(errs...)
}

// compare returns the stored verdicts side by side, as Markdown.
func compare(subjects []*subject) (string, error) {
	var results []reports.Named
	for _, b := range subjects {
		r, err := b.result()
		if err != nil {
			return "", err
		}
		r.Observations = nil // too many for Markdown
		results = append(results, r)
	}
	var text strings.Builder
	err := reports.CompareMarkdown(&text, results)
	return text.String(), err
}

// recorded returns the subjects of a kind that have a stored result.
func recorded(products []*product, k kind) []*subject {
	return slices.DeleteFunc(subjectsOf(products), func(b *subject) bool { return b.Record == nil || b.Product.kind() != k })
}

// table sums up each subject, with a link to its page in a folder.
func table(k kind, subjects []*subject, folder string) string {
	heading := map[kind]string{brokers: "broker", clients: "library"}[k]
	text := "| " + heading + " | package | 3.1.1: pass | fail | 5.0: pass | fail | date |\n|---|---|--:|--:|--:|--:|---|\n"
	for _, b := range subjects {
		text += fmt.Sprintf("| [%s](%s%s) | %s |", b.Name(), folder, b.Product.Page(), b.From)
		for _, version := range []string{normative.V311, normative.V5} {
			if n := b.Record.Numbered[version]; n != nil {
				text += fmt.Sprintf(" %d | %d |", n.Pass, n.Fail)
			} else {
				text += " – | – |"
			}
		}
		text += " " + b.Record.Date + " |\n"
	}
	return text
}

// baseline lists the argued failures, with the titles of their arguments as reasons.
func (b *subject) baseline() []byte {
	lines := map[string]string{}
	for key, verdict := range b.Record.Verdicts {
		if verdict == reports.Inconclusive {
			lines[key] = "inconclusive " + key
		}
	}
	for _, a := range b.Product.Arguments {
		for _, key := range a.Fail {
			switch {
			case !b.concerns(a.Only) || a.Occurs == "" && b.Record.Verdicts[key] != reports.Fail:
			case strings.HasPrefix(lines[key], "fail"):
				lines[key] += "; " + a.Title
			default:
				lines[key] = "fail " + key + "  # " + a.Title
			}
		}
	}
	return fmt.Appendf(nil, "# Known failures of %s. make matrix writes this file from arguments.yaml.\n%s\n",
		b.Name(), strings.Join(slices.Sorted(maps.Values(lines)), "\n"))
}

// shown is an argument on a page.
type shown struct {
	argument
	In []string // the versions whose stored results have it; nil if all have
}

// Recorded returns the product's versions that have a stored result.
func (p *product) Recorded() []*subject { return recorded([]*product{p}, p.kind()) }

// Command returns the command line that tests the subject.
func (b *subject) Command() string {
	line := "mqttcheck"
	for _, word := range b.command() {
		if strings.Contains(word, " ") {
			word = "'" + word + "'"
		}
		line += " " + word
	}
	return line
}

// Shown returns the arguments for failures, or those for warnings only, with the statements
// that a stored result bears out. A race is shown whether or not it was seen.
func (p *product) Shown(failures bool) (list []shown) {
	for _, a := range p.Arguments {
		if failures != (len(a.Fail) > 0) {
			continue
		}
		var in []string
		seen := map[string]bool{}
		for _, b := range p.Recorded() {
			keys := slices.DeleteFunc(slices.Concat(a.Fail, a.Warn), func(key string) bool {
				verdict := b.Record.Verdicts[key]
				return a.Occurs != inRace && verdict != reports.Fail && (verdict != reports.Warn || !slices.Contains(a.Warn, key))
			})
			if len(keys) > 0 && b.concerns(a.Only) {
				in = append(in, b.Record.Version)
				for _, key := range keys {
					seen[key] = true
				}
			}
		}
		unseen := func(key string) bool { return !seen[key] }
		a.Fail, a.Warn = slices.DeleteFunc(slices.Clone(a.Fail), unseen), slices.DeleteFunc(slices.Clone(a.Warn), unseen)
		if len(in) == len(p.Recorded()) {
			in = nil
		}
		if len(seen) > 0 {
			list = append(list, shown{a, in})
		}
	}
	return list
}

// OtherWarnings returns the statements that have a warning and no argument.
func (p *product) OtherWarnings() []string {
	var keys []string
	for _, b := range p.Recorded() {
		for key, verdict := range b.Record.Verdicts {
			if verdict == reports.Warn && !slices.ContainsFunc(p.Arguments, func(a argument) bool { return b.concerns(a.Only) && slices.Contains(a.Warn, key) }) {
				keys = append(keys, key)
			}
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
