package runner

import (
	"testing"

	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func TestTheLastWordsOfABrokerHoldNoCredential(t *testing.T) {
	t.Parallel()
	target := probe.Target{URL: "ws://localhost/mqtt?v=5&token=abc%2Bdefgh", Username: "annabel", Password: []byte("opensesame")}
	for _, line := range []string{"New client connected (u'annabel')", "password opensesame", "token abc+defgh"} {
		want := "; it said: version 5 / *** / out of memory"
		if got := lastWords(target, "start\nversion 5\n"+line+"\nout of memory\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
