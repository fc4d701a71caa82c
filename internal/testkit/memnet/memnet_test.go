package memnet_test

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/mqttcheck/mqttcheck/internal/base/network"
	"github.com/mqttcheck/mqttcheck/internal/base/sockerr"
	"github.com/mqttcheck/mqttcheck/internal/testkit/memnet"
	"github.com/mqttcheck/mqttcheck/internal/testkit/virtual"
)

func listen(t *testing.T, n network.Network, address string) net.Listener {
	t.Helper()
	l, err := n.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func connect(t *testing.T, n network.Network) (client, server net.Conn) {
	t.Helper()
	l := listen(t, n, "127.0.0.1:0")
	client, err := n.Dial(t.Context(), l.Addr().String())
	if err == nil {
		server, err = l.Accept()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

// likeTCP holds the network in memory and the system's to the same test.
func likeTCP(t *testing.T, test func(*testing.T, network.Network)) {
	t.Run("memory", func(t *testing.T) { virtual.Test(t, test) })
	t.Run("system", func(t *testing.T) { test(t, network.System) })
}

func TestAHalfClosedConnectionStillCarriesTheAnswer(t *testing.T) {
	likeTCP(t, func(t *testing.T, n network.Network) {
		client, server := connect(t, n)
		_, _ = io.WriteString(client, "ping")
		_ = client.(interface{ CloseWrite() error }).CloseWrite()

		request, requestErr := io.ReadAll(server)
		_, _ = io.WriteString(server, "pong")
		_ = server.Close()
		answer, answerErr := io.ReadAll(client)

		if err := errors.Join(requestErr, answerErr); string(request) != "ping" || string(answer) != "pong" || err != nil {
			t.Errorf("read %q and %q: %v", request, answer, err)
		}
		if _, err := io.WriteString(client, "more"); !errors.Is(err, syscall.EPIPE) {
			t.Errorf("a write after CloseWrite: %v", err)
		}
	})
}

func TestAResetIsNoOrderlyClose(t *testing.T) {
	likeTCP(t, func(t *testing.T, n network.Network) {
		client, server := connect(t, n)
		_ = client.(network.Resetter).SetLinger(0)
		_ = client.Close()

		if _, err := server.Read(make([]byte, 1)); !sockerr.Reset(err) {
			t.Errorf("got %v", err)
		}
	})
}

func TestWaitsEndAtTheirDeadline(t *testing.T) {
	likeTCP(t, func(t *testing.T, n network.Network) {
		client, _ := connect(t, n)

		_ = client.SetReadDeadline(time.Now().Add(time.Millisecond))
		_, readErr := client.Read(make([]byte, 1))
		_ = client.SetWriteDeadline(time.Now().Add(50 * time.Millisecond))
		_, writeErr := client.Write(make([]byte, 64<<20)) // nobody reads it

		if !errors.Is(readErr, os.ErrDeadlineExceeded) || !errors.Is(writeErr, os.ErrDeadlineExceeded) {
			t.Errorf("read: %v; write: %v", readErr, writeErr)
		}
	})
}

func TestCloseEndsARead(t *testing.T) {
	likeTCP(t, func(t *testing.T, n network.Network) {
		client, _ := connect(t, n)
		time.AfterFunc(time.Millisecond, func() { _ = client.Close() })

		if _, err := client.Read(make([]byte, 1)); !errors.Is(err, net.ErrClosed) {
			t.Errorf("got %v", err)
		}
	})
}

func TestBytesTakeTheLatency(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		client, server := connect(t, n)
		sent := time.Now()
		_, _ = io.WriteString(client, "x")

		if _, err := server.Read(make([]byte, 1)); err != nil || time.Since(sent) != memnet.Latency {
			t.Errorf("read after %v: %v", time.Since(sent), err)
		}
	})
}

func TestAPortIsInUseUntilItsListenerCloses(t *testing.T) {
	virtual.Test(t, func(t *testing.T, n network.Network) {
		l := listen(t, n, "127.0.0.1:0")
		address := l.Addr().String()

		_, inUse := n.Listen(address)
		_ = l.Close()
		_, refused := n.Dial(t.Context(), address)

		if !errors.Is(inUse, syscall.EADDRINUSE) || !sockerr.Refused(refused) {
			t.Errorf("a second listener: %v; a client after Close: %v", inUse, refused)
		}
		listen(t, n, address)
	})
}
