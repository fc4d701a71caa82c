package main

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"flag"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var secretsDepth = flag.String("secrets-depth", "quick", "the --depth of the run whose reports are searched for secrets")

// This test searches all that a run without selectors writes.
// The broker validates as little as it may, so that the traces of malformed packets are reported too.
// The same run shows that no packet leaves the prefixes.
func TestNoArtifactHoldsThePassword_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const password = "Tr0ub4dor-and-3-horses"
	broker := brokertest.Reference(t, reference.Options{
		Listen: []string{"mqtt://127.0.0.1:0", "ws://127.0.0.1:0"}, Policies: map[string]string{"validation": "lenient"},
		Users: []core.User{{Name: "alice", Password: password}},
	})
	dir := t.TempDir()
	const topics, ids = "site/1-2/bench", "bench-"
	meter := brokertest.Metered(t, broker.URL())
	args := []string{"run", meter.URL, "--topic-prefix", topics, "--id-prefix", ids, "--ws-header", "Authorization: Bearer " + password + "!", "--also", broker.URLs()[1], "-u", "alice", "-P", password, "--strict", "--exclusive", "--timeout", "500ms"}
	args = append(args, "--depth", *secretsDepth)
	formats := []string{"json", "junit", "html", "markdown", "write-baseline"}
	for _, format := range formats {
		args = append(args, "--"+format, filepath.Join(dir, format))
	}
	var stdout, stderr bytes.Buffer

	if code := mqttcheck(args, nil, &stdout, &stderr); code != exitFail {
		t.Fatalf("exit %d, want %d: %s", code, exitFail, &stderr)
	}

	expectPrefixes(t, meter, topics+"/", ids)
	artifacts := map[string]string{"stdout": stdout.String(), "stderr": stderr.String()}
	for _, format := range formats {
		content, err := os.ReadFile(filepath.Join(dir, format))
		if err != nil {
			t.Fatal(err)
		}
		artifacts[format] = string(content)
	}
	if n := strings.Count(artifacts["json"], `"CONNECT"`); n < 100 {
		t.Errorf("the result has only %d CONNECT packets to search", n)
	}
	for name, text := range artifacts {
		text = strings.ToLower(strings.Join(strings.Fields(text), "")) // hex dumps have spaces
		for _, form := range encodings(password) {
			if strings.Contains(text, strings.ToLower(form)) {
				t.Errorf("%s holds the password as %q", name, form)
			}
		}
	}
}

// expectPrefixes fails for each topic and Client Identifier that a client has sent without its prefix.
func expectPrefixes(t *testing.T, meter *brokertest.Meter, topics, ids string) {
	t.Helper()
	names := map[string]map[string]bool{topics: {}, ids: {}}
	for _, v := range meter.Visits() {
		packets, _ := v.Packets(v.Sent)
		for _, p := range packets {
			if connect, ok := p.(wire.Connect); ok {
				names[ids][connect.ClientID] = true
			}
			for _, topic := range brokertest.Topics(p) {
				names[topics][topic] = true
			}
		}
	}
	for prefix, seen := range names {
		if len(seen) < 1000 {
			t.Errorf("only %d names were seen for the prefix %s", len(seen), prefix)
		}
		for name := range seen {
			if !strings.HasPrefix(name, prefix) {
				t.Errorf("%.80q is outside the prefix %s", name, prefix)
			}
		}
	}
}

// encodings returns pieces of a secret in plain text, hex and base64. They are short
// enough for one to stand on a single line of a hex dump, and for base64 at any offset.
func encodings(secret string) (forms []string) {
	const piece = 6
	for i := 0; i+piece <= len(secret); i++ {
		b := []byte(secret[i : i+piece])
		forms = append(forms, string(b), hex.EncodeToString(b), base64.StdEncoding.EncodeToString(b))
	}
	return forms
}
