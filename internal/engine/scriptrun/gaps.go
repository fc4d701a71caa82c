package scriptrun

import (
	"fmt"
	"math"
	"slices"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

// A gap is something that a play has not tested, although no wait has failed because of it.
type gap struct {
	line int
	why  string
	// essential tells that the play proves nothing with this gap. Any other gap is only a remark.
	essential bool
}

func (t *test) gaps(p *played) []gap {
	return slices.Concat(t.lostClients(p), t.missingWills(p), t.idleAssertions(p), p.ignoredOrder())
}

// premiseAttempt returns the attempt of the check that the script has tested what it says. One complete
// play is enough for that.
func (t *test) premiseAttempt(plays []*played) record.Attempt {
	a := newAttempt(0, 0, plays[0])
	for _, p := range plays {
		o, broken := t.brokenPremise(p)
		if !broken {
			a.Outcomes = nil
			break
		}
		a.Outcomes = append(a.Outcomes, o)
	}
	return a
}

// brokenPremise returns the reason why a play proves nothing, if there is one.
func (t *test) brokenPremise(p *played) (record.Outcome, bool) {
	if w, failed := p.Log.Failed(); failed {
		return t.failedSetUp(p, w), !t.isFailedAssertion(p, w)
	}
	for _, g := range t.gaps(p) {
		if !g.essential {
			continue
		}
		if l, lacks := t.lackBy(math.MaxInt); lacks {
			return l.excuse().Outcome(), true
		}
		return record.Outcome{Verdict: record.Inconclusive, Reason: fmt.Sprintf("line %d: %s", g.line, g.why)}, true
	}
	return record.Outcome{}, false
}

func isAssertion(st script.Step) bool { return st.Op == script.Must || st.Op == script.Never }
