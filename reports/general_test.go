package reports

import (
	"testing"

	"github.com/onsi/ginkgo/v2/types"
)

func TestAGeneralViolationFailsOnlyIfNothingExplainsIt(t *testing.T) {
	failing := func(label string, f judgement) types.SpecReport {
		f.Verdict, f.Observed = Fail, "x"
		return spec(t, label, "1", types.SpecStateFailed, []string{label}, verdict(f))
	}
	general := failing(labelA, judgement{Statement: keyA, General: true, Cause: "lost"})

	wantVerdict(t, build(t, general), keyA, Fail)
	// That the broker accepts what a client must not send explains nothing.
	wantVerdict(t, build(t, general, failing("v5:MQTT-3.8.3-2", judgement{})), keyA, Fail)

	s := wantVerdict(t, build(t, general, failing(labelB, judgement{})), keyA, Inconclusive)
	if s.Checks[0].BlockedBy != keyB {
		t.Errorf("it is blocked by %q, want %s", s.Checks[0].BlockedBy, keyB)
	}

	r := build(t, general, failing(labelB, judgement{Statement: keyB, General: true, Cause: "lost"}),
		failing(labelC, judgement{Statement: keyC, General: true, Cause: "doubled"}))
	wantVerdict(t, r, keyB, Fail)
	wantVerdict(t, r, keyC, Inconclusive)
}
