package preflight

import (
	"context"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// TestBrokerSaysWhatItIs reads the name of a broker that has one on $SYS, and
// does without where there is none.
func TestBrokerSaysWhatItIs(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		policies map[string]string
		want     string
	}{
		{nil, "acme 2.4.1"},
		{map[string]string{"versions": "5"}, "acme 2.4.1"},
		{map[string]string{"sys": "none"}, ""},
		{map[string]string{"sys": "none", "unsolicited-publish": "qos0"}, ""}, // a message that was not asked for is no answer
	} {
		broker, err := reference.Start(reference.Options{Policies: tc.policies, Version: "acme 2.4.1"})
		if err != nil {
			t.Fatal(err)
		}
		defer broker.Close()
		o, err := Run(context.Background(), probe.Target{URL: broker.URL(), RunID: "named", Timeout: time.Second}, []string{"v311", "v5"})
		if err != nil {
			t.Fatal(err)
		}
		if o.Name != tc.want {
			t.Errorf("%v: it is %q, want %q", tc.policies, o.Name, tc.want)
		}
		brokertest.HoldsNothing(t, broker)
	}
}

func TestANameThatRepeatsThePasswordIsMasked(t *testing.T) {
	t.Parallel()
	const password = "s3cret-word"
	broker := brokertest.Reference(t, reference.Options{Version: "acme " + password})

	o, err := Run(t.Context(), probe.Target{URL: broker.URL(), Username: "ann", Password: []byte(password)}, []string{"v5"})

	if err != nil || o.Name != "acme ***" {
		t.Errorf("it is %q, %v", o.Name, err)
	}
}
