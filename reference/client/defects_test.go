package client_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func checkKey(t *testing.T, where, key string) {
	t.Helper()
	if _, ok := normative.Lookup(key); !ok {
		t.Errorf("%s: there is no statement %s; near it: %v", where, key, normative.Nearest(key, 2))
	}
}

func TestDefectsAreWellDescribed(t *testing.T) {
	var names []string
	for _, d := range client.Defects() {
		if slices.Contains(names, d.Name) {
			t.Errorf("two defects are named %s", d.Name)
		}
		names = append(names, d.Name)
		if len(d.Violates) == 0 || !strings.HasSuffix(d.Summary, ".") {
			t.Errorf("%s lacks a statement or a summary", d.Name)
		}
		for _, key := range d.Violates {
			checkKey(t, d.Name, key)
		}
		if err := (client.Config{Defects: []string{d.Name}, Policies: d.Policies}).Validate(); err != nil {
			t.Errorf("%s: %v", d.Name, err)
		}
	}
}

func TestCitedStatementsExist(t *testing.T) {
	citation := regexp.MustCompile(`\[(v(?:5|311)/[^\]]+)\]`)
	files, _ := filepath.Glob("*.go")
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range citation.FindAllSubmatch(text, -1) {
			checkKey(t, file, string(match[1]))
		}
	}
}
