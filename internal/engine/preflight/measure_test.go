package preflight

import (
	"bufio"
	"context"
	"flag"
	"hash/fnv"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// inVirtualTime runs a test on a network in memory, so that the load of the machine changes no measurement.
func inVirtualTime(t *testing.T, test func(testing.TB)) {
	virtual.Test(t, func(t *testing.T, n network.Network) { test(brokertest.On(t, n)) })
}

// reaching returns the target on the network of the test.
func reaching(t testing.TB, target probe.Target) probe.Target {
	network.Set(&target, brokertest.NetworkOf(t))
	return target
}

func targetOf(t testing.TB, broker *reference.Broker) probe.Target {
	return reaching(t, probe.Target{URL: broker.URL(), RunID: "probe", Timeout: time.Second, Second: time.Second})
}

// measured returns the profile of a reference broker.
func measured(t testing.TB, o reference.Options) (Profile, *reference.Broker, error) {
	broker := brokertest.Reference(t, o)
	profile, err := Run(t.Context(), targetOf(t, broker), []string{"v311", "v5"})
	wantEvidence(t, profile)
	return profile, broker, err
}

// inState returns the keys of the features that have a state, and what those violate.
func inState(p Profile, state probe.SupportState) string {
	var list []string
	for _, key := range slices.Sorted(maps.Keys(p.Features)) {
		if s := p.Features[key]; s.State == state {
			list = append(list, strings.TrimSuffix(key+"="+s.Statement, "="))
		}
	}
	return strings.Join(list, " ")
}

// each runs a subtest for each case, in virtual time.
func each[T any](t *testing.T, cases []T, name func(T) string, test func(testing.TB, T)) {
	for _, c := range cases {
		t.Run(name(c), func(t *testing.T) { inVirtualTime(t, func(t testing.TB) { test(t, c) }) })
	}
}

func TestAHealthyBrokerHasEveryFeature(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		broker := brokertest.Reference(t, reference.Options{})

		p, err := Run(t.Context(), targetOf(t, broker), []string{"v5"})

		if err != nil {
			t.Fatal(err)
		}
		list := p.Report([]string{"v311", "v5"})
		for _, m := range list {
			if m.State != string(probe.Works) {
				t.Errorf("%s %s is %s: %s", m.Version, m.Name, m.State, m.Detail)
			}
		}
		if len(list) != 37 || p.RoundTrip <= 0 || p.ReconnectPause != 0 || len(p.Lacks) > 0 {
			t.Errorf("%d features in %+v", len(list), p)
		}
		brokertest.HoldsNothing(t, broker)
	})
}

func TestPermittedChoicesAreMeasured(t *testing.T) {
	t.Parallel()
	type row struct{ policy, absent, lacks string }
	each(t, []row{
		{"granted-qos-311=1", "", "v311:qos2"},
		{"granted-qos-311=0", "", "v311:qos1 v311:qos2"},
		{"maximum-qos=1", "v5:qos2", "v5:qos2"},
		{"wildcards=no", "v311:hash-wildcard v311:plus-wildcard v311:wildcard v5:hash-wildcard v5:plus-wildcard v5:wildcard", "v311:wildcard v5:wildcard"},
		{"retain=no", "v5:retain v5:retain-as-published v5:retain-forwarded v5:retain-handling-1 v5:retain-handling-2", "v5:retain"},
		{"shared=no", "v5:shared", "v5:shared"},
		{"topic-alias-maximum=0", "v5:topic-aliases", ""},
		{"maximum-session-expiry=1", "v5:sessions", ""},
		{"connections=2", "", ""},
		{"reconnects=once-a-second", "", ""},
		{"resumption=paced", "", ""},
	}, func(r row) string { return r.policy }, func(t testing.TB, r row) {
		name, value, _ := strings.Cut(r.policy, "=")

		p, broker, err := measured(t, reference.Options{Policies: map[string]string{name: value}})

		if err != nil {
			t.Fatal(err)
		}
		if got := inState(p, probe.Absent); got != r.absent {
			t.Errorf("absent: %q, want %q", got, r.absent)
		}
		if got := strings.Join(slices.Sorted(maps.Keys(p.Lacks)), " "); got != r.lacks {
			t.Errorf("it lacks %q, want %q", got, r.lacks)
		}
		if got := inState(p, probe.Broken); got != "" {
			t.Errorf("broken: %s", got)
		}
		if name == "reconnects" && p.ReconnectPause == 0 || name == "resumption" && p.ResumeDelay == 0 {
			t.Errorf("no delay is measured: %+v", p)
		}
		brokertest.HoldsNothing(t, broker)
	})
}

func TestMissingFeaturesAreMeasured(t *testing.T) {
	t.Parallel()
	type row struct{ defect, broken string }
	each(t, []row{
		{"retained-local-to-node", "v311:retain=v311/MQTT-3.3.1-6 v5:retain=v5/MQTT-3.3.1-9"},
		{"qos2-answered-by-puback", "v311:qos2=v311/MQTT-3.3.4-1"},
		{"qos2-unacknowledged", "v311:qos2=v311/MQTT-3.3.4-1 v5:qos2=v5/MQTT-3.3.4-1"},
		{"will-never-published", "v311:wills=v311/MQTT-3.1.2-8 v5:wills=v5/MQTT-3.1.2-8"},
		{"share-is-plain", "v5:shared=v5/3.2.2.3.13-shared-available-value"},
		{"no-local-ignored", "v5:no-local=v5/MQTT-3.8.3-3"},
		{"own-messages-withheld", "v311:own-messages=v311/MQTT-4.5.0-1 v5:own-messages=v5/MQTT-4.5.0-1"},
		{"one-subscription-per-client", "v311:several-subscriptions=v311/MQTT-4.5.0-1 v5:several-subscriptions=v5/MQTT-4.5.0-1"},
		{"one-packet-per-read", "v311:joined-packets=v311/MQTT-7.1.1-1 v5:joined-packets=v5/2.1.4-split-and-joined-packets"},
		{"wildcards-match-nothing", "v311:wildcard=v311/MQTT-3.8.3-2 v5:wildcard=v5/3.2.2.3.11-wildcard-available-value"},
		{"plus-matches-nothing", "v311:plus-wildcard=v311/4.7.1.3-plus-one-level v5:plus-wildcard=v5/4.7.1.3-plus-one-level"},
		{"hash-matches-nothing", "v311:hash-wildcard=v311/4.7.1.2-hash-includes-parent v5:hash-wildcard=v5/4.7.1.2-hash-includes-parent"},
		{"pubrel-never-sent", "v311:qos2=v311/MQTT-4.3.3-1 v5:qos2=v5/MQTT-4.3.3-4"},
		{"retain-not-forwarded", "v311:retain-forwarded=v311/MQTT-4.5.0-1 v5:retain-forwarded=v5/MQTT-4.5.0-1"},
		{"unsubscribe-removes-all", "v311:selective-unsubscribe=v311/MQTT-3.10.4-1 v5:selective-unsubscribe=v5/MQTT-3.10.4-1"},
		{"session-not-stored", "v311:sessions=v311/MQTT-3.1.2-4 v5:sessions=v5/MQTT-3.1.2-5"},
		{"clean-session-takes-retained", ""},
		{"retained-at-qos-1-not-sent", ""},
		{"will-not-on-drop", ""},      // it works in another plain way
		{"session-present-never", ""}, // the Session is there
	}, func(r row) string { return r.defect }, func(t testing.TB, r row) {
		p, broker, err := measured(t, reference.Options{Defects: []string{r.defect}})

		if got := inState(p, probe.Broken); err != nil || got != r.broken {
			t.Errorf("broken: %q, %v; want %q", got, err, r.broken)
		}
		brokertest.HoldsNothing(t, broker)
	})
}

func TestTheLimitOfAQueueIsMeasured(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		for published, want := range map[int]int{100: 0, 120: 100} {
			broker := brokertest.Reference(t, reference.Options{Policies: map[string]string{"limits": "narrow"}})
			s := &survey{
				ctx: t.Context(), target: targetOf(t, broker),
				profile: &Profile{Features: map[string]probe.Support{"v5:qos1": works()}}, stored: map[string]wire.Version{},
			}

			if got := s.queueLimit(wire.V5, published); got != want {
				t.Errorf("the limit is %d after %d messages, want %d", got, published, want)
			}
			s.cleanUp()
			brokertest.HoldsNothing(t, broker)
		}
	})
}

var all = flag.Bool("all", false, "try every policy and defect, and not a sample")

// sampled tells whether a name is among those that go test tries.
func sampled(name string, oneIn uint32) bool {
	h := fnv.New32a()
	h.Write([]byte(name))
	return *all || h.Sum32()>>8%oneIn == 0
}

// deniedTopics is the policy value under which nothing can be judged.
const deniedTopics = "topic-access=bench"

func TestNoPolicyBreaksAFeature(t *testing.T) {
	t.Parallel()
	var values []string
	for _, p := range core.CurrentPolicies() {
		for _, value := range p.Values[1:] {
			if v := p.Name + "=" + value; sampled(v, 8) && v != deniedTopics && v != "server-reference=connect" {
				values = append(values, v)
			}
		}
	}
	each(t, values, func(v string) string { return v }, func(t testing.TB, v string) {
		name, value, _ := strings.Cut(v, "=")

		p, _, err := measured(t, reference.Options{Policies: map[string]string{name: value}})

		if got := inState(p, probe.Broken); err != nil || got != "" {
			t.Errorf("broken: %q, %v", got, err)
		}
		logChanges(t, p)
	})
}

// A defect leaves a broker that can be judged, and breaks a feature only by a statement
// that it declares.
func TestADefectBreaksOnlyWhatItDeclares(t *testing.T) {
	t.Parallel()
	defects := slices.DeleteFunc(core.CurrentDefects(), func(d core.Defect) bool { return !sampled(d.Name, 40) })
	each(t, defects, func(d core.Defect) string { return d.Name }, func(t testing.TB, d core.Defect) {
		p, _, err := measured(t, reference.Options{Defects: []string{d.Name}})

		if err != nil {
			t.Fatal(err)
		}
		for key, s := range p.Features {
			if s.State == probe.Broken && !slices.Contains(d.Breaks, s.Statement) {
				t.Errorf("%s is broken, and %s is not declared: %s", key, s.Statement, s.Seen)
			}
		}
		logChanges(t, p)
	})
}

// logChanges shows with -v how a profile differs from that of the healthy broker.
func logChanges(t testing.TB, p Profile) {
	for _, state := range []probe.SupportState{probe.Broken, probe.Absent, probe.Unknown} {
		if list := inState(p, state); list != "" {
			t.Logf("%s is %s: %s", t.Name(), state, list)
		}
	}
}

func TestDeniedTopicsEndThePreflight(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		_, broker, err := measured(t, reference.Options{Policies: map[string]string{"topic-access": "bench"}})

		if err == nil || !strings.Contains(err.Error(), "access rules") || !strings.Contains(err.Error(), "mqttcheck/#") {
			t.Errorf("got %v, want the access rules as the cause", err)
		}
		brokertest.HoldsNothing(t, broker)
	})
}

func TestABrokerForOneClientEndsThePreflight(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		broker := brokertest.Reference(t, reference.Options{Policies: map[string]string{"connections": "1"}})
		o := Profile{Offered: map[string]bool{"v5": true}, Features: map[string]probe.Support{}}

		err := o.measure(t.Context(), targetOf(t, broker), experiments)

		if err == nil || !strings.Contains(err.Error(), "limit on connections") {
			t.Errorf("got %v, want the limit as the cause", err)
		}
	})
}

// Where the broker refuses the topic itself, or does not answer, nothing follows.
func TestGrantsAreAboutTheQoS(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		codes map[byte]byte
		lacks int
	}{
		{map[byte]byte{}, 0},
		{map[byte]byte{0: 0x80, 1: 0x80, 2: 0x80}, 0},
		{map[byte]byte{0: 0}, 0},
		{map[byte]byte{0: 0, 1: 1, 2: 1}, 1},
		{map[byte]byte{0: 0, 1: 0x80, 2: 0x80}, 2},
	} {
		o := Profile{Lacks: map[string]string{}}
		if o.noteGrants(tc.codes); len(o.Lacks) != tc.lacks {
			t.Errorf("%v: it lacks %v, want %d", tc.codes, o.Lacks, tc.lacks)
		}
	}
}

// The broker holds a resumed Session's message back for longer than the test runs.
func TestAnInterruptedMeasurementLeavesNothing_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{Policies: map[string]string{"resumption": "paced"}, Second: time.Hour})
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()

	_, err := Run(ctx, probe.Target{URL: broker.URL(), RunID: "probe"}, []string{"v311", "v5"})

	if err == nil {
		t.Error("the measurement has ended")
	}
	brokertest.HoldsNothing(t, broker)
}

// The interruption comes while a packet that stores something is on its way.
func TestAnInterruptionDoesNotOvertakeWhatIsStored_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for name, stores := range map[string]func(wire.Packet) bool{
		"Session":          func(p wire.Packet) bool { c, ok := p.(wire.Connect); return ok && !c.CleanStart },
		"retained message": func(p wire.Packet) bool { m, ok := p.(wire.Publish); return ok && m.Retain && m.Payload != "" },
	} {
		t.Run(name, func(t *testing.T) {
			broker := brokertest.Reference(t, reference.Options{})
			ctx, interrupt := context.WithCancel(t.Context())
			defer interrupt()
			arrived := make(chan struct{})
			var first sync.Once
			url := brokertest.Listen(t, func(client net.Conn) {
				back, err := net.Dial("tcp", strings.TrimPrefix(broker.URL(), "mqtt://"))
				if err != nil {
					return
				}
				defer back.Close()
				closed := make(chan struct{})
				go func() { _, _ = io.Copy(client, back); close(closed) }()
				for in := bufio.NewReader(client); ; {
					head, body, err := brokertest.NextFrame(in)
					if err != nil {
						break
					}
					if p, _ := wire.Parse(head, body, wire.V311); stores(p) {
						first.Do(func() {
							interrupt()
							time.Sleep(100 * time.Millisecond)
							go func() { <-closed; close(arrived) }()
						})
					}
					_, _ = back.Write(wire.Frame{Type: wire.Type(head >> 4), Flags: head & 15, Body: body}.Append(nil, wire.V311))
				}
				_ = back.(*net.TCPConn).CloseWrite()
				<-closed
			})
			o := Profile{Offered: map[string]bool{"v311": true}, Lacks: map[string]string{}, Features: map[string]probe.Support{}}

			_ = o.measure(ctx, probe.Target{URL: url, RunID: "probe", Timeout: 10 * time.Second}, experiments)

			if ctx.Err() == nil {
				t.Fatal("nothing was stored")
			}
			<-arrived
			brokertest.HoldsNothing(t, broker)
		})
	}
}

func TestTheProfileReportsWhatItCannotRemove(t *testing.T) {
	t.Parallel()
	inVirtualTime(t, func(t testing.TB) {
		broker := brokertest.Reference(t, reference.Options{})
		stored := map[string]bool{}
		url := brokertest.Screened(t, broker.URL(), func(client wire.Connect, _ wire.Version, _ wire.Packet) bool {
			stored[client.ClientID] = stored[client.ClientID] || !client.CleanStart
			return !(client.CleanStart && stored[client.ClientID]) // it ignores a client that would discard its Session
		})
		target := targetOf(t, broker)
		target.URL = url

		profile, err := Run(t.Context(), target, []string{"v311"})

		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second) // the broker also holds a Session for each connection whose end it has yet to see
		held := broker.Holding().Sessions
		if len(held) == 0 {
			t.Fatal("the broker has kept no Session")
		}
		for _, id := range held {
			if !slices.Contains(profile.Leftovers, record.Leftover{Kind: "session", Name: id}) {
				t.Errorf("the Session %s is not among the leftovers %v", id, profile.Leftovers)
			}
		}
	})
}
