package probe

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// A broker that answers nobody is told from one that does not answer one
// client: a wait that ran out accuses only the second.
func TestABrokerThatAnswersNobody(t *testing.T) {
	for answer, want := range map[string]bool{"": false, "\x20\x02\x00\x00": true, "\x20\x02\x00\x05": true, "HTTP": false} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer l.Close()
		go func() {
			c, err := l.Accept()
			if err != nil {
				return
			}
			defer c.Close()
			_, _ = io.WriteString(c, answer)
			_, _ = io.Copy(io.Discard, c)
		}()
		timeout := time.Minute
		if !want {
			timeout = 100 * time.Millisecond // it has to run out
		}
		b := New(Target{URL: "mqtt://" + l.Addr().String(), Timeout: timeout}, wire.V311)

		if got := b.answers(b.URL); got != want {
			t.Errorf("after %q: answers %v, want %v", answer, got, want)
		}
	}
}

// A spec may speak a version that the broker does not offer. A broker that says
// nothing to that is asked for a sign of life in the other one.
func TestASignOfLifeIsAskedForInAVersionThatIsOffered(t *testing.T) {
	for _, tc := range []struct {
		spoken, want wire.Version
		offered      map[string]bool
	}{
		{wire.V5, wire.V311, map[string]bool{"v311": true, "v5": false}},
		{wire.V311, wire.V5, map[string]bool{"v311": false, "v5": true}},
		{wire.V5, wire.V5, map[string]bool{"v311": true, "v5": true}},
		{wire.V5, wire.V5, nil},
	} {
		b := New(Target{URL: "mqtt://127.0.0.1:1", Offered: tc.offered}, tc.spoken)
		if got := b.greeted(); got != tc.want {
			t.Errorf("spoken %v, offered %v: greeted in %v, want %v", tc.spoken, tc.offered, got, tc.want)
		}
	}
}
