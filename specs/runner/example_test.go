package runner_test

import (
	"context"
	"fmt"
	"log"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// A broker that sets a reserved flag in PINGRESP fails one statement.
func ExampleRun() {
	broker, err := reference.Start(reference.Options{Defects: []string{"pingresp-flags"}})
	if err != nil {
		log.Fatal(err)
	}
	defer broker.Close()

	result, err := runner.Run(context.Background(), runner.Config{URL: broker.URL(), Select: []string{"v5/3.12"}})
	if err != nil {
		log.Fatal(err)
	}
	for _, s := range result.Statements {
		if s.Verdict == reports.Fail {
			fmt.Println(s.ID)
		}
	}
	fmt.Println("exit", result.ExitCode())
	// Output:
	// v5/MQTT-2.1.3-1
	// exit 1
}

// The conformance test of a broker written in Go.
func ExampleTest() {
	_ = func(t *testing.T) { // func TestConformance(t *testing.T)
		broker, err := reference.Start(reference.Options{}) // start yours here
		if err != nil {
			t.Fatal(err)
		}
		defer broker.Close()

		runner.Test(t, runner.Config{
			URL:       broker.URL(),
			Exclusive: true,
			Baseline:  "testdata/known.txt",
			Reports:   runner.Reports{HTML: "report.html"},
		})
	}
}
