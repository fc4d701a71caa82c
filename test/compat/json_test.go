package compat_test

import (
	"bytes"
	"maps"
	"path/filepath"
	"slices"
	"testing"

	"github.com/santhosh-tekuri/jsonschema/v6"
)

// keyed are the JSON objects whose keys are data, not field names.
var keyed = []string{"announced", "offered", "byLevel", "bySection", "sent", "answers", "seen"}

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

// validate holds a result against the released schema.
func validate(t *testing.T, result []byte) {
	t.Helper()
	path := filepath.Join("testdata", "surface", "result.schema.json")
	if *freeze {
		write(t, path, read(t, filepath.Join(*tree, "reports", "result.schema.json")))
	}
	schema, err := jsonschema.NewCompiler().Compile(path)
	if err != nil {
		t.Fatal(err)
	}
	document, err := jsonschema.UnmarshalJSON(bytes.NewReader(result))
	if err == nil {
		err = schema.Validate(document)
	}
	if err != nil {
		t.Errorf("the released schema rejects the result: %.4000v", err)
	}
}

func TestFuzzFieldsAreKept(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "fuzz.json")
	exits(t, 1, "fuzz", serve(t, "--defect", "pingresp-flags"), "--max-conversations", "20", "--shrink", "100ms", "--out", dir, "--json", path)
	data := read(t, path)
	if v := decode[struct{ SchemaVersion int }](t, data).SchemaVersion; v != 1 {
		t.Errorf("schemaVersion is %d", v)
	}
	keeps(t, "fields-fuzz.txt", fields(t, data))
}
