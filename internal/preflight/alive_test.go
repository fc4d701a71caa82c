package preflight

import (
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/specs/probe"
)

// A broker that takes longer than the timeout for a CONNACK now and then is
// slow: it has not died.
func TestASlowBrokerHasNotDied(t *testing.T) {
	t.Parallel()
	url := brokertest.Listen(t, func(c net.Conn) {
		time.Sleep(probe.DefaultTimeout + 300*time.Millisecond)
		brokertest.Answering("\x20\x02\x00\x00")(c)
	})

	if err := (Profile{Offered: map[string]bool{"v311": true}}).Alive(t.Context(), probe.Target{URL: url}); err != nil {
		t.Errorf("the broker counts as dead: %v", err)
	}
}
