package model

import (
	"cmp"
	"flag"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	cases     = flag.Uint64("cases", 0, "how many cases each soundness test and property tries (default 150 and 500)")
	seed      = flag.Uint64("seed", 11, "the seed of those cases")
	brokerURL = flag.String("url", "", "a broker for TestTheModelAccusesNobodyWrongly in place of the reference broker")
)

// This test holds the model against the healthy
// reference broker, and against it under policies: a finding is a fault of the
// model.
func TestTheModelAccusesNobodyWrongly_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	for name, policies := range map[string]map[string]string{
		"defaults":  nil,
		"websocket": nil,
		"each":      {"overlap": "each", "qos2-onward": "pubrel", "qos0-offline": "keep"},
		"limits":    {"maximum-qos": "1", "granted-qos-311": "1", "retain": "no", "receive-maximum": "10"},
		"window":    {"window": "1", "packet-ids": "lowest", "acknowledges": "first", "retained-delivery": "before-suback"},
	} {
		t.Run(name, func(t *testing.T) {
			if *brokerURL != "" {
				watch(t, func() wire.Address { return wire.Address{URL: *brokerURL} })
				return
			}
			t.Parallel()
			virtual.Test(t, func(t *testing.T, nw network.Network) {
				o := reference.Options{Policies: policies}
				if name == "websocket" {
					o.Listen = []string{"ws://127.0.0.1:0"}
				}
				watch(t, func() wire.Address {
					a := wire.Address{URL: brokertest.Reference(brokertest.On(t, nw), o).URL()}
					network.Set(&a, nw)
					return a
				})
			})
		})
	}
}

// unhurried returns a script with a pause after each step.
func unhurried(s script.Script) (slow script.Script) {
	for _, step := range s {
		slow = append(slow, step, script.Step{Op: script.Pause, Pause: 200 * time.Millisecond})
	}
	return slow
}

// watch plays conversations on a broker. A fence on one connection may overtake the close of
// another, so an absence counts, as in a campaign, only if it shows without hurry too.
func watch(t *testing.T, start func() wire.Address) {
	t.Helper()
	n, address := cmp.Or(*cases, 150), start()
	g := generate.New(generate.Options{Seed: *seed, WebSocket: strings.HasPrefix(address.URL, "ws")})
	var profile Profile
	var wg sync.WaitGroup
	for k := range uint64(4) {
		wg.Go(func() {
			for i := k; i < n && !t.Failed(); i += 4 {
				c := g.Case(i)
				log := play.Play(t.Context(), c.Script, play.Options{Address: address, Patience: 30 * time.Second})
				found := Judge(log, c.Prefix, &profile)
				if len(found) > 0 && !slices.ContainsFunc(found, func(f Finding) bool { return !f.Absence }) {
					log = play.Play(t.Context(), unhurried(c.Script), play.Options{Address: start(), Patience: 30 * time.Second})
					found = Judge(log, c.Prefix, nil)
				}
				for _, f := range found {
					t.Errorf("case %d, step %d: %s: %s\n%s\n%s", i, f.Step, f.Key, f.Text, c.Script, show(log))
				}
				for k, conn := range log.Conns {
					if len(conn.Violations) > 0 && BrokenConnect(log, k) {
						continue // its limits bind nobody
					}
					for _, v := range conn.Violations {
						t.Errorf("case %d: %s: %s\n%s", i, v.Key, v.Text, c.Script)
					}
				}
			}
		})
	}
	wg.Wait()
	t.Logf("%d test cases\n%v", n, profile.Lines())
}
