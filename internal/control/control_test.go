package control

import (
	"bufio"
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/brokertest"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func targetAt(url string) probe.Target {
	return probe.Target{URL: url, RunID: "test", Offered: map[string]bool{"v311": true, "v5": true}}
}

func TestAHealthyBrokerPassesAndKeepsNothing(t *testing.T) {
	t.Parallel()
	broker := brokertest.Reference(t, reference.Options{})
	c := Calibrate(t.Context(), targetAt(broker.URL()))

	if fault := c.RoundTrip(t.Context(), time.Minute); fault != nil {
		t.Errorf("fault %+v", fault)
	}
	if len(c.routes) != 2 || !c.routes[0].delivers || !c.routes[1].delivers || c.Idle == 0 {
		t.Errorf("calibrated as %+v", c)
	}
	brokertest.HoldsNothing(t, broker)
}

func TestEachFaultIsToldApart(t *testing.T) {
	t.Parallel()
	const short, long = 300 * time.Millisecond, time.Minute
	for want, tc := range map[State]struct {
		url  string
		wait time.Duration
	}{
		Dead:       {brokertest.Nobody(t), long},
		Stalled:    {brokertest.Listen(t, brokertest.Silence), short},
		NotRouting: {brokertest.Listen(t, acceptsAndCloses), long},
		Closing:    {brokertest.Listen(t, func(net.Conn) {}), long},
		Refusing:   {brokertest.Listen(t, brokertest.Answering("\x20\x02\x00\x05")), long},
	} {
		c := &Control{target: targetAt(tc.url), routes: []route{{wire.V311, true}}}
		if fault := c.RoundTrip(t.Context(), tc.wait); fault == nil || fault.State != want {
			t.Errorf("fault %+v, want state %d", fault, want)
		}
	}
}

// acceptsAndCloses accepts CONNECT and closes the connection at the next packet.
func acceptsAndCloses(c net.Conn) {
	in := bufio.NewReader(c)
	_, _, _ = brokertest.NextFrame(in)
	_, _ = c.Write([]byte("\x20\x02\x00\x00"))
	_, _, _ = brokertest.NextFrame(in)
}

func TestOnlyWhatWorkedBeforeTheRunIsDemanded(t *testing.T) {
	t.Parallel()
	c := Calibrate(t.Context(), targetAt(brokertest.Listen(t, acceptsAndCloses)))

	if fault := c.RoundTrip(t.Context(), time.Minute); fault != nil {
		t.Errorf("fault %+v of a broker that never delivered", fault)
	}
}
