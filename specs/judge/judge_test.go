package judge

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/normative"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

var (
	plainly     = wire.Subscription{Filter: topic, QoS: 1}
	subscribeP  = wire.Subscribe{ID: 9, Subscriptions: []wire.Subscription{plainly}}
	contentType = wire.Property{ID: wire.ContentType, Str: "text"}
)

// violation is a history for a rule. Want is the cause, the statements in 3.1.1 and 5.0
// (- where the history is not played), and the flags.
type violation struct {
	want string
	play func(s *stage)
}

func summary(v Violation) string {
	text := v.Cause + " " + v.Statement
	for i, set := range []bool{v.Absence, v.General, v.Warning} {
		if set {
			text += " " + []string{"absence", "general", "warning"}[i]
		}
	}
	return text
}

func TestEachRuleFires(t *testing.T) {
	for _, k := range slices.Concat(connections, deliveries, losses, leftovers, falseCodes) {
		words := strings.Fields(k.want)
		for i, v := range []wire.Version{wire.V311, wire.V5} {
			key := []string{"v311/", "v5/"}[i] + words[1+i]
			if words[1+i] == "-" {
				continue
			}
			t.Run(words[0]+" "+key, func(t *testing.T) {
				s := &stage{version: v, nextID: 100}
				k.play(s)
				found := Judge(s.history, s.profile())
				want := strings.Join(append([]string{words[0], key}, words[3:]...), " ")
				if len(found) != 1 || summary(found[0]) != want {
					t.Fatalf("found %+v, want %s", found, want)
				}
				if _, ok := normative.Lookup(key); !ok {
					t.Error("there is no such statement")
				}
				checkMarks(t, s, found[0])
			})
		}
	}
}

func TestAMessageOfAnotherHistoryNeedsAMatchingSubscription(t *testing.T) {
	for _, k := range []struct {
		filter, topic string
		violations    int
	}{{topic, "run/other", 1}, {"run/+", "run/other", 0}, {topic, "news", 0}} {
		s := &stage{version: wire.V311, nextID: 100}
		s.connect("c1").subscribe(k.filter, 0).deliver(on(k.topic, retained(msg("m", 0))))
		p := s.profile()
		p.RunPrefix = "run/"
		found := Judge(s.history, p)
		if len(found) != k.violations || len(found) > 0 && found[0].Broad != "v311/MQTT-3.3.2-3" {
			t.Errorf("%+v: found %+v", k, found)
		}
	}
}

func checkMarks(t *testing.T, s *stage, v Violation) {
	t.Helper()
	triggers, last := v.Marks[:len(v.Marks)-1], v.Marks[len(v.Marks)-1]
	if last.Event != s.last.Event || last.Role != s.last.Role || (last.Role == wire.RoleMissing) != (last.Text != "" && last.Client != "") {
		t.Errorf("the last mark is %+v, want %+v", last, s.last)
	}
	if len(triggers) == 0 || s.trigger != 0 && !slices.Contains(triggers, wire.Mark{Event: s.trigger, Role: wire.RoleTrigger}) {
		t.Errorf("the triggers are %+v, want event %d among them", triggers, s.trigger)
	}
	if v.Expected == "" || v.Observed == "" || strings.Contains(v.Expected+v.Observed, "%!") {
		t.Errorf("expected %q, observed %q", v.Expected, v.Observed)
	}
}
