package reduce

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
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// In this script, "again" resumes the Session of "sub" and receives a message of "pub", as "late" does.
const crowd = `idle > CONNECT
idle < CONNACK
sub > CONNECT client-id=one session-expiry-interval=99
sub > SUBSCRIBE filter=a/+ qos=1
sub < SUBACK
sub fin
other > CONNECT
other > SUBSCRIBE filter=b
other > PUBLISH topic=b payload=noise
other < PUBLISH
late > CONNECT
late > SUBSCRIBE filter=a/1
late < SUBACK
pub > CONNECT
pub > PUBLISH topic=a/1 qos=1 payload=m
pub < PUBACK
again > CONNECT client-id=one clean-start=0
again < PUBLISH
`

func historyOf(t *testing.T, text string) (h wire.History) {
	t.Helper()
	s, err := script.ParseText(text)
	if err != nil {
		t.Fatal(err)
	}
	virtual.Test(t, func(t *testing.T, n network.Network) {
		b := brokertest.Reference(brokertest.On(t, n), reference.Options{})
		target := probe.Target{URL: b.URL(), Timeout: time.Second}
		network.Set(&target, n)
		h = replay.Broker{Target: target}.Play(t.Context(), s, replay.Options{}).Trace.History()
	})
	return h
}

func TestMarkedConnectionsComeFirstAndRelatedOnesSecond(t *testing.T) {
	h := historyOf(t, crowd)
	firstPacketOf := func(name string) wire.Mark {
		at := slices.IndexFunc(h.Steps, func(s wire.Step) bool { return s.Kind == wire.StepSent && h.Conns[s.Conn].Name == name })
		return wire.Mark{Event: h.Steps[at].Event, Role: wire.RoleTrigger}
	}
	missingAt := func(name string) wire.Mark {
		return wire.Mark{Event: firstPacketOf("other").Event, Role: wire.RoleMissing, Client: name}
	}
	for _, c := range []struct {
		marks []wire.Mark
		want  []string
	}{
		{nil, nil},
		{[]wire.Mark{missingAt("idle")}, []string{"idle"}},
		{[]wire.Mark{missingAt("again")}, []string{"again", "sub late pub again"}},
		{[]wire.Mark{firstPacketOf("pub")}, []string{"pub", "sub late pub again"}},
		{[]wire.Mark{firstPacketOf("pub"), missingAt("again")}, []string{"sub late pub again"}},
		{[]wire.Mark{firstPacketOf("idle"), firstPacketOf("other"), firstPacketOf("pub"), missingAt("late")}, nil},
	} {
		var got []string
		for _, part := range focused(h, c.marks) {
			var names []string
			for _, s := range part.Steps {
				if s.Kind == wire.StepOpened {
					names = append(names, part.Conns[s.Conn].Name)
				}
			}
			got = append(got, strings.Join(names, " "))
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("the parts for %+v are %q, want %q", c.marks, got, c.want)
		}
	}
}

func TestAPartKeepsTheRestartOfTheBroker(t *testing.T) {
	h := historyOf(t, crowd)
	h.Steps = append(h.Steps, wire.Step{Kind: wire.StepRestarted})
	part := restricted(h, connSet{1: true})

	if _, err := convert(part, nil, probe.Target{URL: h.Conns[0].URL, RunID: "abcdef"}); err != errRestart {
		t.Errorf("the error is %v", err)
	}
}
