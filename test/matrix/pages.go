package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"html"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"text/template"

	"github.com/mqttcheck/mqttcheck/reports"
)

//go:embed pages.tmpl
var pagesText string

var pages = template.Must(template.New("").Funcs(template.FuncMap{"trim": strings.TrimSpace}).Parse(pagesText))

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
	readme, err := os.ReadFile(filepath.Join(root, "README.md"))
	errs = append(errs, err)
	for k, index := range map[kind]string{brokers: "README.md", clients: "clients.md"} {
		subjects := recorded(products, k)
		if len(subjects) == 0 {
			continue
		}
		comparison, err := compare(subjects)
		errs = append(errs, err)
		files["docs/findings/"+index] = render(string(k), map[string]any{"Subjects": subjects, "Comparison": comparison})
		if k == brokers {
			files["docs/findings/differences.md"] = render("differences", differencesOf(subjects))
			files["README.md"], err = withTable(readme, comparison)
			errs = append(errs, err)
		}
	}
	return files, errors.Join(errs...)
}

// compare returns the guarantees, counts and findings of stored results as Markdown for a page. It leaves out the
// folded tables of statements, which the web page has.
func compare(subjects []*subject) (string, error) {
	var results []reports.Named
	for _, b := range subjects {
		r, err := b.result()
		if err != nil {
			return "", err
		}
		results = append(results, r)
	}
	var text strings.Builder
	err := reports.CompareMarkdown(&text, results)
	_, page, _ := strings.Cut(text.String(), "\n\n") // the heading
	page, _, _ = strings.Cut(page, "<details>")
	return strings.ReplaceAll(html.UnescapeString(keptEntities.Replace(page)), "\n#### ", "\n## "), err
}

// keptEntities protects the characters that have a meaning in Markdown. The others are more readable as they are.
var keptEntities = strings.NewReplacer("&#36;", `\$`, "&#42;", `\*`, "&#60;", `\<`, "&#124;", `\|`, "&#95;", `\_`)

// readmeMark is the comment after which the README has a generated table, up to the next empty line.
const readmeMark = "<!-- make matrix writes this table. -->\n"

var (
	readmeTable = regexp.MustCompile("(?s)" + regexp.QuoteMeta(readmeMark) + `.*?\n\n`)
	cellLink    = regexp.MustCompile(`\[([^\]]*)\]\(#[^)]*\)`)
)

// withTable returns the README with the table of guarantees, with which a comparison begins.
func withTable(readme []byte, comparison string) ([]byte, error) {
	if !readmeTable.Match(readme) {
		return readme, errors.New("README.md lacks the comment that marks the table of guarantees")
	}
	table, _, _ := strings.Cut(comparison, "\n\n")
	return readmeTable.ReplaceAllLiteral(readme, []byte(readmeMark+cellLink.ReplaceAllString(table, "$1")+"\n\n")), nil
}

// recorded returns the subjects of a kind that have a stored result.
func recorded(products []*product, k kind) []*subject {
	return slices.DeleteFunc(subjectsOf(products), func(b *subject) bool { return b.Record == nil || b.Product.kind() != k })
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
