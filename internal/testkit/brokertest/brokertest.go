// Package brokertest has what tests of the suite put in the place of a broker:
// scripted listeners, brokers that do next to nothing, and certificates.
package brokertest

import (
	"io"
	"maps"
	"net"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/reference"
	"github.com/mqttcheck/mqttcheck/reference/core"
)

// Nobody returns a URL where nobody listens until the end of the test: it is
// the client's end of a connection, which holds the port; a closed listener would
// leave it to the next one that asks for any.
func Nobody(t testing.TB) string {
	t.Helper()
	l, err := NetworkOf(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	c, err := NetworkOf(t).Dial(t.Context(), l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	other, err := l.Accept()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { other.Close() })
	return "mqtt://" + c.LocalAddr().String()
}

// Listen serves each connection with the function, until the end of the test;
// the connection is closed when the function returns.
func Listen(t testing.TB, serve func(net.Conn)) string {
	t.Helper()
	l, err := NetworkOf(t).Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer c.Close()
				serve(c)
			}()
		}
	}()
	return "mqtt://" + l.Addr().String()
}

// Answering reads something, sends the answer and waits for the end.
func Answering(answer string) func(net.Conn) {
	return func(c net.Conn) {
		buf := make([]byte, 512)
		if _, err := c.Read(buf); err == nil {
			_, _ = io.WriteString(c, answer)
			_, _ = io.Copy(io.Discard, c)
		}
	}
}

// Silence reads all and says nothing.
func Silence(c net.Conn) { _, _ = io.Copy(io.Discard, c) }

// Reference starts the reference broker until the end of the test.
func Reference(t testing.TB, o reference.Options) *reference.Broker {
	t.Helper()
	network.Set(&o, NetworkOf(t))
	broker, err := reference.Start(o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = broker.Close() })
	return broker
}

// HoldsNothing demands that nothing is left on a reference broker. It gives it time to
// notice that connections have ended, and the children of a killed run time to clean up.
func HoldsNothing(t testing.TB, broker *reference.Broker) {
	t.Helper()
	awaitEmpty(t, func() map[string]core.Holding { return map[string]core.Holding{"": broker.Holding()} })
}

// FleetHoldsNothing is HoldsNothing for a broker and its variants.
func FleetHoldsNothing(t testing.TB, fleet *reference.Fleet) {
	t.Helper()
	awaitEmpty(t, fleet.Holding)
}

func awaitEmpty(t testing.TB, holding func() map[string]core.Holding) {
	t.Helper()
	var left map[string]core.Holding
	for deadline := time.Now().Add(30 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		left = holding()
		if maps.DeleteFunc(left, func(_ string, h core.Holding) bool { return h.Empty() }); len(left) == 0 {
			return
		}
	}
	t.Errorf("left on the broker: %+v", left)
}
