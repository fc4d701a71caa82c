package reports

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestApplyMarks(t *testing.T) {
	// Events 3 to 8 were cut, and a note without a number says so.
	var cut []record.Event
	for _, n := range []wire.EventID{1, 2, 0, 9} {
		cut = append(cut, record.Event{N: n, Text: fmt.Sprint(n)})
	}
	missing := func(after wire.EventID) wire.Mark {
		return wire.Mark{Event: after, Role: wire.RoleMissing, Client: "sub", Text: "x"}
	}
	for want, marks := range map[string][]wire.Mark{
		"1 2 0 9":                   nil,
		"trigger:1 2 0 violation:9": {{Event: 9, Role: wire.RoleViolation}, {Event: 9, Role: wire.RoleTrigger}, {Event: 1, Role: wire.RoleTrigger}, {Role: wire.RoleViolation}},
		"1 trigger:2 missing:x 0 9": {missing(2), {Event: 2, Role: wire.RoleTrigger}, missing(2)},
		"1 2 0 missing:x 9":         {missing(5)},
		"1 2 0 9 missing:x":         {missing(0)},
	} {
		var got []string
		for _, e := range applyMarks(cut, marks) {
			got = append(got, strings.TrimPrefix(string(e.Role)+":"+e.Text, ":"))
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%v: %q, want %q", marks, got, want)
		}
	}
}

func TestEachStatementHasItsOwnMarks(t *testing.T) {
	r := build(t, spec(t, "one", "1", types.SpecStateFailed, []string{labelA, labelB}, qos3(),
		verdict(judgement{Verdict: Fail, Marks: []mark{{Event: 2, Role: RoleViolation}}}),
		verdict(judgement{Verdict: Warn, Statement: keyB, Marks: []mark{{Event: 4, Role: RoleViolation}}}),
		entry{"standing", standing{Violations: []violation{{Key: keyC, Event: 6}}}}))
	for key, want := range map[string]int{keyA: 1, keyB: 3, keyC: 5} {
		events := statement(t, r, key).Checks[0].Trace
		if i := slices.IndexFunc(events, Event.marked); i != want || slices.ContainsFunc(events[i+1:], Event.marked) {
			t.Errorf("%s: want only event %d marked: %v", key, want, events)
		}
	}
}

func TestEveryFormatShowsTheWholeExchange(t *testing.T) {
	events := make([]Event, 300)
	for i := range events {
		events[i] = ev(float64(i), "c", "recv", "PUBLISH", fmt.Sprintf("PUBLISH no%d.", i+1), "30")
	}
	marks := []mark{{Event: 110, Role: RoleTrigger}, {Event: 170, Role: RoleViolation}, {200, RoleMissing, "c", "PUBACK id=7"}}
	r := build(t, spec(t, "one", "1", types.SpecStateFailed, []string{labelA}, trace(events...), verdict(judgement{Verdict: Fail, Marks: marks})))
	for name, f := range renderings {
		if name == "JSON" {
			continue
		}
		out := strings.NewReplacer("</em>", "", "</b>", "", "]", "").Replace(strings.ToLower(string(render(t, r, f))))
		out = regexp.MustCompile(` +([0-9.]+ ms +)?c +(← broker +)?`).ReplaceAllString(out, " ")
		for _, want := range []string{"trigger publish no110.", "violation publish no170.", "missing puback id=7"} {
			if !strings.Contains(out, want) {
				t.Errorf("%s lacks %q", name, want)
			}
		}
		for n := 1; n <= len(events); n++ {
			if shown := strings.Contains(out, fmt.Sprintf("publish no%d.", n)); shown != (n <= 200) {
				t.Errorf("%s: event %d is shown: %v", name, n, shown)
			}
		}
	}
}
