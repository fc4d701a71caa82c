package specs

import (
	"cmp"
	"slices"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/internal/family"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Family labels a spec that plays generated scenarios.
var Family = Label("family")

// Deep labels a spec that runs only at the depth probe.DepthDeep.
var Deep = Label("deep")

// Scenario tells whether an id names a generated scenario, and returns the id of its spec.
func Scenario(id string) (spec string, ok bool) {
	for _, f := range family.All() {
		for _, v := range []version{v311, v5} {
			if f.Has(v.Version, id) {
				return f.SpecID(v.Version), true
			}
		}
	}
	return "", false
}

// families registers a spec for each family. It passes if some scenario does: one that fails
// is reported as a check of its own, under the statement that it violates.
func families(b *probe.Broker, v version) {
	for _, f := range family.All() {
		if !f.In(v.Version) {
			continue
		}
		labels := slices.Concat(Family, Labels{checkid.Label(f.SpecID(v.Version))}, v.Statement(f.Statements...), Needs(f.Needs...),
			labelIf(f.Timed, Timing), labelIf(f.Deep, Deep), labelIf(f.Disruptive, Disruptive))

		It(f.Name+", in generated scenarios", labels, func(ctx SpecContext) {
			b := b
			if f.WebSocket {
				b = b.OverWebSocket()
			}
			result := f.Play(ctx, b)

			probe.ReportScenarios(result.Played, result.Reports)
			switch {
			case result.Completed > 0:
			case result.Played == probe.Played{Unsupported: result.Played.Unsupported}:
				probe.Unsupported("%s", cmp.Or(result.Reason, "each scenario needs what the broker does not offer"))
			case result.Played.Skipped > 0 && result.Played.Played+result.Played.Blocked == 0:
				probe.SkipFor("%s", result.Reason)
			case result.Played == probe.Played{Unplayed: result.Played.Unplayed}:
				probe.Inconclusive("no scenario was played: %s", cmp.Or(result.Reason, "the time for the scenarios was over"))
			default:
				probe.Inconclusive("no scenario passed: %s", cmp.Or(result.Reason, "the simplest one shows a violation"))
			}
		})
	}
}
