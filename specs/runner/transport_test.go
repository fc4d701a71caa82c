package runner_test

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

func TestOnlyAFaultThatShowsOverTCPGetsAProgram(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		listen := []string{"ws://127.0.0.1:0", "mqtt://127.0.0.1:0"}
		faulty := brokertest.Reference(t, reference.Options{Listen: listen, Defects: []string{"dup-forwarded"}}).URLs()
		healthy := brokertest.Reference(t, reference.Options{Listen: listen}).URLs()
		for name, tc := range map[string]struct {
			also    []string
			program bool
			issue   string
		}{
			"no other listener": {nil, false, "Transport: WebSocket"},
			"also over TCP":     {faulty[1:], true, ".mqr mqtt://HOST:PORT"},
			"not over TCP":      {healthy[1:], false, "The fault does not show there."},
		} {
			c := runner.Config{URL: faulty[0], Also: tc.also, Select: []string{"v5/3.3.1/dup-first-delivery/qos1"}}
			embedded.CheckScripts(&c)

			result, talk := judge(t, c)

			files, id := reports.Reproducers(result), result.Findings[0].ID
			needsWebSocket := strings.Contains(files[id+".mqr"], "\ntransport: ws\n") && strings.Contains(files[id+".md"], "ws://HOST:PORT/PATH")
			if hasProgram := files[id+".py"] != ""; hasProgram != tc.program || needsWebSocket == tc.program || !strings.Contains(files[id+".md"], tc.issue) {
				t.Errorf("%s: program %t, with the issue\n%s\n%s", name, hasProgram, files[id+".md"], talk)
			}
		}
	})
}
