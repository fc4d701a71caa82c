package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/reports"
)

func repository(t *testing.T) string {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	return root
}

func TestStoredFilesAreCurrentAndArgued(t *testing.T) {
	root := repository(t)
	products, err := loadProducts(root)
	if err != nil {
		t.Fatal(err)
	}
	files, err := generate(root, products)
	if err != nil {
		t.Fatal(err)
	}
	for path, want := range files {
		if got, _ := os.ReadFile(filepath.Join(root, path)); !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run make docs", path)
		}
	}
	for _, b := range subjectsOf(products) {
		if b.Record == nil {
			t.Errorf("%s has no stored result: run make matrix ONLY=%[1]s", b.Target)
			continue
		}
		stored, err := b.result()
		if err != nil {
			t.Fatal(err)
		}
		stored.Findings = nil // a stored incident lacks the statements by which it was argued
		if lines := b.objections(stored.Result); len(lines) > 0 {
			t.Errorf("%s: %q", b.Target, lines)
		}
		if _, err := reports.ReadBaseline(bytes.NewReader(files[b.path(".baseline")])); err != nil {
			t.Errorf("%s: %v", b.Target, err)
		}
	}
}

const (
	pingresp = "v311/MQTT-3.12.4-1"
	suback   = "v311/MQTT-3.8.4-1"
	unsuback = "v311/MQTT-3.10.4-4"

	acme = `
name: Acme
brokers: [{target: acme, from: here}, {target: absent, from: nowhere}]
arguments:
  - {title: No PINGRESP, fail: [` + pingresp + `], text: It has to answer.}
`
)

// workshop is a repository with one product, of whose two brokers one can be installed.
type workshop struct {
	*testing.T
	root string
}

func newWorkshop(t *testing.T, arguments string) workshop {
	proc.Need(t, "sh")
	w := workshop{t, t.TempDir()}
	w.write("README.md", "before\n<!-- make matrix writes this table. -->\n| old |\n\nafter\n")
	w.write("docs/findings/README.md", "")
	w.write("brokers/acme/arguments.yaml", arguments)
	w.write("brokers/install", "#!/bin/sh\ntest $1 = acme && echo 1.0\n")
	return w
}

func (w workshop) write(path, text string) {
	path = filepath.Join(w.root, path)
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		w.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		w.Fatal(err)
	}
}

func (w workshop) read(path string) string {
	text, _ := os.ReadFile(filepath.Join(w.root, path))
	return string(text)
}

// leave writes a result with these verdicts as that of a target's last run.
func (w workshop) leave(target string, verdicts map[string]reports.Verdict, findings ...reports.Finding) {
	r := reports.Result{SchemaVersion: reports.SchemaVersion, Findings: findings, Broker: reports.Broker{Offered: map[string]bool{"v311": true}}}
	for key, verdict := range verdicts {
		r.Statements = append(r.Statements, reports.Statement{ID: key, Verdict: verdict})
	}
	var text strings.Builder
	if err := reports.JSON(&text, r); err != nil {
		w.Fatal(err)
	}
	w.write(out+"/"+target+".json", text.String())
}

// run takes a result with these verdicts for that of the broker's last run, and returns the log.
func (w workshop) run(verdicts map[string]reports.Verdict, findings ...reports.Finding) (string, error) {
	w.leave("acme", verdicts, findings...)
	var log strings.Builder
	err := matrix{root: w.root, log: &log}.run(nil, false)
	return log.String(), err
}

func TestOnlyAnArguedResultIsStored(t *testing.T) {
	w := newWorkshop(t, acme)
	w.write("brokers/acme/absent.json", `{"version": "0.9", "date": "2020-01-01", "verdicts": {}}`)

	log, err := w.run(map[string]reports.Verdict{pingresp: reports.Fail, suback: reports.Pass})

	if err != nil || !strings.Contains(log, "not available: absent") {
		t.Fatalf("%v\n%s", err, log)
	}
	for path, want := range map[string]string{
		"README.md":                  "| Other protocol rules | ✗1 | · |\n| Invalid packets are rejected | · | · |\n\nafter\n",
		"docs/findings/acme.md":      "### No PINGRESP\n\n`" + pingresp + "` (in 1.0)\n\nIt has to answer.\n",
		"brokers/acme/acme.baseline": "\nfail " + pingresp + "  # No PINGRESP\n",
	} {
		if got := w.read(path); !strings.HasSuffix(got, want) {
			t.Errorf("%s does not end with\n%s\nbut is\n%s", path, want, got)
		}
	}

	stored := w.read("brokers/acme/acme.json")
	log, err = w.run(map[string]reports.Verdict{pingresp: reports.Fail, suback: reports.Fail})
	if err == nil || !strings.Contains(log, "not argued: "+suback) || w.read("brokers/acme/acme.json") != stored {
		t.Errorf("a failure without an argument is accepted: %v\n%s", err, log)
	}
}

func TestClientsAreTestedApartFromBrokers(t *testing.T) {
	const connectFirst = "v311/MQTT-3.1.0-1"
	const onlyForClients = "v311/MQTT-4.6.0-1" // the result of a broker does not count it
	w := newWorkshop(t, acme)
	w.write("brokers/acme/acme.json", `{"version": "0.9", "date": "2020-01-01", "verdicts": {}}`)
	w.write("clients/install", "#!/bin/sh\ntest \"$*\" = '--version lib' && echo 2.0\n")
	w.write("clients/lib/arguments.yaml", "name: Lib\nclients: [{target: lib, from: here}]\n"+
		"arguments: [{title: Shuffled, fail: ["+onlyForClients+"], text: The order counts.}]")
	w.leave("lib", map[string]reports.Verdict{connectFirst: reports.Pass, onlyForClients: reports.Fail})
	var log strings.Builder

	err := matrix{root: w.root, log: &log}.run([]string{"clients"}, false)

	if err != nil || log.String() != "== lib\n" {
		t.Fatalf("%v\n%s", err, &log)
	}
	for path, want := range map[string]string{
		"docs/findings/clients.md": "| Message order | [✗1](#order-1) |\n",
		"docs/findings/lib.md":     "`mqttcheck client --start 'clients/start lib {url} {version} {keepalive}'`",
		"clients/lib/lib.baseline": "\nfail " + onlyForClients + "  # Shuffled\n",
	} {
		if got := w.read(path); !strings.Contains(got, want) {
			t.Errorf("%s lacks\n%s\nand is\n%s", path, want, got)
		}
	}
	if index := w.read("docs/findings/README.md"); strings.Contains(index, "Lib 2.0") {
		t.Errorf("the library is among the brokers:\n%s", index)
	}
}

func TestNothingPointsToACrashThatIsNotPublic(t *testing.T) {
	verdicts := map[string]reports.Verdict{pingresp: reports.Fail, suback: reports.Inconclusive, unsuback: reports.Warn}
	crash := reports.Finding{Kind: string(reports.Died), Severity: reports.Critical, Title: "The broker died after v311/3.8.4/deadly", Statements: []string{suback}, Checks: []string{"v311/3.8.4/deadly"}}
	for name, tc := range map[string]struct {
		incident         string
		stored, withheld bool
	}{
		"not argued":           {"", false, false},
		"private":              {"{kind: died, text: It dies.}", true, true},
		"public":               {"{kind: died, text: It dies., report: 'https://example.org/1', statements: [" + suback + "]}", true, false},
		"another one's report": {"{kind: died, text: It dies., report: 'https://example.org/1', statements: [" + unsuback + "]}", false, false},
	} {
		w := newWorkshop(t, acme+"incidents: ["+tc.incident+"]")

		log, err := w.run(verdicts, crash)

		if (err == nil) != tc.stored {
			t.Errorf("%s: %v\n%s", name, err, log)
		}
		all := w.read("brokers/acme/acme.json") + w.read("brokers/acme/acme.baseline") + w.read("docs/findings/acme.md") +
			w.read("docs/findings/README.md")
		if strings.Contains(all, "The broker crashes on some input") != tc.stored {
			t.Errorf("%s: wrong about the crash:\n%s", name, all)
		}
		for _, key := range []string{suback, unsuback} {
			if strings.Contains(all, key) != (tc.stored && !tc.withheld) || strings.Contains(all, "deadly") {
				t.Errorf("%s: wrong about %s:\n%s", name, key, all)
			}
		}
	}
}

func TestFaultyArgumentsAreRefused(t *testing.T) {
	for more, want := range map[string]string{
		"  - {title: T, fail: [v5/MQTT-9.9.9-9], text: T}":          "no statement is called",
		"  - {title: T, fail: [" + suback + "]}":                    "needs a text",
		"  - {title: T, fails: [" + suback + "]}":                   "field fails not found",
		"  - {title: T, warn: [" + suback + "], only: other}":       "not among the brokers",
		"  - {title: T, warn: [" + suback + "], occurs: sometimes}": "occurs is",
		"incidents: [{kind: died, statements: [" + suback + "]}]":   "no public report",
	} {
		if _, err := parseProduct([]byte(acme + more)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", more, err, want)
		}
	}
}

// A question would silently leave the page if its observation were renamed.
func TestEveryQuestionOnDifferencesHasAnAnswer(t *testing.T) {
	products, err := loadProducts(repository(t))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range chapters {
		for _, q := range c.Questions {
			if len(answersOf(q, recorded(products, brokers))) == 0 {
				t.Errorf("no stored result answers %q", q.Text)
			}
		}
	}
}
