package findings

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

func TestTheCatalogueOfCauses(t *testing.T) {
	categories := []Category{Loss, WrongDelivery, WrongResponse, MissingValidation}
	ids, all := map[string]bool{}, normative.All()
	for _, c := range causes() {
		if title := c.titleOf(nil); ids[c.id] || !slices.Contains(categories, c.category) || strings.ContainsAny(title, "{}") {
			t.Errorf("%s has an id twice, or the category %q, or the title %q", c.id, c.category, title)
		}
		ids[c.id] = true
		for _, name := range c.unless {
			if objections[name] == nil {
				t.Errorf("%s has the unknown objection %q", c.id, name)
			}
		}
		for _, name := range c.implies {
			if name != after && !slices.ContainsFunc(allConditions, func(c *condition) bool { return c.name == name }) {
				t.Errorf("%s implies the unknown condition %q", c.id, name)
			}
		}
		for _, a := range c.acts {
			if !slices.Contains(record.Acts, record.Act(a)) {
				t.Errorf("%s has the act %q", c.id, a)
			}
		}
		for _, p := range slices.Concat(c.statements, c.consequences) {
			if !slices.ContainsFunc(all, func(s normative.Statement) bool { return p.names(s.Key) }) {
				t.Errorf("%s names %s, which is no statement", c.id, p.key)
			}
		}
	}
}
