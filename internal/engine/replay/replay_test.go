package replay_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/replay"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/internal/verdict/record"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// playOn plays a script on a reference broker, and checks that nothing is left on it.
func playOn(t *testing.T, broker reference.Options, target probe.Target, text string, o replay.Options) (p *replay.Played) {
	t.Helper()
	s, err := script.ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	virtual.Test(t, func(t *testing.T, n network.Network) {
		b := brokertest.Reference(brokertest.On(t, n), broker)
		target.URL, target.Timeout = b.URL(), time.Second
		network.Set(&target, n)
		p = replay.Broker{Target: target}.Play(t.Context(), s, o)
		brokertest.HoldsNothing(t, b)
	})
	if len(p.Leftovers) > 0 {
		t.Errorf("the leftovers are %v", p.Leftovers)
	}
	return p
}

func TestTheCleanUpLeavesNothing(t *testing.T) {
	for name, text := range map[string]string{
		"a Session of 3.1.1":     "c > CONNECT v=3.1.1 clean-start=0\nc > SUBSCRIBE filter=a qos=1\nc < SUBACK",
		"a Session of 5.0":       "c > CONNECT session-expiry-interval=3600\nc < CONNACK",
		"an assigned identifier": "c > CONNECT client-id=\"\" session-expiry-interval=3600\nc < CONNACK",
		"a retained message":     "c > CONNECT\nc > PUBLISH topic={run}/a qos=1 retain=1 payload=m\nc < PUBACK",
		"a retained will":        "c > CONNECT will-topic=w will-payload=m will-retain=1\nc < CONNACK",
		"a delayed will": "c > CONNECT session-expiry-interval=99 will-topic=w will-payload=m will-retain=1 will-delay-interval=9\n" +
			"c < CONNACK",
		"a Topic Alias": "c > CONNECT\nc < CONNACK\nc > PUBLISH topic=a topic-alias=1\n" +
			"c > PUBLISH topic-alias=1 qos=1 retain=1 payload=m\nc < PUBACK",
		"a failed wait": "c > CONNECT v=3.1.1 clean-start=0\nc > PUBLISH topic=a retain=1 payload=m\nc must SUBACK",
	} {
		t.Run(name, func(t *testing.T) {
			playOn(t, reference.Options{}, probe.Target{}, text, replay.Options{})
			playOn(t, reference.Options{}, probe.Target{TopicPrefix: "bench/", IDPrefix: "id"}, text, replay.Options{Prefix: true})
		})
	}
}

func TestTheCleanUpEndsASessionThatShouldHaveEndedByItself(t *testing.T) {
	broker := reference.Options{Defects: []string{"clean-session-kept-on-drop"}}
	playOn(t, broker, probe.Target{}, "c > CONNECT v=3.1.1\nc > SUBSCRIBE filter=a\nc < SUBACK\nc fin", replay.Options{})
}

func TestTheCleanUpReportsWhatTheBrokerKeeps(t *testing.T) {
	s, err := script.ParseText("c > CONNECT client-id=c session-expiry-interval=99\n" +
		"c > PUBLISH topic=a qos=1 retain=1 payload=m\nc < PUBACK")
	if err != nil {
		t.Fatal(err)
	}
	for defect, want := range map[string]record.Leftover{
		"clean-start-ignored": {Kind: "session", Name: "c"},
		"retain-empty-stored": {Kind: "retained", Name: "a"},
	} {
		virtual.Test(t, func(t *testing.T, n network.Network) {
			b := brokertest.Reference(brokertest.On(t, n), reference.Options{Defects: []string{defect}})
			target := probe.Target{URL: b.URL(), Timeout: time.Second}
			network.Set(&target, n)
			left := replay.Broker{Target: target}.Play(t.Context(), s, replay.Options{}).Leftovers
			if len(left) != 1 || left[0] != want {
				t.Errorf("%s: the leftovers are %v, want %v", defect, left, want)
			}
		})
	}
}

const echo = `c > CONNECT
c > SUBSCRIBE filter=TOPIC qos=1
c < SUBACK
c > PUBLISH topic=TOPIC qos=1 payload=m
c < PUBLISH`

func TestTheJudgeReadsPlainTopicsOnlyIfAsked(t *testing.T) {
	for _, c := range []struct {
		topic        string
		plain, fails bool
	}{{"{run}/t", false, true}, {"a/b", false, false}, {"a/b", true, true}} {
		faulty := reference.Options{Defects: []string{"dup-always"}}
		p := playOn(t, faulty, probe.Target{}, strings.ReplaceAll(echo, "TOPIC", c.topic), replay.Options{PlainTopics: c.plain})
		found := p.Violations(time.Second)
		if fails := len(found) > 0; fails != c.fails {
			t.Errorf("%+v: the judge finds %+v", c, found)
		}
	}
}

func TestAnEventHasTheLineOfItsStep(t *testing.T) {
	p := playOn(t, reference.Options{}, probe.Target{}, strings.ReplaceAll(echo, "TOPIC", "a"), replay.Options{})
	var lines []int
	for _, e := range p.Trace.Events() {
		if e.Dir == "send" && e.Type != "PUBACK" {
			lines = append(lines, p.Line(e.ID))
		}
	}
	if want := []int{1, 2, 4}; !slices.Equal(lines, want) {
		t.Errorf("the packets were sent in the lines %v, want %v", lines, want)
	}
}
