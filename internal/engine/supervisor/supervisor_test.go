package supervisor

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// ended is a process that has ended with some output.
type ended struct {
	Process
	output string
}

func (ended) Alive() error         { return errors.New("proc: it has ended") }
func (e ended) LastOutput() string { return e.output }

func TestTheOutputOfABrokerHoldsNoCredential(t *testing.T) {
	target := probe.Target{URL: "ws://localhost/mqtt?v=5&token=abc%2Bdefgh", Username: "annabel", Password: []byte("opensesame")}
	for _, line := range []string{"New client connected (u'annabel')", "panic: password opensesame", "token abc+defgh"} {
		b := Broker{Secrets: target.Privacy().Secrets, Redact: strings.Clone}
		b.Process = ended{output: "version 5\n" + line + "\nout of memory\n"}
		got := b.Death()
		if got.Exit.Output != "version 5\n***\nout of memory" || got.Seen != "it has ended" {
			t.Errorf("got %+v with %+v", got, got.Exit)
		}
	}
}

func TestTheStepOfAScriptDoesNotRestartADeadBroker(t *testing.T) {
	b := Broker{Process: ended{}, Redact: strings.Clone}
	err := b.RestartIfAlive(t.Context(), false)
	if err == nil || b.Generation() != 0 {
		t.Errorf("error %v in generation %d", err, b.Generation())
	}
}

func TestABrokerGetsTimeToServeAgain(t *testing.T) {
	for state, lasts := range map[State]time.Duration{Refusing: 20 * time.Second, Closing: 20 * time.Second, NotRouting: time.Second, Dead: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			until := time.Now().Add(lasts)
			asked := 0
			b := Broker{Control: func(context.Context, time.Duration) *Fault {
				asked++
				if time.Now().Before(until) {
					return &Fault{State: state}
				}
				return nil
			}}
			lasting, meanwhile := b.Settle(t.Context(), time.Minute, 2*time.Second)
			if lasting != nil || asked > 12 || (meanwhile != nil) != (state == Dead) {
				t.Errorf("state %d: %+v lasts after %d round trips, with %+v meanwhile", state, lasting, asked, meanwhile)
			}
		})
	}
}

func TestOneRefusedConnectionOfAFullBrokerIsNoDeath(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answers := []*Fault{{State: Refusing}, {State: Dead}, nil}
		b := Broker{Control: func(context.Context, time.Duration) *Fault {
			next := answers[0]
			answers = answers[1:]
			return next
		}}
		if lasting, meanwhile := b.Settle(t.Context(), time.Minute, 2*time.Second); lasting != nil || meanwhile != nil {
			t.Errorf("%+v lasts, with %+v meanwhile", lasting, meanwhile)
		}
	})
}
