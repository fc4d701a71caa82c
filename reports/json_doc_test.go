package reports

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/invopop/jsonschema"
)

const jsonIntroduction = `# result.json

<!-- make docs writes this page from the comments on reports.Result. -->

What ` + "`mqttcheck run --json FILE`" + ` writes. Every other [format](reports.md) is made from it.
[result.schema.json](../reports/result.schema.json) is its JSON Schema.

Within version 1.x fields are only added, so ignore those that you do not know. A field marked
*optional* is left out when it is empty, and may be missing in the result of an earlier release.
In Go, ` + "`reports.Read`" + ` reads it, and adds check ids and findings to a file that has none.
[Grading](grading.md) explains verdicts, levels and confirmation.
`

func TestJSONReferenceIsCurrent(t *testing.T) {
	schema := reflectSchema(t)
	var page strings.Builder
	page.WriteString(jsonIntroduction)
	objects := []string{"Result"} // in the order in which they are mentioned
	var typeOf func(*jsonschema.Schema) string
	typeOf = func(s *jsonschema.Schema) string {
		switch name := strings.TrimPrefix(s.Ref, "#/$defs/"); {
		case name != "":
			if !slices.Contains(objects, name) {
				objects = append(objects, name)
			}
			return fmt.Sprintf("[%s](#%s)", name, strings.ToLower(name))
		case s.Items != nil:
			return "list of " + typeOf(s.Items)
		case s.AdditionalProperties != nil:
			return "map to " + typeOf(s.AdditionalProperties)
		case s.Enum != nil:
			return "[verdict](grading.md#verdicts)"
		}
		return s.Type
	}
	for i := 0; i < len(objects); i++ {
		object := schema.Definitions[objects[i]]
		fmt.Fprintf(&page, "\n## %s\n\n%s%s.\n\n", objects[i], strings.ToUpper(object.Description[:1]), object.Description[1:])
		if objects[i] == "Counts" {
			page.WriteString("It has an integer under the name of each [verdict](grading.md#verdicts).\n")
			continue
		}
		page.WriteString("| field | type | content |\n|---|---|---|\n")
		for name, field := range object.Properties.FromOldest() {
			if field.Description == "" {
				t.Errorf("the field %s of %s has no comment", name, objects[i])
			}
			kind := typeOf(field)
			if !slices.Contains(object.Required, name) {
				kind += ", optional"
			}
			fmt.Fprintf(&page, "| `%s` | %s | %s |\n", name, kind, strings.ReplaceAll(field.Description, `"`, "`"))
		}
	}
	golden(t, "../../docs/json.md", []byte(page.String()))
}
