package gate

import (
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
)

const (
	check    = "v5/3.3.1/example"
	family   = "v5/journey/live"
	scenario = family + "/qos2"
	sibling  = family + "/qos2/plus"

	lost   = "fail v5/MQTT-4.5.0-1 lost-message omits PUBLISH"
	wrong  = "fail v5/MQTT-3.3.1-3 assertion sends PUBLISH"
	warned = "warn v5/MQTT-3.3.1-3 assertion sends PUBLISH"
)

// play returns a play from a verdict, a fault, or "KEY=VALUE" for a pass with a choice.
func play(text string) Play {
	if f, err := ParseFault(text); err == nil {
		return Play{Verdict: f.Verdict, Faults: []Fault{f}}
	}
	if key, value, isChoice := strings.Cut(text, "="); isChoice {
		return Play{Verdict: record.Pass, Choices: []Choice{{key, value}}}
	}
	return Play{Verdict: record.Verdict(text)}
}

type plays map[string][]string

func (list plays) behaviour(recordings int) Behaviour {
	b := Behaviour{Plays: map[string][]Play{}, Recordings: recordings}
	for id, texts := range list {
		for _, text := range texts {
			b.Plays[id] = append(b.Plays[id], play(text))
		}
	}
	return b
}

func always(text string) []string { return slices.Repeat([]string{text}, ConfirmingPlays) }

func twice(text string) []string { return []string{text, text} }

func titled(e Entry) (title, reason string) { return "Title of " + e.Fault.Rule, "" }

// updated returns a baseline as it is read back from its text.
func updated(t *testing.T, old *Baseline, now Behaviour) *Baseline {
	t.Helper()
	return parsed(t, strings.Join(Record(old, now, titled).Lines(), "\n"))
}

func parsed(t *testing.T, text string) *Baseline {
	t.Helper()
	b, invalid := Parse(strings.Split(text, "\n"))
	if len(invalid) > 0 {
		t.Fatalf("%v in\n%s", invalid, text)
	}
	return b
}

func TestWhatEachChangeAmountsTo(t *testing.T) {
	for _, tc := range []struct {
		name      string
		then, now plays
		want      string
	}{
		{"a pass stays", plays{check: twice("pass")}, plays{check: {"pass"}}, ""},
		{"a pass fails", plays{scenario: twice("pass")}, plays{scenario: always(lost)}, "regression"},
		{"a pass warns", plays{check: twice("pass")}, plays{check: always(warned)}, "regression"},
		{"a pass is inconclusive", plays{check: twice("pass")}, plays{check: always("inconclusive")}, "regression"},
		{"a pass is unsupported", plays{check: twice("pass")}, plays{check: always("unsupported")}, "regression"},
		{"a pass fails in varying ways", plays{check: twice("pass")}, plays{check: {lost, wrong, "inconclusive"}}, "regression"},
		{"a pass fails once", plays{check: twice("pass")}, plays{check: {lost, lost, "pass"}}, "flaky"},
		{"a pass is inconclusive once", plays{check: twice("pass")}, plays{check: {"inconclusive", "pass"}}, ""},
		{"a pass is not played", plays{scenario: twice("pass")}, plays{scenario: {"untested"}}, "unplayed"},
		{"a family is not played", plays{scenario: twice("pass")}, plays{family: {"untested"}}, "unplayed"},
		{"a pass is not selected", plays{check: twice("pass")}, plays{}, ""},
		{"a failure stays", plays{check: twice(wrong)}, plays{check: {wrong}}, ""},
		{"a failure changes", plays{check: twice(wrong)}, plays{check: always(lost)}, "regression"},
		{"a warning becomes a failure", plays{check: twice(warned)}, plays{check: always(wrong)}, "regression"},
		{"a failure becomes a warning", plays{check: twice(wrong)}, plays{check: {warned}}, ""},
		{"the judge names another statement", plays{scenario: twice(lost)}, plays{scenario: {strings.Replace(lost, "4.5.0", "4.4.0", 1)}}, ""},
		{"an assertion names another statement", plays{check: twice(wrong)}, plays{check: always(strings.Replace(wrong, "1-3", "1-1", 1))}, "regression"},
		{"a failure is fixed", plays{check: twice(wrong)}, plays{check: always("pass")}, "fixed"},
		{"a failure is absent once", plays{check: twice(wrong)}, plays{check: {"pass", wrong}}, ""},
		{"a failure is not reached", plays{check: twice(wrong)}, plays{check: {"inconclusive"}}, ""},
		{"a known fault spreads to a pass", plays{scenario: twice(lost), sibling: twice("pass")}, plays{sibling: always(lost)}, "regression"},
		{"a flaky fault moves", plays{scenario: {lost, "pass"}, sibling: twice("pass")}, plays{sibling: always(lost)}, ""},
		{"a flaky case that passed once has another fault", plays{scenario: {lost, "pass"}}, plays{scenario: always(wrong)}, "unknown"},
		{"a flaky case that passed twice has another", plays{scenario: {lost, "pass", "pass"}}, plays{scenario: always(wrong)}, "regression"},
		{"a flaky fault reaches another family", plays{scenario: {lost, "pass"}, check: twice("pass")}, plays{check: always(lost)}, "regression"},
		{"a race has masked a known fault",
			plays{scenario: twice(strings.Replace(wrong, "PUBLISH", "PUBREL", 1)), sibling: {wrong, "pass"}, check: twice(lost)},
			plays{scenario: always(lost)}, ""},
		{"a race gives way to a new fault",
			plays{scenario: twice(wrong), sibling: {wrong, "pass"}}, plays{scenario: always(lost)}, "regression"},
		{"a steady fault gives way to a known one",
			plays{scenario: twice(wrong), check: twice(lost)}, plays{scenario: always(lost)}, "regression"},
		{"a case is new", plays{}, plays{check: {wrong}}, "unknown"},
		{"a case was blocked", plays{scenario: twice("untested")}, plays{scenario: {lost}}, "unknown"},
		{"a case passed only once", plays{check: {"pass", "inconclusive"}}, plays{check: always("inconclusive")}, ""},
		{"a new scenario has a known fault", plays{scenario: twice(lost)}, plays{sibling: {lost}}, ""},
		{"a choice changes", plays{check: twice("k=a")}, plays{check: always("k=b")}, "regression"},
		{"a choice changes once", plays{check: twice("k=a")}, plays{check: {"k=b", "k=a"}}, ""},
		{"a choice is random", plays{check: {"k=a", "k=b"}}, plays{check: always("k=c")}, ""},
		{"a choice is new", plays{check: twice("pass")}, plays{check: {"k=a"}}, ""},
	} {
		b := updated(t, &Baseline{}, tc.then.behaviour(2))
		var got []string
		for _, c := range Compare(b, tc.now.behaviour(1)).Changes {
			got = append(got, string(c.Kind))
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestWhichCasesAreReplayed(t *testing.T) {
	then := plays{check: twice("pass"), family: twice("pass"), scenario: twice("pass"), sibling: twice("pass"), family + "/part": twice(wrong)}
	b := updated(t, &Baseline{}, then.behaviour(2))
	for _, tc := range []struct {
		name string
		now  plays
		want []string
	}{
		{"nothing differs", plays{check: {"pass"}}, nil},
		{"a change", plays{check: {lost}}, []string{check}},
		{"a change that has passed since", plays{check: {lost, "pass"}}, nil},
		{"a confirmed change", plays{check: always(lost)}, nil},
		{"a further change once the answer is certain", plays{check: always(lost), scenario: {lost}}, nil},
		{"a blocked scenario waits for its blocker", plays{scenario: {lost}, sibling: {"untested"}}, []string{scenario}},
		{"and is played once that is cleared", plays{scenario: {lost, "pass"}, sibling: {"untested"}}, []string{sibling}},
		{"a case that cannot be played", plays{check: {"untested", "untested", "untested"}}, nil},
		{"a known scenario that its family has left out", plays{family: {"pass"}}, []string{family + "/part"}},
		{"a case that --fail-fast has left out waits too", plays{check: {lost}, family: {"untested"}}, []string{check}},
		{"a fix", plays{family + "/part": {"pass"}}, []string{family + "/part"}},
	} {
		if got := Pending(b, tc.now.behaviour(1)); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %q, want %q", tc.name, got, tc.want)
		}
	}
}

func TestAReplayThatYieldsNothingIsNotRepeated(t *testing.T) {
	b := updated(t, &Baseline{}, plays{scenario: twice(lost)}.behaviour(2))
	unselected := record.Case{ID: scenario, Verdict: record.Fail, Violations: []record.Outcome{{Verdict: record.Fail, Excuse: record.Unselected}}}
	attempts := []record.Attempt{{Check: record.Check{ID: family}, Cases: []record.Case{unselected}}}
	now := Observe(record.Run{Planned: []string{family}, Attempts: attempts})

	now.Add(record.Run{Planned: Pending(b, now), Attempts: attempts})

	if ids := Pending(b, now); len(ids) > 0 {
		t.Errorf("%q is pending again", ids)
	}
}

func TestWhichCrashesAreKnown(t *testing.T) {
	b := parsed(t, Header+"\nknown crash died main.route\nknown crash died signal SIGSEGV after PUBLISH\nflaky crash stalled unknown after "+check)
	for _, tc := range []struct {
		crash Crash
		known bool
	}{
		{Crash{Kind: "died", Site: "main.route"}, true},
		{Crash{Kind: "died", Site: "main.retain"}, false},
		{Crash{Kind: "stalled", Site: "main.route"}, false},
		{Crash{Kind: "died", Site: "signal SIGSEGV"}, true},
		{Crash{Kind: "died", Site: "signal SIGSEGV after SUBSCRIBE"}, false},
		{Crash{Kind: "stalled", Site: "unknown after " + scenario}, false},
		{Crash{Kind: "stalled", Site: "unknown after " + scenario, Checks: []string{scenario, check}}, true},
	} {
		if d := Compare(b, Behaviour{Crashes: []Crash{tc.crash}}); (len(d.NewCrashes) == 0) != tc.known {
			t.Errorf("%+v: want known %v", tc.crash, tc.known)
		}
	}
	if partial := updated(t, b, Behaviour{}); len(partial.Entries) != 3 {
		t.Errorf("a part of the suite leaves %v", partial.Entries)
	}
	if whole := updated(t, b, Behaviour{Whole: true}); len(whole.Entries) != 1 || whole.Entries[0].Kind != FlakyCrash {
		t.Errorf("a whole run without a crash leaves %v", whole.Entries)
	}
}

func TestAnUpdateKeepsWhatTheUserWrote(t *testing.T) {
	old := parsed(t, strings.Join([]string{
		Header, "# About the file.", "",
		"## A title of my own", "# About the loss.",
		"known " + scenario + " " + lost + " # until 2.1",
		"known " + sibling + " " + lost,
		"flaky v5/4.6/order " + wrong + " # rare",
		"flaky v5/4.6/other " + wrong,
		"flaky v5/4.6/exempt", "",
		"known v311/3.3.1/not-run " + wrong,
		"pass v311/3.12.4 pingresp",
		"# About the fuzzer.", "fail fuzz some-key",
	}, "\n"))
	now := plays{scenario: twice("pass"), sibling: twice(lost), "v5/4.6/order": twice("pass"), "v5/4.6/other": twice("pass")}.behaviour(2)

	b := updated(t, old, now)

	text := strings.Join(b.Lines(), "\n")
	for _, want := range []string{
		"# About the file.", "## A title of my own\n# About the loss.\nknown " + sibling + " " + lost + "  # until 2.1\n",
		"flaky v5/4.6/order " + wrong + "  # rare", "flaky v5/4.6/exempt", "known v311/3.3.1/not-run", "pass v311/3.12.4 pingresp",
		"pass v5/4.6 order other", "# About the fuzzer.\nfail fuzz some-key",
	} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing from\n%s", want, text)
		}
	}
	if strings.Contains(text, "known "+scenario+" ") || strings.Contains(text, "flaky v5/4.6/other") || !b.passed(scenario) {
		t.Errorf("a fixed fault is not guarded in\n%s", text)
	}
	if again := strings.Join(updated(t, b, now).Lines(), "\n"); again != text {
		t.Errorf("a second update gives\n%s\nafter\n%s", again, text)
	}
}

func TestAnInvalidLineIsNamedAndKept(t *testing.T) {
	for _, line := range []string{
		"mqttcheck-baseline 3", "known", "known example " + lost, "known " + check, "known " + check + " pass a b",
		"known " + check + " fail a rule forgets", "known crash died", "choice " + check + " key", "pass v5 name",
		"scenarios v5/3.3.1 1 abcde", "scenarios " + family + " 2 abcde", "scenarios " + family + " 1 abcdef",
	} {
		b, invalid := Parse([]string{Header, line})
		if len(invalid) != 1 || invalid[0].Number != 2 || !strings.Contains(strings.Join(b.Lines(), "\n"), "# not a valid entry: "+line) {
			t.Errorf("%q: got %v and %q", line, invalid, b.Lines())
		}
	}
}

func TestThePlaysOfARecord(t *testing.T) {
	fault, _ := ParseFault(lost)
	loss := record.Outcome{Verdict: record.Fail, Statement: fault.Statement, Identity: fault.Identity, Absence: true}
	excused := func(rule record.Rule) record.Outcome {
		o := loss
		o.Excuse.Rule = rule
		return o
	}
	attempt := func(c record.Conditions, outcomes ...record.Outcome) record.Attempt {
		return record.Attempt{Check: record.Check{ID: check, Cites: []string{fault.Statement}}, Conditions: c, Outcomes: outcomes}
	}
	fair, undecided := record.Conditions{}, record.Outcome{Verdict: record.Inconclusive}
	for _, tc := range []struct {
		name     string
		attempts []record.Attempt
		want     []record.Verdict
	}{
		{"no attempt", nil, []record.Verdict{record.Untested}},
		{"an intermittent loss", []record.Attempt{attempt(fair, loss), attempt(fair)}, []record.Verdict{record.Fail, record.Pass}},
		{"an unfair first attempt", []record.Attempt{attempt(fair, undecided), attempt(fair)}, []record.Verdict{record.Pass}},
		{"an excused loss", []record.Attempt{attempt(fair, excused(record.QueueLimit))}, []record.Verdict{record.Inconclusive}},
		{"a loss that is not selected", []record.Attempt{attempt(fair, excused(record.NotSelected))}, nil},
		{"a loss on a dead broker", []record.Attempt{attempt(record.Conditions{Obstacle: record.BrokerDied}, loss)}, []record.Verdict{record.Untested}},
		{"a loss at a limit", []record.Attempt{attempt(fair, loss), attempt(record.Conditions{AfterLimit: true})}, []record.Verdict{record.Pass}},
	} {
		var got []record.Verdict
		for _, p := range Observe(record.Run{Planned: []string{check}, Attempts: tc.attempts}).Plays[check] {
			got = append(got, p.Verdict)
		}
		if !slices.Equal(got, tc.want) {
			t.Errorf("%s: got %v, want %v", tc.name, got, tc.want)
		}
	}
}
