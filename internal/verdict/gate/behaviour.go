package gate

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/specs/checkid"
)

// Behaviour is what a broker or a client did in one run, including the replays of that run.
type Behaviour struct {
	// Plays has the plays of each case, by its id.
	Plays map[string][]Play
	// Recordings is how often the run went through all its cases.
	Recordings int
	Crashes    []Crash
	// Whole tells that the run went through the whole suite.
	Whole bool

	asked map[string]int // how many replays were to play each case
}

// Play is how one execution of a case came out.
type Play struct {
	// Verdict is Pass, Fail, Warn, Inconclusive or Unsupported. It is Untested if the case was not played.
	Verdict record.Verdict
	Faults  []Fault
	Choices []Choice
}

// conclusive tells whether the play got as far as the behaviour under test.
func (p Play) conclusive() bool { return p.Verdict == record.Pass || p.Verdict.IsViolation() }

func (p Play) played() bool { return p.Verdict != record.Untested }

func (p Play) shows(f Fault) bool { return slices.ContainsFunc(p.Faults, f.sameAs) }

// Fault is a kind of violation.
type Fault struct {
	Verdict record.Verdict // Fail or Warn
	// Statement is empty if several could explain the violation, and for a client that has stopped working.
	Statement string
	// Identity is empty for a violation in the result of an earlier release.
	record.Identity
}

// isGeneric tells whether only the statement makes the rule of a fault specific.
func (f Fault) isGeneric() bool {
	return slices.Contains([]string{record.Assertion, record.ValueAssertion, record.ListAssertion, record.PacketFormat}, f.Rule)
}

// sameAs tells whether two faults are of one kind. The statement for a rule of the judge depends on the rest of
// the history, so it is not compared.
func (f Fault) sameAs(other Fault) bool {
	return f.Identity == other.Identity && (f.Statement == other.Statement || !f.isGeneric())
}

// accepts tells whether a fault that was seen is this one, and is no graver.
func (f Fault) accepts(seen Fault) bool {
	return seen.Rule == "" || f.sameAs(seen) && (f.Verdict == record.Fail || seen.Verdict == record.Warn)
}

// mayBeRace tells whether a fault may be that of a flaky entry. A race can strike any type of packet.
func (f Fault) mayBeRace(flaky Entry) bool {
	f.Packet = flaky.Fault.Packet
	return flaky.Fault.accepts(f)
}

// noStatement stands in the text of a fault that has no statement.
const noStatement = "-"

// String returns the words of a fault in a baseline, such as "fail v5/MQTT-4.5.0-1 lost-message omits PUBLISH".
func (f Fault) String() string {
	statement := f.Statement
	if statement == "" {
		statement = noStatement
	}
	return strings.TrimSpace(strings.Join([]string{string(f.Verdict), statement, f.Rule, string(f.Act), f.Packet}, " "))
}

// ParseFault reads what [Fault.String] writes.
func ParseFault(text string) (Fault, error) {
	const leastWords, mostWords = 3, 5
	words := strings.Fields(text)
	if len(words) < leastWords || len(words) > mostWords || !record.Verdict(words[0]).IsViolation() {
		return Fault{}, errors.New("a fault is fail or warn, a statement, a rule, and perhaps an act and a packet type")
	}
	words = append(words, "", "")
	f := Fault{Verdict: record.Verdict(words[0])}
	f.Identity = record.Identity{Rule: words[2], Act: record.Act(words[3]), Packet: words[4]}
	if words[1] != noStatement {
		f.Statement = words[1]
	}
	if f.Act != "" && !slices.Contains(record.Acts, f.Act) {
		return Fault{}, fmt.Errorf("the act of a fault is one of %v", record.Acts)
	}
	return f, nil
}

// Choice is implementation-defined behaviour or a measured limit. A case can make several with one key.
type Choice struct{ Key, Value string }

func (c Choice) String() string { return c.Key + " " + c.Value }

// Crash is a death or a stall of the broker, or a crash of the client.
type Crash struct {
	// Kind is that of the finding, such as "died".
	Kind string
	// Site is a function, a source file, a message or an exit status. Where that says little, [After] and the
	// input follow. It is empty in the result of an earlier release.
	Site string
	// Checks are the ids of the checks that have caused it, or may have.
	Checks []string
}

// After separates the place of a crash from the type of the fatal packet, or from the id of the check that has
// caused a stall.
const After = " after "

// accepts tells whether a crash that was seen is this one. The search for the input does not succeed in every run.
func (c Crash) accepts(seen Crash) bool {
	place, input, _ := strings.Cut(c.Site, After)
	seenPlace, seenInput, _ := strings.Cut(seen.Site, After)
	sameInput := input == seenInput || input == "" || seenInput == "" || slices.Contains(seen.Checks, input)
	return c.Kind == seen.Kind && (seen.Site == "" || place == seenPlace && sameInput)
}

// groupOf returns the family of a scenario, and any other id as it is.
func groupOf(id string) string {
	if family, generated := checkid.FamilySpec(id); generated {
		return family
	}
	return id
}

// Limits is the id of the case whose choices are the limits that the profile has measured.
const Limits = "all/profile/limits"

// Delay returns the id of the case that warns of a late delivery, by the kind of its finding.
func Delay(kind string) string { return "all/profile/" + kind }

// InProfile tells whether a case is a part of the profile.
func InProfile(id string) bool {
	version, _, _ := strings.Cut(id, "/")
	return strings.HasPrefix(id, checkid.Profile(version, ""))
}
