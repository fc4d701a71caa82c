package probe

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/onsi/ginkgo/v2"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Observation is what a broker does where the specification leaves it a choice,
// as it travels in the report entry "observation".
type Observation struct {
	Key     string `json:"key"`
	Value   string `json:"value"` // a sentence
	Section string `json:"section"`
	Choice  string `json:"choice,omitempty"` // see ObserveChoice
}

// Observe is ObserveChoice without a choice.
func Observe(key, format string, args ...any) { ObserveChoice(key, "", format, args...) }

// ObserveChoice records implementation-defined behaviour of the broker, which
// never fails it. The key is that of a statement, or a name of ours in the same
// form.
//
// The sentence is for people and may be reworded. The choice is for programs: a
// kebab-case token such as round-robin or suback-0x87 that is the same in every
// run against the same broker, so it holds no measured count or time. Where one
// key is observed for several cases, the token begins with the case.
func ObserveChoice(key, choice, format string, args ...any) {
	value := fmt.Sprintf(format, args...)
	if slices.Contains(ginkgo.CurrentSpecReport().Labels(), "kind:observation") {
		addOutcome(Outcome{Verdict: "info", Reason: value})
	}
	attach("observation", Observation{Key: key, Value: value, Section: sectionOf(key), Choice: choice})
}

// sectionInKey finds the section in the name of an observation, such as
// "v5/4.8.2-dispatch".
var sectionInKey = regexp.MustCompile(`^v[0-9]+/(?:MQTT-)?([0-9]+(?:\.[0-9]+)*)-`)

func sectionOf(key string) string {
	if st, ok := normative.Lookup(key); ok {
		return st.Section
	}
	if m := sectionInKey.FindStringSubmatch(key); m != nil {
		return m[1]
	}
	return ""
}
