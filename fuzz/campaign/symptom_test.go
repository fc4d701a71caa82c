package campaign

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/generate"
	"github.com/mqttcheck/mqttcheck/fuzz/internal/trait"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
)

// resubscribed has a client subscribe to a topic again, with No Local, and publish on it.
const resubscribed = "A open 5\n" + connect5 + `A > 82 08 0001 00 0002 "a/" 00` + "\nA fence\n" +
	`A > 82 08 0002 00 0002 "a/" 04` + "\nA fence\n" + `A > 31 06 0002 "a/" 00 "m"` + "\nA fence"

func TestOnlyASpecificEntryExplainsAnotherRule(t *testing.T) {
	traits := trait.Of(parsed(t, resubscribed))
	if got := traits.Routes(); !slices.Equal(got, []string{"resubscribe", "retain"}) {
		t.Fatalf("the traits are %v", got)
	}
	const flag = "model-retain-flag/v5+resubscribe+retain"
	for _, c := range []struct {
		entry, found   string
		delivery, want bool
	}{
		{"model-no-local/v5+resubscribe", flag, true, true},
		{"model-no-local/v5+resubscribe", "model-unanswered-suback/v5+resubscribe", false, false},
		{"model-no-local/v5+resubscribe", "format-v5/MQTT-3.3.1-4/PUBLISH", true, false},
		{"model-no-local/v5+resubscribe", "crash-process", true, false},
		{"model-no-local/v5+resubscribe+share", flag, true, false},
		{"model-no-local/v5+resubscribe+partly", flag, true, false},
		{"model-no-local/v5+retain", flag, true, false},
		{"model-no-local/v5", flag, true, false},
		{"model-lost-message/v311+resubscribe", flag, true, false},
		{"leak-memory+resubscribe", flag, true, false},
		{"model-retain-flag/v5+retain+share", flag, true, true},
		{"model-retain-flag/v5+retain+wildcard", flag, true, false},
		{"model-retain-flag/v5+qos2+partly", flag, true, true},
		{"model-retain-flag/v5+suspected", flag, true, true},
		{"model-no-local/v5+suspected", flag, true, false},
		{"format-v5/MQTT-3.1.2-24/PUBLISH", "format-v5/MQTT-3.1.2-24/SUBACK", false, true},
		{"format-v5/MQTT-3.1.2-24/PUBLISH", "format-v5/MQTT-3.3.4-9/PUBLISH", true, false},
	} {
		if parseKey(c.entry).explains(parseKey(c.found), traits, c.delivery) != c.want {
			t.Errorf("%s explains %s: %v", c.entry, c.found, !c.want)
		}
	}
}

// The test case has all that the entry needs, but the defect needs none of it.
func TestAnEntryDoesNotExplainADefectThatDoesWithoutItsTraits(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		c, err := begin(t.Context(), Options{
			Address: start(t, nw, reference.Options{Defects: []string{"no-local-ignored"}}), Patience: generous, Shrink: generous, timing: quick(),
			Known: []string{"model-lost-message/v5+resubscribe", "model-retain-flag/v5"},
		})
		if err != nil {
			t.Fatal(err)
		}
		c.one(t.Context(), generate.Case{Script: parsed(t, resubscribed), Prefix: "a"})
		c.tasks.Wait()
		if list := c.snapshot().Findings; len(list) != 1 || list[0].Key != "no-local" || list[0].Known || list[0].SymptomOf != "" {
			t.Errorf("%+v", list)
		}
	})
}

func TestAFrequentFindingIsNoSymptom(t *testing.T) {
	const entry = "model-no-local/v5+resubscribe"
	seen := func(times int) Summary {
		c := &campaign{records: []*record{{
			keys: []key{parseKey("model-retain-flag/v5+resubscribe")}, found: Found{Oracle: "model", Times: times}, symptomOf: entry,
		}}}
		list, _ := c.findings()
		return Summary{Findings: list}
	}
	merged := func(all ...Summary) string { return Sum(t.TempDir(), all).Findings[0].SymptomOf }
	got := []string{seen(4).Findings[0].SymptomOf, seen(5).Findings[0].SymptomOf, merged(seen(2), seen(2)), merged(seen(2), seen(3))}
	if !slices.Equal(got, []string{entry, "", entry, ""}) {
		t.Errorf("%q", got)
	}
}

func TestAKeyOfAPartlyMinimisedScriptKeepsWhatAllSightingsHave(t *testing.T) {
	queue := &family{queue: []sighting{{key: parseKey("model-out-of-order/v5+expiry+retain+window")}}}
	k := new(campaign).partlyKey(parseKey("model-out-of-order/v5+expiry+qos2+window"), queue)
	if k.String() != "model-out-of-order/v5+expiry+window+partly" || !parseKey(k.String()).covers(queue.queue[0].key) ||
		k.covers(parseKey("model-out-of-order/v5")) {
		t.Errorf("the key is %s", k)
	}
}

func TestWhatIsLeftUnconfirmedAcceptsNothing(t *testing.T) {
	const want = "model-will-missing/v311+reconnect+will+suspected"
	c := new(campaign)
	c.suspect([]key{parseKey("model-will-missing/v311+qos2+reconnect+will"), parseKey("model-will-missing/v311+reconnect+wildcard+will")})
	if got := c.summary.Suspected; !slices.Equal(got, []string{want}) || parseKey(want).covers(parseKey(want)) {
		t.Errorf("%v", got)
	}
	for f, missable := range map[Found]bool{
		{ID: "model-will-missing/v311+reconnect+will", SymptomOf: want}:             true,
		{ID: "model-will-missing/v311+will", SymptomOf: want}:                       false,
		{ID: "model-lost-message/v5", SymptomOf: "model-lost-message/v5+suspected"}: false,
	} {
		if f.Times = 100; f.missable(1000) != missable {
			t.Errorf("%s is a symptom of %s: %v", f.ID, f.SymptomOf, !missable)
		}
	}
}
