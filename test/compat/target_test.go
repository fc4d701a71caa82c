package compat_test

import (
	"path/filepath"
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/tier"
	"github.com/mqttcheck/mqttcheck/reports"
)

// schemaKeys returns the paths of the keys that a JSON Schema allows, such as "fuzz.duration".
func schemaKeys(root, schema map[string]any, path string) []string {
	var keys []string
	properties, _ := schema["properties"].(map[string]any)
	for name, property := range properties {
		keys = append(keys, path+name)
		keys = append(keys, schemaKeys(root, property.(map[string]any), path+name+".")...)
	}
	parts, _ := schema["anyOf"].([]any)
	parts = append(slices.Clip(parts), schema["items"])
	// Any value may be a reference to a variable or a file. The stored target files cover both.
	if ref, ok := schema["$ref"].(string); ok && ref != "#/$defs/reference" {
		parts = append(parts, root["$defs"].(map[string]any)[filepath.Base(ref)])
	}
	for _, part := range parts {
		if part, ok := part.(map[string]any); ok {
			keys = append(keys, schemaKeys(root, part, path)...)
		}
	}
	return keys
}

func TestKeysOfTargetFilesAreKept(t *testing.T) {
	t.Parallel()
	schema := decode[map[string]any](t, []byte(exits(t, 0, "init", "--schema").stdout))
	keeps(t, "target-keys.txt", schemaKeys(schema, schema, ""))
}

func TestATargetFileOfInitIsRead(t *testing.T) {
	t.Parallel()
	forEach(t, "stored/init.yaml", func(t *testing.T, path string) {
		// The address replaces that of the file, whose broker is gone.
		r := decode[reports.Result](t, []byte(exits(t, 0, "run", serve(t), "v5/3.12.4/pingresp", "--config", path, "--json", "-").stdout))
		if r.Target.TopicPrefix != "acme/" || r.Target.TimeoutMs != 20_000 {
			t.Errorf("the target is %+v", r.Target)
		}
	})
}

// This test gives one file to each command. Its broker demands the login in the file.
func TestAHandWrittenTargetFileIsRead_Integration(t *testing.T) {
	tier.Integration(t)
	t.Parallel()
	forEach(t, "user-files/target.yaml", func(t *testing.T, path string) {
		variables := []string{
			"MQTTCHECK_CONFIG=" + path,
			"MQTTCHECK_COMPAT_BROKER=" + serve(t, "-u", "tester", "-P", "not-secret"),
			"MQTTCHECK_COMPAT_VARIANT=" + serve(t, "-u", "tester", "-P", "not-secret", "--policy", "retain=no"),
		}
		output := func(args ...string) []byte {
			t.Helper()
			return []byte(exits(t, 0, slices.Concat(variables, args, []string{"--json", "-"})...).stdout)
		}

		run := decode[reports.Result](t, output("MQTTCHECK_NAME=variable", "MQTTCHECK_SEED=4", "run", "--seed", "5"))
		if run.Run.Seed != 5 || run.Broker.Name != "variable" {
			t.Errorf("seed %d, name %q: a flag overrides a variable, which overrides the file", run.Run.Seed, run.Broker.Name)
		}
		if run.Target.TopicPrefix != "acme/" || run.Target.TimeoutMs != 30_000 || run.Baseline == nil || !run.Run.Strict {
			t.Errorf("run has the target %+v, the baseline %v and the settings %+v", run.Target, run.Baseline, run.Run)
		}
		passedOnVariant := func(s reports.Statement) bool { return s.ID == "v5/MQTT-3.2.2-13" && s.Verdict == reports.Pass }
		if !slices.ContainsFunc(run.Statements, passedOnVariant) {
			t.Error("the statement that needs the variant no-retain does not pass")
		}

		soak := decode[reports.Result](t, output("soak"))
		if soak.Run.Seed != 9 || soak.Broker.Name != "Acme" || soak.Target.TimeoutMs != 20_000 {
			t.Errorf("soak has the seed %d, the name %q and the target %+v", soak.Run.Seed, soak.Broker.Name, soak.Target)
		}

		type summary struct {
			Seed    int
			Summary struct{ Conversations int }
		}
		if fuzz := decode[summary](t, output("MQTTCHECK_FUZZ_SEED=8", "fuzz")); fuzz.Seed != 8 || fuzz.Summary.Conversations != 3 {
			t.Errorf("fuzz reports %+v", fuzz)
		}

		output("probe")
	})
}
