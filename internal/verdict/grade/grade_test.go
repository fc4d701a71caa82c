package grade

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const (
	loss       = "v5/MQTT-4.5.0-1"
	emptyLevel = "v5/4.7.1.1-empty-levels"
	will       = "v5/MQTT-3.1.2-8"
	ping       = "v5/MQTT-3.12.4-1"

	scenario    = "v5/journey/live/x"
	handWritten = "v5/3.12.4/x"
)

// attempt returns a check of ping whose trace is one PUBLISH from the broker.
func attempt(id, traits string, outcomes ...record.Outcome) record.Attempt {
	return record.Attempt{
		Check: record.Check{ID: id, Cites: []string{ping}}, Outcomes: outcomes, Traits: strings.Fields("v5 " + traits),
		Trace: []record.Event{{N: 1, Dir: "recv", Type: "PUBLISH"}},
	}
}

func missing(key string, awaited wire.Type) record.Outcome {
	marks := []wire.Mark{{Event: 1, Role: wire.RoleMissing, Awaited: awaited}}
	return record.Outcome{Verdict: record.Fail, Statement: key, Cause: "assertion", Absence: true, Marks: marks}
}

func wrong(key string) record.Outcome {
	return record.Outcome{Verdict: record.Fail, Statement: key, Marks: []wire.Mark{{Event: 1, Role: wire.RoleViolation}}}
}

var (
	lost     = record.Outcome{Verdict: record.Fail, Statement: emptyLevel, Broad: loss, General: true, Cause: "lost-message"}
	lostWill = record.Outcome{Verdict: record.Fail, Statement: will, General: true, Cause: "will-missing"}
)

// wantViolations compares the violations of a check with "VERDICT STATEMENT [RULES] FOLLOWS-FROM".
func wantViolations(t *testing.T, r record.Run, id string, want ...string) {
	t.Helper()
	var got []string
	for _, s := range Run(r, Options{Versions: []string{"v5"}}).Statements {
		for _, d := range s.Decisions {
			if d.Verdict.IsViolation() && d.Evidence.ID == id {
				got = append(got, strings.TrimSpace(fmt.Sprintf("%s %s %s %s", d.Verdict, s.Key, d.Rules, d.FollowsFrom)))
			}
		}
	}
	slices.Sort(got)
	if slices.Sort(want); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func runOf(attempts ...record.Attempt) record.Run { return record.Run{Attempts: attempts} }

func TestAnotherFailureNeverHidesALoss(t *testing.T) {
	for name, c := range map[string]struct {
		other       record.Outcome
		its, ofLoss string // traits
		causes      bool
	}{
		"the same harm":              {missing("v5/MQTT-4.3.2-5", wire.PUBLISH), "", "alias", true},
		"a wildcard in passing":      {missing("v5/MQTT-4.3.2-5", wire.PUBLISH), "wildcard", "", true},
		"stale options":              {wrong("v5/MQTT-3.8.4-3"), "replaced", "replaced", true},
		"a wildcard under test":      {missing("v5/4.7.1.3-plus-one-level", wire.PUBLISH), "wildcard", "", false},
		"a feature that is not used": {missing("v5/MQTT-4.9.0-2", wire.PUBLISH), "window", "", false},
		"too many in flight":         {wrong("v5/MQTT-3.3.4-9"), "window", "window expiry", false},
		"topics with $":              {wrong("v5/MQTT-4.7.2-1"), "wildcard dollar", "wildcard", false},
		"a wrong DUP flag":           {wrong("v5/MQTT-3.3.1-3"), "reconnect", "reconnect", false},
		"a retransmission":           {missing("v5/MQTT-4.4.0-1", wire.PUBLISH), "reconnect unacknowledged", "reconnect", false},
		"a missing answer":           {missing("v5/MQTT-3.8.4-1", wire.SUBACK), "", "", false},
		"an accepted invalid packet": {missing("v5/MQTT-3.8.3-2", wire.PUBLISH), "", "", false},
	} {
		t.Run(name, func(t *testing.T) {
			r := runOf(attempt(handWritten, c.its, c.other), attempt(scenario, c.ofLoss, lost))
			if broad := "fail " + loss + " [broad-statement] "; c.causes {
				wantViolations(t, r, scenario, broad+c.other.Statement)
			} else {
				wantViolations(t, r, scenario, broad+emptyLevel, "fail "+emptyLevel+" []")
			}
		})
	}
}

func TestAHistoryThatIsNotReducedFailsNoNarrowerStatement(t *testing.T) {
	a := attempt(handWritten, "")
	a.Validation.Judged = []record.Outcome{lost}
	wantViolations(t, runOf(a), handWritten, "fail "+loss+" [broad-statement]")
	a.Validation.Judged = []record.Outcome{lostWill}
	wantViolations(t, runOf(a), handWritten, "warn "+will+" [uncertain-statement]")
}

func TestAViolationWithoutABroadStatement(t *testing.T) {
	a := attempt(scenario, "will", lostWill)
	losesAll := attempt(handWritten, "", missing(loss, wire.PUBLISH))
	late := attempt(handWritten, "will", record.Outcome{Verdict: record.Warn, Statement: "v5/3.1.2.5-will-promptly"})

	wantViolations(t, runOf(a), scenario, "fail "+will+" []")
	wantViolations(t, runOf(a, losesAll), scenario, "fail "+loss+" [common-cause] "+loss)
	wantViolations(t, runOf(a, late), scenario)
}

func TestAFaultThatOnlyCouldLoseAWillDoesNotHideItsLoss(t *testing.T) {
	const identifier = "v5/MQTT-2.2.1-4"
	a := attempt(scenario, "will alias reconnect", lostWill)
	anywhere := attempt(handWritten, "reconnect will", wrong(identifier))
	withTheSameFeature := attempt(handWritten, "alias", wrong(identifier))

	wantViolations(t, runOf(a, anywhere), scenario, "warn "+will+" [uncertain-statement]")
	wantViolations(t, runOf(a, withTheSameFeature), scenario, "fail "+identifier+" [common-cause] "+identifier)
}

func TestASecondAttempt(t *testing.T) {
	absent := missing(loss, wire.PUBLISH)
	again := func(c record.Conditions, outcomes ...record.Outcome) record.Attempt {
		a := attempt(scenario, "", outcomes...)
		a.Conditions, a.Repeat = c, true
		return a
	}
	first := attempt(scenario, "", wrong(ping), absent)
	const proved = "fail " + ping + " []"
	for name, c := range map[string]struct {
		second record.Attempt
		want   []string
	}{
		"passes":          {again(record.Conditions{}), []string{proved, "warn " + loss + " [second-run]"}},
		"proves more":     {again(record.Conditions{}, absent, wrong(will)), []string{proved, "fail " + loss + " []", "fail " + will + " []"}},
		"is not fair":     {again(record.Conditions{Obstacle: record.BrokerDied}, absent), []string{proved}},
		"follows a limit": {again(record.Conditions{AfterLimit: true}), []string{proved}},
	} {
		t.Run(name, func(t *testing.T) { wantViolations(t, runOf(first, c.second), scenario, c.want...) })
	}
}

func TestABrokenFeatureFailsFromItsTrial(t *testing.T) {
	r := record.Run{Trials: []record.Trial{{Version: "v5", Feature: "wills", Statement: will}}}
	wantViolations(t, r, "v5/profile/wills", "fail "+will+" [broken-feature]")

	r.Attempts = []record.Attempt{attempt(handWritten, "", wrong(will))}
	wantViolations(t, r, "v5/profile/wills")
}

func TestGradingLeavesTheRecordAlone(t *testing.T) {
	newRun := func() record.Run { return runOf(attempt(scenario, "", lost), attempt(handWritten, "", lostWill)) }
	r := newRun()
	if Run(r, Options{Strict: true}); !reflect.DeepEqual(r, newRun()) {
		t.Errorf("the record is now %+v", r)
	}
}

func TestALostPropertyDoesNotFollowFromRetainHandling(t *testing.T) {
	const contentType = "v5/MQTT-3.3.2-20"
	property := record.Outcome{
		Verdict: record.Fail, Statement: contentType, Broad: contentType, General: true, Cause: "property-content-type",
	}
	for _, other := range []string{"v5/MQTT-3.3.1-11", "v5/MQTT-3.3.1-13"} {
		r := runOf(attempt(handWritten, "retain", wrong(other)), attempt(scenario, "retain", property))
		wantViolations(t, r, scenario, "fail "+contentType+" []")
	}
}
