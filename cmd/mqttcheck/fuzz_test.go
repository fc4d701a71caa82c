package main

import (
	"bytes"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
)

// The start command returns at once, like that of a container. The first start is for the profile.
// Test case 128 restarts the broker.
func TestFuzzDrivesABrokerWithHooks_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	port, err := proc.FreePort()
	if err != nil {
		t.Fatal(err)
	}
	address, dir := fmt.Sprintf("127.0.0.1:%d", port), t.TempDir()
	var out bytes.Buffer
	code := mqttcheck([]string{
		"fuzz", "mqtt://" + address, "--first", "128", "--max-conversations", "1", "--timeout", "30s",
		"--max-connections", "50", // a restart must not wait for the permits of the campaign
		"--start", fmt.Sprintf("cd '%s'; echo start >>log; sh -c 'echo $$ >pid; exec mqttcheck serve --listen %s' >/dev/null 2>&1 &", dir, address),
		"--stop", fmt.Sprintf("cd '%s'; echo stop >>log; kill $(cat pid)", dir),
	}, nil, &out, &out)
	log, _ := os.ReadFile(filepath.Join(dir, "log"))
	if code != exitOK || !regexp.MustCompile(`^(start\nstop\n){3,}$`).Match(log) {
		t.Errorf("exit %d after the hooks\n%s\n%s", code, log, &out)
	}
	if conn, err := net.Dial("tcp", address); err == nil {
		conn.Close()
		t.Error("the broker still runs")
	}
}

func TestASummaryIsReadOrItsFaultIsNamed(t *testing.T) {
	const summary = `{"schemaVersion": 1, "seed": 7}`
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(summary)
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{
		summary: "", "\ufeff" + summary: "", wide: "",
		"": "incomplete", summary[:9]: "incomplete", "```json": "invalid character", `{"seed": "7"}`: "seed", "{}": "no summary",
	} {
		file, err := readFuzzFile(strings.NewReader(text))
		if want == "" && (err != nil || file.Seed != 7) || want != "" && !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%q: seed %d, %v", text, file.Seed, err)
		}
	}
}
