package preflight

import (
	"io"
	"net"
	"testing"

	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func TestPrefixThatMakesIdentifiersTooLong(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for _, tc := range []struct {
			prefix       string
			limit, found int
		}{{"short", 23, 0}, {"not-so-short", 23, 23}, {"not-so-short", 64, 0}} {
			url := brokertest.Listen(t, func(c net.Conn) {
				head := make([]byte, 2)
				_, _ = io.ReadFull(c, head)
				body := make([]byte, head[1])
				_, _ = io.ReadFull(c, body)
				p, _ := wire.Parse(head[0], body, wire.V311)
				var answer wire.Connack
				if connect, _ := p.(wire.Connect); len(connect.ClientID) > tc.limit {
					answer.Code = 2
				}
				_, _ = c.Write(wire.Bytes(wire.V311, answer))
				brokertest.Silence(c)
			})
			var o Profile
			o.measureIDs(t.Context(), reaching(t, probe.Target{URL: url, IDPrefix: tc.prefix, RunID: "abcdef"}))
			if o.LongestID != tc.found {
				t.Errorf("%+v: LongestID is %d", tc, o.LongestID)
			}
		}
	})
}
