package campaign

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
)

func TestCorpusGoesOnWhereItEnded(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		dir := filepath.Join(t.TempDir(), "[a]") // no pattern
		o := Options{Address: start(t, nw, reference.Options{}), Seed: 3, Most: 4, Corpus: dir}
		first, err := run(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if first.Next != 4 || first.Conversations != 4 {
			t.Errorf("%d conversations, the next is %d", first.Conversations, first.Next)
		}
		held, _ := os.ReadDir(filepath.Join(dir, "conversations"))
		inputs, _ := os.ReadDir(filepath.Join(dir, "FuzzDecode"))
		if len(held) != 4 || len(inputs) < 4 {
			t.Fatalf("%d conversations and %d inputs are kept", len(held), len(inputs))
		}
		text, err := os.ReadFile(filepath.Join(dir, "FuzzDecode", inputs[0].Name()))
		if err != nil || !strings.HasPrefix(string(text), "go test fuzz v1\n[]byte(") || strings.Count(string(text), "\n") != 4 {
			t.Errorf("an input is %q, %v", text, err)
		}
		second, err := run(t.Context(), o)
		if err != nil {
			t.Fatal(err)
		}
		if second.Next != 8 || second.Conversations != 4+4 || len(second.Findings) > 0 {
			t.Errorf("then %d conversations, the next is %d, findings: %v", second.Conversations, second.Next, second.Findings)
		}
	})
}

func TestTestCasesWithOnePrefixGoToOneWorker(t *testing.T) {
	k := &corpus{old: []generate.Case{{Prefix: "a"}, {Prefix: "a"}, {Prefix: "b"}, {Prefix: "c"}, {Prefix: "b"}}}
	for worker, want := range []string{"aac", "bb"} {
		got := ""
		for _, c := range k.share(worker, 2) {
			got += c.Prefix
		}
		if got != want {
			t.Errorf("worker %d plays %q, want %q", worker, got, want)
		}
	}
}

// corpusOf returns a corpus with so many test cases of one text, and the file next-1.
func corpusOf(t *testing.T, cases int, text, next string) string {
	dir := t.TempDir()
	err := errors.Join(os.Mkdir(filepath.Join(dir, "conversations"), 0o755), os.WriteFile(filepath.Join(dir, "next-1"), []byte(next), 0o644))
	for n := range cases {
		err = errors.Join(err, os.WriteFile(filepath.Join(dir, "conversations", fmt.Sprint(n, ".mqr")), []byte(text), 0o644))
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestACorpusBeyondTheLimitsIsRefused(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		for want, dir := range map[string]string{
			"more than 4000 test cases": corpusOf(t, maxCorpusFiles+1, "", "0"),
			"more than 256 MiB":         corpusOf(t, 17, "mqttcheck-replay 1\n-- script --\nA > 61*16000000\n", "0"),
			"next-1 holds no number":    corpusOf(t, 0, "", "many"),
		} {
			_, err := run(t.Context(), Options{Address: start(t, nw, reference.Options{}), Seed: 1, Most: 1, Corpus: dir})
			if !errors.Is(err, ErrCorpus) || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

func TestABrokenFileInACorpusIsLeftOut(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		s, err := run(t.Context(), Options{Address: start(t, nw, reference.Options{}), Seed: 1, Most: 1, Corpus: corpusOf(t, 1, "{}", "\ufeff7\r\n")})
		if err != nil || s.Conversations != 1 || s.Next != 8 {
			t.Errorf("%d conversations, the next is %d, %v", s.Conversations, s.Next, err)
		}
		if !slices.ContainsFunc(s.Notes, func(note string) bool { return strings.Contains(note, "0.mqr is left out") }) {
			t.Errorf("the notes are %q", s.Notes)
		}
	})
}
