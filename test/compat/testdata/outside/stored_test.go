package outside

import (
	"bytes"
	"cmp"
	"encoding/json"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/campaign"
	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// missing returns the path of a value in old JSON that new JSON lacks or has otherwise.
func missing(old, now any) (path string, found bool) {
	switch old := old.(type) {
	case map[string]any:
		now, _ := now.(map[string]any)
		for key, value := range old {
			if path, found := missing(value, now[key]); found {
				return "." + key + path, true
			}
		}
	case []any:
		now, _ := now.([]any)
		if len(now) != len(old) {
			return "[]", true
		}
		for i, value := range old {
			if path, found := missing(value, now[i]); found {
				return "[]" + path, true
			}
		}
	default:
		return "", !reflect.DeepEqual(old, now)
	}
	return "", false
}

// holdsAll demands that JSON which was read and written again has lost nothing.
func holdsAll(t *testing.T, stored, written []byte) {
	t.Helper()
	var old, now any
	if json.Unmarshal(stored, &old) != nil || json.Unmarshal(written, &now) != nil {
		t.Fatal("no JSON")
	}
	if path, found := missing(old, now); found {
		t.Errorf("%s is lost or changed", path)
	}
}

func TestAStoredResultIsReadWhole(t *testing.T) {
	forEach(t, "stored/result*.json", func(t *testing.T, path string) {
		stored := must(os.ReadFile(path))
		r := must(reports.Read(bytes.NewReader(stored)))
		if got := r.ExitCode(); got != r.Run.ExitCode {
			t.Errorf("the result gives exit code %d, and has %d", got, r.Run.ExitCode)
		}
		var written bytes.Buffer
		if err := reports.JSON(&written, r); err != nil {
			t.Fatal(err)
		}
		holdsAll(t, stored, written.Bytes())
	})
}

func TestStoredBaselinesAreReadWhole(t *testing.T) {
	forEach(t, "*/baseline*.txt", func(t *testing.T, path string) {
		text := string(must(os.ReadFile(path)))
		known := must(reports.ReadBaseline(strings.NewReader(text)))
		if strings.HasPrefix(text, "mqttcheck-baseline") {
			t.Skip("the API does not show the lines of a recorded baseline; TestBaselinesAreLoadedWhole compares them")
		}
		n := 0
		for line := range strings.Lines(text) {
			entry, reason, _ := strings.Cut(strings.TrimSpace(line), "  # ")
			if entry == "" || entry[0] == '#' {
				continue
			}
			if n >= len(known) || known[n].String() != entry || known[n].Reason != reason {
				t.Fatalf("%s: %q is not read as it stands", path, line)
			}
			n++
		}
		if n == 0 || n != len(known) {
			t.Errorf("%s: %d lines are read as %d", path, n, len(known))
		}
	})
}

func TestAStoredFuzzSummaryIsReadWhole(t *testing.T) {
	forEach(t, "stored/fuzz.json", func(t *testing.T, path string) {
		stored := must(os.ReadFile(path))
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
		// The page of a later summary shows the two halves of the sentence About.
		var later struct {
			Summary struct{ Findings []struct{ Expected string } }
		}
		if err := json.Unmarshal(stored, &later); err != nil {
			t.Fatal(err)
		}
		about := cmp.Or(later.Summary.Findings[0].Expected, f.About)
		for _, want := range []string{file.Broker, f.Key, about, f.File, "DISCONNECT 8e", file.Summary.Notes[0]} {
			if !strings.Contains(page.String(), want) {
				t.Errorf("the page lacks %q", want)
			}
		}
	})
}

func TestStoredScriptsAreReadWhole(t *testing.T) {
	// The comment of a step describes its bytes, and may be reworded. The checksum belongs to the file, not to the script.
	bare := func(text []byte) (s string) {
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "# mqttcheck checksum ") {
				continue
			}
			step, _, _ := strings.Cut(line, "  # ")
			s += strings.TrimSpace(step) + "\n"
		}
		return s
	}
	forEach(t, "stored/*/*.mqr stored/corpus/conversations/*.mqr user-files/*.mqr", func(t *testing.T, path string) {
		if got, want := bare(must(finding.Load(path)).Format()), bare(must(os.ReadFile(path))); got != want {
			t.Errorf("%s is read as\n%s", path, got)
		}
	})
}

func TestAStoredCorpusIsContinued(t *testing.T) {
	forEach(t, "stored/corpus", func(t *testing.T, path string) {
		o := campaign.Options{Address: wire.Address{URL: start(t, reference.Options{}).URL()}, Seed: 7, Most: 3, Workers: 1, Corpus: path, Patience: time.Minute}
		// The corpus has the first test case of the seed, which is played before three new ones.
		if s := must(campaign.Run(t.Context(), o)); s.Conversations <= 3 || strings.Contains(strings.Join(s.Notes, ""), ".mqr") || s.Next != 1+3 || len(s.Findings) > 0 {
			t.Errorf("%d test cases, the next is %d; findings %v; notes %q", s.Conversations, s.Next, s.Findings, s.Notes)
		}
	})
}

// TestAStoredDataFolderIsRestored finds all that write.sh left with the broker.
func TestAStoredDataFolderIsRestored(t *testing.T) {
	forEach(t, "stored/data", func(t *testing.T, path string) {
		b := start(t, reference.Options{Data: path})
		h := b.Holding()
		held := slices.Sorted(slices.Values(slices.Concat(h.Sessions, h.Subscriptions, h.Retained)))
		if !slices.Equal(held, []string{"five", "five q/#", "r/1", "three", "three q/2"}) {
			t.Errorf("holds %+v", h)
		}

		five := dial(t, b, wire.V5, wire.Connect{ClientID: "five"})
		if !next[wire.Connack](t, five).SessionPresent() {
			t.Error("the Session of MQTT 5.0 is gone")
		}
		for _, want := range []wire.Publish{{Topic: "q/1", Payload: "in flight", Dup: true}, {Topic: "q/2", Payload: "queued"}} {
			p := next[wire.Publish](t, five)
			if p.Topic != want.Topic || p.Payload != want.Payload || p.Dup != want.Dup || p.QoS != 1 || p.Properties.Number(wire.SubscriptionIdentifier, 0) != 7 {
				t.Errorf("got %v, want %v at QoS 1 with Subscription Identifier 7", p, want)
			}
		}

		reader := dial(t, b, wire.V5, wire.Connect{ClientID: "reader"}, wire.Subscribe{ID: 1, Subscriptions: []wire.Subscription{{Filter: "r/#", QoS: 2}}})
		p := next[wire.Publish](t, reader)
		if content, _ := p.Properties.First(wire.ContentType); p.Topic != "r/1" || p.Payload != "retained" || !p.Retain || p.QoS != 1 || content.Str != "text" {
			t.Errorf("the retained message is %v", p)
		}

		// The broker still waits for PUBREL 9, so it does not forward the repeated PUBLISH.
		three := dial(t, b, wire.V311, wire.Connect{ClientID: "three"},
			wire.Publish{Topic: "r/2", QoS: 2, ID: 9, Dup: true, Payload: "open"}, wire.Publish{Topic: "r/2", QoS: 2, ID: 10, Payload: "sentinel"})
		if !next[wire.Connack](t, three).SessionPresent() {
			t.Error("the Session of MQTT 3.1.1 is gone")
		}
		if p := next[wire.Publish](t, three); p.Topic != "q/2" || p.Payload != "queued" {
			t.Errorf("the queued message is %v", p)
		}
		if p := next[wire.Publish](t, reader); p.Payload != "sentinel" {
			t.Errorf("a QoS 2 message is forwarded twice: %v", p)
		}
	})
}
