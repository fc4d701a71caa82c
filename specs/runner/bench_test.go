package runner_test

import (
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// BenchmarkRun times whole runs, and reports the most memory that their processes took
// together and the scenarios that they played.
func BenchmarkRun(b *testing.B) {
	run := func(b *testing.B, c runner.Config) {
		peak := watchMemory(math.MaxInt)
		var result reports.Result
		for b.Loop() {
			var err error
			if result, err = runner.Run(b.Context(), c); err != nil {
				b.Error(err)
			}
		}
		b.ReportMetric(float64(peak())/1024, "MB-PSS")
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
	b.Run("mosquitto", func(b *testing.B) {
		c := runner.Config{URL: mosquitto(b), Exclusive: true}
		embedded.CheckScripts(&c)
		run(b, c)
	})
	b.Run("mosquitto-no-reduce", func(b *testing.B) {
		run(b, runner.Config{URL: mosquitto(b), Exclusive: true, NoReduce: true})
	})
	for _, depth := range []probe.Depth{probe.DepthQuick, probe.DepthDeep} {
		b.Run("mosquitto-"+string(depth), func(b *testing.B) {
			run(b, runner.Config{URL: mosquitto(b), Exclusive: true, Depth: depth})
		})
	}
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
	peak := watchMemory(1)
	for b.Loop() {
		c := runner.ClientConfig{Start: "../../clients/start paho-python {url} {version} {keepalive}"}
		if _, err := runner.RunClient(b.Context(), c); err != nil {
			b.Error(err)
		}
	}
	b.ReportMetric(float64(peak())/1024, "MB-PSS")
}

// watchMemory samples the memory of this process and some generations of its descendants,
// until the function that it returns is called. That gives the peak in kB.
func watchMemory(generations int) (peak func() int) {
	stop, most := make(chan struct{}), make(chan int)
	go func() {
		for kB := 0; ; {
			select {
			case <-time.After(time.Second):
				kB = max(kB, proportionalSetSize("self", generations))
			case <-stop:
				most <- kB
				return
			}
		}
	}()
	return func() int {
		close(stop)
		return <-most
	}
}

// proportionalSetSize is that of a process and its descendants in kB; 0 without Linux's
// /proc, or if it has ended.
func proportionalSetSize(pid string, generations int) (kB int) {
	rollup, _ := os.ReadFile(filepath.Join("/proc", pid, "smaps_rollup"))
	if _, rest, ok := strings.Cut(string(rollup), "\nPss:"); ok {
		kB, _ = strconv.Atoi(strings.Fields(rest)[0])
	}
	if generations == 0 {
		return kB
	}
	lists, _ := filepath.Glob(filepath.Join("/proc", pid, "task", "*", "children"))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for _, child := range strings.Fields(string(children)) {
			kB += proportionalSetSize(child, generations-1)
		}
	}
	return kB
}
