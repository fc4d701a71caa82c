package probe

import (
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"strings"
	"testing"

	"github.com/onsi/gomega"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestNoEntryShowsASecretOfTheTarget(t *testing.T) {
	target := Target{
		URL: "ws://127.0.0.1/mqtt?v=5&token=secret%2F1", Also: []string{"ws://127.0.0.1/?secret-2"}, Variants: map[string]string{"ws": "ws://127.0.0.1/?k=secret-3"},
		Username: "secret-4", Password: []byte("secret-5"),
		Users:       &Users{Username: "secret-6", Password: "secret-7", Other: &Login{Username: "secret-8", Password: "secret-9"}},
		AuthMethods: []AuthMethod{{Username: "secret-a", Password: "secret-b", Steps: [][]byte{nil, []byte("secret-c")}}},
	}
	trace := wire.NewPrivateTrace(target.withDefaults().Privacy())
	secrets := []string{"secret/1", "secret%2F1"}
	for _, c := range "23456789abc" {
		secrets = append(secrets, "secret-"+string(c))
	}
	entries := func(text string) (all string) {
		for _, entry := range []any{
			Outcome{Verdict: "fail", Statement: "v5/MQTT-3.1.4-1", Reason: text, Expected: text, Observed: text},
			Observation{Key: "v5/4.5-waiting", Value: text},
			Standing{Violations: []wire.Violation{{Text: text, Seq: 3}}},
		} {
			all += asJSON{redacted(trace, entry)}.String()
		}
		return all
	}
	want := entries("MQTT 5 says ***.")
	if strings.Count(want, "MQTT 5 says ***.") != 5 || !strings.Contains(want, `"seq":3`) {
		t.Fatalf("entries without secrets are changed: %s", want)
	}
	for _, secret := range secrets {
		for _, form := range []string{secret, hex.EncodeToString([]byte(secret)), base64.StdEncoding.EncodeToString([]byte(secret))} {
			if got := entries("MQTT 5 says " + form + "."); got != want {
				t.Errorf("%s as %s: %s", secret, form, got)
			}
		}
	}
}

func TestNoAssertionShowsAnotherClientsMessage(t *testing.T) {
	foreign := wire.Publish{Topic: "$plant/private/1", Payload: "{\n  \"private\": true\n}" + strings.Repeat(" ", 100), Retain: true,
		Properties: wire.Properties{{ID: wire.CorrelationData, Bin: []byte{0, 201, 202, 203}}, {ID: wire.ContentType, Str: "private/type"}}}
	b := begin(t, wire.V5, func(p wire.Packet) ([]wire.Packet, bool) {
		if s, ok := p.(wire.Subscribe); ok {
			return []wire.Packet{wire.Suback{ID: s.ID, Codes: []byte{0}}, foreign}, true
		}
		return healthy(p)
	})
	c := b.Connect("client").Subscribe("#", 0)
	a := c.Answer(wire.PUBLISH)
	if got := a.Publish(); got.Topic != foreign.Topic || got.Payload != foreign.Payload {
		t.Fatalf("the check gets %s", got)
	}
	for _, actual := range []any{a, a.Packet, c.History(), []string{foreign.Topic}, foreign.Topic, foreign.Payload, a.Publish().Properties, foreign.Properties[0]} {
		o := b.spec.explain(claim{gomega.BeEmpty(), true, "nothing on " + foreign.Topic, true}, actual)
		got := fmt.Sprint(asJSON{redacted(b.spec.trace, o)}, asJSON{redacted(b.spec.trace, b.spec.trace)})
		if strings.Contains(got, "private") || strings.Contains(got, hex.EncodeToString([]byte("private"))) || strings.Contains(got, "201, 202") ||
			!strings.Contains(got, "nothing on $plant/***") {
			t.Errorf("%T: %s", actual, got)
		}
	}
}
