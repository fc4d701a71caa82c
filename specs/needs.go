package specs

import (
	"strings"

	. "github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/internal/base/label"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// Disruptive labels a check that can stall, poison, fill or kill a broker. It runs last
// and alone, and a control round trip follows it.
var Disruptive = Label(label.Disruptive)

const needsLabel = "needs:"

// Needs declares the premises of a check, or of all checks of a container. Without one
// of them the check does not run: it is unsupported where the broker may lack the
// feature, and inconclusive where the feature is broken.
func Needs(features ...probe.Feature) Labels {
	labels := Labels{}
	for _, f := range features {
		labels = append(labels, needsLabel+string(f))
	}
	return labels
}

// NeedsOf returns the premises among the labels of a check.
func NeedsOf(labels []string) []probe.Feature {
	var features []probe.Feature
	for _, l := range labels {
		if name, ok := strings.CutPrefix(l, needsLabel); ok {
			features = append(features, probe.Feature(name))
		}
	}
	return features
}
