package control

import (
	"bufio"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/engine/supervisor"
	"github.com/mqttcheck/mqttcheck/internal/testkit/brokertest"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/specs/probe"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

func inVirtualTime(t *testing.T, test func(testing.TB)) {
	virtual.Test(t, func(t *testing.T, n network.Network) { test(brokertest.On(t, n)) })
}

// targetAt returns a target on the network of the test.
func targetAt(t testing.TB, url string) probe.Target {
	target := probe.Target{URL: url, RunID: "test", Offered: map[string]bool{"v311": true, "v5": true}}
	network.Set(&target, brokertest.NetworkOf(t))
	return target
}

func TestAHealthyBrokerPassesAndKeepsNothing(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		broker := brokertest.Reference(t, reference.Options{})
		c := Calibrate(t.Context(), targetAt(t, broker.URL()))

		if fault := c.RoundTrip(t.Context(), time.Minute); fault != nil {
			t.Errorf("fault %+v", fault)
		}
		if len(c.routes) != 2 || !c.routes[0].delivers || !c.routes[1].delivers || c.Idle == 0 {
			t.Errorf("calibrated as %+v", c)
		}
		brokertest.HoldsNothing(t, broker)
	})
}

func TestEachFaultIsToldApart(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		const short, long = 300 * time.Millisecond, time.Minute
		for want, tc := range map[supervisor.State]struct {
			url  string
			wait time.Duration
		}{
			supervisor.Dead:       {brokertest.Nobody(t), long},
			supervisor.Stalled:    {brokertest.Listen(t, brokertest.Silence), short},
			supervisor.NotRouting: {brokertest.Listen(t, acceptsAndCloses), long},
			supervisor.Closing:    {brokertest.Listen(t, func(net.Conn) {}), long},
			supervisor.Refusing:   {brokertest.Listen(t, brokertest.Answering("\x20\x02\x00\x05")), long},
		} {
			c := &Control{target: targetAt(t, tc.url), routes: []route{{version: wire.V311, delivers: true}}}
			if fault := c.RoundTrip(t.Context(), tc.wait); fault == nil || fault.State != want {
				t.Errorf("fault %+v, want state %d", fault, want)
			}
		}
	})
}

// acceptsAndCloses accepts CONNECT and closes the connection at the next packet.
func acceptsAndCloses(c net.Conn) {
	in := bufio.NewReader(c)
	_, _, _ = brokertest.NextFrame(in)
	_, _ = c.Write([]byte("\x20\x02\x00\x00"))
	_, _, _ = brokertest.NextFrame(in)
}

func TestOnlyWhatWorkedBeforeTheRunIsDemanded(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		c := Calibrate(t.Context(), targetAt(t, brokertest.Listen(t, acceptsAndCloses)))

		if fault := c.RoundTrip(t.Context(), time.Minute); fault != nil {
			t.Errorf("fault %+v of a broker that never delivered", fault)
		}
	})
}

func TestALimitThatTheBrokerNamesIsNoLossOfRouting(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		for answer, want := range map[string]supervisor.State{
			"\x90\x04\x00\x01\x00\x97": supervisor.Refusing, // SUBACK
			"\xe0\x02\x96\x00":         supervisor.Refusing, // DISCONNECT
			"\x90\x04\x00\x01\x00\x80": supervisor.NotRouting,
		} {
			url := brokertest.Listen(t, func(c net.Conn) {
				in := bufio.NewReader(c)
				for _, packet := range []string{"\x20\x03\x00\x00\x00", answer} {
					_, _, _ = brokertest.NextFrame(in)
					_, _ = c.Write([]byte(packet))
				}
			})
			c := &Control{target: targetAt(t, url), routes: []route{{version: wire.V5, delivers: true}}}
			if fault := c.RoundTrip(t.Context(), time.Minute); fault == nil || fault.State != want {
				t.Errorf("% x: fault %+v, want state %d", answer, fault, want)
			}
		}
	})
}

func TestASubscriptionMayTakeEffectLate(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		var lost atomic.Int32 // messages of each connection
		url := brokertest.Listen(t, func(c net.Conn) {
			for in, n := bufio.NewReader(c), int32(0); ; {
				head, body, err := brokertest.NextFrame(in)
				if err != nil {
					return
				}
				switch p, _ := wire.Parse(head, body, wire.V311); p.(type) {
				case wire.Connect:
					_, _ = c.Write([]byte("\x20\x02\x00\x00"))
				case wire.Subscribe:
					_, _ = c.Write([]byte("\x90\x03\x00\x01\x00"))
				case wire.Publish:
					if n++; n > lost.Load() {
						_, _ = c.Write(p.Append(nil, wire.V311))
					}
				}
			}
		})
		target := targetAt(t, url)
		delete(target.Offered, "v5")
		c := Calibrate(t.Context(), target)
		lost.Store(1)

		if fault := c.RoundTrip(t.Context(), 10*time.Second); fault != nil || !c.routes[0].delivers {
			t.Errorf("fault %+v, calibrated as %+v", fault, c)
		}
	})
}

func TestTheWaitIsShownRounded(t *testing.T) {
	inVirtualTime(t, func(t testing.TB) {
		c := &Control{target: targetAt(t, brokertest.Listen(t, brokertest.Silence)), routes: []route{{version: wire.V311, delivers: true}}}

		if fault := c.RoundTrip(t.Context(), 204_739_094); fault == nil || !strings.HasSuffix(fault.Seen, " within 200ms") {
			t.Errorf("fault %+v", fault)
		}
	})
}
