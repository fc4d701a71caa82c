package shrink

import (
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
)

const twoMessages = `sub > CONNECT receive-maximum=9
sub < CONNACK
sub > SUBSCRIBE filter=t qos=2
sub < SUBACK id=1
idle > CONNECT
idle < CONNACK
pub > CONNECT
pub < CONNACK
pub > PUBLISH topic=t qos=2 payload=noise
pub < PUBREC id=1
pub > PUBREL
pub < PUBCOMP id=1
pause 200ms
pub > PUBLISH topic=t qos=2 retain=1 content-type=text payload=cause
pub < PUBREC id=2
pub > PUBREL
pub < PUBCOMP id=2
sub > PINGREQ
sub < PINGRESP
`

// needs returns an oracle for which a script shows the fault if its text has all the parts.
func needs(parts ...string) Oracle {
	return Oracle{Shows: func(s script.Script) (script.Script, bool) {
		text := s.Text()
		return s, !slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(text, part) })
	}}
}

func reduced(t *testing.T, text string, o Oracle) (string, []string) {
	t.Helper()
	s, err := script.ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	stages, needed := Exchange(t.Context(), s, o)
	var words []string
	for _, change := range needed {
		words = append(words, change.Words)
	}
	return stages[len(stages)-1].Text(), words
}

func TestExchangeDropsStepsWithTheirDependants(t *testing.T) {
	const want = `sub > CONNECT v=5
sub < CONNACK
sub > SUBSCRIBE id=1 filter=t
sub < SUBACK id=1
pub > CONNECT v=5
pub < CONNACK
pub > PUBLISH topic=t qos=1 retain=1 id=2 payload=cause
pub < PUBACK id=2
`
	for _, frugal := range []bool{false, true} {
		o := needs("SUBSCRIBE", "retain=1 id=2")
		o.Frugal = frugal
		got, changes := reduced(t, twoMessages, o)
		if got != want {
			t.Errorf("frugal %t: reduced to\n%s", frugal, got)
		}
		if !frugal && !slices.Contains(changes, "without RETAIN 1 in the PUBLISH of pub") {
			t.Errorf("the changes are %q", changes)
		}
	}
}

func TestACarefulExchangeKeepsEveryMessageAndField(t *testing.T) {
	o := needs("SUBSCRIBE", "payload=cause")
	o.Careful = true
	got, _ := reduced(t, twoMessages, o)
	for part, stays := range map[string]bool{"noise": true, "receive-maximum": true, "idle": false, "PINGREQ": false, "pause": false} {
		if strings.Contains(got, part) != stays {
			t.Errorf("%s stays: %t, in\n%s", part, !stays, got)
		}
	}
}

func TestExchangeKeepsWhatOrdersTwoClients(t *testing.T) {
	const text = `pub > CONNECT v=5
pub < CONNACK
pub > PUBLISH topic=t qos=1 id=1 payload=m
pub < PUBACK id=1
sub > CONNECT v=5
sub < CONNACK
sub fin
sub > CONNECT v=5
`
	o := needs("payload=m", "sub < CONNACK")
	o.Keeps = func(st script.Step) bool { return st.Line == 8 }
	if got, _ := reduced(t, text, o); got != text {
		t.Errorf("reduced to\n%s", got)
	}
}

// manyMessages returns a script in which one client publishes messages with a property each.
func manyMessages(n int) string {
	text := "pub > CONNECT\npub < CONNACK\n"
	for i := 1; i <= n; i++ {
		text += fmt.Sprintf("pub > PUBLISH topic=t qos=1 content-type=text payload=m%d\npub < PUBACK id=%d\n", i, i)
	}
	return text
}

// needsLines returns an oracle for which a script shows the fault if enough of its steps have a part.
func needsLines(part string, least int) Oracle {
	return Oracle{Shows: func(s script.Script) (script.Script, bool) {
		return s, strings.Count(strings.Join(s.Lines(), "\n"), part) >= least
	}}
}

func packetsIn(t *testing.T, text string) int {
	t.Helper()
	s, err := script.ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	return s.Packets()
}

// counted returns an oracle that counts its plays and their steps.
func counted(o Oracle, plays, steps *atomic.Int64) Oracle {
	shows := o.Shows
	o.Shows = func(s script.Script) (script.Script, bool) {
		plays.Add(1)
		steps.Add(int64(len(s)))
		return shows(s)
	}
	return o
}

func TestIndependentEditsAreCombinedInOnePlay(t *testing.T) {
	const messages, editsOfEach = 10, 3
	var plays, steps atomic.Int64

	got, _ := reduced(t, manyMessages(messages), counted(needsLines("payload=m7", 1), &plays, &steps))

	if want := "pub > CONNECT v=5\npub < CONNACK\npub > PUBLISH topic=t payload=m7\n"; got != want {
		t.Errorf("reduced to\n%s", got)
	}
	if most := int64(messages*editsOfEach + 5); plays.Load() > most {
		t.Errorf("%d plays, want at most %d", plays.Load(), most)
	}
}

func TestEditsThatRuleEachOtherOutStillReachTheMinimum(t *testing.T) {
	got, _ := reduced(t, manyMessages(12), needsLines("qos=1", 5))

	if packetsIn(t, got) != 1+5 || strings.Contains(got, "content-type") {
		t.Errorf("reduced to\n%s", got)
	}
}

func TestTheWorkOnALongScriptIsBounded(t *testing.T) {
	const messages = 150
	text := manyMessages(messages)
	var plays, steps atomic.Int64

	got, _ := reduced(t, text, counted(needsLines("qos=1", messages), &plays, &steps))

	// The last round may begin just below the bound. It plays single edits, and then sets of them.
	most := int64(mostSteps + mostRoundSteps + (2*setSizes+2)*(2*messages+3))
	if steps.Load() > most || packetsIn(t, got) != 1+messages {
		t.Errorf("%d plays of %d steps, want at most %d steps; reduced to\n%s", plays.Load(), steps.Load(), most, got)
	}
}
