package campaign

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// withholding is the reference broker, except that a delivery on the topic a/ at QoS 1 is
// discarded, or with release is sent just before the next delivery.
func withholding(t *testing.T, nw network.Network, release bool) wire.Address {
	url, on := start(t, nw, reference.Options{}).URL, brokertest.On(t, nw)
	return at(nw, brokertest.Listen(on, func(client net.Conn) {
		brokertest.Relay(on, url, client, &withholder{client: client, release: release})
	}))
}

type withholder struct {
	client       io.Writer
	release      bool
	unread, held []byte
}

func (w *withholder) Write(b []byte) (int, error) {
	w.unread = append(w.unread, b...)
	for size, ok := wire.FrameSize(w.unread); ok && size <= len(w.unread); size, ok = wire.FrameSize(w.unread) {
		packet := w.unread[:size:size]
		w.unread = w.unread[size:]
		if packet[0] == 0x32 && strings.Contains(string(packet), "\x00\x02a/") {
			w.held = packet
			continue
		}
		if w.release && wire.Type(packet[0]>>4) == wire.PUBLISH {
			packet, w.held = append(w.held, packet...), nil
		}
		_, _ = w.client.Write(packet)
	}
	return len(b), nil
}

func TestAMessageThatTheNextReleasesIsNotLost(t *testing.T) {
	inMemory(t, func(t *testing.T, nw network.Network) {
		f, err := finding.Read(strings.NewReader("mqttcheck-replay 1\nprefix: a\n-- script --\nA open 3.1.1\n" + connect311 + subscribe1 + publish1))
		if err != nil {
			t.Fatal(err)
		}
		f.Oracle, f.Key = oracle.Model, "lost-message"
		for _, release := range []bool{false, true} {
			r, err := Replay(t.Context(), f, ReplayOptions{Address: withholding(t, nw, release), Patience: generous, Times: 1, timing: quick()})
			if err != nil || r.Happened == release || r.Other {
				t.Errorf("release %v: happened %v: %s, %v\n%s", release, r.Happened, r.About, err, r.Observed)
			}
		}
	})
}
