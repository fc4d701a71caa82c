package settings

import (
	"encoding/json"

	"github.com/mqttcheck/mqttcheck/internal/base/setup"
)

type object = map[string]any

// Schema returns the JSON Schema of a target file.
func (k Keys) Schema() []byte {
	top := properties(k.Of(k.first()))
	for _, command := range k.Commands {
		top[command] = mapping("flags of "+command+" alone; they override the top level", properties(k.Of(command)))
	}
	variants := object{}
	for _, v := range setup.Variants {
		long := "variant"
		if v.Name == setup.Users {
			long = "variant-with-login"
		}
		variants[v.Name] = object{"description": "a broker that " + v.Does, "anyOf": []any{object{"type": "string"}, ref(long)}}
	}
	top[variantsKey] = mapping("the same broker in other configurations, each by its URL or with its commands", variants)

	method := properties(methodKeys)
	for _, key := range methodKeys {
		if key.List {
			method[key.Name] = object{"description": key.Help, "type": []string{"array", "string", "null"}, "items": object{"type": []string{"string", "null"}}}
		}
	}
	methods := listOf(ref("method"))
	methods["description"] = "the Authentication Methods that the broker, or its variant auth, offers"
	top[authMethodsKey] = methods

	definitions := object{
		"reference": object{
			"description": "the value of an environment variable, or the content of a file",
			"type":        "object", "minProperties": 1, "maxProperties": 1, "additionalProperties": false,
			"properties": object{"env": object{"type": "string"}, "file": object{"type": "string"}},
		},
		"variant":            record(URL, properties(variantKeys)),
		"variant-with-login": record(URL, properties(keysOfVariant(setup.Users))),
		"method":             object{"anyOf": []any{object{"type": "string"}, record("name", method)}},
	}
	for kind, scalar := range scalars {
		definitions[string(kind)] = object{"anyOf": []any{scalar, ref("reference")}}
		definitions[string(kind)+"-list"] = listOf(ref(string(kind)))
	}
	data, _ := json.MarshalIndent(object{ // maps of strings and numbers
		"$schema": "https://json-schema.org/draft/2020-12/schema", "$id": "urn:mqttcheck:target-file:1", "title": "mqttcheck target file",
		"type": "object", "additionalProperties": false, "properties": top, "$defs": definitions,
	}, "", " ")
	return append(data, '\n')
}

// scalars are the schemas of the kinds. YAML takes 5 and 007 for numbers, and a text may be either.
var scalars = map[Kind]object{
	Text:     {"type": []string{"string", "number"}},
	Path:     {"type": "string"},
	Shell:    {"type": "string"},
	Bool:     {"type": "boolean"},
	Integer:  {"type": "integer"},
	Number:   {"type": "number"},
	Duration: {"anyOf": []any{object{"const": 0}, object{"type": "string", "pattern": `^[-+]?(0|([0-9]*\.?[0-9]+(ns|us|µs|ms|s|m|h))+)$`}}},
}

func ref(name string) object { return object{"$ref": "#/$defs/" + name} }

func properties(keys []Key) object {
	all := object{}
	for _, key := range keys {
		name := string(key.Kind)
		if key.List {
			name += "-list"
		}
		schema := ref(name)
		schema["description"] = key.Help
		all[key.Name] = schema
	}
	return all
}

func mapping(description string, properties object) object {
	return object{"description": description, "type": []string{"object", "null"}, "additionalProperties": false, "properties": properties}
}

func record(required string, properties object) object {
	return object{"type": "object", "required": []string{required}, "additionalProperties": false, "properties": properties}
}

// listOf allows a list, a single item, or nothing.
func listOf(item object) object {
	return object{"anyOf": []any{object{"type": []string{"array", "null"}, "items": item}, item}}
}
