package family

import (
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// ScenarioIDs returns the scenarios of a depth on a broker with every feature, by the id of their family's spec.
func ScenarioIDs(depth probe.Depth) map[string][]string {
	ids := map[string][]string{}
	eachSpec(func(f *Family, v wire.Version) {
		spec := f.SpecID(v)
		for _, s := range f.scenarios(probe.Target{Depth: depth}, v) {
			ids[spec] = append(ids[spec], spec+"/"+f.levels(s))
		}
	})
	return ids
}
