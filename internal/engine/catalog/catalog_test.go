package catalog

import (
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func TestSelectors(t *testing.T) {
	for _, tc := range []struct {
		text, key string
		want      bool
	}{
		{"v5", "v5/MQTT-3.3.1-4", true},
		{"v5", "v311/MQTT-3.3.1-4", false},
		{"v5/3.3", "v5/MQTT-3.3.1-4", true},
		{"v5/3.1", "v5/MQTT-3.12.4-1", false},
		{"v5/MQTT-3.3.1-1", "v5/MQTT-3.3.1-1", true},
		{"v5/MQTT-3.3.1-1", "v5/MQTT-3.3.1-10", false},
		{"v5/3.4.2.1", "v5/3.4.2.1-puback-pubrec-code-91", true},
		{"v5/3.5", "v5/3.4.2.1-puback-pubrec-code-91", true},
		{"v5/3.6", "v5/3.4.2.1-puback-pubrec-code-91", false},
	} {
		s, err := target.ParseSelector(tc.text)
		if err != nil {
			t.Fatal(err)
		}
		st, ok := normative.Lookup(tc.key)
		if !ok {
			t.Fatalf("no statement %s", tc.key)
		}
		if got := matches(s, st); got != tc.want {
			t.Errorf("%s matches %s: %v, want %v", tc.text, tc.key, got, tc.want)
		}
	}
}

func TestASelectorThatNamesNothingShowsTheNearest(t *testing.T) {
	s, err := target.ParseSelector("v5/MQTT-3.3.1-44")
	if err != nil {
		t.Fatal(err)
	}
	_, err = Resolve([]target.Selector{s}, nil)
	if err == nil || !strings.Contains(err.Error(), "the nearest are v5/MQTT-3.3.1-4") {
		t.Errorf("got %v", err)
	}
}

func TestChecksAreSelectedByID(t *testing.T) {
	var all []scheduler.Check
	for _, id := range []string{"v5/3.3.1/dup/qos1", "v5/3.3.1/dup/qos2", "v5/3.3.1/dup-forwarded"} {
		all = append(all, scheduler.Check{ID: id, Version: "v5", Keys: []string{"v5/MQTT-3.3.1-1"}})
	}
	for _, tc := range []struct{ pick, skip, want string }{
		{"v5/3.3.1/dup/qos2", "", "v5/3.3.1/dup/qos2"},
		{"v5/3.3.1/dup", "", "v5/3.3.1/dup/qos1 v5/3.3.1/dup/qos2"},
		{"v5/MQTT-3.3.1-1", "v5/3.3.1/dup", "v5/3.3.1/dup-forwarded"},
		{"v5/3.3.1/dup", "v5/MQTT-3.3.1-1", "no check matches: --skip leaves none"},
		{"v5/3.3.1/dup-forward", "", `no check is called "v5/3.3.1/dup-forward"; the nearest are v5/3.3.1/dup-forwarded, v5/3.3.1/dup/qos1, v5/3.3.1/dup/qos2`},
		{"v5/all/packet-format", "", "v5/all/packet-format looks at the packets of the other checks and cannot be selected: name a section or a statement"},
	} {
		pick, err := target.ParseSelectors(strings.Fields(tc.pick))
		skip, err2 := target.ParseSelectors(strings.Fields(tc.skip))
		if err != nil || err2 != nil {
			t.Fatal(err, err2)
		}
		checks, err := Selection{Versions: []string{"v5"}, Select: pick, Skip: skip}.Checks(all)
		var got []string
		for _, c := range checks {
			got = append(got, c.ID)
		}
		if err != nil {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s --skip %s: got %q, want %q", tc.pick, tc.skip, got, tc.want)
		}
	}
}
