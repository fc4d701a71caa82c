package campaign

import (
	"encoding/json"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestLeftoversAreReportedUntilTheyAreRemoved(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		b := brokertest.Reference(brokertest.On(t, nw), reference.Options{})
		var deaf atomic.Bool
		url := brokertest.Screened(brokertest.On(t, nw), b.URL(), func(wire.Connect, wire.Version, wire.Packet) bool {
			return !deaf.Load()
		})
		c, err := begin(t.Context(), Options{Address: at(nw, url)})
		if err != nil {
			t.Fatal(err)
		}
		o := c.looking(c.o.Patience, "")
		retain := `A > 31 06 0003 "a/b" "x"` + "\n"
		log := play.Play(t.Context(), parsed(t, "A open 3.1.1\n"+resume311+retain+"A fence\n"), playing(o))

		deaf.Store(true)
		oracle.Tidy(t.Context(), log, "a", o)
		want := []reports.Leftover{{Kind: "retained", Name: "a/b"}, {Kind: "session", Name: "a"}}
		if got := reportedLeftovers(t, c); !slices.Equal(got, want) {
			t.Errorf("after an unanswered clean-up: got %v, want %v", got, want)
		}

		deaf.Store(false)
		oracle.Tidy(t.Context(), log, "a", o)
		if got := reportedLeftovers(t, c); len(got) > 0 {
			t.Errorf("after a confirmed clean-up: got %v", got)
		}
		brokertest.HoldsNothing(t, b)
	})
}

func reportedLeftovers(t *testing.T, c *campaign) []reports.Leftover {
	t.Helper()
	summary, err := json.Marshal(map[string]Summary{"summary": c.snapshot()})
	if err != nil {
		t.Fatal(err)
	}
	result, err := reports.FuzzResult(reports.RunInfo{}, summary)
	if err != nil {
		t.Fatal(err)
	}
	var page strings.Builder
	if err := reports.HTML(&page, result); err != nil {
		t.Fatal(err)
	}
	if shown := strings.Contains(page.String(), "could not remove"); shown != (len(result.Leftovers) > 0) {
		t.Errorf("the page shows leftovers: %v; the result has %v", shown, result.Leftovers)
	}
	return result.Leftovers
}
