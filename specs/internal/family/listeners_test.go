package family

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestOnlyAListenerWithAnotherTransportGetsEachChoice(t *testing.T) {
	target := probe.Target{URL: "mqtt://a:1", Also: []string{"mqtt://a:2", "ws://a:3"}, Depth: probe.DepthDefault}
	f := journeys()[0]
	f.addListeners()
	list := f.scenarios(target, wire.V5)
	for levels, want := range map[string]bool{
		"also-1.all": true, "also-1.first": true, "also-2.to": true, "qos2/also-2.all": true,
		"qos2/also-1.all": false, "qos2/also-2.first": false, "also-3.all": false,
	} {
		s, ok := f.parse(wire.V5, "v5/journey/live/"+levels)
		if got := slices.ContainsFunc(list, func(other scenario) bool { return slices.Equal(other, s) }); !ok || got != want {
			t.Errorf("%s: valid %t, generated %t, want generated %t", levels, ok, got, want)
		}
	}
	for _, levels := range []string{"also-1.all/qos2", "also-1.all/also-2.all"} {
		if f.Has(wire.V5, "v5/journey/live/"+levels) {
			t.Errorf("%s names a scenario", levels)
		}
	}
}
