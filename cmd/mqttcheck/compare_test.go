package main

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// invoke runs the program in this process, and returns its exit code, stdout and stderr.
func invoke(args ...string) (int, string, string) {
	var out, talk bytes.Buffer
	code := mqttcheck(args, nil, &out, &talk)
	return code, out.String(), talk.String()
}

func TestCompareTakesTheStoredResults(t *testing.T) {
	t.Parallel()
	stored, err := filepath.Glob(filepath.Join(repository, "brokers", "*", "*.json"))
	if err != nil || len(stored) == 0 {
		t.Fatalf("no stored results: %v", err)
	}
	mine := filepath.Join(t.TempDir(), "mine.json")
	if code, _, talk := invoke("run", "v311/3.12.4/pingresp", "--json", mine); code != exitOK {
		t.Fatalf("exit %d: %s", code, talk)
	}
	for _, format := range [][]string{nil, {"--markdown", "-"}, {"--html", "-"}} {
		code, out, talk := invoke(slices.Concat([]string{"compare", mine}, stored, format)...)
		if code != exitOK {
			t.Errorf("%q: exit %d: %s", format, code, talk)
		}
		for _, want := range append(columnNames(stored), "mine", "MQTT-3.1.2-8") {
			if !strings.Contains(out, want) {
				t.Errorf("%q: the comparison lacks %s", format, want)
			}
		}
	}
	for _, c := range []struct {
		args []string
		code int
		says string
	}{
		{[]string{"report", stored[0]}, exitUsage, "with mqttcheck compare"},
		{[]string{"compare", "--fail-on-regression", stored[0], mine}, exitOK, ""},
		{[]string{"compare", "--fail-on-regression", stored[0], stored[0]}, exitUnsure, "is a stored result"},
	} {
		if code, _, talk := invoke(c.args...); code != c.code || !strings.Contains(talk, c.says) {
			t.Errorf("%q: exit %d: %s", c.args, code, talk)
		}
	}
}

func TestCompareKeepsClientsAndBrokersApart(t *testing.T) {
	t.Parallel()
	write := func(name, role string) string {
		path := filepath.Join(t.TempDir(), name)
		result := `{"schemaVersion": "1.0", "run": {"role": "` + role + `"}, "statements": []}`
		if err := os.WriteFile(path, []byte(result), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	client, broker := write("a.json", "client"), write("b.json", "")
	if code, _, talk := invoke("compare", client, client); code != exitOK {
		t.Errorf("two clients: exit %d: %s", code, talk)
	}
	for _, format := range [][]string{nil, {"--html", "-"}} {
		code, out, talk := invoke(slices.Concat([]string{"compare", broker, client}, format)...)
		says := strings.Contains(talk, "a.json is the result of a client") && strings.Count(talk, "\n") == 1
		if code != exitUsage || out != "" || !says {
			t.Errorf("%q: exit %d: %s%s", format, code, out, talk)
		}
	}
}
