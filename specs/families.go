package specs

import (
	. "github.com/onsi/ginkgo/v2"
)

// Family labels a spec that plays generated scenarios.
var Family = Label("family")

// Deep labels a spec that runs only at the depth probe.DepthDeep.
var Deep = Label("deep")

// Scenario tells whether an id names a generated scenario, and returns the id of its spec.
func Scenario(id string) (spec string, ok bool) { return "", false }
