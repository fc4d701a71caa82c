package preflight

import (
	"context"
	"io"
	"net"
	"slices"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// TestPreflightProbes311 has brokers of MQTT 3.1.1 show what they lack.
func TestPreflightProbes311(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		policies map[string]string
		Lacks    []string
	}{
		{nil, nil},
		{map[string]string{"granted-qos-311": "1"}, []string{"v311:qos2"}},
		{map[string]string{"granted-qos-311": "0"}, []string{"v311:qos1", "v311:qos2"}},
		{map[string]string{"wildcards": "no"}, []string{"v311:wildcard"}},
		{map[string]string{"retain": "no"}, nil}, // 3.1.1 knows no server without
		{map[string]string{"maximum-qos": "0"}, nil},
		{map[string]string{"share-311": "refused"}, nil},
	} {
		broker, err := reference.Start(reference.Options{Policies: tc.policies})
		if err != nil {
			t.Fatal(err)
		}
		defer broker.Close()
		o, err := Run(context.Background(), probe.Target{URL: broker.URL(), RunID: "probe", Timeout: time.Second}, []string{"v311"})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for key, why := range o.Lacks {
			if why == "" {
				t.Errorf("%v: %s without what was seen", tc.policies, key)
			}
			if key[:4] == "v311" {
				got = append(got, key)
			}
		}
		if slices.Sort(got); !slices.Equal(got, tc.Lacks) {
			t.Errorf("%v: it lacks %q, want %q", tc.policies, got, tc.Lacks)
		}
		brokertest.HoldsNothing(t, broker)
	}
}

// TestProbesConclude holds what may be concluded from answers: nothing where
// the broker refuses the topic itself, or does not answer.
func TestProbesConclude(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		codes map[int]byte
		Lacks int
	}{
		{map[int]byte{}, 0},
		{map[int]byte{0: 0x80, 1: 0x80, 2: 0x80, 3: 0x80, 4: 0x80}, 0},
		{map[int]byte{0: 0}, 0},
		{map[int]byte{0: 0, 1: 1, 2: 2, 3: 0, 4: 0x80}, 0}, // one wildcard is granted
		{map[int]byte{0: 0, 1: 1, 2: 1, 3: 0x80, 4: 0x80}, 2},
		{map[int]byte{0: 0, 1: 0x80, 2: 0x80}, 2},
	} {
		o := Profile{Lacks: map[string]string{}}
		if o.conclude(tc.codes); len(o.Lacks) != tc.Lacks {
			t.Errorf("%v: it lacks %v, want %d", tc.codes, o.Lacks, tc.Lacks)
		}
	}
}

// TestProbingIsBounded meets a broker that says no more than CONNACK.
func TestProbingIsBounded(t *testing.T) {
	t.Parallel()
	url := brokertest.Listen(t, func(c net.Conn) {
		_, _ = io.WriteString(c, "\x20\x02\x00\x00")
		_, _ = io.Copy(io.Discard, c)
	})
	o := Profile{Lacks: map[string]string{}}
	o.inquire(context.Background(), probe.Target{URL: url, RunID: "probe"})
	if len(o.Lacks) > 0 {
		t.Errorf("it lacks %v", o.Lacks)
	}
}

// TestPreflightSeesClosedTopics meets a broker that acknowledges what a user may not
// publish, as MQTT 3.1.1 has it.
func TestPreflightSeesClosedTopics(t *testing.T) {
	t.Parallel()
	broker, err := reference.Start(reference.Options{Users: []core.User{
		{Name: "writer", Password: "p"},
		{Name: "reader", Password: "p", DeniedPublish: []string{"mqttcheck/#"}},
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer broker.Close()
	for name, want := range map[string]bool{"writer": false, "reader": true} {
		target := probe.Target{URL: broker.URL(), RunID: "closed", Username: name, Password: []byte("p"), Timeout: time.Second}
		o, err := Run(context.Background(), target, []string{"v311"})
		if err != nil {
			t.Fatal(err)
		}
		if o.DropsPublishes != want {
			t.Errorf("%s: what it publishes is swallowed: %t, want %t", name, o.DropsPublishes, want)
		}
		brokertest.HoldsNothing(t, broker)
	}
}
