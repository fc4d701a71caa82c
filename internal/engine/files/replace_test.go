package files

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
)

func writeFile(t *testing.T, path, content string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(content), 0o666); err != nil {
		t.Fatal(err)
	}
}

func readFile(t *testing.T, path string) string {
	t.Helper()
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestAnOutputReplacesOnlyItsOwnFormat(t *testing.T) {
	formatOf := map[string]Format{
		"mqttcheck-replay 3\nc > CONNECT\n":           {},
		"## Notes\n\n**Mine**\n\nDone in 2 days\n":    {},
		`{"schemaVersion": 1, "name": "mine"}`:        {},
		"<!doctype html>\n<html lang=\"en\">\n<head>": {},
		"\x00\x01\xff": {},

		`<?xml version="1.0"?><testsuites tests="1"><testsuite name="mine">`: {},

		"# Mine\rfial x\rfail v5/MQTT-3.3.1-1\r": baseline,

		// The Markdown of the first release.
		"### ✗ acme: not conformant\n\n**2 are violated.**\n\n8 checks on 17 statements in 41.7 s": Markdown,
	}
	sample, err := Read(nil, "../../../reports/testdata/sample.json", reports.Read)
	if err != nil {
		t.Fatal(err)
	}
	results := []reports.Result{sample, Untested(reports.RunInfo{BrokerGone: true}, io.EOF), reports.Build(reports.RunInfo{}, nil)}
	for _, result := range results {
		for _, output := range append(Renderings("", "", ""), JSON("")) {
			var text strings.Builder
			if err := output.Render(&text, result); err != nil {
				t.Fatal(err)
			}
			formatOf[text.String()] = output.Format
			formatOf["\ufeff"+strings.ReplaceAll(text.String(), "\n", "\r\n")] = output.Format
		}
	}
	path := filepath.Join(t.TempDir(), "file")
	for _, format := range []Format{Result, Merged, Profile, List, JUnit, HTML, Markdown, baseline} {
		for content, actual := range formatOf {
			writeFile(t, path, content)
			err := Check(nil, Output{Path: path, Format: format})
			if (err == nil) != (actual.name == format.name) {
				t.Errorf("%s over %.400q: %v", format.name, content, err)
			}
		}
		writeFile(t, path, "")
		if err := Check(nil, Output{Path: path, Format: format}); err != nil {
			t.Errorf("%s over an empty file: %v", format.name, err)
		}
	}
}

func TestAnOutputIsAppendedToARedirectedStream(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows has no /dev/fd")
	}
	path := filepath.Join(t.TempDir(), "log")
	writeFile(t, path, "earlier\n")
	log, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	output := JSON(fmt.Sprint("/dev/fd/", log.Fd()))
	if err := Check(nil, output); err != nil {
		t.Fatal(err)
	}
	if err := Write(io.Discard, reports.Result{}, []Output{output}); err != nil {
		t.Fatal(err)
	}
	if got := readFile(t, path); !strings.HasPrefix(got, "earlier\n{") {
		t.Errorf("the log begins with %.40q", got)
	}
}
