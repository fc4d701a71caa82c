package reports

import (
	"strings"
	"testing"

	"github.com/onsi/ginkgo/v2/types"

	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

func TestAGeneralViolationFailsOnlyIfNothingExplainsIt(t *testing.T) {
	failing := func(label string, f judgement, traits ...string) types.SpecReport {
		f.Verdict, f.Observed = Fail, "x"
		return spec(t, label, "1", types.SpecStateFailed, []string{label}, verdict(f), entry{"traits", traits})
	}
	general := failing(labelA, judgement{Statement: keyA, General: true, Cause: "lost"}, "v5", "will")

	wantVerdict(t, build(t, general), keyA, Fail)
	// That the broker accepts what a client must not send explains nothing.
	wantVerdict(t, build(t, general, failing("v5:MQTT-3.8.3-2", judgement{})), keyA, Fail)
	// That it rejects what a client may send does.
	wantVerdict(t, build(t, general, failing("v5:3.1.4-pipelining", judgement{}, "v5")), keyA, Inconclusive)
	// A fault explains nothing if it needs what the scenario does not use.
	wantVerdict(t, build(t, general, failing(labelB, judgement{}, "v5", "shared")), keyA, Fail)

	s := wantVerdict(t, build(t, general, failing(labelB, judgement{}, "v5")), keyA, Inconclusive)
	if s.Checks[0].BlockedBy != keyB {
		t.Errorf("it is blocked by %q, want %s", s.Checks[0].BlockedBy, keyB)
	}

	r := build(t, general, failing(labelB, judgement{Statement: keyB, General: true, Cause: "lost"}),
		failing(labelC, judgement{Statement: keyC, General: true, Cause: "doubled"}, "v5", "will"))
	wantVerdict(t, r, keyB, Fail)
	wantVerdict(t, r, keyC, Inconclusive)
}

func TestAFailureExplainsOnlyWhatItCanCause(t *testing.T) {
	// A shape is a failure as the end of its trace shows it.
	type shape struct{ key, cause, packet, missing, traits string }
	const publish, dup, connack, suback, pingresp = "30050001610078", "3a0700016100010078", "2003000000", "900400010001", "d000"
	typeOf := map[string]string{publish: "PUBLISH", dup: "PUBLISH", connack: "CONNACK", suback: "SUBACK", pingresp: "PINGRESP"}
	report := func(s shape, general bool) types.SpecReport {
		marks := []mark{{Event: 1, Role: RoleTrigger}, {Event: 2, Role: RoleViolation}}
		if s.missing != "" {
			marks[1] = mark{Event: 2, Role: RoleMissing, Client: "c", Text: s.missing}
		}
		trace := []map[string]any{
			{"n": 1, "client": "c", "dir": "send", "type": "PINGREQ", "hex": "c000", "size": 2},
			{"n": 2, "client": "c", "dir": "recv", "type": typeOf[s.packet], "hex": s.packet, "size": len(s.packet) / 2},
		}
		return spec(t, s.key, "1", types.SpecStateFailed, []string{strings.Replace(s.key, "/", ":", 1)},
			verdict(judgement{Verdict: Fail, Statement: s.key, Cause: s.cause, General: general, Observed: "x", Marks: marks}),
			entry{"trace", trace}, entry{"traits", strings.Fields("v5 " + s.traits)})
	}
	lost := func(key, traits string) shape { return shape{key, "lost-message", pingresp, "PUBLISH", traits} }
	wrong := func(key, cause, traits string) shape { return shape{key, cause, publish, "", traits} }
	const loss, noLocal, contentType = "v5/MQTT-4.5.0-1", "v5/MQTT-3.8.3-3", "v5/MQTT-3.3.2-20"

	for name, c := range map[string]struct {
		failure, general shape
		explains         bool
	}{
		"an accepted invalid packet":    {shape{"v5/MQTT-2.1.3-1", "", pingresp, "the close", "invalid"}, lost(loss, "invalid will"), false},
		"the same harm":                 {lost("v5/MQTT-4.3.2-5", ""), lost(loss, "alias"), true},
		"another harm":                  {wrong(noLocal, "", ""), lost(loss, "alias"), false},
		"a wrong grant":                 {shape{"v5/MQTT-3.9.3-1", "", suback, "", ""}, lost(loss, ""), true},
		"no answer":                     {shape{"v5/MQTT-3.8.4-1", "", pingresp, "SUBACK", ""}, lost(loss, ""), false},
		"another harm, same feature":    {wrong("v5/MQTT-3.8.4-3", "", "replaced"), lost(loss, "replaced"), true},
		"a feature that is not used":    {lost("v5/MQTT-4.9.0-2", "window"), lost(loss, ""), false},
		"a wildcard under test":         {lost("v5/4.7.1.3-plus-one-level", "wildcard"), lost(loss, ""), false},
		"a wildcard in passing":         {lost("v5/MQTT-4.3.2-5", "wildcard"), lost(loss, ""), true},
		"a resumed Session in passing":  {lost("v5/MQTT-4.3.2-5", "reconnect"), lost(loss, ""), true},
		"Session Present":               {shape{"v5/MQTT-3.2.2-3", "", connack, "", "reconnect"}, lost(loss, "reconnect"), true},
		"the same, for a delayed will":  {shape{"v5/MQTT-3.2.2-3", "", connack, "", "reconnect"}, wrong("v5/MQTT-3.1.2-8", "will-early", "will will-delay"), true},
		"the order, for a loss":         {wrong("v5/MQTT-4.6.0-5", "", ""), lost(loss, ""), true},
		"DUP, for a loss":               {shape{"v5/MQTT-3.3.1-3", "", dup, "", "reconnect"}, lost(loss, "reconnect"), false},
		"a property, for another field": {wrong(contentType, "", ""), wrong(noLocal, "no-local", ""), false},
		"a property, for a property":    {wrong(contentType, "", ""), wrong("v5/3.3.1.3-retained-properties-kept", "property-content-type", "retained"), true},
	} {
		t.Run(name, func(t *testing.T) {
			want := map[bool]Verdict{true: Inconclusive, false: Fail}[c.explains]
			wantVerdict(t, build(t, report(c.failure, false), report(c.general, true)), c.general.key, want)
		})
	}

	t.Run("the closest failure is named", func(t *testing.T) {
		r := build(t, report(wrong("v5/MQTT-3.8.4-3", "", "replaced"), false), report(lost("v5/MQTT-4.3.2-5", ""), false), report(lost(loss, "replaced"), true))
		if by := wantVerdict(t, r, loss, Inconclusive).Checks[0].BlockedBy; by != "v5/MQTT-4.3.2-5" {
			t.Errorf("it is blocked by %s", by)
		}
	})
}

func TestAScenarioThatPassesAloneAccusesNobody(t *testing.T) {
	for id, want := range map[string]Verdict{"v5/journey/live/qos2": Inconclusive, "v5/3.3.1/example": Warn} {
		missing := spec(t, "one", "1", types.SpecStateFailed, []string{checkid.Label(id), labelA},
			verdict(judgement{Verdict: Fail, Absence: true, Cause: "lost"}), entry{"confirmation", confirmation{Cause: "lost", Result: intermittent}})

		wantVerdict(t, build(t, missing), keyA, want)
	}
}

func TestALateWillExplainsAMissingOne(t *testing.T) {
	const promptly = "v5:3.1.2.5-will-promptly"
	missing := spec(t, "missing", "1", types.SpecStateFailed, []string{labelA},
		verdict(judgement{Statement: keyA, Verdict: Fail, Observed: "x", Cause: "will-missing"}))
	late := spec(t, "late", "1", types.SpecStatePassed, []string{promptly}, verdict(judgement{Verdict: Warn, Observed: "x"}))

	wantVerdict(t, build(t, missing), keyA, Fail)
	wantVerdict(t, build(t, missing, late), keyA, Inconclusive)
}
