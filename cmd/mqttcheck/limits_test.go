package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
)

func TestFuzzKeepsToTheLimitsOnConnections_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{})
	meter := brokertest.Metered(t, broker.URL())
	var out bytes.Buffer
	args := "fuzz " + meter.URL + " --max-conversations 20 --workers 16 --timeout 30s --max-connections 10 --connect-rate 40"

	code := mqttcheck(strings.Fields(args), nil, &out, &out)

	if code != exitOK || meter.Peak() > 10 || meter.Rate() > 40 || !strings.Contains(out.String(), "20 test cases") {
		t.Errorf("exit %d with %d connections at a time and %d a second:\n%s", code, meter.Peak(), meter.Rate(), &out)
	}
	brokertest.HoldsNothing(t, broker)
}

func TestMisleadingTLSSettingsGetAWarning(t *testing.T) {
	for args, want := range map[string]string{
		"--insecure --cafile ca.pem": "have no effect", "-p 8883": "without TLS",
		"--insecure": "", "-p 8883 --cafile ca.pem": "", "-p 1883": "",
	} {
		var said bytes.Buffer
		flags := pflag.NewFlagSet("", pflag.ContinueOnError)
		new(connectionFlags).add(flags)
		if err := flags.Parse(strings.Fields(args)); err != nil {
			t.Fatal(err)
		}
		(&app{stderr: &said}).warnOfTLS(flags)
		if !strings.Contains(said.String(), want) || want == "" && said.Len() > 0 {
			t.Errorf("%s: %q", args, &said)
		}
	}
}
