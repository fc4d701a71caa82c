package core

import (
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// inForce returns the value of each policy in a new server, as on the command line.
func inForce(t *testing.T, p Policy) map[string]string {
	t.Helper()
	s, err := New(Config{Policy: p})
	if err != nil {
		t.Fatal(err)
	}
	reported, values := s.Policy(), map[string]string{}
	for _, b := range bindings {
		values[b.Name] = b.Format(b.typed(&s.state.Policy))
		if got := b.Format(b.public(&reported)); got != values[b.Name] {
			t.Errorf("%s is %s, and Policy reports %s", b.Name, values[b.Name], got)
		}
	}
	return values
}

// assign writes a value into a field as a user of the package would.
func assign(t *testing.T, field reflect.Value, value string) {
	t.Helper()
	switch field.Kind() {
	case reflect.Int:
		n, err := strconv.Atoi(value)
		if err != nil {
			t.Fatal(err)
		}
		field.SetInt(int64(n))
	case reflect.Bool:
		field.SetBool(value == "yes")
	default:
		field.SetString(value)
	}
}

func TestEveryFieldOfPolicyIsAPolicy(t *testing.T) {
	var fields, bound []string
	for _, f := range reflect.VisibleFields(reflect.TypeFor[Policy]()) {
		if f.IsExported() {
			fields = append(fields, f.Name)
		}
	}
	for _, b := range bindings {
		bound = append(bound, b.Field)
	}
	slices.Sort(fields)
	slices.Sort(bound)
	if !slices.Equal(fields, bound) {
		t.Errorf("the fields are\n%v\nand the policies have\n%v", fields, bound)
	}
}

// Each value of each policy, given in any way, changes that policy and no other.
func TestPolicyFieldsAreHonoured(t *testing.T) {
	for _, b := range bindings {
		for _, value := range b.Values {
			ways := map[string]Policy{}
			named, full, sparse := Policy{}, DefaultPolicy(), Policy{}
			if err := named.SetPolicy(b.Name, value); err != nil {
				t.Fatal(err)
			}
			assign(t, b.public(&full), value)
			assign(t, b.public(&sparse), value)
			ways["SetPolicy"], ways["a field of DefaultPolicy"] = named, full
			if !b.public(&sparse).IsZero() {
				ways["a field of the zero Policy"] = sparse
			}
			for way, p := range ways {
				got := inForce(t, p)
				for _, other := range bindings {
					want := other.Values[0]
					if other.Name == b.Name {
						want = value
					}
					if got[other.Name] != want {
						t.Errorf("%s=%s by %s: %s is %s, want %s", b.Name, value, way, other.Name, got[other.Name], want)
					}
				}
			}
		}
	}
}

func TestInvalidPolicyFieldsAreErrors(t *testing.T) {
	for _, b := range bindings {
		var p Policy
		invalid := []string{"no-such-value"}
		switch b.public(&p).Kind() {
		case reflect.Bool:
			continue
		case reflect.Int:
			invalid = []string{"-1", strconv.FormatInt(b.Most+1, 10)}
		}
		for _, value := range invalid {
			assign(t, b.public(&p), value)
			_, errNew := New(Config{Policy: p})
			_, errRestore := Restore(Config{Policy: p}, Saved{})
			for _, err := range []error{errNew, errRestore} {
				if err == nil || !strings.Contains(err.Error(), "policy "+b.Name+" ") {
					t.Errorf("%s = %s: the error is %v", b.Field, value, err)
				}
			}
		}
	}
}

func TestCopiesOfAPolicyAreIndependent(t *testing.T) {
	var original Policy
	if err := original.SetPolicy("overlap", "each"); err != nil {
		t.Fatal(err)
	}
	copied := original
	if err := copied.SetPolicy("retain", "no"); err != nil {
		t.Fatal(err)
	}
	if got := inForce(t, original); got["retain"] != "yes" || got["overlap"] != "each" {
		t.Errorf("the original has retain=%s and overlap=%s", got["retain"], got["overlap"])
	}
}
