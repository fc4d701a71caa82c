package reports

import "github.com/mqttcheck/mqttcheck/specs/normative"

var specifications = map[string]string{
	normative.V311: "https://docs.oasis-open.org/mqtt/mqtt/v3.1.1/os/mqtt-v3.1.1-os.html",
	normative.V5:   "https://docs.oasis-open.org/mqtt/mqtt/v5.0/os/mqtt-v5.0-os.html",
}

// specLink returns the address of the section of a statement in the OASIS text, or ""
// for a key that is not in the catalogue.
func specLink(key string) string {
	s, _ := normative.Lookup(key)
	return specifications[s.Version]
}
