package findings

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestAFindingLeadsWithACheckThatNoOtherFindingExplains(t *testing.T) {
	const delivery, order = "v5/MQTT-4.5.0-1", "v5/MQTT-4.6.0-5"
	short := subscribed().lose().fails(delivery, "short")
	long := subscribed().send("pub", message(1, "first")).lose().fails(delivery, "long")
	explained := short
	explained.MayFollowFrom = []string{order}
	for name, tc := range map[string]struct {
		violations []Violation
		lead       int
	}{
		"alone":                     {[]Violation{short, long, subscribed().deliverWrongly().fails(order, "other")}, 0},
		"it has another fault too":  {[]Violation{short, long, subscribed().deliverWrongly().fails(order, "short")}, 1},
		"another fault may explain": {[]Violation{explained, long, subscribed().deliverWrongly().fails(order, "other")}, 1},
	} {
		if got := Group(tc.violations)[0].Members[0]; got != tc.lead {
			t.Errorf("%s: %s leads", name, tc.violations[got].Check)
		}
	}
}

func TestThePacketThatATitleNamesIsItsTrigger(t *testing.T) {
	v := subscribed().send("sub", wire.Ack{Type: wire.PUBREC, ID: 1, Code: 0x80}).lose().fails("v5/MQTT-4.5.0-1", "refusal")

	f := Describe(v)

	if len(f.Triggers) != 1 || v.Trace[f.Triggers[0]].Type != "PUBREC" {
		t.Errorf("%s: the triggers are %v", f.Title, f.Triggers)
	}
}

func TestAClaimNamesTheFieldOfItsRule(t *testing.T) {
	for statement, want := range map[string][]string{
		"v5/MQTT-3.3.4-3": {"subscription-identifier"}, "v5/MQTT-4.6.0-5": {Order}, "v5/MQTT-3.10.4-1": {Presence},
	} {
		if got := ClaimOf(subscribed().deliverWrongly().fails(statement, "check")); !slices.Equal(got.Aspects, want) {
			t.Errorf("%s: %v, want %v", statement, got, want)
		}
	}
}
