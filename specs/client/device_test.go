package client_test

import (
	"context"
	"io"
	"net"
	"net/url"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gobwas/ws"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
	"github.com/mqttcheck/mqttcheck/reference/client"
	"github.com/mqttcheck/mqttcheck/reference/packet"
	"github.com/mqttcheck/mqttcheck/reports"
	"github.com/mqttcheck/mqttcheck/specs/runner"
	"github.com/mqttcheck/mqttcheck/specs/wire"
)

const deviceAddress = "127.0.0.1:1883"

// A device connects to deviceAddress until its context ends.
type device func(context.Context, network.Network)

// runDevice runs the checks of MQTT 3.1.1 on a device, in virtual time.
func runDevice(t *testing.T, c runner.ClientConfig, d device) (result reports.Result, err error) {
	t.Helper()
	checks(t) // listing needs a process, and so real time
	c.Listen, c.Versions = deviceAddress, []string{"3.1.1"}
	virtual.Suite(t, func(t *testing.T, n network.Network) {
		network.Set(&c, n)
		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() {
			time.Sleep(time.Second) // until the server listens
			d(ctx, n)
		})
		result, err = runner.RunClient(t.Context(), c)
		cancel()
		running.Wait()
	})
	return result, err
}

func echoDevice(defects ...string) device {
	return func(ctx context.Context, n network.Network) {
		c := client.Config{URL: "mqtt://" + deviceAddress, Version: packet.V311, KeepAlive: 5, Defects: defects}
		network.Set(&c, n)
		_ = client.Run(ctx, c) // it ends only with its context
	}
}

// sensor publishes once on each connection, and then sleeps without reading or closing.
func sensor(sleep time.Duration) device {
	return func(ctx context.Context, n network.Network) {
		for ctx.Err() == nil {
			if nc, err := n.Dial(ctx, deviceAddress); err == nil {
				defer nc.Close()
				_, _ = nc.Write(wire.Bytes(wire.V311, wire.Connect{ClientID: "sensor", CleanStart: true, KeepAlive: 60},
					wire.Publish{Topic: "temperature", Payload: "21"}))
			}
			time.Sleep(sleep)
		}
	}
}

func expectCleanResult(t *testing.T, r reports.Result, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range r.Findings {
		t.Errorf("got the finding %q in %q", f.Title, f.Checks)
	}
	if r.ExitCode() != 0 {
		t.Errorf("exit code %d with %+v", r.ExitCode(), r.Summary.ByVerdict)
	}
}

func TestASleepingSensorHasNoFinding(t *testing.T) {
	for _, sleep := range []time.Duration{3 * time.Second, 8 * time.Second, 30 * time.Second} {
		r, err := runDevice(t, runner.ClientConfig{}, sensor(sleep))
		expectCleanResult(t, r, err)
	}
}

func TestAnEchoDevicePasses(t *testing.T) {
	r, err := runDevice(t, runner.ClientConfig{}, echoDevice())
	expectCleanResult(t, r, err)
}

func TestADeviceThatReadsAnInvalidPacketAndStaysConnectedFails(t *testing.T) {
	const key = "v311/MQTT-3.3.1-4"
	r, err := runDevice(t, runner.ClientConfig{Select: []string{key}}, echoDevice("accepts-qos-3"))
	if got := verdictOf(r, key); err != nil || got != reports.Fail {
		t.Errorf("got %s (%v), want a failure", got, err)
	}
}

func TestANewConnectionEndsTheOldOne(t *testing.T) {
	var took time.Duration
	reconnects := func(ctx context.Context, n network.Network) {
		var conns []net.Conn
		for range 2 {
			nc, err := n.Dial(ctx, deviceAddress)
			if err != nil {
				t.Error(err)
				return
			}
			defer nc.Close()
			_, _ = nc.Write(wire.Bytes(wire.V311, wire.Connect{ClientID: "sensor", CleanStart: true}))
			conns = append(conns, nc)
			time.Sleep(time.Second)
		}
		began := time.Now()
		_, _ = io.Copy(io.Discard, conns[0])
		took = time.Since(began)
	}
	r, err := runDevice(t, runner.ClientConfig{Select: []string{"v311/3.1/first-connection", "v311/3.1/connect-format"}}, reconnects)
	expectCleanResult(t, r, err)
	if took > 0 {
		t.Errorf("the old connection stayed open for %s of virtual time", took)
	}
}

func TestAStrayConnectionBeforeTheFirstCONNECTIsIgnored(t *testing.T) {
	for _, stray := range []string{"POST / HTTP/1.1\r\n" + strings.Repeat("A: b\r\n", 20), "\xc0\x00", "\xff\xff\xff\xff\xff"} {
		afterStray := func(ctx context.Context, n network.Network) {
			if nc, err := n.Dial(ctx, deviceAddress); err == nil {
				_, _ = io.WriteString(nc, stray)
				_, _ = io.Copy(io.Discard, nc)
				_ = nc.Close()
			}
			echoDevice()(ctx, n)
		}
		r, err := runDevice(t, runner.ClientConfig{Select: []string{"v311/MQTT-3.1.0-1"}}, afterStray)
		expectCleanResult(t, r, err)
	}
}

func TestAnUnmaskedFrameIsNamed(t *testing.T) {
	unmasked := func(ctx context.Context, n network.Network) {
		nc, err := n.Dial(ctx, deviceAddress)
		if err != nil {
			return
		}
		defer nc.Close()
		_, _, _ = ws.Dialer{Protocols: []string{"mqtt"}}.Upgrade(nc, &url.URL{Host: "h", Path: "/"})
		_ = ws.WriteFrame(nc, ws.NewBinaryFrame(wire.Bytes(wire.V311, wire.Connect{ClientID: "c"})))
		_ = nc.SetReadDeadline(time.Now().Add(time.Second))
		if _, err := io.Copy(io.Discard, nc); err != nil {
			t.Errorf("the server did not close the connection: %v", err)
		}
		time.Sleep(2 * time.Second)
		c := client.Config{URL: "ws://" + deviceAddress, Version: packet.V311}
		network.Set(&c, n)
		_ = client.Run(ctx, c) // the run ends only once a client has connected
	}
	var progress strings.Builder
	c := runner.ClientConfig{Transport: "ws", Select: []string{"v311/MQTT-6.0.0-3"}, Progress: &progress}
	if _, err := runDevice(t, c, unmasked); err != nil || !strings.Contains(progress.String(), "without a mask") {
		t.Errorf("got %v and %q, want the mask named", err, &progress)
	}
}

func TestASmallSendBufferIsNoFaultOfTheParser(t *testing.T) {
	r, _ := runLaunches(t, "v311/2.1/split-packet", true, launch{sendBuffer: 100})
	expectCleanResult(t, r, nil)
}

func TestALimitOnThePayloadIsOnlyObserved(t *testing.T) {
	r, _ := runLaunches(t, "v311/3.3.3/long-payloads", true, launch{sendBuffer: 1000})
	expectCleanResult(t, r, nil)
	if !observes(r, "v311/3.3.3-payload-limit") {
		t.Errorf("the observations are %+v", r.Observations)
	}
}
