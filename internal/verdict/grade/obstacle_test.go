package grade

import (
	"slices"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func verdictOf(key string, attempts ...record.Attempt) (record.Verdict, []Excused) {
	passing := record.Attempt{Check: record.Check{ID: "v5/1/passes", Cites: []string{key}}}
	result := Run(runOf(append(attempts, passing)...), Options{Versions: []string{"v5"}})
	i := slices.IndexFunc(result.Statements, func(s Statement) bool { return s.Key == key })
	return result.Statements[i].Verdict, result.Excused
}

func TestAProofSurvivesALaterObstacle(t *testing.T) {
	for _, obstacle := range []record.Obstacle{
		record.BrokerDied, record.BrokerRestarted, record.RunEnded, record.BrokerFull, record.BrokerSlow, record.ChildFailed,
	} {
		for _, void := range []bool{false, true} {
			a := attempt(handWritten, "", wrong(ping))
			a.Conditions = record.Conditions{Obstacle: obstacle, Void: void}
			if got, _ := verdictOf(ping, a); got != record.Fail {
				t.Errorf("%+v: %s", a.Conditions, got)
			}
		}
	}
}

func TestWhatAnObstacleExplainsIsExcused(t *testing.T) {
	connack := func(n wire.EventID, client, code string) record.Event {
		return record.Event{N: n, Client: client, Dir: "recv", Type: "CONNACK", Hex: "200300" + code + "00"}
	}
	for name, c := range map[string]struct {
		obstacle record.Obstacle
		outcome  record.Outcome
		trace    []record.Event
	}{
		"a refusal":                {record.BrokerFull, wrong(ping), []record.Event{connack(1, "a", "97")}},
		"a missing packet":         {record.BrokerDied, missing(ping, wire.PINGRESP), nil},
		"a restart behind a proxy": {record.BrokerFull, wrong(ping), []record.Event{connack(2, "a", "00"), connack(1, "b", "00")}},
		"a close":                  {record.BrokerDied, wrong(ping), []record.Event{{N: 1, Dir: "note"}}},
		"a lost Session":           {record.BrokerRestarted, wrong(ping), []record.Event{connack(2, "a", "00"), connack(1, "b", "00")}},
	} {
		a := attempt(handWritten, "", c.outcome)
		a.Trace = c.trace
		a.Conditions = record.Conditions{Obstacle: c.obstacle, Void: true}
		got, excused := verdictOf(ping, a)
		if got != record.Pass || len(excused) != 1 || excused[0].Rule != NoFairAttempt {
			t.Errorf("%s: %s, with %+v", name, got, excused)
		}
	}
}

func TestAnUnconfirmedViolationOutweighsAPass(t *testing.T) {
	absent := lost
	absent.Absence = true
	first := attempt(scenario, "", absent)
	ended := attempt(scenario, "")
	ended.Conditions = record.Conditions{Repeat: true, Obstacle: record.RunEnded}
	for key, want := range map[string]record.Verdict{emptyLevel: record.Inconclusive, loss: record.Inconclusive, ping: record.Pass} {
		if got, excused := verdictOf(key, first, ended); got != want || len(excused) != 1 {
			t.Errorf("%s is %s, want %s; excused are %+v", key, got, want, excused)
		}
	}
}

func TestAnAbsenceInTheSecondAttemptOnlyIsNoPass(t *testing.T) {
	second := attempt(handWritten, "", missing(will, wire.PUBLISH))
	second.Repeat = true
	if got, _ := verdictOf(will, attempt(handWritten, "", missing(ping, wire.PINGRESP)), second); got != record.Inconclusive {
		t.Errorf("the statement is %s", got)
	}
}

func TestAnotherFaultConfirmsNoAbsence(t *testing.T) {
	second := attempt(handWritten, "", missing(ping, wire.PUBLISH))
	second.Repeat = true
	second.Outcomes[0].Cause = "another assertion"
	if got, _ := verdictOf(ping, attempt(handWritten, "", missing(ping, wire.PINGRESP)), second); got != record.Inconclusive {
		t.Errorf("the statement is %s", got)
	}
}

func TestALimitExcusesAnAbsenceOnlyAfterARepeat(t *testing.T) {
	for obstacle, want := range map[record.Obstacle]record.Verdict{"": record.Pass, record.RunEnded: record.Inconclusive} {
		second := attempt(handWritten, "")
		second.Conditions = record.Conditions{Repeat: true, AfterLimit: true, Obstacle: obstacle}
		if got, _ := verdictOf(ping, attempt(handWritten, "", missing(ping, wire.PINGRESP)), second); got != want {
			t.Errorf("obstacle %q: %s, want %s", obstacle, got, want)
		}
	}
}

func TestAnExplainedScenarioDoesNotStandForAnUnexplainedOne(t *testing.T) {
	losesWithAlias := attempt(handWritten, "alias", missing(loss, wire.PUBLISH))
	reported := attempt(scenario, "will alias", lostWill)
	for trait, want := range map[string]record.Verdict{"alias": record.Pass, "window": record.Inconclusive} {
		family := attempt("v5/journey/live", "")
		family.Cases = []record.Case{{
			ID: "v5/journey/live/y", Violations: []record.Outcome{lostWill}, Traits: []string{"v5", "will", trait},
		}}
		if got, _ := verdictOf(will, losesWithAlias, reported, family); got != want {
			t.Errorf("beside a scenario with the trait %s: %s, want %s", trait, got, want)
		}
	}
}
