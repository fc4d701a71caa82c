package wire

import (
	"io"
	"net"
	"testing"
)

// Two equal packets are a retransmission only if the Session has one subscription, also if an
// earlier connection has made it.
func TestCopiesAreCountedAgainstTheSubscriptionsOfTheSession(t *testing.T) {
	for filters, accused := range map[int]bool{1: true, 2: false} {
		o, connect := Options{Version: V5, Trace: NewTrace()}, Connect{ClientID: "c"}
		subscriptions := []Subscription{{Filter: "a", QoS: 1}, {Filter: "+", QoS: 1}}[:filters]
		first := fake(t, o, func(nc *net.TCPConn) { hold(nc) })
		if err := first.Send(connect, Subscribe{ID: 1, Subscriptions: subscriptions}); err != nil {
			t.Fatal(err)
		}
		resumed := fake(t, o, func(nc *net.TCPConn) {
			_, _ = io.ReadFull(nc, Bytes(V5, connect))
			message := Publish{Topic: "a", QoS: 1, ID: 1}
			_, _ = nc.Write(Bytes(V5, Connack{Flags: 1}, message, message))
			_ = nc.CloseWrite()
		})

		if err := resumed.Send(connect); err != nil {
			t.Fatal(err)
		}

		_ = wait(t, resumed)
		if got := resumed.Violations(); len(got) > 0 != accused {
			t.Errorf("%d subscription(s): violations %+v", filters, got)
		}
	}
}
