package compat_test

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
)

// keyed are the JSON objects whose keys are data, not field names.
var keyed = []string{"announced", "offered", "byLevel", "bySection", "sent", "answers", "seen", "links"}

// fields returns the path and type of every field in JSON documents, such as
// ".run.seed number".
func fields(t *testing.T, documents ...[]byte) []string {
	found := map[string]bool{}
	var walk func(path, name string, v any)
	walk = func(path, name string, v any) {
		kind := "null"
		switch v := v.(type) {
		case map[string]any:
			kind = "object"
			for key, value := range v {
				if slices.Contains(keyed, name) {
					key = "*"
				}
				walk(path+"."+key, key, value)
			}
		case []any:
			kind = "array"
			for _, value := range v {
				walk(path+"[]", "", value)
			}
		case string:
			kind = "string"
		case float64:
			kind = "number"
		case bool:
			kind = "boolean"
		}
		if path != "" {
			found[path+" "+kind] = true
		}
	}
	for _, data := range documents {
		walk("", "", decode[any](t, data))
	}
	return slices.Collect(maps.Keys(found))
}

// validate holds results against the schema of each release.
func validate(t *testing.T, results ...[]byte) {
	t.Helper()
	if *freeze {
		write(t, toFreeze("result.schema.json"), read(t, filepath.Join(*tree, "reports", "result.schema.json")))
	}
	for _, path := range released(t, "surface/result.schema.json") {
		schema, err := jsonschema.NewCompiler().Compile(path)
		if err != nil {
			t.Fatal(err)
		}
		for _, result := range results {
			document, err := jsonschema.UnmarshalJSON(bytes.NewReader(result))
			if err == nil {
				err = schema.Validate(document)
			}
			if err != nil {
				t.Errorf("%s rejects the result: %.4000v", path, err)
			}
		}
	}
}

func TestFuzzFieldsAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	data := []byte(exits(t, 1, "fuzz", serve(t, "--defect", "pingresp-flags"),
		"--max-conversations", "20", "--out", t.TempDir(), "--json", "-").stdout)
	if v := decode[struct{ SchemaVersion int }](t, data).SchemaVersion; v != 1 {
		t.Errorf("schemaVersion is %d", v)
	}
	keeps(t, "fields-fuzz.txt", fields(t, data))
}

func TestSoakFieldsAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	data := []byte(exits(t, 0, "soak", "--clients", "6", "--messages", "100", "--faults", "none", "--json", "-").stdout)
	validate(t, data)
	keeps(t, "fields-soak.txt", fields(t, data))
}

func TestProbeFieldsAndFeatureNamesAreKept(t *testing.T) {
	t.Parallel()
	data := []byte(exits(t, 0, "probe", "--json", "-").stdout)
	var names []string
	for _, f := range decode[struct{ Features []reports.Feature }](t, data).Features {
		names = append(names, f.Version+" "+f.Name)
	}
	keeps(t, "features.txt", names)
	keeps(t, "fields-probe.txt", fields(t, data))
}

func TestClientFieldsAreKept_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	data := []byte(exits(t, 1, "client", "--defect", "qos2-delivered-twice", "v5/MQTT-4.3.3-10",
		"--timeout", "20s", "--json", "-").stdout)
	validate(t, data)
	keeps(t, "fields-client.txt", fields(t, data))
}

func TestReplayFieldsAreKept(t *testing.T) {
	t.Parallel()
	script := filepath.Join(t.TempDir(), "ping.mqr")
	write(t, script, []byte("mqttcheck-replay 3\nc > CONNECT\nc < CONNACK\nc > PINGREQ\nc must PINGRESP\n"))
	data := []byte(exits(t, 1, "replay", script, "--defect", "pingresp-flags", "--json", "-").stdout)
	validate(t, data)
	keeps(t, "fields-replay.txt", fields(t, data))
}
