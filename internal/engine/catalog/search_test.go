package catalog

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/engine/scheduler"
)

func TestAMistypedSelectorIsNoPhrase(t *testing.T) {
	for _, text := range []string{"shared", "$share", "$SYS/broker", "keep alive", "UTF-8", "QoS 2", "0x87", "version"} {
		if !IsPhrase(text) {
			t.Errorf("%q is not searched for", text)
		}
	}
	for _, text := range []string{
		"", " ", "v5", "V5", "v4", "mqtt311", "5", "3.3", "v5/shared", "MQTT-3.3.1-4", "mqtt-3", "v5:MQTT-3.3.1-4",
		"4.7.2-dollar-other-use", "mqtt://localhost", "user@host", "it's", "a\x1b[2J",
	} {
		if IsPhrase(text) {
			t.Errorf("%q is searched for", text)
		}
	}
}

func TestSearch(t *testing.T) {
	const pingresp, other = "v5/MQTT-3.12.4-1", "v311/MQTT-3.12.4-1"
	checks := []scheduler.Check{
		{ID: "v5/3.12.4/zebra", Name: "an unwilling giraffe with a Shared Subscription", Keys: []string{pingresp, other}},
		{ID: "v5/okapi", Family: true, Keys: []string{pingresp}},
	}
	for _, c := range []struct {
		why, phrase, key string
		found            bool
	}{
		{"the beginning of a word", "RETAIN", "v5/4.8.2-no-retained", true},
		{"the middle of a word", "etained", "v5/4.8.2-no-retained", false},
		{"the title of the section", "shared subscriptions", "v5/MQTT-4.8.2-6", true},
		{"the key", "survives creator", "v5/4.8.2-survives-creator", true},
		{"a hyphen for a space", "keep-alive", "v5/MQTT-3.1.2-22", true},
		{"two words as one", "keepalive", "v5/MQTT-3.1.2-22", true},
		{"one word as two", "clean session", "v311/MQTT-3.1.2-6", true},
		{"a topic", "$share", "v5/MQTT-4.8.2-1", true},
		{"a topic is not the word", "$share", "v5/4.8.1-own-copy", false},
		{"words that are apart", "reconnects shared", "v5/MQTT-4.8.2-4", true},
		{"only one of the words", "reconnects shared", "v5/MQTT-4.8.2-1", false},
		{"the id of a check", "zebra", pingresp, true},
		{"the name of a check", "giraffe", pingresp, true},
		{"the middle of a word in a check", "willing", pingresp, false},
		{"a statement that a check only cites", "giraffe", other, false},
		{"a family", "okapi", pingresp, false},
		{"a check with a common word", "shared", pingresp, false},
	} {
		found := slices.ContainsFunc(Search(c.phrase, checks), func(m Match) bool { return m.Key == c.key })
		if found != c.found {
			t.Errorf("%s: %q finds %s: %v, want %v", c.why, c.phrase, c.key, found, c.found)
		}
	}
}
