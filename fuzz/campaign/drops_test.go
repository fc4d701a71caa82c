package campaign

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// This test has brokers that acknowledge a message of MQTT
// 3.1.1 and drop it, for its size or for want of a permission.
func TestWhatABrokerDoesNotPassOnIsNotLost_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	proc.Need(t, "mosquitto")
	acl := filepath.Join(t.TempDir(), "acl")
	if err := os.WriteFile(acl, []byte("topic readwrite +\ntopic read #\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, publish := range map[string]string{
		"message_size_limit 200": `A > 32 b2 02 0002 "a/" 0002 61*300`,
		"acl_file " + acl:        `A > 32 07 0002 "a/" 0002 "m"`,
	} {
		p, url, err := proc.StartMosquitto(t.Context(), t.TempDir(), line)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = p.Stop() }()
		f, err := finding.Read(strings.NewReader("mqttcheck-replay 1\noracle: model\nkey: lost-message\nprefix: a\n-- script --\nA open 3.1.1\n" + connect311 + subscribe1 + publish + "\nA fence"))
		if err != nil {
			t.Fatal(err)
		}
		r, err := Replay(t.Context(), f, ReplayOptions{Address: wire.Address{URL: url}, Patience: generous, Times: 1, timing: quick()})
		if err != nil || r.Happened {
			t.Errorf("%s: %s, %v\n%s", line, r.About, err, r.Observed)
		}
	}
}

func TestAHealthyBrokerPassesEverythingOn(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		for _, policies := range []map[string]string{nil, {"reconnects": "once-a-second"}} {
			c, err := begin(t.Context(), Options{Address: start(t, nw, reference.Options{Policies: policies}), Patience: generous})
			if err != nil || strings.Contains(strings.Join(c.summary.Notes, "\n"), "arrive") {
				t.Errorf("%v: %v, %v", policies, c.summary.Notes, err)
			}
		}
	})
}
