package play_test

import (
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/fuzz/play"
	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// twoMessages has five lines, after which c receives m1 and m2.
const twoMessages = `c > CONNECT
c > SUBSCRIBE filter={run}/t qos=1
c < SUBACK code=1
c > PUBLISH topic={run}/t qos=1 payload=m1
c > PUBLISH topic={run}/t qos=1 payload=m2 content-type=text
`

// playText plays a script on the reference broker, in virtual time.
func playText(t *testing.T, text string, o play.Options) (log *play.Log) {
	t.Helper()
	s, err := script.ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	virtual.Test(t, func(t *testing.T, n network.Network) {
		o.Address.URL, o.Trace = brokertest.Reference(brokertest.On(t, n), reference.Options{}).URL(), wire.NewTrace()
		network.Set(&o.Address, n)
		log = play.Play(t.Context(), s, o)
	})
	return log
}

func TestAWaitFailsOnlyIfItsPatternSaysSo(t *testing.T) {
	for steps, want := range map[string]int{ // the line that fails, or 0
		"c must PUBLISH payload=m2\nc must PUBLISH payload=m1": 0,
		"c must PUBLISH payload=m1\nc must PUBLISH payload=m1": 7,
		"c < PUBLISH payload=m1\nc never PUBLISH payload=m1":   0,
		"c never PUBLISH payload=m2":                           6,
		"c must PUBLISH topic={run}/t times=2":                 0,
		"c must PUBLISH times=3":                               6,
		"c never PUBLISH times=3":                              0,
		"c must PUBLISH payload=m2 after=m1":                   0,
		"c must PUBLISH payload=m1 after=m2":                   6,
		"c must PUBLISH payload=m1 without=content-type":       0,
		"c must PUBLISH payload=m2 without=content-type":       6,
		"c never close":                        0,
		"c must close":                         6,
		"c > bytes c1 00\nc must close":        0,
		"c > bytes c1 00\nc never close":       7,
		"c fin\nc must close":                  7,
		"c > PUBACK for=m2\nc > PUBACK for=m1": 0,
		"c > PUBACK for=m1\nc > PUBACK for=m1": 7,
		"c > PUBACK\nc > PUBACK\nc > PUBACK":   8,
	} {
		log, got := playText(t, twoMessages+steps, play.Options{}), 0
		if w, failed := log.Failed(); failed {
			got = log.Script[w.Step].Line
		}
		if got != want {
			t.Errorf("%q: line %d fails, want %d\n%s", steps, got, want, log.Text())
		}
	}
}

func TestAFailedWaitEndsTheScriptUnlessThePlayIsLenient(t *testing.T) {
	const text = twoMessages + "c < PUBLISH payload=m3\nc > PUBLISH topic={run}/t payload=m3"
	strict := playText(t, text, play.Options{})
	if _, failed := strict.Failed(); !failed || len(strict.Began) != len(strict.Script)-1 {
		t.Errorf("%d of %d steps were begun; failed: %v", len(strict.Began), len(strict.Script), failed)
	}
	lenient := playText(t, text, play.Options{Lenient: time.Second})
	if w, failed := lenient.Failed(); failed {
		t.Errorf("step %d fails, although its packet arrives before the end", w.Step)
	}
	for i, w := range lenient.Waits {
		if last := i == len(lenient.Waits)-1; w.Late != last {
			t.Errorf("step %d is late: %v", w.Step, w.Late)
		}
	}
}

func TestWithinReplacesThePatience(t *testing.T) {
	log := playText(t, "c > CONNECT\nc never PUBLISH\nc never PUBLISH within=7s", play.Options{Patience: time.Second})
	if len(log.Waits) != 2 || log.Waits[0].Took != time.Second || log.Waits[1].Took != 7*time.Second {
		t.Errorf("the waits are %+v", log.Waits)
	}
}

func TestAnAnswerHasThePacketIdentifierOfItsMessage(t *testing.T) {
	log := playText(t, twoMessages+"c > PUBACK for=m2 code=0x80", play.Options{})
	var id uint16
	var acks []string
	for _, e := range log.Events {
		if p, ok := e.Packet.Packet.(wire.Publish); ok && p.Payload == "m2" {
			id = p.ID
		}
		if e.Kind == play.Sent && wire.Type(e.Bytes[0]>>4) == wire.PUBACK {
			acks = append(acks, string(e.Bytes))
		}
	}
	if want := wire.Bytes(wire.V5, wire.Ack{Type: wire.PUBACK, ID: id, Code: 0x80}); len(acks) != 1 || acks[0] != string(want) {
		t.Errorf("the client sent %x, want %x", acks, want)
	}
}

func TestAPatternGetsTheTopicPrefix(t *testing.T) {
	log := playText(t, twoMessages+"c must PUBLISH topic={run}/t", play.Options{Address: wire.Address{TopicPrefix: "bench/"}})
	if _, failed := log.Failed(); failed || len(log.Waits) != 2 {
		t.Errorf("the waits are %+v\n%s", log.Waits, log.Text())
	}
}
