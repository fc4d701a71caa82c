package files

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reports"
)

func TestCheckReproducers(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o666); err != nil {
		t.Fatal(err)
	}
	for path, usable := range map[string]bool{
		"": true, dir: true, filepath.Join(dir, "new") + "/": true,
		"-": false, file: false, filepath.Join(dir, "no", "parent"): false,
	} {
		if err := CheckReproducers(path); (err == nil) != usable {
			t.Errorf("%q: %v", path, err)
		}
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("the check has left %v", entries)
	}
}

func TestWriteReproducersReplacesOnlyItsOwnFiles(t *testing.T) {
	const script = "mqttcheck-replay 3\nabout: The broker fails\n\nc > CONNECT\nc must CONNACK\n"
	dir := filepath.Join(t.TempDir(), "new")
	r := reports.Result{Findings: []reports.Finding{{ID: "a", Severity: reports.Failure, Script: script}}}
	if err := WriteReproducers(dir, r); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "README.md"), []byte("mine"), 0o666); err != nil {
		t.Fatal(err)
	}
	r.Findings[0].Title, r.Findings[0].Script = "Again", script+"# Again\n"
	r.Findings = append(r.Findings, reports.Finding{ID: "README", Severity: reports.Failure})

	err := WriteReproducers(dir, r)

	if err == nil || !strings.HasPrefix(err.Error(), "cannot write README.md in ") {
		t.Errorf("got %v", err)
	}
	for name, want := range map[string]string{"a.md": "Again", "a.mqr": "Again", "a.py": "Again", "README.md": "mine"} {
		if got, _ := os.ReadFile(filepath.Join(dir, name)); !strings.Contains(string(got), want) {
			t.Errorf("%s lacks %q", name, want)
		}
	}
}
