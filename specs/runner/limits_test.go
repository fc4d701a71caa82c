package runner_test

import (
	"errors"
	"flag"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var wholeAt = flag.String("depth", "", "run the whole suite at this depth in the tests of limits")

// limited runs some checks, or with -depth the whole suite, through a meter on
// the reference broker. Nothing may fail, stay undecided or be left on the broker.
func limited(t *testing.T, c runner.Config, policies map[string]string) (reports.Result, *brokertest.Meter) {
	t.Helper()
	broker := brokertest.Reference(t, reference.Options{Policies: policies})
	meter := brokertest.Metered(t, broker.URL())
	c.URL, c.Timeout = meter.URL, 10*time.Second
	if *wholeAt != "" {
		c.Select, c.Depth, c.Timeout = nil, probe.Depth(*wholeAt), probe.DefaultTimeout
	}
	r, talk := judge(t, c)
	for _, s := range r.Statements {
		for _, check := range s.Checks {
			if slices.Contains([]reports.Verdict{reports.Fail, reports.Inconclusive, reports.Error}, check.Verdict) {
				t.Errorf("%s is %s: %s %s", check.ID, check.Verdict, check.Reason, check.Observed)
			}
		}
	}
	if r.ExitCode() != 0 || r.Summary.ByVerdict.Pass == 0 {
		t.Errorf("exit code %d with %+v\n%s", r.ExitCode(), r.Summary.ByVerdict, talk)
	}
	brokertest.HoldsNothing(t, broker)
	t.Logf("%d connections, %d at a time, %d a second; %+v; %+v", len(meter.Visits()), meter.Peak(), meter.Rate(), r.Summary.ByVerdict, r.Run.Scenarios)
	return r, meter
}

func wantCheck(t *testing.T, r reports.Result, id string, verdict reports.Verdict, reason string) {
	t.Helper()
	for _, s := range r.Statements {
		for _, c := range s.Checks {
			if c.ID == id {
				if c.Verdict != verdict || !strings.Contains(c.Reason, reason) {
					t.Errorf("%s is %s (%s), want %s (%s)", id, c.Verdict, c.Reason, verdict, reason)
				}
				return
			}
		}
	}
	t.Errorf("the result has no check %s", id)
}

// fiveClients is a check that has five connections at a time.
const fiveClients = "v311/3.3.1/retained-for-every-connection"

func TestACheckGetsTheConnectionsThatItNeedsWithinTheLimits_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	const connections, rate, gap = 12, 100, 300 * time.Millisecond
	r, meter := limited(t, runner.Config{
		MaxConnections: connections, ConnectRate: rate, ReconnectGap: gap,
		Select: []string{fiveClients, "v311/MQTT-3.1.2-6", "v5/3.12", "v5/journey/queued/plain"},
	}, nil)
	wantCheck(t, r, fiveClients, reports.Pass, "")
	if shortest, reused := meter.Gap(); meter.Peak() > connections || meter.Rate() > rate || !reused || shortest < gap {
		t.Errorf("%d connections at a time, %d a second, a Client Identifier again after %s", meter.Peak(), meter.Rate(), shortest)
	}
	if want := (reports.Limits{MaxConnections: connections, ConnectRate: rate, ReconnectGapMs: 300}); r.Run.Limits != want {
		t.Errorf("the result says %+v", r.Run.Limits)
	}
}

func TestACheckThatNeedsMoreConnectionsIsSkipped_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	r, meter := limited(t, runner.Config{MaxConnections: 4, Select: []string{fiveClients, ping}}, nil)
	wantCheck(t, r, fiveClients, reports.Skip, "--max-connections")
	if meter.Peak() > 4 {
		t.Errorf("%d connections at a time", meter.Peak())
	}
}

func TestASafeRunSendsOnlyValidPacketsBelowItsPrefixes_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	r, meter := limited(t, runner.Config{
		Safe: true, TopicPrefix: "bench/", IDPrefix: "b",
		Select: []string{ping, "v5/MQTT-3.1.0-2", "v5/MQTT-3.1.2-2", "v5/MQTT-4.7.2-1", "v5/MQTT-3.3.2-2"},
	}, nil)
	if s := statement(t, r, "v5/MQTT-3.1.0-2"); !r.Run.Safe || s.Verdict != reports.Skip || !strings.Contains(s.Checks[0].Reason, "--safe") {
		t.Errorf("safe: %v; the second CONNECT is %s: %s", r.Run.Safe, s.Verdict, s.Checks[0].Reason)
	}
	for _, v := range meter.Visits() {
		sent, whole := v.Packets(v.Sent)
		if !whole {
			t.Errorf("a client sent % x", v.Sent)
		}
		for i, p := range sent {
			connect, is := p.(wire.Connect)
			outside := slices.ContainsFunc(brokertest.Topics(p), func(topic string) bool { return !strings.HasPrefix(topic, "bench/") })
			if outside || is != (i == 0) || is && !strings.HasPrefix(connect.ClientID, "b") {
				t.Errorf("packet %d of a client is %v", i+1, p)
			}
		}
		got, _ := v.Packets(v.Got)
		for _, p := range got {
			const keepAliveTimeout, takenOver = 0x8d, 0x8e
			switch p.(type) {
			case wire.Connack, wire.Disconnect:
				if code := wire.Codes(p)[0]; code != 0 && code != keepAliveTimeout && code != takenOver {
					t.Errorf("the broker answered %v to %v", p, sent)
				}
			}
		}
	}
}

// A service is a hosted broker as its documentation has it, written down apart from its preset:
// the policies of the reference broker, and the limits for which that has none.
type service struct {
	policies                                            map[string]string
	connections, rate                                   int
	gap                                                 time.Duration
	levels, topicBytes, idBytes, filters, subscriptions int
	subscribes, messages                                int // on a connection in a second
	noQoS2, noDollar                                    bool
}

var services = map[string]service{
	"aws-iot-core": {
		policies: map[string]string{
			"maximum-qos": "1", "granted-qos-311": "1", "reconnects": "once-a-second", "maximum-packet-size": "131072", "receive-maximum": "100",
			"topic-alias-maximum": "8", "subscription-identifiers": "no", "dollar-topics": "refused", "sys": "none", "maximum-session-expiry": "3600",
		},
		rate: 500, gap: time.Second, levels: 8, topicBytes: 256, idBytes: 128, filters: 8, subscriptions: 50, messages: 100, noQoS2: true, noDollar: true,
	},
	"azure-event-grid": {
		policies: map[string]string{
			"maximum-qos": "1", "granted-qos-311": "1", "connections": "100", "maximum-packet-size": "524288", "receive-maximum": "100", "shared": "no",
			"subscription-identifiers": "no", "outgoing-aliases": "never", "sys": "none", "maximum-session-expiry": "3600",
		},
		connections: 100, rate: 200, gap: time.Second, levels: 15, topicBytes: 256, filters: 10, subscriptions: 50, subscribes: 5, messages: 100, noQoS2: true,
	},
	"hivemq-cloud": {policies: map[string]string{"connections": "100", "full-code": "5", "sys": "none"}, connections: 100},
}

func exceeds(n, limit int) bool { return limit > 0 && n > limit }

// tripped returns the first packet of a connection that exceeds a limit of the service.
func (s service) tripped(sent []wire.Packet) wire.Packet {
	var subscribes, messages int
	filters := map[string]bool{}
	for _, packet := range sent {
		bad := slices.ContainsFunc(brokertest.Topics(packet), func(topic string) bool {
			return exceeds(strings.Count(topic, "/")+1, s.levels) || exceeds(len(topic), s.topicBytes) || s.noDollar && strings.HasPrefix(topic, "$")
		})
		switch p := packet.(type) {
		case wire.Connect:
			bad = bad || exceeds(len(p.ClientID), s.idBytes) || s.noQoS2 && p.Will != nil && p.Will.QoS == 2
		case wire.Publish:
			messages++
			bad = bad || s.noQoS2 && p.QoS == 2
		case wire.Unsubscribe:
			subscribes++
			for _, filter := range p.Filters {
				delete(filters, filter)
			}
		case wire.Subscribe:
			subscribes++
			for _, sub := range p.Subscriptions {
				filters[sub.Filter] = true
				bad = bad || s.noQoS2 && sub.QoS == 2 || exceeds(len(p.Subscriptions), s.filters)
			}
		}
		if bad || exceeds(subscribes, s.subscribes) || exceeds(messages, s.messages) || exceeds(len(filters), s.subscriptions) {
			return packet
		}
	}
	return nil
}

func TestAPresetKeepsToTheLimitsOfItsService_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for name, s := range services {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, meter := limited(t, runner.Config{Preset: name, Select: []string{"v311/MQTT-3.8.4-1", "v311/MQTT-3.8.4-4", "v311/MQTT-3.1.2-6"}}, s.policies)
			if shortest, _ := meter.Gap(); exceeds(meter.Peak(), s.connections) || exceeds(meter.Rate(), s.rate) || shortest < s.gap {
				t.Errorf("%d connections at a time, %d a second, a Client Identifier again after %s", meter.Peak(), meter.Rate(), shortest)
			}
			for _, v := range meter.Visits() {
				sent, _ := v.Packets(v.Sent)
				if p := s.tripped(sent); p != nil {
					t.Errorf("a client sent %.200v", p)
				}
			}
		})
	}
}

func TestWrongLimitsAreNamed(t *testing.T) {
	t.Parallel()
	for says, c := range map[string]runner.Config{
		"--max-connections 1":  {MaxConnections: 1},
		"--connect-rate -5":    {ConnectRate: -5},
		"--reconnect-gap 1m0s": {ReconnectGap: time.Minute},
		"one of aws-iot-core":  {Preset: "aws"},
	} {
		c.URL = brokertest.Nobody(t)
		if _, err := runner.Run(t.Context(), c); !errors.Is(err, runner.ErrConfig) || !strings.Contains(err.Error(), says) {
			t.Errorf("%v, want an error with %q", err, says)
		}
	}
}
