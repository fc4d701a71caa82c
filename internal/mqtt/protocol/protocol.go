// Package protocol names the versions of MQTT that mqttcheck knows.
package protocol

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// Version is one version of the specification by all the names it goes by.
type Version struct {
	Key    string // in statement keys and selectors
	Number string // on the command line and in texts
	Wire   wire.Version
}

// All are the versions, oldest first.
var All = []Version{
	{"v311", "3.1.1", wire.V311},
	{"v5", "5.0", wire.V5},
}

// Parse reads the values of -V: "3.1.1", "5", and the names that mosquitto_pub
// and the keys give them. It returns their keys, oldest first; no value stands
// for all.
func Parse(values []string) ([]string, error) {
	if len(values) == 0 {
		values = []string{"all"}
	}
	var keys []string
	for name := range strings.SplitSeq(strings.Join(values, ","), ",") {
		switch strings.ToLower(strings.TrimSpace(name)) {
		case "3.1.1", "311", "v311", "mqttv311", "4":
			keys = append(keys, "v311")
		case "5", "5.0", "v5", "mqttv5":
			keys = append(keys, "v5")
		case "all":
			return []string{"v311", "v5"}, nil
		default:
			return nil, fmt.Errorf("-V %q: the versions are 3.1.1 and 5", name)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys), nil
}

// Of returns the version with a key.
func Of(key string) Version {
	for _, v := range All {
		if v.Key == key {
			return v
		}
	}
	return Version{Key: key, Number: key}
}
