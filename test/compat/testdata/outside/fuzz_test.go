package outside

import (
	"bytes"
	"encoding/json"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// listenEnv makes the test binary a broker that can be crashed, at the address it holds.
const listenEnv = "OUTSIDE_LISTEN"

func TestMain(m *testing.M) {
	if address := os.Getenv(listenEnv); address != "" {
		b := must(reference.Start(reference.Options{Listen: []string{"mqtt://" + address}, Defects: []string{"crash-subscribe-without-options"}}))
		panic(<-b.Failed())
	}
	m.Run()
}

func TestStoredScriptsAreReadWhole(t *testing.T) {
	paths := append(must(filepath.Glob("stored/findings/*.mqr")), must(filepath.Glob("stored/corpus/conversations/*.mqr"))...)
	if len(paths) != 4 {
		t.Fatalf("found %q", paths)
	}
	// The comment of a step describes its bytes, and may be reworded.
	bare := func(text []byte) (s string) {
		for line := range strings.Lines(string(text)) {
			step, _, _ := strings.Cut(line, "  # ")
			s += strings.TrimSpace(step) + "\n"
		}
		return s
	}
	for _, path := range paths {
		if got, want := bare(must(finding.Load(path)).Format()), bare(must(os.ReadFile(path))); got != want {
			t.Errorf("%s is read as\n%s", path, got)
		}
	}
}

// allocate sets a pointer to a new value without naming its type, which had no public
// name in the release.
func allocate[T any](p **T) { *p = new(T) }

func TestAStoredCrashIsReplayedOnAChildProcess(t *testing.T) {
	l := must(net.Listen("tcp", "127.0.0.1:0"))
	address := l.Addr().String()
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	o := campaign.ReplayOptions{Address: wire.Address{URL: "mqtt://" + address}, Patience: time.Minute, Times: 1}
	allocate(&o.Start)
	o.Start.Args, o.Start.Env, o.Start.Address = []string{os.Args[0]}, []string{listenEnv + "=" + address}, address
	f := must(finding.Load("stored/findings/crash-process-core.readsoptionsunchecked.mqr"))
	if r := must(campaign.Replay(t.Context(), f, o)); !r.Happened || !strings.Contains(r.About, "index out of range") {
		t.Errorf("got %+v", r)
	}
}

func TestAStoredCorpusIsContinued(t *testing.T) {
	o := campaign.Options{Address: wire.Address{URL: start(t, reference.Options{}).URL()}, Seed: 7, Most: 3, Workers: 1, Corpus: "stored/corpus", Patience: time.Minute}
	// The corpus has the first test case of the seed, which is played before three new ones.
	if s := must(campaign.Run(t.Context(), o)); s.Conversations <= 3 || strings.Contains(strings.Join(s.Notes, ""), ".mqr") || s.Next != 1+3 || len(s.Findings) > 0 {
		t.Errorf("%d test cases, the next is %d; findings %v; notes %q", s.Conversations, s.Next, s.Findings, s.Notes)
	}
}

func TestAStoredFuzzSummaryIsReadWhole(t *testing.T) {
	stored := must(os.ReadFile("stored/fuzz.json"))
	var file struct {
		SchemaVersion int              `json:"schemaVersion"`
		Broker        string           `json:"broker"`
		Seed          uint64           `json:"seed"`
		Summary       campaign.Summary `json:"summary"`
	}
	if err := json.Unmarshal(stored, &file); err != nil {
		t.Fatal(err)
	}
	holdsAll(t, stored, must(json.Marshal(file)))

	var page bytes.Buffer
	if err := reports.FuzzHTML(&page, stored); err != nil {
		t.Fatal(err)
	}
	f := file.Summary.Findings[0]
	for _, want := range []string{file.Broker, f.Key, f.About, f.File, "DISCONNECT 8e", file.Summary.Notes[0]} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}
