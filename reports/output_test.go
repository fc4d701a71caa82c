package reports

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckOutput(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "file")
	if err := os.WriteFile(file, nil, 0o644); err != nil {
		t.Fatal(err)
	}
	for path, want := range map[string]string{
		filepath.Join(dir, "new.html"):         "",
		file:                                   "",
		os.DevNull:                             "",
		filepath.Join(dir, "none", "out.html"): "there is no folder",
		filepath.Join(file, "out.html"):        "folder",
		dir:                                    "it is a folder",
	} {
		err := CheckOutput(path)
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", path, err, want)
		}
	}
	if entries, _ := os.ReadDir(dir); len(entries) != 1 {
		t.Errorf("something is left behind: %v", entries)
	}
}

func TestCheckOutputOfReadOnlyFolder(t *testing.T) {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o555); err != nil {
		t.Fatal(err)
	}
	if f, err := os.CreateTemp(dir, ""); err == nil {
		f.Close()
		t.Skip("this user may write everywhere")
	}
	if err := CheckOutput(filepath.Join(dir, "x")); err == nil || !strings.Contains(err.Error(), "not writable") {
		t.Errorf("error %v", err)
	}
}

func TestWriteFileKeepsTheOldUntilTheNewIsWhole(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	write := func(s string, err error) error {
		return WriteFile(path, func(w io.Writer) error {
			_, _ = io.WriteString(w, s)
			return err
		})
	}
	if err := write("old", nil); err != nil {
		t.Fatal(err)
	}
	if err := write("half", errors.New("boom")); err == nil || !strings.Contains(err.Error(), "boom") {
		t.Errorf("error %v", err)
	}
	if data, _ := os.ReadFile(path); string(data) != "old" {
		t.Errorf("content %q after a failed write", data)
	}
	if err := write("new", nil); err != nil {
		t.Fatal(err)
	}
	if data, _ := os.ReadFile(path); string(data) != "new" {
		t.Errorf("content %q", data)
	}
	if entries, _ := os.ReadDir(filepath.Dir(path)); len(entries) != 1 {
		t.Errorf("something is left behind: %v", entries)
	}
}

func TestCheckPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	err := errors.Join(os.WriteFile("x.json", nil, 0o644), os.WriteFile("y.json", nil, 0o644), os.MkdirAll("d/e", 0o755))
	abs, absErr := filepath.Abs("x.json")
	if err := errors.Join(err, absErr); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.Link("x.json", "hard"), os.Symlink("x.json", "soft"), os.Symlink("../new", "d/dangling"),
		os.Symlink("d/e", "deep"), os.Symlink("loop", "loop")); err != nil {
		t.Skipf("no links here: %v", err)
	}
	for _, out := range []string{"x.json", "./x.json", "d/../x.json", abs, "hard", "soft"} {
		if err := CheckPaths([]string{"y.json", "x.json"}, []string{"new", out}); err == nil || !strings.Contains(err.Error(), "overwrite the input x.json") {
			t.Errorf("%s: %v", out, err)
		}
	}
	for _, pair := range [][]string{{"new", "new"}, {"new", "d/../new"}, {"new", "d/dangling"}, {"d/e/new", "deep/new"}, {"x.json", "hard"}} {
		if err := CheckPaths(nil, pair); err == nil || !strings.Contains(err.Error(), "are the same file") {
			t.Errorf("%q: %v", pair, err)
		}
	}
	outputs := []string{"y.json", "new", "d/new", "loop", "", "", "-", "-", os.DevNull, os.DevNull}
	if err := CheckPaths([]string{"x.json", "soft", "", "-", os.DevNull}, outputs); err != nil {
		t.Error(err)
	}
}

// A run builds interim results, and goes on using the addresses.
func TestBuildMasksOnlyItsOwnCopyOfTheAddresses(t *testing.T) {
	const url = "ws://h/mqtt?token=secret"
	info := RunInfo{Target: Target{Also: []string{url}}}

	shown := Build(info, nil).Target.Also[0]

	if used := info.Target.Also[0]; used != url || shown != "ws://h/mqtt?***" {
		t.Errorf("the run uses %s, and the result shows %s", used, shown)
	}
}

func TestMask(t *testing.T) {
	for in, want := range map[string]string{
		"mqtt://localhost:1883":         "mqtt://localhost:1883",
		"mqtt://joe:secret@h:1883":      "mqtt://***@h:1883",
		"mqtts://joe@h":                 "mqtts://***@h",
		"ws://joe:p@ss@h/mqtt":          "ws://***@h/mqtt",
		"mqtt://joe:se/cret@h:1883":     "mqtt://***@h:1883",
		"mqtt://h:1883/a@b":             "mqtt://h:1883/a@b",
		"v5/MQTT-3.3.1-4":               "v5/MQTT-3.3.1-4",
		"mqtt://joe:secret@[::1]:1883/": "mqtt://***@[::1]:1883/",
	} {
		if got := MaskURL(in); got != want {
			t.Errorf("MaskURL(%q) = %q, want %q", in, got, want)
		}
	}
	for in, want := range map[string]string{
		"run -u joe -P secret v5":           "run -u *** -P *** v5",
		"run -ujoe -Psecret":                "run -u*** -P***",
		"run -qP secret -vujoe -qvP=secret": "run -qP *** -vu*** -qvP***",
		"run ws://h/mqtt?token=a@b":         "run ws://h/mqtt?***",
		"run -P=secret":                     "run -P=***",
		"run --password=secret -P":          "run --password=*** -P",
		"run mqtt://a:b@h --json o.json":    "run mqtt://***@h --json o.json",
		"run --start ./b --start=./b":       "run --start COMMAND --start=COMMAND",
	} {
		if got := strings.Join(MaskCommand(strings.Fields(in)), " "); got != want {
			t.Errorf("MaskCommand(%q) = %q, want %q", in, got, want)
		}
	}
}

func TestAgain(t *testing.T) {
	for in, want := range map[string]string{
		"mqttcheck run mqtt://h -V 5 v5/3.3 --html a.html --strict --timeout 1s": "mqttcheck run mqtt://h v5/MQTT-3.3.1-4 --strict --timeout 1s --seed 7",
		"mqttcheck run --policy overlap=each v5":                                 "mqttcheck run v5/MQTT-3.3.1-4 --policy overlap=each --seed 7",
		"mqttcheck run --defect keeps-dup --json=x --shuffle":                    "mqttcheck run v5/MQTT-3.3.1-4 --defect keeps-dup --shuffle --seed 7",
		"mqttcheck run --cafile=a'b":                                             `mqttcheck run v5/MQTT-3.3.1-4 --cafile 'a'\''b' --seed 7`,
		"mqttcheck run -P *** --start=COMMAND":                                   `mqttcheck run v5/MQTT-3.3.1-4 -P "${MQTTCHECK_PASSWORD:?}" --start "${MQTTCHECK_START:?}" --seed 7`,
	} {
		r := Result{Run: Run{Seed: 7, Command: strings.Fields(in)}}
		if strings.Contains(in, "mqtt://h") {
			r.Target.URL = "mqtt://h"
		}
		if got := r.Again("v5/MQTT-3.3.1-4"); got != want {
			t.Errorf("again after %q:\n%s, want\n%s", in, got, want)
		}
	}
}

func TestAgainExpandsOnlyOurVariables(t *testing.T) {
	r := Result{Run: Run{Rerun: []string{"mqttcheck", "run", "${MQTTCHECK_URL:?}", "--key", "${HOME:?}", "--cert", "${MQTTCHECK_A:?}$(b)"}}}
	const want = `mqttcheck run "${MQTTCHECK_URL:?}" v5/3.3 --key '${HOME:?}' --cert '${MQTTCHECK_A:?}$(b)'`
	if got := r.Again("v5/3.3"); got != want {
		t.Errorf("%s, want\n%s", got, want)
	}
}

func TestWriteFileWritesThroughALink(t *testing.T) {
	dir := t.TempDir()
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	if err := errors.Join(os.WriteFile(file, []byte("old"), 0o600), os.Symlink(file, link)); err != nil {
		t.Skip(err)
	}
	if err := WriteFile(link, func(w io.Writer) error { _, err := io.WriteString(w, "new"); return err }); err != nil {
		t.Fatal(err)
	}
	if got, err := os.ReadFile(file); err != nil || string(got) != "new" {
		t.Errorf("the file holds %q, %v", got, err)
	}
}
