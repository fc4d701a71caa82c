package defects

import (
	"reflect"
	"strings"

	"github.com/mqttcheck/mqttcheck/reference/internal/server"
)

// Replaces names the decisions of the server that the defect takes in another way.
// Where a server is given two defects that replace the same one, the earlier may have no
// effect. Rules of format that are switched off add up, and are not named.
func (d Defect) Replaces() []string {
	changed := server.Standard()
	usual := changed
	d.apply(&changed)
	return differing("", reflect.ValueOf(usual), reflect.ValueOf(changed))
}

// differing returns the names of the fields in which two values of one type differ.
func differing(name string, a, b reflect.Value) []string {
	switch a.Kind() {
	case reflect.Struct:
		var names []string
		for i := range a.NumField() {
			names = append(names, differing(a.Type().Field(i).Name, a.Field(i), b.Field(i))...)
		}
		return names
	case reflect.Func, reflect.Map, reflect.Slice:
		if a.Pointer() == b.Pointer() {
			return nil
		}
	default:
		if a.Equal(b) {
			return nil
		}
	}
	return []string{strings.ToLower(name[:1]) + name[1:]}
}
