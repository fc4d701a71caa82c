package defects

import (
	"cmp"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
)

func TestListingNamesOnlyDefectsThatExist(t *testing.T) {
	for i, name := range strings.Fields(listing) {
		if all[i].Name != name {
			t.Fatalf("defect %d is %s, and listing.txt has %s", i+1, all[i].Name, name)
		}
	}
}

// A seam that no defect uses is dead weight in the server.
func TestEverySeamAndLayerHasADefect(t *testing.T) {
	var used []string
	for _, d := range all {
		used = append(used, d.Replaces()...)
	}
	layered := reflect.ValueOf(newFaults().compose())
	for _, field := range reflect.VisibleFields(reflect.TypeFor[faults]()) {
		seam := layered.FieldByName(field.Name)
		if field.Type.Kind() == reflect.Struct || seam.IsValid() && !seam.IsZero() {
			continue
		}
		if !slices.Contains(used, cmp.Or(decisionNames[field.Name], field.Name)) {
			t.Errorf("no defect sets %s", field.Name)
		}
	}
}

func TestDecisionNamesAreOfFieldsAndDistinct(t *testing.T) {
	fields := reflect.TypeFor[faults]()
	for field := range decisionNames {
		if _, ok := fields.FieldByName(field); !ok {
			t.Errorf("there is no field %s", field)
		}
	}
	taken := map[string]string{}
	for _, field := range reflect.VisibleFields(fields) {
		name := cmp.Or(decisionNames[field.Name], field.Name)
		if other, ok := taken[name]; ok {
			t.Errorf("%s and %s are both called %s", other, field.Name, name)
		}
		taken[name] = field.Name
	}
}

func TestAServerWithoutDefectsHasNoFaults(t *testing.T) {
	got, err := Compose(nil)
	if err != nil || !reflect.DeepEqual(got, server.Faults{}) {
		t.Errorf("Compose(nil) = %+v, %v", got, err)
	}
}
