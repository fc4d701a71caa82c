package campaign

import (
	"io"
	"net"
	"strings"
	"testing"

	"github.com/mqttcheck/mqttcheck/fuzz/finding"
	"github.com/mqttcheck/mqttcheck/fuzz/oracle"
	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

// withholding is the reference broker, except that a delivery on the topic a/ at QoS 1 is
// discarded, or with release is sent just before the next delivery.
func withholding(t *testing.T, release bool) wire.Address {
	address := strings.TrimPrefix(start(t, reference.Options{}).URL, "mqtt://")
	return wire.Address{URL: brokertest.Listen(t, func(client net.Conn) {
		broker, err := net.Dial("tcp", address)
		if err != nil {
			return
		}
		go func() {
			defer broker.Close()
			_, _ = io.Copy(broker, client)
		}()
		var unread, held []byte
		for buffer := make([]byte, 4096); err == nil; {
			var n int
			n, err = broker.Read(buffer)
			unread = append(unread, buffer[:n]...)
			for size, ok := wire.FrameSize(unread); ok && size <= len(unread); size, ok = wire.FrameSize(unread) {
				packet := unread[:size:size]
				unread = unread[size:]
				if packet[0] == 0x32 && strings.Contains(string(packet), "\x00\x02a/") {
					held = packet
					continue
				}
				if release && wire.Type(packet[0]>>4) == wire.PUBLISH {
					packet, held = append(held, packet...), nil
				}
				_, _ = client.Write(packet)
			}
		}
	})}
}

func TestAMessageThatTheNextReleasesIsNotLost(t *testing.T) {
	t.Parallel()
	f, err := finding.Read(strings.NewReader("mqttcheck-replay 1\nprefix: a\n-- script --\nA open 3.1.1\n" + connect311 + subscribe1 + publish1))
	if err != nil {
		t.Fatal(err)
	}
	f.Oracle, f.Key = oracle.Model, "lost-message"
	for _, release := range []bool{false, true} {
		r, err := Replay(t.Context(), f, ReplayOptions{Address: withholding(t, release), Patience: generous, Times: 1, timing: quick()})
		if err != nil || r.Happened == release || r.Other {
			t.Errorf("release %v: happened %v: %s, %v\n%s", release, r.Happened, r.About, err, r.Observed)
		}
	}
}
