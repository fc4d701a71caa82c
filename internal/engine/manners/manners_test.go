package manners

import (
	"context"
	"net"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/guard"
	"github.com/mqttcheck/mqttcheck/internal/permit"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// hosts is a Resolver that asks nobody.
type hosts map[string][]string

func (h hosts) LookupNetIP(_ context.Context, _, host string) (found []netip.Addr, _ error) {
	if h[host] == nil {
		return nil, &net.DNSError{IsNotFound: host == "unknown.test"}
	}
	for _, ip := range h[host] {
		found = append(found, netip.MustParseAddr(ip))
	}
	return found, nil
}

func TestNoticeIsForAddressesOtherThanLoopback(t *testing.T) {
	names := hosts{"here.test": {"127.0.1.1", "::1"}, "both.test": {"127.0.0.1", "192.0.2.1"}}
	for url, want := range map[string]bool{
		"mqtt://localhost": false, "mqtt://127.8.0.1": false, "ws://[::1]": false, "mqtt://here.test": false, "mqtt://unknown.test": false,
		"mqtt://192.0.2.1": true, "mqtts://[2001:db8::1]": true, "mqtt://both.test": true, "mqtt://unanswered.test": true,
	} {
		for _, target := range []probe.Target{{URL: url}, {URL: "mqtt://localhost", Also: []string{url, url}}} {
			if notice := Notice(t.Context(), names, target); want != (strings.Count(notice, "add --safe") == 1) {
				t.Errorf("%s: %q", url, notice)
			}
		}
	}
	safe := Notice(t.Context(), names, probe.Target{URL: "mqtt://192.0.2.1", TopicPrefix: "bench/", RunID: "r", Rules: guard.Rules{Safe: true}})
	if !strings.Contains(safe, "bench/r/") || strings.Contains(safe, "malformed") {
		t.Errorf("a safe run says %q", safe)
	}
}

func TestSettingsOverrideThePreset(t *testing.T) {
	got, err := Settings{Preset: "aws-iot-core", MaxConnections: 7, ConnectRate: 9}.Apply(probe.Target{Settle: time.Minute})
	if err != nil || got.Permits.Size() != (permit.Size{Connections: 7, Rate: 9}) || got.Settle != time.Minute || got.ReconnectGap != time.Second {
		t.Errorf("%+v, %v", got, err)
	}
}

func TestDivideLeavesNoPartWithoutALimit(t *testing.T) {
	for _, all := range []permit.Size{{Connections: least, Rate: least}, {Connections: 100}, {Rate: 500}, {}} {
		control, checks, err := Divide(t.Context(), permit.New(all))
		a, b := control.Size(), checks.Size()
		sum := permit.Size{Connections: a.Connections + b.Connections, Rate: a.Rate + b.Rate}
		if one := (permit.Size{Connections: 1, Rate: 1}); err != nil || sum != all || a.Within(one) != all.Within(one) || b.Within(one) != all.Within(one) {
			t.Errorf("%v is divided into %v and %v: %v", all, a, b, err)
		}
	}
}
