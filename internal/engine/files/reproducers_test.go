package files

import (
	"fmt"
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

func TestWriteReproducersKeepsTheWorkOfAUser(t *testing.T) {
	const script = "mqttcheck-replay 3\nabout: The broker fails\n\nc > CONNECT\nc must CONNACK\n"
	t.Chdir(t.TempDir())
	var notes []string
	run := func(title string) {
		t.Helper()
		notes = nil
		finding := reports.Finding{ID: "a", Title: title, Severity: reports.Failure, Script: script + "# " + title + "\n"}
		say := func(format string, args ...any) { notes = append(notes, fmt.Sprintf(format, args...)) }
		err := WriteReproducers("out", reports.Result{Findings: []reports.Finding{finding}}, say)
		if err != nil {
			t.Fatal(err)
		}
	}
	run("First")
	writeFile(t, "out/a.mqr", script+"# By hand\n")
	writeFile(t, "out/a.py", readFile(t, "out/a.py")+"# Edited\n")
	writeFile(t, "out/a.md", strings.ReplaceAll(readFile(t, "out/a.md"), "\n", "\r\n"))
	run("Second")
	writeFile(t, "out/a.new.py", readFile(t, "out/a.new.py")+"# Edited\n")
	run("Third")

	want := map[string]string{
		"a.md": "Third", "a.mqr": "By hand", "a.new.mqr": "Third", "a.py": "Edited", "a.new.py": "Edited", "a.new2.py": "Third",
	}
	for name, text := range want {
		if !strings.Contains(readFile(t, "out/"+name), text) {
			t.Errorf("%s lacks %q", name, text)
		}
	}
	if entries, _ := os.ReadDir("out"); len(entries) != len(want) {
		t.Errorf("the folder has %v", entries)
	}
	if len(notes) != 2 || !strings.HasSuffix(notes[0], "a.new.mqr") {
		t.Errorf("the notes are %q", notes)
	}
}
