package proof

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
)

// nullPasses are the numbered statements that a broker may keep which
// acknowledges everything and delivers nothing, and why.
var nullPasses = map[string]string{
	"v311/MQTT-2.2.2-1":  "its packets have the flag bits of their types",
	"v311/MQTT-2.3.1-7":  "SUBACK and UNSUBACK repeat the identifier",
	"v311/MQTT-3.1.3-5":  "it takes every Client Identifier",
	"v311/MQTT-3.1.3-6":  "two clients without a Client Identifier stay connected",
	"v311/MQTT-3.1.4-4":  "it answers CONNECT with code 0",
	"v311/MQTT-3.2.2-1":  "Session Present is always 0",
	"v311/MQTT-3.2.2-3":  "Session Present is always 0",
	"v311/MQTT-3.3.5-2":  "it answers each PUBLISH, also to a topic that begins with $",
	"v311/MQTT-3.8.4-2":  "SUBACK repeats the identifier",
	"v311/MQTT-3.8.4-5":  "SUBACK has a code for each filter",
	"v311/MQTT-3.9.3-1":  "the codes are those asked for",
	"v311/MQTT-3.9.3-2":  "the codes are those asked for",
	"v311/MQTT-3.10.4-4": "UNSUBACK repeats the identifier",
	"v311/MQTT-3.10.4-5": "it answers every UNSUBSCRIBE",
	"v311/MQTT-3.12.4-1": "it answers PINGREQ",
	"v311/MQTT-7.1.1-1":  "it is reached over TCP",
}

// floodPasses are those that one may keep besides which copies each PUBLISH to
// every subscriber. A check that saw a delivery is inconclusive there: see
// witness in specs/probe.
var floodPasses = map[string]string{
	"v311/MQTT-3.8.4-1": "it answers each SUBSCRIBE, and a copy of what is published arrives",
	"v311/MQTT-2.3.1-6": "PUBACK, PUBREC and PUBREL repeat the identifier",
	"v311/MQTT-3.1.2-6": "it stores nothing, so that a clean Session finds nothing",
	"v311/MQTT-3.3.1-7": "it retains nothing, so that nothing old is left",
	"v311/MQTT-3.3.1-8": "it copies the RETAIN flag of messages that reach a subscriber too early",
	"v311/MQTT-4.1.0-2": "a message reaches a client that has been quiet for a while",
	"v311/MQTT-3.3.4-1": "it answers each PUBLISH as its QoS asks for, and a copy arrives",
	"v311/MQTT-4.3.2-2": "it acknowledges and copies whatever comes under a Packet Identifier",
	"v311/MQTT-4.5.0-1": "a matching subscriber gets a copy, as does every other",
	"v311/MQTT-4.6.0-4": "it answers each PUBREC with PUBREL at once",
	"v311/MQTT-4.6.0-5": "it copies each message as it comes, hence in order",
}

// nullPasses5 and floodPasses5 are the same for MQTT 5.0.
var nullPasses5 = map[string]string{
	"v5/MQTT-1.5.5-1":  "its lengths are short",
	"v5/MQTT-2.2.1-6":  "SUBACK and UNSUBACK repeat the identifier",
	"v5/MQTT-2.2.2-1":  "its packets have a Property Length",
	"v5/MQTT-3.1.2-28": "it sends no Response Information",
	"v5/MQTT-3.1.3-5":  "it takes every Client Identifier",
	"v5/MQTT-3.1.3-6":  "two clients without a Client Identifier stay connected",
	"v5/MQTT-3.1.4-5":  "it answers CONNECT with code 0",
	"v5/MQTT-3.2.2-1":  "the other bits of the flags are 0",
	"v5/MQTT-3.2.2-2":  "Session Present is always 0",
	"v5/MQTT-3.2.2-8":  "the code of its CONNACK is one",
	"v5/MQTT-3.2.2-22": "it never says that a Keep Alive of 0 has run out; the other check needs a Session",
	"v5/MQTT-3.5.2-1":  "the code of its PUBREC is one",
	"v5/MQTT-3.8.4-2":  "SUBACK repeats the identifier",
	"v5/MQTT-3.8.4-6":  "SUBACK has a code for each filter",
	"v5/MQTT-3.9.3-2":  "the codes are those asked for",
	"v5/MQTT-3.10.4-4": "UNSUBACK repeats the identifier",
	"v5/MQTT-3.10.4-5": "it answers every UNSUBSCRIBE",
	"v5/MQTT-3.11.3-2": "the codes of UNSUBACK are some",
	"v5/MQTT-3.12.4-1": "it answers PINGREQ",
	"v5/MQTT-4.2-1":    "it is reached over TCP",
	"v5/MQTT-4.12.0-6": "it sends no AUTH",
}

var floodPasses5 = map[string]string{
	"v5/MQTT-2.2.1-5": "PUBACK, PUBREC and PUBREL repeat the identifier",
	"v5/MQTT-3.2.2-9": "it announces no Maximum QoS, and copies at every QoS",
	"v5/MQTT-3.3.1-7": "it retains nothing, so that nothing old is left",
	"v5/MQTT-3.3.4-1": "it answers each PUBLISH as its QoS asks for, and a copy arrives",
	"v5/MQTT-3.6.2-1": "the code of its PUBREL is one",
	"v5/MQTT-3.8.4-1": "it answers each SUBSCRIBE, and a copy of what is published arrives",
	"v5/MQTT-3.8.4-7": "its codes are those asked for, and copies arrive so",
	"v5/MQTT-3.9.3-1": "its codes are those asked for, and copies arrive so",
	"v5/MQTT-4.1.0-1": "a message reaches a client that has been quiet for a while",
	"v5/MQTT-4.3.2-4": "it acknowledges each message, and a copy arrives",
	"v5/MQTT-4.3.2-5": "it acknowledges and copies whatever comes under a Packet Identifier",
	"v5/MQTT-4.5.0-1": "a matching subscriber gets a copy, as does every other",
	"v5/MQTT-4.6.0-6": "it copies each message as it comes, hence in order",
}

// onNull runs the suite on a broker of package brokertest.
func onNull(t *testing.T, start func(testing.TB) string, c runner.Config) (result reports.Result, err error) {
	t.Helper()
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		network.Set(&c, n)
		c.NoReduce = true
		c.URL = start(brokertest.On(t, n))
		result, err = runner.Run(t.Context(), c)
	})
	demandClarity(t, result)
	return result, err
}

// A broker that acknowledges everything and delivers nothing is not tested at all.
func TestNullBrokersThatDeliverNothingAreDeclined(t *testing.T) {
	if _, err := onNull(t, brokertest.Yes, runner.Config{}); !errors.Is(err, runner.ErrNoBroker) {
		t.Errorf("the error of the run is %v", err)
	}
}

// This test runs the suite on a broker that copies every message to everybody: no run
// succeeds, and a numbered statement passes only for a known reason. Without -all the checks
// are those of one section.
func TestNullBrokers_Integration(t *testing.T) {
	tier.Integration(t)
	const ceiling = 25 // of numbered statements that pass
	for version, passes := range map[string][]map[string]string{"v311": {nullPasses, floodPasses}, "v5": {nullPasses5, floodPasses5}} {
		t.Run(version, func(t *testing.T) {
			c := runner.Config{Versions: []string{version}, Exclusive: true}
			if !*all {
				c.Select = []string{version + "/4.7.1.2"}
			}

			result, err := onNull(t, brokertest.Flood, c)

			if err != nil {
				t.Fatal(err)
			}
			if code := result.ExitCode(); code != 1 && code != 4 {
				t.Errorf("exit %d, want 1 or 4", code)
			}
			passed := 0
			for _, st := range result.Statements {
				if st.Verdict != reports.Pass || !strings.Contains(st.ID, "/MQTT-") {
					continue
				}
				// Packet validation passes what the checks of a whole run would not.
				if !*all && !strings.HasPrefix(st.Section, "4.7.1") {
					continue
				}
				passed++
				if !slices.ContainsFunc(passes, func(known map[string]string) bool { return known[st.ID] != "" }) {
					t.Errorf("%s passes, and no reason for that is known", st.ID)
				}
			}
			if passed > ceiling {
				t.Errorf("%d numbered statements pass, more than %d", passed, ceiling)
			}
			t.Logf("%d numbered statements pass", passed)
		})
	}
}
