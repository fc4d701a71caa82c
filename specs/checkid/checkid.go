// Package checkid holds the stable ids of checks, such as
// v5/3.3.1/dup-first-delivery: a version, a section and a short name. A check
// that is generated from a table has further levels, one for each parameter.
//
// An id never changes, so the name of a check can be reworded freely.
package checkid

import "strings"

// labelPrefix begins the Ginkgo label that carries an id.
const labelPrefix = "id:"

// Label returns the form of an id that may stand in a Ginkgo label, where a
// slash may not.
func Label(id string) string { return labelPrefix + strings.ReplaceAll(id, "/", ":") }

// FromLabels returns the id among the labels of a check.
func FromLabels(labels []string) (string, bool) {
	for _, label := range labels {
		if id, ok := strings.CutPrefix(label, labelPrefix); ok {
			return strings.ReplaceAll(id, ":", "/"), true
		}
	}
	return "", false
}

// Format returns the id under which the format of every packet from the broker
// is judged for a statement of the version, "v311" or "v5".
func Format(version string) string { return version + "/all/packet-format" }

// ReasonCodes returns the id under which the Reason Codes that the broker sent
// are recorded.
func ReasonCodes(version string) string { return version + "/all/reason-codes" }

// History returns the id under which the history of every check is judged for a
// statement of the version.
func History(version string) string { return version + "/all/history" }

// Profile returns the id under which a feature fails that the broker's profile has found broken.
func Profile(version, feature string) string { return version + "/profile/" + feature }

// SumsUp tells whether id is [Format], [History] or [ReasonCodes] of a version: no
// spec, but a sum over all the checks that ran.
func SumsUp(id string) bool {
	version, _, _ := strings.Cut(id, "/")
	return id == Format(version) || id == History(version) || id == ReasonCodes(version)
}

// FamilySpec returns the id of the family spec that the id of a generated scenario begins
// with: v5/journey/queued for v5/journey/queued/qos2. It goes by the form of the id alone.
func FamilySpec(id string) (string, bool) {
	levels := strings.SplitN(id, "/", 4)
	if len(levels) < 4 || levels[1] == "" || strings.ContainsAny(levels[1], "0123456789 ") {
		return "", false
	}
	return strings.Join(levels[:3], "/"), true
}
