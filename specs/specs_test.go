package specs_test

import (
	"os"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/cli/embedded"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// TestBroker runs the suite on the reference broker, or on the broker whose
// address is in MQTTCHECK_URL.
func TestBroker(t *testing.T) {
	c := runner.Config{URL: os.Getenv("MQTTCHECK_URL")}
	if c.URL == "" {
		fleet, err := embedded.Start(&c, nil, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer fleet.Close()
		defer brokertest.FleetHoldsNothing(t, fleet)
	}
	runner.Test(t, c)
}
