package guarantee

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func TestEachSectionAndKeyNamesAStatement(t *testing.T) {
	for _, g := range All {
		var parts []Guarantee
		for section := range strings.FieldsSeq(g.sections) {
			parts = append(parts, Guarantee{sections: section})
		}
		for key := range strings.FieldsSeq(g.keys) {
			parts = append(parts, Guarantee{keys: key})
		}
		for _, part := range parts {
			if !slices.ContainsFunc(normative.All(), part.covers) {
				t.Errorf("%s: %s%s names no statement", g.ID, part.sections, part.keys)
			}
		}
	}
}

func TestASectionBelongsToItsVersion(t *testing.T) {
	for key, want := range map[string][]ID{
		"v5/MQTT-4.8.2-3":   {Shared},
		"v311/MQTT-4.8.0-1": nil,
		"v311/MQTT-3.2.2-2": {Sessions},
		"v5/MQTT-3.2.2-7":   nil, // section 3.2.2.2 is about Session Present only in MQTT 3.1.1
		"v5/MQTT-3.3.1-11":  {Retained, Subscriptions},
		"v5/MQTT-4.12.0-1":  nil, // 4.12 is no subsection of 4.1
	} {
		if got := Of(key); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", key, got, want)
		}
	}
}
