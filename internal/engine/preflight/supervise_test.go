package preflight

import (
	"io"
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/proc"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

func TestReadyMeansThatConnectIsAnswered(t *testing.T) {
	for _, tc := range []struct {
		name, scheme, answer string
		want                 proc.State
	}{
		{"a forwarder that closes", "mqtt", "", proc.Accepts},
		{"the same before TLS", "mqtts", "", proc.Accepts},
		{"a proxy without its server", "ws", "HTTP/1.1 502 Bad Gateway\r\n\r\n", proc.Accepts},
		{"a wrong path", "ws", "HTTP/1.1 404 Not Found\r\n\r\n", proc.Answers},
		{"a wrong password", "mqtt", "\x20\x02\x00\x04", proc.Answers},
		{"a broker", "mqtt", "\x20\x02\x00\x00", proc.Answers},
	} {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				_, _ = c.Write([]byte(tc.answer))
				_ = c.(*net.TCPConn).CloseWrite()
				_, _ = io.Copy(io.Discard, c)
				_ = c.Close()
			}
		}()
		got, seen := stateOf(t.Context(), probe.Target{URL: tc.scheme + "://" + l.Addr().String(), Timeout: time.Minute})
		if _ = l.Close(); got != tc.want {
			t.Errorf("%s: state %d (%s), want %d", tc.name, got, seen, tc.want)
		}
	}
}
