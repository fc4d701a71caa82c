package reports

import (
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
