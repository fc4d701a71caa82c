package client_test

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
	"github.com/mqttcheck/mqttcheck/internal/verdict/clientjudge"
	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// withoutCheck are the numbered statements that bind a client and that an echo client cannot show.
var withoutCheck = strings.Fields(
	// They need an application that authenticates, refuses a message or lets one expire.
	`v5/MQTT-3.1.2-30 v5/MQTT-3.15.2-1 v5/MQTT-3.15.2-2 v5/MQTT-3.15.2-3 v5/MQTT-4.3.3-7 v5/MQTT-4.3.3-9
	v5/MQTT-4.12.0-3 v5/MQTT-4.12.0-5 v5/MQTT-4.12.1-1 v5/MQTT-4.12.1-2 ` +
		// No packet can violate them.
		`v5/MQTT-4.2-1 v5/MQTT-4.7.3-3 v311/MQTT-4.7.3-3 v311/MQTT-4.8.0-2 v311/MQTT-7.0.0-2 v311/MQTT-7.1.2-1`)

func TestEachStatementThatBindsAClientHasACheck(t *testing.T) {
	checked := map[string]bool{}
	for _, c := range checks(t) {
		for _, key := range c.Keys {
			checked[key] = true
		}
	}
	for _, s := range normative.All() {
		if s.Numbered && s.Actor != "server" && checked[s.Key] == slices.Contains(withoutCheck, s.Key) {
			t.Errorf("%s: has a check: %t, but the list says otherwise", s.Key, checked[s.Key])
		}
	}
}

func TestCheckIDsAreUnique(t *testing.T) {
	ofBrokers, err := scheduler.Checks()
	if err != nil {
		t.Fatal(err)
	}
	seen := map[string]bool{}
	for _, c := range ofBrokers {
		seen[c.ID] = true
	}
	for _, c := range checks(t) {
		if seen[c.ID] || seen[c.Name] || len(c.Keys) == 0 {
			t.Errorf("%s (%s) repeats an id or a name, or has no statement", c.ID, c.Name)
		}
		seen[c.ID], seen[c.Name] = true, true
	}
}

func TestEachRuleHasStatementsAndATitle(t *testing.T) {
	table, err := os.ReadFile("../../internal/verdict/findings/client_causes.tsv")
	if err != nil {
		t.Fatal(err)
	}
	used := map[string]bool{}
	for _, row := range strings.Split(strings.TrimSpace(string(table)), "\n")[1:] {
		cause, _, _ := strings.Cut(row, "\t")
		used[cause] = false
	}
	for _, r := range clientjudge.Rules() {
		if _, titled := used[r.Cause]; !titled {
			t.Errorf("the cause %s has no title", r.Cause)
		}
		used[r.Cause] = true
		for _, key := range append(r.Keys(wire.V311), r.Keys(wire.V5)...) {
			if _, ok := normative.Lookup(key); !ok {
				t.Errorf("%s: %s is no statement", r.Cause, key)
			}
		}
	}
	for cause, is := range used {
		if !is {
			t.Errorf("no rule has the cause %s", cause)
		}
	}
}
