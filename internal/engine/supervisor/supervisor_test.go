package supervisor

import (
	"errors"
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func TestTheOutputOfABrokerHoldsNoCredential(t *testing.T) {
	target := probe.Target{URL: "ws://localhost/mqtt?v=5&token=abc%2Bdefgh", Username: "annabel", Password: []byte("opensesame")}
	for _, line := range []string{"New client connected (u'annabel')", "panic: password opensesame", "token abc+defgh"} {
		got := deathOf(target, errors.New("sh has ended: exit 1"), "version 5\n"+line+"\nout of memory\n")
		if got.Output != "version 5\n***\nout of memory" || got.Seen != "its process ended with exit 1" {
			t.Errorf("got %+v", got)
		}
	}
}
