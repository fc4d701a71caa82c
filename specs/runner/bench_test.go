package runner_test

import (
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/embedded"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// BenchmarkRun times a whole default run.
func BenchmarkRun(b *testing.B) {
	run := func(b *testing.B, c runner.Config) {
		for b.Loop() {
			if _, err := runner.Run(b.Context(), c); err != nil {
				b.Fatal(err)
			}
		}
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
	b.Run("mosquitto", func(b *testing.B) {
		run(b, runner.Config{URL: mosquitto(b), Exclusive: true})
	})
	b.Run("mosquitto-100ms", func(b *testing.B) {
		run(b, runner.Config{URL: brokertest.Distant(b, mosquitto(b), 100*time.Millisecond), Exclusive: true})
	})
}
