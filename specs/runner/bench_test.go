package runner_test

import (
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/footprint"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// BenchmarkRun times whole runs, and reports the most memory that their processes took
// together and the scenarios that they played. test/bench measures the ordinary runs on mosquitto.
func BenchmarkRun(b *testing.B) {
	run := func(b *testing.B, c runner.Config) {
		peak := footprint.Watch(os.Getpid(), footprint.AllGenerations)
		var result reports.Result
		for b.Loop() {
			var err error
			if result, err = runner.Run(b.Context(), c); err != nil {
				b.Error(err)
			}
		}
		b.ReportMetric(float64(peak().KB)/1024, "MB-PSS")
		b.ReportMetric(float64(result.Run.Scenarios.Played), "played")
		b.ReportMetric(float64(result.Run.Scenarios.Unplayed), "unplayed")
	}
	b.Run("reference", func(b *testing.B) {
		var c runner.Config
		fleet, err := embedded.Start(&c, nil, nil)
		if err != nil {
			b.Fatal(err)
		}
		defer fleet.Close()
		run(b, c)
	})
	mosquitto := func(b *testing.B) string {
		proc.Need(b, "mosquitto")
		broker, url, err := proc.StartMosquitto(b.Context(), b.TempDir())
		if err != nil {
			b.Fatal(err)
		}
		b.Cleanup(func() { _ = broker.Stop() })
		return url
	}
	b.Run("mosquitto-deep", func(b *testing.B) {
		run(b, runner.Config{URL: mosquitto(b), Exclusive: true, Depth: probe.DepthDeep})
	})
	b.Run("mosquitto-100ms", func(b *testing.B) {
		run(b, runner.Config{URL: brokertest.Distant(b, mosquitto(b), 100*time.Millisecond), Exclusive: true})
	})
}

// BenchmarkClient times a whole run on Paho Python, and reports the most memory that mqttcheck's own
// processes took together.
func BenchmarkClient(b *testing.B) {
	if out, err := exec.Command("../../clients/install", "paho-python").CombinedOutput(); err != nil {
		b.Skipf("Paho Python is not installed: %v: %s", err, out)
	}
	peak := footprint.Watch(os.Getpid(), 1)
	for b.Loop() {
		c := runner.ClientConfig{Start: "../../clients/start paho-python {url} {version} {keepalive}"}
		if _, err := runner.RunClient(b.Context(), c); err != nil {
			b.Error(err)
		}
	}
	b.ReportMetric(float64(peak().KB)/1024, "MB-PSS")
}
