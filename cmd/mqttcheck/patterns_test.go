package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestPatternsAreExpanded(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "run [1]")
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	in := func(name string) string { return filepath.Join(dir, name) }
	for _, name := range []string{"a2.json", "a1.json", "a10.json"} {
		if err := os.WriteFile(in(name), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	const address = "ws://localhost:1883/mqtt?token=x"

	got, err := expandPatterns([]string{"missing.json", in("a?.json"), "-", address})

	want := []string{"missing.json", in("a1.json"), in("a2.json"), "-", address}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestCommandsWithSeveralFilesExpandPatterns(t *testing.T) {
	const results = "../../brokers/mosquitto/*.json"
	for _, c := range []struct{ command, want string }{
		{"compare " + results, "mosquitto-conda"}, // one argument becomes the two that compare needs
		{"compare --fail-on-regression " + results + " " + results, "got 4"},
		{"compare none?.json other.json", "no file matches none?.json"},
		{"replay none*.mqr", "no file matches none*.mqr"},
		{"fuzz merge out none-*", "no file matches none-*"},
		{"compare one.json", "compare takes two results or more"},
		{"list v5/3.*", "no statement is called"},
	} {
		var out bytes.Buffer
		root := (&app{stdout: &out, stderr: &out}).root()
		addPatternExpansion(root)

		_, message := exitCode(execute(root, strings.Fields(c.command)))

		if got := out.String() + message; !strings.Contains(got, c.want) {
			t.Errorf("%s: want %q in\n%s", c.command, c.want, got)
		}
	}
}
