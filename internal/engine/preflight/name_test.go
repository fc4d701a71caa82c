package preflight

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// TestBrokerSaysWhatItIs reads the name of a broker that has one on $SYS, and
// does without where there is none.
func TestBrokerSaysWhatItIs(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for _, tc := range []struct {
			policies map[string]string
			want     string
		}{
			{nil, "acme 2.4.1"},
			{map[string]string{"versions": "5"}, "acme 2.4.1"},
			{map[string]string{"sys": "none"}, ""},
			{map[string]string{"sys": "none", "unsolicited-publish": "qos0"}, ""}, // a message that was not asked for is no answer
		} {
			broker := brokertest.Reference(t, reference.Options{Policies: tc.policies, Version: "acme 2.4.1"})
			o, err := Run(t.Context(), targetOf(t, broker), []string{"v311", "v5"})
			if err != nil {
				t.Fatal(err)
			}
			if o.Name != tc.want {
				t.Errorf("%v: it is %q, want %q", tc.policies, o.Name, tc.want)
			}
			brokertest.HoldsNothing(t, broker)
		}
	})
}

func TestANameThatRepeatsThePasswordIsMasked(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		const password = "s3cret-word"
		broker := brokertest.Reference(t, reference.Options{Version: "acme " + password})

		o, err := Run(t.Context(), reaching(t, probe.Target{URL: broker.URL(), Username: "ann", Password: []byte(password)}), []string{"v5"})

		if err != nil || o.Name != "acme ***" {
			t.Errorf("it is %q, %v", o.Name, err)
		}
	})
}
