package play

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/script"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// echoing has a client of MQTT 5.0 subscribe to a topic at QoS 2, and publishQoS2 publishes on it.
const (
	echoing = `A open 5
A > 10 0e 0004 "MQTT" 05 02 0000 00 0001 61
A > 82 07 0001 00 0001 74 02
A fence
`
	publishQoS2 = "A > 34 07 0001 74 0002 00 6d\nA fence\nA fence\n"
)

// answers lists the acknowledgements that the player has sent, each with the step at which it did.
func answers(l *Log) (list []string) {
	for _, e := range l.Events {
		if e.Kind != Sent || !e.Auto {
			continue
		}
		if p, _ := wire.Parse(e.Bytes[0], wire.Body(e.Bytes), wire.V5); wire.Type(e.Bytes[0]>>4) != wire.PINGREQ {
			line := "the end"
			if e.Step < len(l.Script) {
				line = strings.TrimSpace(l.Script[e.Step : e.Step+1].String())
			}
			list = append(list, line+": "+p.(wire.Ack).Type.String()+map[bool]string{true: " failed"}[wire.Failure(p)])
		}
	}
	return list
}

func TestHeldAcknowledgementsAreSentLater(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		address := start(t, nw, reference.Options{})
		for text, want := range map[string][]string{
			"A hold\n" + publishQoS2:                                    nil,
			"A hold\n" + publishQoS2 + "A ack 80":                       {"A ack 80: PUBREC failed"},
			"A hold pubcomp\n" + publishQoS2 + "A ack":                  {"A fence: PUBREC", "A ack: PUBCOMP"},
			"A hold\n" + publishQoS2 + "A hold pubcomp\nA fence":        {"A hold pubcomp: PUBREC"},
			"A stall 10s\n" + publishQoS2 /* a fence ends the stall */ : {"A fence: PUBREC", "A fence: PUBCOMP"},
		} {
			l := Play(t.Context(), parse(t, echoing+text), Options{Address: address, Patience: generous})
			if got := answers(l); !slices.Equal(got, want) {
				t.Errorf("%s\nsends %q, want %q", text, got, want)
			}
		}
	})
}

func TestAStalledClientReadsNothing(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		l := Play(t.Context(), parse(t, echoing+"A stall 10s\nA > c000 c000 c000\npause 50ms"), Options{Address: start(t, nw, reference.Options{}), Patience: generous})
		read := 0
		for _, e := range l.Events {
			if e.Kind == Received && e.Step > 3 && e.Step < len(l.Script) {
				read++
			}
		}
		if read > 1 { // it was waiting for one already
			t.Errorf("%d packets were read:\n%s", read, l.Text())
		}
	})
}

func TestARestartEndsAllConnections(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		restarts := 0
		o := Options{Address: start(t, nw, reference.Options{}), Patience: generous, Restart: func(context.Context) error { restarts++; return nil }}
		text := Play(t.Context(), parse(t, echoing+"restart\nA > c0 00"), o).Text()
		_, after, restarted := strings.Cut(text, "the broker is restarted\n")
		if restarts != 1 || !restarted || strings.Contains(after, "PING") {
			t.Errorf("%d restarts:\n%s", restarts, text)
		}
	})
}

func TestAKillIsNoOrderlyRestart(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		kills, trace := 0, wire.NewTrace()
		o := Options{Address: start(t, nw, reference.Options{}), Trace: trace, Kill: func(context.Context) error { kills++; return nil }}
		s, err := script.ParseText("kill > CONNECT\nkill < CONNACK\nkill # the broker\nkill > CONNECT\nkill must CONNACK\n")
		if err != nil {
			t.Fatal(err)
		}

		log := Play(t.Context(), s, o)

		killed := func(s wire.Step) bool { return s.Kind == wire.StepRestarted && !s.Durable }
		if _, failed := log.Failed(); failed || kills != 1 || !slices.ContainsFunc(trace.History().Steps, killed) {
			t.Errorf("%d kills:\n%s", kills, log.Text())
		}
		if text := s.Text(); !strings.Contains(text, "\nkill\n") || strings.Contains(text, "open") {
			t.Errorf("the script is printed as\n%s", text)
		}
	})
}

func TestFramesReachTheBrokerAsWritten(t *testing.T) {
	virtual.Test(t, func(t *testing.T, nw network.Network) {
		address := start(t, nw, reference.Options{Listen: []string{"ws://127.0.0.1:0"}})
		for frames, answered := range map[string]bool{
			"binary:1 binary": true, "binary+more:1 continuation+more continuation": true,
			"text": false, "binary+unmasked": false, "binary+rsv=1": false, "continuation": false, "ping:126 binary": false, "binary+length=9223372036854775808": false,
		} {
			l := Play(t.Context(), parse(t, echoing+"A frames "+frames+" > a2 06 0002 00 0001 74"), Options{Address: address, Patience: generous})
			misframed := slices.ContainsFunc(l.Events, func(e Event) bool { return e.Misframed })
			if got := received(l, 0)[wire.UNSUBACK] == 1; got != answered || misframed == answered {
				t.Errorf("%s: answered: %v, misframed: %v", frames, got, misframed)
			}
		}
	})
}
