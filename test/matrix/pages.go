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

// readmeTable matches the part of the README that is generated.
var readmeTable = regexp.MustCompile(`(?s)<!-- make matrix writes this table\. -->\n.*?\n\n`)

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
	brokers := recorded(brokersOf(products))
	var results []reports.Named
	for _, b := range brokers {
		stored, err := json.MarshalIndent(b.Record, "", "\t")
		errs = append(errs, err)
		files[b.path(".json")] = append(stored, '\n')
		files[b.path(".baseline")] = b.baseline()
		files["docs/findings/"+b.Product.Folder+".md"] = render("findings", b.Product)
		r, err := b.result()
		errs = append(errs, err)
		r.Observations = nil // too many for Markdown
		results = append(results, r)
	}
	var comparison strings.Builder
	errs = append(errs, reports.CompareMarkdown(&comparison, results))
	files["docs/findings/README.md"] = render("index", map[string]any{"Table": table(brokers, ""), "Brokers": brokers, "Comparison": comparison.String()})

	readme, err := os.ReadFile(filepath.Join(root, "README.md"))
	if err == nil && !readmeTable.Match(readme) {
		err = errors.New("README.md lacks the comment that marks the table")
	}
	files["README.md"] = readmeTable.ReplaceAllLiteral(readme, []byte("<!-- make matrix writes this table. -->\n"+table(brokers, "docs/findings/")+"\n"))
	return files, errors.Join(append(errs, err)...)
}

func recorded(brokers []*broker) []*broker {
	return slices.DeleteFunc(slices.Clone(brokers), func(b *broker) bool { return b.Record == nil })
}

// table sums up each broker, with a link to its page in a folder.
func table(brokers []*broker, folder string) string {
	text := "| broker | package | 3.1.1: pass | fail | 5.0: pass | fail | date |\n|---|---|--:|--:|--:|--:|---|\n"
	for _, b := range brokers {
		text += fmt.Sprintf("| [%s](%s%s.md) | %s |", b.Name(), folder, b.Product.Folder, b.From)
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
func (b *broker) baseline() []byte {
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

// Recorded returns the product's brokers that have a stored result.
func (p *product) Recorded() []*broker { return recorded(p.Brokers) }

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
