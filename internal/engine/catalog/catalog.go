// Package catalog resolves selectors to the statements and checks that they name.
package catalog

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/base/nearest"
	"github.com/mqttcheck/mqttcheck/internal/base/target"
	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/mqtt/protocol"
	"github.com/mqttcheck/mqttcheck/specs"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
	"github.com/mqttcheck/mqttcheck/specs/normative"
)

// Set is what some selectors name.
type Set struct {
	Statements map[string]bool   // by key
	Checks     map[string]bool   // by id
	Scenarios  map[string]string // id → the id of the family spec that plays it
}

// Resolve returns what the selectors name. One that names nothing is an error
// that offers the nearest names.
func Resolve(selectors []target.Selector, all []scheduler.Check) (Set, error) {
	set := Set{map[string]bool{}, map[string]bool{}, map[string]string{}}
	for _, s := range selectors {
		found := false
		if spec, ok := scenarioOf(s.Text); ok {
			set.Scenarios[s.Text], found = spec, true
		} else if s.NamesChecks() {
			for _, c := range all {
				if rest, ok := strings.CutPrefix(c.ID, s.Text); ok && (rest == "" || rest[0] == '/') {
					set.Checks[c.ID], found = true, true
				}
			}
		} else {
			for _, st := range normative.All() {
				if matches(s, st) {
					set.Statements[st.Key], found = true, true
				}
			}
		}
		if !found {
			return Set{}, unknown(s, all)
		}
	}
	return set, nil
}

// scenarioOf is a variable so that a test can do without the families.
var scenarioOf = specs.Scenario

// matches tells whether the selector names a statement.
func matches(s target.Selector, st normative.Statement) bool {
	switch {
	case st.Version != s.Version:
		return false
	case s.Rest == "" || st.ID == s.Rest:
		return true
	default: // some stand in several sections
		return slices.ContainsFunc(strings.Split(st.Section, ","), func(section string) bool {
			return section == s.Rest || strings.HasPrefix(section, s.Rest+".")
		})
	}
}

// unknown is the error for a selector that names nothing.
func unknown(s target.Selector, all []scheduler.Check) error {
	family := slices.IndexFunc(all, func(c scheduler.Check) bool { return c.Family && strings.HasPrefix(s.Text, c.ID+"/") })
	switch {
	case family >= 0:
		return fmt.Errorf("no scenario is called %q: copy the whole id from a report, or write %s for all of its kind", s.Text, all[family].ID)
	case checkid.SumsUp(s.Text):
		return fmt.Errorf("%s looks at the packets of the other checks and cannot be selected: name a section or a statement", s.Text)
	case s.NamesChecks():
		var ids []string
		for _, c := range all {
			if c.Family || strings.Contains(s.Rest, "/") { // one word can only be meant as a family
				ids = append(ids, c.ID)
			}
		}
		if len(ids) == 0 {
			break
		}
		return fmt.Errorf("no check is called %q; the nearest are %s", s.Text, strings.Join(nearest.Names(s.Text, ids), ", "))
	case strings.Trim(s.Rest, "0123456789.") == "":
		return fmt.Errorf("no statement is in section %s of MQTT %s", s.Rest, protocol.Of(s.Version).Number)
	}
	return UnknownStatement(s.Text)
}

// UnknownStatement says that there is no such statement, and offers the nearest.
func UnknownStatement(text string) error {
	message := fmt.Sprintf("no statement is called %q", text)
	if near := normative.Nearest(text, nearest.Shown); len(near) > 0 {
		message += "; the nearest are " + strings.Join(near, ", ")
	}
	return errors.New(message)
}

// Citing returns the checks that cite a statement.
func Citing(all []scheduler.Check, key string) (checks []scheduler.Check) {
	for i := range all {
		if slices.Contains(all[i].Keys, key) {
			checks = append(checks, all[i])
		}
	}
	return checks
}
